/** What a scenario uses in 30 days, in the units that providers bill. Pure. */

import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { VolumeStatus } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { findCondition } from '../../base/conditions.ts';
import { sumOf } from '../../base/quantity.ts';
import { type Millis, millis, minutes, parseDuration, rpoOf, seconds, tick } from '../../base/time.ts';
import { BLOCK, INDEX_ENTRY } from '../../data/mover/block-image.ts';
import { pruneIntervalOf } from '../../data/mover/repository.ts';
import { checkPeriodOf } from '../../data/mover/rotation.ts';
import { longestWait } from '../../data/mover/waiting.ts';
import { hasSpare, requestedStrategy } from '../../data/volumes/requested-strategy.ts';
import { snapshotLimit, snapshotWaitOf } from '../../data/volumes/snapshots.ts';
import { isCopied } from '../../data/volumes/storage.ts';
import { pvcNameFromKey } from '../../data/volumes/unprotected.ts';
import { DEFAULT_LOCK_HOURS, DEFAULT_LOCK_INTERVAL } from '../../records/scenario/defaults.ts';
import { nextCapture, withinLimit } from '../protection/capture-schedule.ts';

/** By price class. Deletions are free. */
export interface Requests {
  /** PUT, COPY and LIST. */
  readonly writes: number;
  /** GET and HEAD. */
  readonly reads: number;
}

/** Every capture is assumed to find a change in every PVC. */
export interface MonthlyCost extends Requests {
  readonly captures: number;
  readonly snapshots: number;
  readonly pods: number;
  /** The sum of both classes. */
  readonly requests: number;
  /** The requests if nothing changes. */
  readonly unchanged: Requests;
  /** The pre-filled volumes. */
  readonly idleDisks: number;
  /** Undefined if the size of a volume is unknown. */
  readonly bytes: Readonly<Record<'uploaded' | 'downloaded' | 'stored' | 'onIdleDisks', number>> | undefined;
}

const MONTH = minutes(30 * 24 * 60);
/** Data moves in packs. */
const PACK_BYTES = 16 * 2 ** 20;
/** Until an incremental copy has been measured, 1% of a volume is assumed to change each day. */
const ASSUMED_MONTHLY_CHANGE = 0.3;
/** The default retention keeps a week. */
const RETAINED_SHARE = 7 / 30;

/** The requests of the operator and of restic. test/bench/requests.ts compares them with a count at the bucket. */
const REQUESTS = {
  point: { writes: 6, reads: 19 },
  copy: { writes: 15, reads: 25 },
  confirmation: { writes: 2, reads: 2 },
  unchangedCopy: { writes: 2, reads: 7 },
  volumeMinute: { writes: 0.5, reads: 1 },
  minute: { writes: 0.7, reads: 1.5 },
  prune: { writes: 25, reads: 100 },
  /** Object Lock lists the versions in every folder, and locks each new file of a point. */
  lockRun: { writes: 14, reads: 0 },
  lock: { writes: 6, reads: 7 },
} as const satisfies Record<string, Requests>;

/** The operator and both Pods read each index, and the operator each snapshot. */
const FETCHES_PER_COPY = 4;

/** For a scenario that has not captured yet. */
const ASSUMED_CAPTURE = seconds(15);

function capturesOf(
  { objectives, replication }: DRScenarioSpec,
  took: Millis,
  volumes: readonly VolumeStatus[],
): number {
  const history = {
    rpo: rpoOf({ objectives }),
    last: { startedAt: tick(0), endedAt: tick(took), took },
    durations: [took],
    consecutiveFailures: 0,
    consecutiveSuccesses: Infinity,
    spread: 0.5,
    snapshotWait: snapshotWaitOf(volumes),
    now: tick(took),
  };
  const { delay } = withinLimit(nextCapture(history), history, snapshotLimit(replication.volumes, volumes));
  return Math.round(MONTH / (took + delay));
}

/**
 * A PVC that has no copy yet is counted as one of the mover, with snapshots.
 * @param claims keys of the planned PVCs
 * @param capacities by key, for those that have no copy yet
 */
export function monthlyCost(
  spec: DRScenarioSpec,
  claims: readonly string[],
  status: DRScenarioStatus = {},
  capacities: ReadonlyMap<string, number> = new Map(),
): MonthlyCost {
  const { volumes: wanted, store } = spec.replication;
  const volumes = claims
    .flatMap((claim): readonly VolumeStatus[] => {
      const requested = requestedStrategy(pvcNameFromKey(claim), wanted);
      const known = status.volumes?.find(
        (volume) => volume.claim === claim && isCopied(volume) === (volume.instant !== undefined),
      );
      if (known !== undefined && (requested === 'Auto' || requested === known.strategy)) return [known];
      const likely = store.filesystem === undefined ? 'Mover' : 'SnapshotHandle';
      const strategy = requested === 'Auto' ? likely : requested;
      return [{ claim, reason: '', strategy, snapshotDriver: '', bytes: capacities.get(claim) }];
    })
    .filter(isCopied);
  const took = millis(status.replication?.lastCaptureMillis ?? ASSUMED_CAPTURE);
  const captures = capturesOf(spec, took, volumes);
  const moved = volumes.filter(({ strategy }) => strategy === 'Mover');
  const sum = (of: (volume: VolumeStatus) => number): number => Math.round(sumOf(moved, of));
  const refreshes = wanted.mover?.prefill === false ? 0 : 1;
  const prunes = sum(() => MONTH / pruneIntervalOf(wanted));
  const disksOf = ({ claim }: VolumeStatus): number => refreshes && (hasSpare(claim, wanted) ? 2 : 1);
  // The application writes at the same rate under any RPO.
  const measured = capturesOf(status.acceptedSpec ?? spec, took, volumes);
  const changed = ({ copyMillis, bytesUploaded = 0, bytes = 0 }: VolumeStatus): number =>
    copyMillis === undefined ? bytes * ASSUMED_MONTHLY_CHANGE : bytesUploaded * measured;
  const uploaded = sum(changed);
  const downloaded = sum((volume) => {
    const { blocks, bytes = 0, repositoryBytes = bytes } = volume;
    const indexes = blocks === 'Compared' ? (captures * repositoryBytes * INDEX_ENTRY) / BLOCK : 0;
    return changed(volume) * disksOf(volume) + indexes + (repositoryBytes * MONTH) / checkPeriodOf(wanted);
  });
  const mayWait = longestWait({ kind: 'Copies', rpo: rpoOf(spec) }) !== undefined;
  const uncached = moved.filter(({ snapshotDriver }) => !mayWait || snapshotDriver !== undefined).length;
  const stored = sum((one) => one.repositoryBytes ?? (one.bytes ?? 0) + changed(one) * RETAINED_SHARE);
  const { objectLock } = store.s3 ?? {};
  // Only the status shows that the bucket has the default lock. Each pack's lock is extended four times a period.
  const isLocked = (objectLock ?? findCondition(status.conditions, 'Immutable')) !== undefined;
  const period = parseDuration(objectLock?.period) ?? minutes(DEFAULT_LOCK_HOURS * 60);
  const requestsOf = (points: number, bytes: { up: number; down: number }): Requests => {
    const runs = objectLock === undefined ? MONTH / DEFAULT_LOCK_INTERVAL : points;
    const total = (kind: keyof Requests, packs: number): number =>
      Math.round(
        points * (REQUESTS.point[kind] + moved.length * REQUESTS.copy[kind]) +
          (isLocked ? runs * REQUESTS.lockRun[kind] + points * REQUESTS.lock[kind] : 0) +
          (captures - points) * (REQUESTS.confirmation[kind] + moved.length * REQUESTS.unchangedCopy[kind]) +
          (MONTH / minutes(1)) * (REQUESTS.minute[kind] + moved.length * REQUESTS.volumeMinute[kind]) +
          prunes * REQUESTS.prune[kind] +
          packs / PACK_BYTES,
      );
    const records = moved.length === 0 ? 0 : captures - points;
    // Each copy adds an index and a snapshot until the next prune. A mover that does not wait has none of them cached.
    const growth = (uncached * points * points * FETCHES_PER_COPY * pruneIntervalOf(wanted)) / (2 * MONTH);
    return {
      writes: total('writes', isLocked ? 2 * bytes.up + (4 * stored * MONTH) / period : bytes.up) + records,
      reads: total('reads', bytes.down) + Math.round(growth),
    };
  };
  const { writes, reads } = requestsOf(captures, { up: uploaded, down: downloaded });
  const hourly = volumes.length === 0 ? 0 : Math.min(captures, MONTH / minutes(60));
  const onIdleDisks = sum((one) => (one.bytes ?? 0) * disksOf(one));
  const areSizesKnown = moved.every(({ bytes }) => bytes !== undefined);
  return {
    captures,
    snapshots: captures * volumes.filter(({ snapshotDriver }) => snapshotDriver !== undefined).length,
    pods: sum(() => captures * (1 + refreshes)) + prunes,
    requests: writes + reads,
    writes,
    reads,
    unchanged: requestsOf(hourly, { up: 0, down: 0 }),
    idleDisks: sum(disksOf),
    bytes: areSizesKnown ? { uploaded, downloaded, stored, onIdleDisks } : undefined,
  };
}
