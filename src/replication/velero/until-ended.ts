/**
 * Waits for a Backup or Restore to finish. It polls instead of watching: a watch on a failing cluster looks idle for a
 * minute, and a capture from a failing region must end quickly.
 */

import { textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { between, type Clock, type Millis, millis, minutes } from '../../domain/base/time.ts';
import type { Cluster, ResourceType } from '../../system/kube/cluster.ts';
import { unlessForbidden } from '../../system/kube/requests.ts';
import type { Log } from '../../system/runtime/log.ts';
import { pollUntil } from '../../system/runtime/poll.ts';
import { VeleroProblem } from './location.ts';
import { GROUP, labelValue } from './settings.ts';
import { describeStage, isEnd, type Ongoing, type Stage, stageOf, stageTimeout } from './stage.ts';

export interface Followed {
  readonly cluster: Cluster;
  readonly type: ResourceType;
  readonly namespace: string;
  readonly name: string;
}

export interface WaitOptions {
  /** How long snapshots may take. */
  readonly snapshots: Millis;
  /** How long it may stay in the queue. Default: an hour. */
  readonly queued?: Millis | undefined;
  /** Returns after this time even if it has not finished. By default there is no limit. */
  readonly maxWait?: Millis;
  /** Also returns in any stage that satisfies this predicate. */
  readonly stopAt?: (stage: Stage) => boolean;
}

export interface Ended {
  readonly stage: Stage;
  /** The object as last read. */
  readonly object: KubeObject;
}

const MIN_POLL_INTERVAL = millis(200);
const MAX_POLL_INTERVAL = millis(2000);

/** A running data mover that is not busy picks up new transfers within seconds. */
const MOVER_PICKUP_TIMEOUT = minutes(5);

/**
 * @returns the final stage, the stage after `maxWait`, or the first stage that satisfies `stopAt`
 * @throws VeleroProblem if it is not picked up, makes no progress or is gone; KubeError
 */
export async function untilEnded(
  followed: Followed,
  { snapshots, queued, maxWait, stopAt = isEnd }: WaitOptions,
  { clock, log }: { readonly clock: Clock; readonly log: Log },
  signal: AbortSignal,
): Promise<Ended> {
  const startedAt = clock.tick();
  let progressedAt = startedAt;
  let moverCheckedAt = startedAt;
  let lastProgress = '';
  return pollUntil({ clock, interval: pollInterval }, signal, async () => {
    const { cluster, type, namespace, name } = followed;
    const object = await cluster.get(type, { namespace, name }, signal);
    if (object === undefined)
      throw new VeleroProblem(`${type.kind} ${namespace}/${name} was deleted from ${cluster.name}`);
    const stage = stageOf(object);
    if (isEnd(stage) || stopAt(stage)) return { stage, object };
    const now = clock.tick();
    const progress = describeStage(stage);
    if (progress !== lastProgress) {
      log.debug({ cluster: cluster.name, name, stage: progress }, 'Velero operation in progress');
      progressedAt = now;
      lastProgress = progress;
    }
    const stalledFor = between(progressedAt, now);
    if (stalledFor > stageTimeout(stage, snapshots, queued)) throw timeoutProblem(followed, stage);
    if (stalledFor > MOVER_PICKUP_TIMEOUT && between(moverCheckedAt, now) > MOVER_PICKUP_TIMEOUT) {
      moverCheckedAt = now;
      await failIfMoverIdle(followed, stage, signal);
    }
    return maxWait !== undefined && between(startedAt, now) > maxWait ? { stage, object } : undefined;
  });
}

/** Adding half of the elapsed time makes each pause about 1.5 times as long as the previous one. */
const pollInterval = (elapsed: Millis): Millis =>
  millis(Math.min(MIN_POLL_INTERVAL + elapsed / 2, MAX_POLL_INTERVAL));

/** Fails early, because Velero waits hours for a missing data mover. @throws VeleroProblem, KubeError */
async function failIfMoverIdle(followed: Followed, stage: Stage, signal: AbortSignal): Promise<void> {
  if (stage.kind !== 'running' || stage.part !== 'volumes') return;
  const idle = await describeTransfers(followed, 'idle', signal);
  const { cluster, type, namespace, name } = followed;
  if (idle !== undefined)
    throw new VeleroProblem(`${type.kind} ${namespace}/${name} in ${cluster.name} is waiting: ${idle}`);
}

function timeoutProblem({ cluster, type, namespace, name }: Followed, stage: Ongoing): VeleroProblem {
  const subject = `${type.kind} ${namespace}/${name}`;
  if (stage.kind === 'untaken')
    return new VeleroProblem(
      `no Velero server in ${cluster.name} has picked up ${subject}: check that it is running (kubectl -n ${namespace} get deployment,pods) and is not busy with another operation`,
    );
  return new VeleroProblem(
    `${subject} in ${cluster.name} is stuck (${describeStage(stage)}): run velero ${type.kind.toLowerCase()} describe ${name} --details`,
  );
}

/** A summary of a Velero v2alpha1 DataUpload or DataDownload. */
interface Transfer {
  /** `namespace/name`. */
  readonly claim: string;
  readonly mover: string;
  readonly state: 'untaken' | 'moving' | 'ended';
  /** The name of its Backup or Restore, as a label value. */
  readonly ownerLabel: string | undefined;
}

/**
 * Reads the DataUploads or DataDownloads of a Backup or Restore. A data mover is a separate program, and Velero waits
 * for it for hours without reporting anything. This module finds the pending PVCs and detects an idle mover.
 * Describes the pending data transfers.
 * @param which `idle` describes them only if their data mover is idle
 * @returns undefined if there are none, or they cannot be listed
 * @throws KubeError
 */
export async function describeTransfers(
  owner: Followed,
  which: 'all' | 'idle',
  signal: AbortSignal,
): Promise<string | undefined> {
  const [{ cluster, namespace }, { kind }] = [owner, owner.type];
  const transferKind = kind === 'Backup' ? 'DataUpload' : 'DataDownload';
  const type = await cluster.typeFor({ group: GROUP, kind: transferKind }, signal);
  // The transfer continues even if RBAC does not allow listing these objects.
  const listed = type && (await unlessForbidden(cluster.list(type, { namespace }, signal), undefined));
  const all = listed?.items.map((object) => toTransfer(object, kind)) ?? [];
  const pending = all.filter(
    ({ ownerLabel, state }) => ownerLabel === labelValue(owner.name) && state !== 'ended',
  );
  // A busy mover may have a queue, which can include other backups.
  const busy = new Set(all.filter(({ state }) => state === 'moving').map(({ mover }) => mover));
  if (pending.length === 0 || (which === 'idle' && pending.some(({ mover }) => busy.has(mover))))
    return undefined;
  const moves = pending.map(({ claim, mover, state }) => `${claim} ${describeState(state, mover)}`);
  return firstFew(moves, MAX_LISTED_TRANSFERS, '; ');
}

const MAX_LISTED_TRANSFERS = 5;

const describeState = (state: Transfer['state'], mover: string): string =>
  state === 'untaken'
    ? `has not been picked up by the data mover ${mover}: check that it is running`
    : `is being transferred by the data mover ${mover}`;

function toTransfer(object: KubeObject, kind: string): Transfer {
  const [namespace, name] =
    kind === 'Backup'
      ? [textAt(object, 'spec', 'sourceNamespace'), textAt(object, 'spec', 'sourcePVC')]
      : [textAt(object, 'spec', 'targetVolume', 'namespace'), textAt(object, 'spec', 'targetVolume', 'pvc')];
  return {
    claim: `PersistentVolumeClaim/${namespace}/${name}`,
    mover: textAt(object, 'spec', 'datamover') || 'velero',
    state: stateOf(textAt(object, 'status', 'phase') ?? ''),
    ownerLabel: object.metadata.labels?.[`velero.io/${kind.toLowerCase()}-name`],
  };
}

function stateOf(phase: string): Transfer['state'] {
  if (phase === '' || phase === 'New') return 'untaken';
  return ['Completed', 'Failed', 'Canceled'].includes(phase) ? 'ended' : 'moving';
}
