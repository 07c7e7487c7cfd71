/** Records an emergency recovery where an operator will find it: in the target's fence, and in the store. */

import type { RecordedMove } from '../../api/move-record.ts';
import type { Placement } from '../../api/v1alpha1/placement.ts';
import { answerWithin } from '../../controllers/optional-read.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { type Clock, seconds } from '../../domain/base/time.ts';
import { emergencyPlacement } from '../../domain/executions/fencing/emergency.ts';
import { arrivalIn } from '../../domain/executions/fencing/placement.ts';
import { recordedMoveOf } from '../../domain/executions/fencing/recorded-moves.ts';
import { namespaceUidOf, readFence, runsAfter, unfenceRegion } from '../../recovery/fencing/fence.ts';
import { listMoveRecords, writeMoveRecord } from '../../replication/points/move-records.ts';
import type { ScenarioIdentity } from '../../replication/scenario.ts';
import { KubeError } from '../../system/kube/errors.ts';
import type { JournalEntry } from './journal.ts';
import type { EmergencyDeps } from './run-execution.ts';

interface Places extends Pick<EmergencyDeps, 'source' | 'target' | 'store' | 'clock' | 'log'> {
  readonly scenario: ScenarioIdentity;
  readonly isRehearsal: boolean;
  readonly fence: Placement | undefined;
}

const STORE_TIMEOUT = seconds(5);

/** Returns a function that keeps both records in step with the execution. It throws KubeError. */
export function moveRecorder(
  places: Places,
): (execution: JournalEntry, signal: AbortSignal) => Promise<void> {
  const { scenario, target, isRehearsal } = places;
  let written = places.fence;
  let storedEpoch = 0;
  return async (execution, signal) => {
    const reached = emergencyPlacement(execution);
    if (reached === undefined) return;
    // An operator that is later connected to this cluster would adopt any other state, and fence production.
    const state = isRehearsal ? 'Moving' : reached.state;
    const placement = { ...reached, ...arrivalIn(reached.active.region, [places.fence]), state };
    const isUnmarked = written?.state === 'Moving' && written.emergency !== true;
    if (written === undefined || isUnmarked || written.epoch < placement.epoch) {
      const { kind, message } = await unfenceRegion({ cluster: target, scenario }, placement, signal);
      if (kind === 'failed') throw new KubeError('Conflict', message, { cluster: target.name });
      written = placement;
    }
    if (!isRehearsal && storedEpoch < placement.epoch) await recordInStore(placement, places, signal);
    storedEpoch = placement.epoch;
  };
}

/** Read-only credentials are enough for a recovery, so a failure is only a warning. */
async function recordInStore(
  placement: Placement,
  { scenario, target, store, clock, log }: Places,
  signal: AbortSignal,
): Promise<void> {
  const answer = await answerWithin(clock, STORE_TIMEOUT, signal, async (bounded) => {
    const move = {
      ...recordedMoveOf(placement),
      namespaceUid: await namespaceUidOf(target, placement.active, bounded),
    };
    await writeMoveRecord(store, { version: 1, scenario, epoch: placement.epoch, move }, 'recover', bounded);
  });
  if (answer.kind === 'failed')
    log.warn(
      {},
      `the move is not recorded in the store, so an operator learns of it only if it can reach this cluster: ${answer.problem}`,
    );
}

export interface EarlierMoves {
  /** The highest epoch that an operator or an earlier recovery has used. A replicator would refuse a lower one. */
  readonly epoch: number;
  /** A completed move whose application still runs in the target. Without fencing, only the store records it. */
  readonly live: RecordedMove | undefined;
  /** Why there may be a move that these do not include. */
  readonly problem: string | undefined;
}

/** @throws KubeError */
export async function earlierMoves(
  { store, scenario, source, target }: Pick<Places, 'store' | 'scenario' | 'source' | 'target'>,
  clock: Clock,
  signal: AbortSignal,
): Promise<EarlierMoves> {
  const answer = await answerWithin(clock, STORE_TIMEOUT, signal, (bounded) =>
    listMoveRecords(store, scenario, bounded),
  );
  const records = answer.kind === 'failed' ? [] : [...answer.value.records.values()];
  const unusable = answer.kind === 'failed' ? [] : [...answer.value.unusable.keys()];
  const damage =
    unusable.length === 0 ? undefined : `${firstFew(unusable, 3)}: damaged, or not signed with this key`;
  const { epoch = 0, move } = records.toSorted((a, b) => b.epoch - a.epoch)[0] ?? {};
  // A recovery that was rolled back is recorded only in the source's fence.
  const fence =
    source &&
    (await answerWithin(clock, STORE_TIMEOUT, signal, (bounded) =>
      readFence({ cluster: source, scenario }, bounded),
    ));
  return {
    epoch: Math.max(epoch, (fence?.kind === 'answered' && fence.value?.epoch) || 0),
    problem: answer.kind === 'failed' ? answer.problem : damage,
    live: move?.outcome === 'Complete' && (await runsAfter(move, target, signal)) ? move : undefined,
  };
}
