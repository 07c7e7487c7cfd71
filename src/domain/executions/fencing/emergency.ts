/** Decides what `antipode recover` assumes about a scenario, and what it records in the recovery region's fence. Pure. */

import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { hostnamesOf } from '../../graph/dns/desired.ts';
import { hasEnded } from '../../records/journal/ended.ts';
import { oriented } from '../../records/scenario/reverse-replication.ts';
import { isOpenIn } from './epochs.ts';
import { type Executed, intendedPlacement, newestOf, placementBy } from './placement.ts';

export interface EmergencyFacts {
  /** As written. */
  readonly spec: DRScenarioSpec;
  /** The placement at the time of the recovery point. */
  readonly recorded: Placement | undefined;
  /** The fence in the target cluster. */
  readonly fence: Placement | undefined;
  /** The fence records an emergency recovery that this one replaces. */
  readonly isReplacing?: boolean;
  /** The source has a fence agent, which exists only where fencing is permitted. */
  readonly isSelfFencing?: boolean;
}

/** Builds the status that the operator would have published. It has no DNS records, because those need the operator. */
export function emergencyStatus({
  spec,
  recorded,
  fence,
  isReplacing,
  isSelfFencing,
}: EmergencyFacts): DRScenarioStatus {
  const { source, recovery } = oriented(spec, recorded);
  const placement = newestOf([recorded, isReplacing || fence?.state === 'Moving' ? undefined : fence]);
  const switchedElsewhere = [...hostnamesOf(spec), ...(spec.dns.switchedElsewhere ?? [])].slice(-64);
  const state = fence && (isOpenIn(fence, recovery.region) ? 'Open' : 'Closed');
  return {
    // The command prints the declared records itself.
    acceptedSpec: { ...spec, dns: { ...spec.dns, records: [], switchedElsewhere } },
    activeRegion: placement?.active.region ?? source.region,
    // The point decides the direction, even if the fence has since recorded another.
    placement: placement && { ...placement, reversed: recorded?.reversed },
    // As an abandoned attempt, it is stopped and its PVCs are replaced.
    attemptedPlacement: isReplacing ? fence : undefined,
    gates: [
      { region: source.region, ...(isSelfFencing && { closable: true }) },
      { region: recovery.region, closable: true, epoch: fence?.epoch, state },
    ],
  };
}

/** Whether the journal's execution is the latest thing that happened in the region. */
export function isCurrent(execution: Executed, fence: Placement | undefined): boolean {
  if (fence?.execution === execution.name) return true;
  return !hasEnded(execution) && (fence?.epoch ?? 0) < (execution.status.plan?.move?.epoch ?? 0);
}

/**
 * Returns the placement that records the execution's progress; undefined while it has restored nothing. It is Partial
 * before the first object is restored, so that an interrupted recovery is not forgotten. It becomes Whole at the end,
 * with the epoch that the move reserved for a rollback, because an operator may already know the Partial one.
 */
export function emergencyPlacement(execution: Executed): Placement | undefined {
  const intended = intendedPlacement(execution);
  const isRestoring = execution.status.steps?.some(
    ({ kind, startedAt }) => kind === 'Restore' && startedAt !== undefined,
  );
  if (intended?.departure === undefined || isRestoring !== true) return undefined;
  // The operator reaches the store with its own settings.
  const { store: _store, ...departure } = intended.departure;
  const placement = { ...intended, departure, emergency: true } as const;
  if (placementBy(execution)?.state === 'Whole') return { ...placement, epoch: placement.epoch + 1 };
  const { reversed } = execution.status.plan?.move ?? {};
  return {
    ...placement,
    departure: { ...departure, leaveOut: execution.spec.leaveOut },
    state: 'Partial',
    ...(reversed && { reversed }),
  };
}
