/** The scenarios as their causes describe them, which takes a running failover of their region into account. Pure. */
import type { Cause } from '../../../src/domain/views/overview/causes.ts';
import type { AssessedScenario } from '../../../src/domain/views/overview/overview.ts';

export const linesOf = (causes: readonly Cause[]): readonly AssessedScenario[] =>
  causes.flatMap(({ consequences }) => consequences.flatMap(({ scenarios }) => scenarios));
