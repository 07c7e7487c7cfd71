/**
 * Gets the data of a point's claims in the ways planned (plan-cut.ts): has the
 * snapshots cut, and sees that they can be used, on the other side too where
 * that was never seen before. Between `carryOut` and `settle` the objects of the
 * source are read, so that they are of the same moment as the data, while the
 * storage gets the snapshots ready.
 */
import type { MethodName } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import type { PointVolume } from '../../../domain/protection/point.ts';
import { between, type Instant, instant, seconds, type Tick } from '../../../domain/time.ts';
import { firstSnapshotPatience } from '../../../domain/volumes/snapshot-patience.ts';
import { KubeError } from '../../../kube/errors.ts';
import { isSurrounded } from '../../hooks/around-capture.ts';
import {
  chooseAll,
  describeVolumes,
  impossibilities,
  pairOf,
  type VolumeData,
  wantedOf,
  withVolume,
} from '../choose/choose.ts';
import { removeSnapshots } from '../clean/clean.ts';
import { removeTheseSnapshots } from '../clean/remove-snapshots.ts';
import { describeFailed } from '../clean/try-each.ts';
import { problemsIn, type StartedCopy } from '../methods/method.ts';
import { type Asked, askForAll } from './ask.ts';
import { follow, type Milestone } from './follow.ts';
import { lookAtGroups, protectGroups } from './groups.ts';
import { assignedBy, type Incomplete, incomplete, type PlannedCut } from './plan-cut.ts';
import { detailsOf, keyOfClaim, lookAtSnapshots, protect, type Taken } from './snapshots.ts';
import { tryDrivers } from './try-drivers.ts';

export type Settled = { readonly kind: 'settled'; readonly data: VolumeData } | Incomplete;

export interface Cut {
  /** The earliest instant of what was cut; undefined when nothing was. */
  readonly at: Instant | undefined;
  /** refKeys of the claims that had a volume when the ways were chosen: of the others nothing is copied, whatever they have by now. */
  readonly claims: ReadonlySet<string>;
  /** Waits until the copies can be used. Nothing is left behind unless it is `settled`. @throws KubeError */
  settle(signal: AbortSignal): Promise<Settled>;
  /** The point is not made: what was made for it goes, now or with a later prune. */
  discard(signal: AbortSignal): Promise<void>;
}

/** One capture's data, as far as it has come. */
interface Work extends PlannedCut {
  readonly since: Tick;
}

export type CutEnd = { readonly kind: 'cut'; readonly cut: Cut } | Incomplete;

/** @throws KubeError; then nothing is left behind, or is removed later */
export async function carryOut(planned: PlannedCut, signal: AbortSignal): Promise<CutEnd> {
  const work: Work = { ...planned, since: planned.clock.tick() };
  return orDiscard(work, () => cut(work, signal), signal);
}

async function cut(work: Work, signal: AbortSignal): Promise<CutEnd> {
  const { regions, choices, prepared } = work;
  const { asked, refused } = await askForAll(work, signal);
  if (refused.size > 0) return incomplete(refused);
  const { reached, problems } = await until('cut', work, asked, signal);
  if (problems.size > 0) return incomplete(problems);
  const taken = await detailsOf(reached, regions.source, signal);
  const started = new Map<MethodName, StartedCopy>();
  for (const [name, copy] of prepared) started.set(name, await copy.start(signal));
  // An application that hooks have frozen stays so until every method has its data. Without hooks nothing waits.
  for (const copy of isSurrounded(work.spec.replication.hooks) ? started.values() : []) {
    const inconsistent = await copy.untilConsistent?.(signal);
    if (inconsistent !== undefined && inconsistent.size > 0) return incomplete(inconsistent);
  }
  const instants = [
    ...[...taken.values()].map(({ cutAt }) => cutAt),
    ...[...started.values()].flatMap(({ at }) => at ?? []),
  ];
  return {
    kind: 'cut',
    cut: {
      at: instants.length === 0 ? undefined : instant(Math.min(...instants)),
      claims: withVolume(choices),
      settle: (settling) => orDiscard(work, () => settle(work, asked, started, settling), settling),
      discard: (discarding) => discard(work, discarding),
    },
  };
}

/** A first snapshot that takes longer than this is shown in status.transfers. */
const SLOW_SNAPSHOT = seconds(10);

async function until(milestone: Milestone, work: Work, { groups, singles }: Asked, signal: AbortSignal) {
  const { wanted, point, maker, regions, since, patience, clock, copiedBefore, spec } = work;
  const transfers = work.mover?.transfers;
  const keys = wanted.map(({ claim }) => keyOfClaim(claim));
  const first = keys.filter((key) => milestone === 'ready' && !copiedBefore.has(key));
  const transferOf = (claim: string) =>
    ({ claim, operation: 'Snapshot', region: regions.source.name }) as const;
  const look = async (looking: AbortSignal) => {
    if (between(since, clock.tick()) > SLOW_SNAPSHOT)
      for (const key of first) transfers?.report(maker.owner, transferOf(key));
    const [grouped, single] = await Promise.all([
      lookAtGroups(groups, regions.source, looking),
      lookAtSnapshots(singles, point, maker, regions.source, looking),
    ]);
    return new Map([...grouped, ...single]);
  };
  const slow = { keys: new Set(first), patience: firstSnapshotPatience(spec.replication.volumes) };
  try {
    return await follow({ look, keys, milestone, since, patience, slow, clock }, signal);
  } finally {
    for (const key of first) transfers?.end(maker.owner, transferOf(key));
  }
}

async function settle(
  work: Work,
  asked: Asked,
  started: ReadonlyMap<MethodName, StartedCopy>,
  signal: AbortSignal,
): Promise<Settled> {
  const { point, maker, regions, spec, wanted, facts, trials } = work;
  const { reached, problems } = await until('ready', work, asked, signal);
  if (problems.size > 0) return incomplete(problems);
  const taken = await detailsOf(reached, regions.source, signal);
  const nameless = wanted.map(({ claim }) => keyOfClaim(claim)).filter((key) => !taken.has(key));
  if (nameless.length > 0)
    return incomplete(new Map(nameless.map((key) => [key, 'its snapshot has no handle'] as const)));
  await protect([...taken.values()], point, maker, regions.source, signal);
  await protectGroups(asked.groups, point, maker, regions.source, signal);
  const pair = pairOf(spec, regions);
  const byHandle = wanted.filter(
    ({ claim }) => work.choices.get(keyOfClaim(claim))?.choice.kind === 'snapshot',
  );
  const trial = { ...work, pair, recovery: regions.recovery, transforms: spec.replication.transforms };
  const unknown = await tryDrivers(trial, byHandle, taken, signal);
  if (unknown !== undefined) return { kind: 'incomplete', messages: [unknown] };
  // With what the trials have shown.
  const choices = chooseAll(facts, spec, pair, trials);
  const impossible = impossibilities(choices);
  if (impossible.length > 0) return { kind: 'incomplete', messages: impossible };
  const kept = [...taken.values()].filter(({ claim }) => choices.get(claim)?.choice.kind === 'snapshot');
  const isInKeptGroup = ({ namespace, group }: Taken): boolean =>
    group !== undefined && kept.some((other) => other.group === group && other.namespace === namespace);
  const copies = new Map<string, PointVolume | string>();
  for (const { name, items } of assignedBy(choices))
    for (const [claim, copy] of (await started.get(name)?.finish(items, { taken, isInKeptGroup }, signal)) ??
      [])
      copies.set(claim, copy);
  const failed = problemsIn(copies);
  if (failed.size > 0) return incomplete(failed);
  // The trial showed that nothing can use these.
  const needed = new Set(wantedOf(choices).map(({ claim }) => keyOfClaim(claim)));
  const useless = [...taken.values()].filter(
    (snapshot) => !needed.has(snapshot.claim) && !isInKeptGroup(snapshot),
  );
  const objects = useless.flatMap(({ claim }) => reached.get(claim) ?? []);
  if (objects.length > 0) await removeTheseSnapshots(objects, regions.source, trials.lateContents, signal);
  return { kind: 'settled', data: describeVolumes(choices, copies) };
}

/** Whatever ends otherwise than well leaves nothing behind; only what bears another capture's name is let be. */
async function orDiscard<Result extends { readonly kind: string }>(
  work: Work,
  run: () => Promise<Result>,
  signal: AbortSignal,
): Promise<Result | Incomplete> {
  try {
    const result = await run();
    if (result.kind === 'incomplete') await discard(work, signal);
    return result;
  } catch (error) {
    if (error instanceof KubeError && error.code === 'AlreadyExists') return notOurs(work, error);
    await discard(work, signal);
    throw error;
  }
}

/** Its data may be that of a point which is published by now. A prune removes what no point needs. */
const notOurs = ({ point }: Work, { message }: KubeError): Incomplete => ({
  kind: 'incomplete',
  messages: [`another capture makes ${point}: ${message}; the next one has another name`],
});

async function discard(
  { point, maker, regions, log, wanted, trials }: Work,
  signal: AbortSignal,
): Promise<void> {
  if (signal.aborted || wanted.length === 0) return;
  const isNeeded = (name: string) => name !== point;
  const { failed } = await removeSnapshots(maker, isNeeded, regions.source, trials.lateContents, signal);
  if (failed.length > 0)
    log.warn(
      { point, problem: describeFailed(failed) },
      'snapshots of a point that was not made are removed later',
    );
}
