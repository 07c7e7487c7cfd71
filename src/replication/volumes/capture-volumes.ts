/**
 * Copies the data of a recovery point's PVCs as planned: takes the snapshots and waits until they are usable. The
 * first snapshot of a driver is also tested in the recovery region. The caller reads the source's objects between
 * taking the snapshots and `settle`, so that objects and data match while the storage finishes its work.
 */

import { objectKey } from '../../api/object.ts';
import {
  between,
  type Instant,
  instant,
  type Millis,
  millis,
  rpoOf,
  seconds,
  type Tick,
} from '../../domain/base/time.ts';
import { carriedForward } from '../../domain/data/volumes/carry-forward.ts';
import { firstSnapshotTimeoutOf } from '../../domain/data/volumes/snapshots.ts';
import type { PointVolume } from '../../domain/objects/point-format/point.ts';
import { KubeError } from '../../system/kube/errors.ts';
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
import { describeFailed, removeVolumeSnapshots } from './clean/remove-snapshots.ts';
import { withReading } from './direct-read.ts';
import { type Problems, problemsIn, type StartedCopy } from './methods/method.ts';
import {
  assignedIn,
  type Batch,
  type Incomplete,
  incomplete,
  mustAbandon,
  type VolumeCapturePlan,
} from './plan-capture.ts';
import { possibleGroups, protectGroups, readGroupSnapshots, withGroupPurpose } from './snapshot/groups.ts';
import { type RequestedSnapshots, requestAllSnapshots } from './snapshot/request-snapshots.ts';
import {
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
  /** When the current round started. */
  readonly since: Tick;
  readonly possibleGroups: RequestedSnapshots['groups'];
  /** The keys of the PVCs that get their snapshots after the databases' last round. */
  readonly files: ReadonlySet<string>;
  readonly requested: RequestedSnapshots;
  /** The times of the snapshots so far. */
  readonly cutAt: readonly Instant[];
  /** The time so far in which it has only waited for snapshots, with nothing locked or frozen. */
  readonly waited: Millis;
  readonly started: readonly Batch<StartedCopy>[];
}

export type VolumeCaptureResult = { readonly kind: 'cut'; readonly cut: VolumeCapture } | Incomplete;

/** @throws KubeError, after which any snapshots are deleted, now or by a later prune */
export async function captureVolumes(
  planned: VolumeCapturePlan,
  signal: AbortSignal,
): Promise<VolumeCaptureResult> {
  const capture: CaptureRun = {
    ...planned,
    since: planned.clock.tick(),
    possibleGroups: [],
    files: new Set(),
    requested: { groups: [], singles: [] },
    cutAt: [],
    waited: millis(0),
    started: [],
  };
  const take = () =>
    takeSnapshots(capture, signal).finally(() => planned.databases.endRound(planned.databases.lastRound));
  return discardOnFailure(capture, take, signal);
}

/** Takes PVCs out of the capture, with the others of their databases. Each keeps its first problem. */
function without(capture: CaptureRun, problems: Problems): CaptureRun {
  const failed = capture.databases.withDependentPvcs(
    new Map([...capture.failed, ...problems, ...capture.failed]),
  );
  return { ...capture, failed, wanted: capture.wanted.filter(({ claim }) => !failed.has(objectKey(claim))) };
}

const wantedIn = (round: number, { wanted, files, databases }: CaptureRun) =>
  wanted.filter(({ claim }) => {
    const key = objectKey(claim);
    return round === (files.has(key) ? databases.lastRound + 1 : databases.roundOf(key));
  });

/**
 * Plans the snapshots of the last round. Only it has groups, whose names would collide otherwise.
 * An application writes a file before the row that names it, so the PVCs without a database wait for one more round,
 * unless a hook keeps them still or one snapshot has both. The mover's live copies come last in any case.
 */
async function planLastRound(capture: CaptureRun, signal: AbortSignal): Promise<CaptureRun> {
  const { databases, choices } = capture;
  const wanted = wantedIn(databases.lastRound, capture);
  const groups = await possibleGroups(wanted, capture, signal);
  const files = (choices.keys().some((claim) => databases.hasDatabase(claim)) ? wanted : [])
    .map((one) => groups.find(({ members }) => members.includes(one))?.members ?? [one])
    .map((together) => together.map(({ claim }) => objectKey(claim)))
    .filter((keys) => !keys.some((key) => databases.hasDatabase(key)))
    .filter((keys) => keys.some((key) => choices.get(key)?.surveyed.isQuiesced !== true));
  return { ...capture, possibleGroups: groups, files: new Set(files.flat()) };
}

/** Takes the snapshots of one round. */
async function snapshotRound(round: number, before: CaptureRun, signal: AbortSignal): Promise<CaptureRun> {
  const { databases, regions } = before;
  const due = (run: CaptureRun): CaptureRun => ({ ...run, wanted: wantedIn(round, run) });
  await databases.lock('snapshots', signal, before.failed);
  const { requested, refused } = await requestAllSnapshots(due(before), signal);
  const capture = without(before, new Map([...missedGroups(before, requested), ...refused]));
  if (mustAbandon(capture)) return capture;
  const { reached, problems, waited } = await waitFor('cut', due(capture), requested, signal);
  databases.unlock('snapshots');
  const taken = await readSnapshotDetails(reached, regions.source, signal);
  return {
    ...without(capture, problems),
    waited,
    requested: {
      groups: [...before.requested.groups, ...requested.groups],
      singles: [...before.requested.singles, ...requested.singles],
    },
    cutAt: [...before.cutAt, ...[...taken.values()].map(({ cutAt }) => cutAt)],
  };
}

/** Single snapshots cannot stand in for a group snapshot that made a lock or an order unnecessary. */
function missedGroups({ databases, trials, regions }: CaptureRun, { singles }: RequestedSnapshots): Problems {
  const grouped = new Set(databases.groupedClaims);
  const missed = singles.filter(({ claim }) => grouped.has(objectKey(claim)));
  for (const { driver } of missed) trials.markGroupsUnsupported(regions.source.name, driver);
  const problem =
    'the group snapshot of its database was not taken, so the next capture uses single snapshots. Check that the CSI sidecar has the feature gate CSIVolumeGroupSnapshot';
  return new Map(missed.map(({ claim }) => [objectKey(claim), problem]));
}

/** Starts the other copies of one round. */
async function copyRound(round: number, before: CaptureRun, signal: AbortSignal): Promise<CaptureRun> {
  const { databases, prepared, spec } = before;
  await databases.lock('copies', signal, before.failed);
  const started: Batch<StartedCopy>[] = [];
  for (const batch of prepared)
    if (batch.round === round) started.push({ ...batch, copy: await batch.copy.start(signal) });
  let capture: CaptureRun = { ...before, started: [...before.started, ...started] };
  // A frozen application stays frozen until every method has its data. Otherwise nothing waits.
  const isFrozen = hasCaptureHooks(spec.replication.hooks) || databases.awaitedClaims.size > 0;
  for (const { copy } of isFrozen ? started : []) {
    capture = without(capture, (await copy.untilConsistent?.(signal)) ?? new Map());
    if (mustAbandon(capture)) return capture;
  }
  await databases.endRound(round);
  return without(capture, databases.unusableCopies);
}

async function takeSnapshots(whole: CaptureRun, signal: AbortSignal): Promise<VolumeCaptureResult> {
  const { choices, databases, clock, spec } = whole;
  const rpo = rpoOf(spec);
  const hasHooks = hasCaptureHooks(spec.replication.hooks);
  let capture = whole;
  for (let round = 0; round <= databases.lastRound + Number(capture.files.size > 0); round += 1) {
    if (round === databases.lastRound) capture = await planLastRound(capture, signal);
    await databases.startRound(round, signal);
    await databases.copyLocally({ rpo, hasHooks }, capture.failed, signal);
    capture = await snapshotRound(round, { ...capture, since: clock.tick() }, signal);
    if (!mustAbandon(capture)) capture = await copyRound(round, capture, signal);
    if (mustAbandon(capture) || databases.stuckLocks.length > 0) return incomplete(capture.failed);
  }
  const instants = [
    ...(databases.dataAt === undefined ? [] : [databases.dataAt]),
    ...capture.cutAt,
    ...capture.started.flatMap(({ copy }) => copy.at ?? []),
  ];
  return {
    kind: 'cut',
    cut: {
      at: instants.length === 0 ? undefined : instant(Math.min(...instants)),
      claims: pvcsWithVolume(choices),
      settle: (settling) =>
        discardOnFailure(whole, () => settle(without(capture, databases.unusableCopies), settling), settling),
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
  const { wanted, creator, regions, since, timeout, limits, clock, spec } = capture;
  const transfers = capture.mover.transfers;
  const keys = wanted.map(({ claim }) => objectKey(claim));
  const awaited = milestone === 'ready' ? keys : [];
  const transferOf = (claim: string) =>
    ({ claim, operation: 'Snapshot', region: regions.source.name }) as const;
  const read = async (readSignal: AbortSignal) => {
    if (between(since, clock.tick()) > SLOW_SNAPSHOT)
      for (const key of awaited) transfers.report(creator.owner, transferOf(key));
    const [grouped, single] = await Promise.all([
      readGroupSnapshots(groups, regions.source, readSignal),
      readSnapshots(singles, capture, readSignal),
    ]);
    const snapshots = new Map([...grouped, ...single]);
    capture.databases.unlock('snapshots', (claim) => {
      const snapshot = snapshots.get(claim);
      return snapshot !== undefined && hasReached(snapshot, 'cut');
    });
    return snapshots;
  };
  const isUrgent =
    milestone === 'cut' &&
    (keys.some((key) => capture.databases.isLocked(key)) || hasCaptureHooks(spec.replication.hooks));
  const readyTimeout = firstSnapshotTimeoutOf(spec.replication.volumes);
  const start = clock.tick();
  try {
    const wait = { read, keys, milestone, isUrgent, since, timeout, readyTimeout, limits, clock };
    const result = await waitForSnapshots(wait, signal);
    return { ...result, waited: millis(capture.waited + (isUrgent ? 0 : between(start, clock.tick()))) };
  } finally {
    for (const key of awaited) transfers.end(creator.owner, transferOf(key));
  }
}

async function settle(cut: CaptureRun, signal: AbortSignal): Promise<Settled> {
  const { regions, spec, facts, trials, requested } = cut;
  const { reached, problems, waited } = await waitFor('ready', cut, requested, signal);

  const taken = await readSnapshotDetails(reached, regions.source, signal);
  const withoutHandle = cut.wanted.map(({ claim }) => objectKey(claim)).filter((key) => !taken.has(key));
  let capture = without(
    cut,
    new Map(withoutHandle.map((key) => [key, problems.get(key) ?? 'its snapshot has no handle'])),
  );
  if (mustAbandon(capture)) return incomplete(capture.failed);
  const withPurpose = withGroupPurpose(taken.values(), requested.groups);
  await retainContents(withPurpose, cut, regions.source, signal);
  await protectGroups(requested.groups, cut, signal);
  const pair = regionPairOf(spec, regions);
  const byHandle = capture.wanted.filter(
    ({ claim }) => capture.choices.get(objectKey(claim))?.choice.kind === 'snapshot',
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
  const remaining = new Map([...choices].filter(([claim]) => !capture.failed.has(claim)));
  for (const { round, name, copy: started } of cut.started) {
    const { items = [] } = assignedIn(round, remaining, cut.databases).find((one) => one.name === name) ?? {};
    for (const [claim, copy] of await started.finish(items, { taken, isInKeptGroup }, signal))
      copies.set(claim, copy);
  }
  capture = without(capture, problemsIn(copies));
  if (mustAbandon(capture)) return incomplete(capture.failed);
  for (const [claim, problem] of capture.failed)
    copies.set(claim, carriedForward(claim, problem, capture) ?? problem);
  // The driver test showed that no method can use these snapshots.
  const needed = new Set(snapshotRequestsOf(choices).map(({ claim }) => objectKey(claim)));
  const unused = [...taken.values()].filter(
    (snapshot) => !needed.has(snapshot.claim) && !isInKeptGroup(snapshot),
  );
  const objects = unused.flatMap(({ claim }) => reached.get(claim) ?? []);
  if (objects.length > 0) await removeVolumeSnapshots(objects, regions.source, trials.lateContents, signal);
  const data = describeVolumes(choices, copies);
  const times = { took: between(cut.startedAt, cut.clock.tick()), waited };
  return { kind: 'settled', data: { ...data, volumes: withReading(data.volumes, times, cut) } };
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
  { point, creator, regions, log, wanted, trials }: CaptureRun,
  signal: AbortSignal,
): Promise<void> {
  if (signal.aborted || wanted.length === 0) return;
  const evidenceOf = (name: string) => (name === point ? ({ kind: 'Scratch' } as const) : undefined);
  const { failed } = await removeSnapshots(creator, evidenceOf, regions.source, trials.lateContents, signal);
  if (failed.length > 0)
    log.warn(
      { point, problem: describeFailed(failed) },
      'could not delete the snapshots of an abandoned recovery point; a later prune will delete them',
    );
}
