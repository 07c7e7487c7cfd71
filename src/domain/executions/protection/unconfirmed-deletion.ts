/** Describes a mass deletion that awaits confirmation, for the operator, the CLI and the console. Pure. */
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';

/** Returns the description of the unconfirmed mass deletion, if there is one. */
export const unconfirmedDeletion = ({ vanished }: Pick<DRScenarioStatus, 'vanished'>): string | undefined =>
  vanished?.point === undefined ? undefined : (vanished.message ?? vanished.point);

export const describeUnconfirmedDeletion = (vanished: string): string =>
  `${vanished}, and the deletion has not been confirmed: check the DRScenario's SourceIntact condition`;

/** Explains that a failover must name its point while a mass deletion is unconfirmed. */
export function describePointChoice(deletion: string, intact: string | undefined, newest: string): string {
  const before = intact === undefined ? 'no intact point' : `--point ${intact}`;
  return `${deletion}. Choose the recovery point (spec.recoveryPoint): ${before} has the deleted objects, and --point ${newest} is the newest`;
}
