/** Summarises the placement and fence state that earlier moves have left for a new one. Pure. */
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { FenceStatus } from '../../../api/v1alpha1/dr-scenario-fencing.ts';
import type { Placement, Reversed } from '../../../api/v1alpha1/placement.ts';
import { findCondition } from '../../../domain/conditions.ts';
import type { ScenarioFacts } from '../../../domain/execution/admit.ts';
import { nextEpoch } from '../../../domain/fencing/epochs.ts';
import { type Executed, placementAfter } from '../../../domain/fencing/placement.ts';
import { reversalOf } from '../../../domain/fencing/reverse-replication.ts';

export interface MoveHistory {
  /** The epoch of the new move. */
  readonly epoch: number;
  readonly placement?: Placement | undefined;
  readonly gates?: readonly FenceStatus[];
  readonly reversed?: Reversed | undefined;
}

type Rules = Pick<ScenarioFacts, 'isReversed' | 'hasRun' | 'notClosable' | 'notFenced'>;

/** @param name the name of the new execution */
export function moveHistoryOf(
  name: string,
  status: DRScenarioStatus,
  others: readonly Executed[],
  scenarioUid: string | undefined,
): MoveHistory & { readonly rules: Rules } {
  const { acceptedSpec, gates = [], movedBy = [], conditions = [] } = status;
  const placement = placementAfter(status.placement, others, scenarioUid);
  const reversed = acceptedSpec && reversalOf(acceptedSpec, status.placement);
  const [closable, fenced, dnsReady] = ['Closable', 'Fenced', 'DNSReady'].map((type) =>
    findCondition(conditions, type),
  );
  // A rollback would fence the region that the DNS records point to.
  const elsewhere = dnsReady?.reason === 'NamesElsewhere' ? dnsReady.message : undefined;
  return {
    epoch: nextEpoch([placement, ...gates, ...others.map((other) => other.status.plan?.move)]),
    placement,
    gates,
    reversed,
    rules: {
      isReversed: reversed !== undefined,
      hasRun: movedBy.includes(name),
      notClosable:
        closable?.status === 'True'
          ? undefined
          : (closable?.message ?? 'their RBAC permissions have not been checked yet'),
      notFenced: fenced?.status === 'False' && fenced.reason !== 'NotFenced' ? fenced.message : elsewhere,
    },
  };
}
