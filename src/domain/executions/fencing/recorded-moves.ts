/**
 * Decides what the store records about a scenario's moves, and what follows from a record that etcd does not know.
 * A record alone never moves the application: it may be a rehearsal, or belong to another installation that shares the
 * bucket. It is adopted if its target region confirms it, and is otherwise at most a reason for doubt. Pure.
 */
import type { MoveRecord, RecordedMove } from '../../../api/move-record.ts';
import type { KubeObject } from '../../../api/object.ts';
import { SOURCE_UID_ANNOTATION, scenarioOf } from '../../../api/ownership.ts';
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { PlatformStatus } from '../../../api/v1alpha1/dr-scenario-region.ts';
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { isStandby } from '../../data/standby/annotation.ts';
import { hasEnded } from '../../records/journal/ended.ts';
import { nextEpoch, sidesOf } from './epochs.ts';
import { type Executed, intendedPlacement, newestOf, placementAfter, placementBy } from './placement.ts';
import { sideOf } from './pod-membership.ts';
import { asPlacement, attemptedAfter } from './unfenced-regions.ts';

/** The highest epoch that the objective cluster knows of. */
export function knownEpoch(status: DRScenarioStatus, executions: readonly Executed[]): number {
  const { placement, attemptedPlacement, inheritedEpoch = 0 } = status;
  const moves = executions.flatMap((each) => [each.status.plan?.move, placementBy(each)]);
  return Math.max(inheritedEpoch, ...[placement, attemptedPlacement, ...moves].map((one) => one?.epoch ?? 0));
}

/** The departure is omitted, because its transforms may be confidential. */
export const recordedMoveOf = (
  { epoch, execution, startedAt, active, left, earlier, emergency, state }: Placement,
  outcome: RecordedMove['outcome'] = state === 'Whole' ? 'Complete' : 'Incomplete',
): RecordedMove => ({ epoch, execution, startedAt, active, left, earlier, emergency, outcome });

/** @returns undefined if nothing has moved, or the store knows more than the status */
export function recordOfScenario(
  scenario: MoveRecord['scenario'],
  status: DRScenarioStatus,
  executions: readonly Executed[],
): MoveRecord | undefined {
  const own = executions.filter((each) => each.status.plan?.scenarioUid === scenario.uid);
  const placement = placementAfter(status.placement, own, scenario.uid);
  const attempted = attemptedAfter({ ...status, placement }, own, scenario.uid);
  const running = newestOf(own.filter((each) => !hasEnded(each)).map(intendedPlacement));
  const record = { version: 1, scenario, epoch: knownEpoch(status, own) } as const;
  if (running !== undefined) return { ...record, move: recordedMoveOf(running, 'Running') };
  if (record.epoch === 0 || attempted?.fromStore === true) return undefined;
  if (attempted !== undefined)
    return { ...record, move: recordedMoveOf(asPlacement(attempted), 'Incomplete') };
  return placement === undefined || placement.standby === true
    ? record
    : { ...record, move: recordedMoveOf(placement) };
}

/** Whether the record was written after the move with this epoch had ended. */
export const isAfterMove = ({ epoch, move }: MoveRecord, moveEpoch: number): boolean =>
  move?.outcome === 'Running' ? move.epoch > moveEpoch : epoch >= moveEpoch;

/** A record never returns to an earlier state, although the status does when etcd is restored. */
export function mayReplaceRecord(stored: MoveRecord | undefined, { epoch, move }: MoveRecord): boolean {
  if (stored === undefined || epoch > stored.epoch) return true;
  if (move?.outcome === 'Running') return epoch === stored.epoch && !isAfterMove(stored, move.epoch);
  const isUndone = stored.move?.outcome === 'Complete' && move?.outcome === 'Incomplete';
  return epoch === stored.epoch && !isUndone;
}

export interface MoveEvidence {
  /** Whether this very DRScenario object made the move, rather than an earlier or a foreign one with its name. */
  readonly isSameObject: boolean;
  /** Undefined if the target is unreachable. */
  readonly target: { readonly runsIt: boolean } | undefined;
}

/** Judges a recorded move to another region that neither etcd nor a fence knows. `unchecked` has to be judged again. */
export function judgeMove(
  { outcome }: RecordedMove,
  { isSameObject, target }: MoveEvidence,
): 'adopt' | 'doubt' | 'dismiss' | 'unchecked' {
  if (target === undefined) return isSameObject ? 'doubt' : 'unchecked';
  if (!target.runsIt) return isSameObject ? 'doubt' : 'dismiss';
  // The fence of an earlier scenario's move may have been removed in order to start again, or never been written.
  return isSameObject && outcome === 'Complete' ? 'adopt' : 'doubt';
}

/** The label of the scenario whose move has restored the object. A warm standby or a replicator is no sign of a move. */
export const restorerOf = (object: KubeObject): string | undefined =>
  object.metadata.annotations?.[SOURCE_UID_ANNOTATION] && !isStandby(object) ? scenarioOf(object) : undefined;

/** Whether the workloads that a deleted scenario has restored are a second copy. An add-on may run in both regions. */
export function judgeOrphans({ dns }: DRScenarioSpec, role: Role | undefined): 'copy' | 'add-on' | 'unknown' {
  // The preflight checks need a capture, and a first capture would switch DNS records to the source.
  if (role === undefined) return dns.records.length > 0 ? 'copy' : 'unknown';
  return role === 'Application' ? 'copy' : 'add-on';
}

export type Role = NonNullable<PlatformStatus['addOn']> | 'Application';

/** The move that has left these Pods and their owners in the recovery region. Like a record, it is a reason for doubt. */
export function moveBehind(objects: readonly KubeObject[], spec: DRScenarioSpec, after: number | undefined) {
  const [left, { region, namespaces }] = sidesOf(spec);
  const members = objects.map(({ kind, metadata }) => `${kind}/${metadata.namespace}/${metadata.name}`);
  const [startedAt] = objects.flatMap(({ metadata }) => metadata.creationTimestamp ?? []).toSorted();
  const [epoch, active] = [nextEpoch([{ epoch: after }]), sideOf(region, namespaces, members)];
  return startedAt === undefined ? undefined : ({ epoch, startedAt, active, left, fromStore: true } as const);
}

/** Why the application may run elsewhere than the status says. */
export interface Doubt {
  readonly message: string;
  /** Whether the store has a move that suggests it. */
  readonly isRecorded: boolean;
  /** Whether that record cannot be read, so that no region can confirm or refute it. */
  readonly isUnreadable?: boolean;
}
