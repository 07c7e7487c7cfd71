/**
 * Copies the data of a recovery point's PVCs as planned: takes the snapshots and waits until they are usable. The
 * first snapshot of a driver is also tested in the recovery region. The caller reads the source's objects between
 * taking the snapshots and `settle`, so that objects and data match while the storage finishes its work.
 */
import type { MethodName } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import type { PointVolume } from '../../domain/protection/point.ts';
import { between, type Instant, instant, seconds, type Tick } from '../../domain/time.ts';
import { carriedForward } from '../../domain/volumes/carry-forward.ts';
import { firstSnapshotTimeoutOf } from '../../domain/volumes/snapshot-timeout.ts';
import { KubeError } from '../../kube/errors.ts';
import { hasCaptureHooks } from '../hooks/hook-order.ts';
import {
  chooseAll,
  describeVolumes,
  pvcsWithVolume,
  regionPairOf,
  snapshotRequestsOf,
  unmetRequests,
  type VolumeData,
} from './choose/choose.ts';
import { removeSnapshots } from './clean/clean.ts';
import { removeVolumeSnapshots } from './clean/remove-snapshots.ts';
import { describeFailed } from './clean/try-each.ts';
import { type Problems, problemsIn, type StartedCopy } from './methods/method.ts';
import {
  assignedBy,
  type Incomplete,
  incomplete,
  mustAbandon,
  type VolumeCapturePlan,
} from './plan-capture.ts';
import { protectGroups, readGroupSnapshots } from './snapshot/groups.ts';
import { type RequestedSnapshots, requestAllSnapshots } from './snapshot/request-snapshots.ts';
import {
  pvcKey,
  readSnapshotDetails,
  readSnapshots,
  retainContents,
  type TakenSnapshot,
} from './snapshot/snapshots.ts';
import { testDrivers } from './snapshot/test-drivers.ts';
import { hasReached, type Milestone, waitForSnapshots } from './snapshot/wait-for-snapshots.ts';

export type Settled = { readonly kind: 'settled'; readonly data: VolumeData } | Incomplete;

export interface VolumeCapture {
  /** The time of the earliest snapshot or copy; undefined if there is none. */
  readonly at: Instant | undefined;
  /** refKeys of the PVCs that had a volume at planning time. PVCs that were bound later are not copied. */
  readonly claims: ReadonlySet<string>;
  /** Waits until the copies are usable. Deletes the snapshots unless the result is `settled`. @throws KubeError */
  settle(signal: AbortSignal): Promise<Settled>;
  /** Abandons the recovery point. Its snapshots are deleted, now or by a later prune. */
  discard(signal: AbortSignal): Promise<void>;
}

/** A volume capture in progress. */
interface CaptureRun extends VolumeCapturePlan {
  readonly since: Tick;
}

export type VolumeCaptureResult = { readonly kind: 'cut'; readonly cut: VolumeCapture } | Incomplete;

/** @throws KubeError, after which any snapshots are deleted, now or by a later prune */
export async function captureVolumes(
  planned: VolumeCapturePlan,
  signal: AbortSignal,
): Promise<VolumeCaptureResult> {
  const capture: CaptureRun = { ...planned, since: planned.clock.tick() };
  const take = async () => {
    try {
      return await takeSnapshots(capture, signal);
    } finally {
      await planned.databases.unlock('copies');
    }
  };
  return discardOnFailure(capture, take, signal);
}

/** Takes PVCs out of the capture. Each keeps its first problem. */
const without = (capture: CaptureRun, problems: Problems): CaptureRun => ({
  ...capture,
  failed: new Map([...problems, ...capture.failed]),
  wanted: capture.wanted.filter(({ claim }) => !problems.has(pvcKey(claim))),
});

async function takeSnapshots(whole: CaptureRun, signal: AbortSignal): Promise<VolumeCaptureResult> {
  const { regions, choices, prepared, databases } = whole;
  await databases.lock('snapshots', signal);
  const { requested, refused } = await requestAllSnapshots(whole, signal);
  let capture = without(whole, refused);
  if (mustAbandon(capture)) return incomplete(capture.failed);
  const { reached, problems } = await waitFor('cut', capture, requested, signal);
  await databases.unlock('snapshots');
  capture = without(capture, problems);
  if (mustAbandon(capture)) return incomplete(capture.failed);
  const taken = await readSnapshotDetails(reached, regions.source, signal);
  await databases.lock('copies', signal);
  const started = new Map<MethodName, StartedCopy>();
  for (const [name, copy] of prepared) started.set(name, await copy.start(signal));
  // A frozen application stays frozen until every method has its data. Otherwise nothing waits.
  const isFrozen = hasCaptureHooks(capture.spec.replication.hooks) || databases.lockedClaims.size > 0;
  for (const copy of isFrozen ? started.values() : []) {
    capture = without(capture, (await copy.untilConsistent?.(signal)) ?? new Map());
    if (mustAbandon(capture)) return incomplete(capture.failed);
  }
  await databases.unlock('copies');
  capture = without(capture, databases.tornCopies(capture.previous));
  if (mustAbandon(capture)) return incomplete(capture.failed);
  const instants = [
    ...(databases.dataAt === undefined ? [] : [databases.dataAt]),
    ...[...taken.values()].map(({ cutAt }) => cutAt),
    ...[...started.values()].flatMap(({ at }) => at ?? []),
  ];
  return {
    kind: 'cut',
    cut: {
      at: instants.length === 0 ? undefined : instant(Math.min(...instants)),
      claims: pvcsWithVolume(choices),
      settle: (settleSignal) =>
        discardOnFailure(whole, () => settle(capture, requested, started, settleSignal), settleSignal),
      discard: (discardSignal) => discard(whole, discardSignal),
    },
  };
}

/** A snapshot that takes longer than this is shown in status.transfers. */
const SLOW_SNAPSHOT = seconds(10);

async function waitFor(
  milestone: Milestone,
  capture: CaptureRun,
  { groups, singles }: RequestedSnapshots,
  signal: AbortSignal,
) {
  const { wanted, point, maker, regions, since, timeout, limits, clock, spec } = capture;
  const transfers = capture.mover?.transfers;
  const keys = wanted.map(({ claim }) => pvcKey(claim));
  const awaited = milestone === 'ready' ? keys : [];
  const transferOf = (claim: string) =>
    ({ claim, operation: 'Snapshot', region: regions.source.name }) as const;
  const read = async (readSignal: AbortSignal) => {
    if (between(since, clock.tick()) > SLOW_SNAPSHOT)
      for (const key of awaited) transfers?.report(maker.owner, transferOf(key));
    const [grouped, single] = await Promise.all([
      readGroupSnapshots(groups, regions.source, readSignal),
      readSnapshots(singles, point, maker, regions.source, readSignal),
    ]);
    const snapshots = new Map([...grouped, ...single]);
    await capture.databases.unlock('snapshots', (claim) => {
      const snapshot = snapshots.get(claim);
      return snapshot !== undefined && hasReached(snapshot, 'cut');
    });
    return snapshots;
  };
  const isUrgent =
    milestone === 'cut' &&
    (keys.some((key) => capture.databases.isLocked(key)) || hasCaptureHooks(spec.replication.hooks));
  const readyTimeout = firstSnapshotTimeoutOf(spec.replication.volumes);
  try {
    return await waitForSnapshots(
      { read, keys, milestone, isUrgent, since, timeout, readyTimeout, limits, clock },
      signal,
    );
  } finally {
    for (const key of awaited) transfers?.end(maker.owner, transferOf(key));
  }
}

async function settle(
  cut: CaptureRun,
  requested: RequestedSnapshots,
  started: ReadonlyMap<MethodName, StartedCopy>,
  signal: AbortSignal,
): Promise<Settled> {
  const { point, maker, regions, spec, facts, trials } = cut;
  const { reached, problems } = await waitFor('ready', cut, requested, signal);

  const taken = await readSnapshotDetails(reached, regions.source, signal);
  const withoutHandle = cut.wanted.map(({ claim }) => pvcKey(claim)).filter((key) => !taken.has(key));
  let capture = without(
    cut,
    new Map(withoutHandle.map((key) => [key, problems.get(key) ?? 'its snapshot has no handle'])),
  );
  if (mustAbandon(capture)) return incomplete(capture.failed);
  await retainContents([...taken.values()], point, maker, regions.source, signal);
  await protectGroups(requested.groups, point, maker, regions.source, signal);
  const pair = regionPairOf(spec, regions);
  const byHandle = capture.wanted.filter(
    ({ claim }) => capture.choices.get(pvcKey(claim))?.choice.kind === 'snapshot',
  );
  const trial = { ...capture, pair, recovery: regions.recovery, transforms: spec.replication.transforms };
  const untestable = await testDrivers(trial, byHandle, taken, signal);
  if (untestable !== undefined) return { kind: 'incomplete', messages: [untestable] };
  // Choose again, now that the drivers have been tested.
  const choices = chooseAll(facts, spec, pair, trials);
  capture = without({ ...capture, choices }, unmetRequests(choices));
  if (mustAbandon(capture)) return incomplete(capture.failed);
  const kept = [...taken.values()].filter(({ claim }) => choices.get(claim)?.choice.kind === 'snapshot');
  const isInKeptGroup = ({ namespace, group }: TakenSnapshot): boolean =>
    group !== undefined && kept.some((other) => other.group === group && other.namespace === namespace);
  const copies = new Map<string, PointVolume | string>();
  for (const { name, items } of assignedBy(
    new Map([...choices].filter(([claim]) => !capture.failed.has(claim))),
  ))
    for (const [claim, copy] of (await started.get(name)?.finish(items, { taken, isInKeptGroup }, signal)) ??
      [])
      copies.set(claim, copy);
  capture = without(capture, problemsIn(copies));
  if (mustAbandon(capture)) return incomplete(capture.failed);
  for (const [claim, problem] of capture.failed)
    copies.set(claim, carriedForward(claim, problem, capture) ?? problem);
  // The driver test showed that no method can use these snapshots.
  const needed = new Set(snapshotRequestsOf(choices).map(({ claim }) => pvcKey(claim)));
  const unused = [...taken.values()].filter(
    (snapshot) => !needed.has(snapshot.claim) && !isInKeptGroup(snapshot),
  );
  const objects = unused.flatMap(({ claim }) => reached.get(claim) ?? []);
  if (objects.length > 0) await removeVolumeSnapshots(objects, regions.source, trials.lateContents, signal);
  return { kind: 'settled', data: describeVolumes(choices, copies) };
}

/** Deletes the snapshots after any failure, unless another capture with the same name owns them. */
async function discardOnFailure<Result extends { readonly kind: string }>(
  capture: CaptureRun,
  run: () => Promise<Result>,
  signal: AbortSignal,
): Promise<Result | Incomplete> {
  try {
    const result = await run();
    if (result.kind === 'incomplete') await discard(capture, signal);
    return result;
  } catch (error) {
    if (error instanceof KubeError && error.code === 'AlreadyExists') return nameCollision(capture, error);
    await discard(capture, signal);
    throw error;
  }
}

/** The snapshots may belong to a recovery point that is published by now. A prune deletes them if not. */
const nameCollision = ({ point }: CaptureRun, { message }: KubeError): Incomplete => ({
  kind: 'incomplete',
  messages: [`another capture is creating ${point}: ${message}; the next capture will use a different name`],
});

async function discard(
  { point, maker, regions, log, wanted, trials }: CaptureRun,
  signal: AbortSignal,
): Promise<void> {
  if (signal.aborted || wanted.length === 0) return;
  const isNeeded = (name: string) => name !== point;
  const { failed } = await removeSnapshots(maker, isNeeded, regions.source, trials.lateContents, signal);
  if (failed.length > 0)
    log.warn(
      { point, problem: describeFailed(failed) },
      'could not delete the snapshots of an abandoned recovery point; a later prune will delete them',
    );
}
