/**
 * Fills a volume for an execution, and reserves it for the application's PVC.
 *
 * If a PVC's copy turns out to be damaged during a failover, its volume is filled from the newest earlier copy
 * instead. The choice is kept on the staging PVC, so it survives a restart.
 *
 * No PVC of a database is handed over until its leading ones, which cannot catch up, are filled. If one of those has
 * fallen back, the others follow it first. So an intact volume is overwritten only for a copy that has been read.
 */
import { parseJson } from '../../../../api/fields.ts';
import type { KubeObject } from '../../../../api/object.ts';
import { millis } from '../../../../domain/base/time.ts';
import { canCatchUp, companionsOf } from '../../../../domain/data/databases/consistency-groups.ts';
import {
  type DatabaseVolume,
  type EarlierPoints,
  type Fallback,
  fallback,
  matchingCopies,
  nextFallback,
} from '../../../../domain/data/mover/fallback.ts';
import { needsOnlyComparison } from '../../../../domain/data/mover/fill-journal.ts';
import { heldContent, lastGoodPointIn } from '../../../../domain/data/mover/set-aside.ts';
import {
  evidenceOf,
  namesOfContent,
  sameContentPatch,
} from '../../../../domain/data/mover/volume-evidence.ts';
import { pvcNameFromKey } from '../../../../domain/data/volumes/unprotected.ts';
import type { PointVolume } from '../../../../domain/objects/point-format/point.ts';
import { getOne, patchOne } from '../../../../system/kube/requests.ts';
import { PVCS } from '../../../../system/kube/resource-types.ts';
import type { HandOverState } from '../../../volume-requests.ts';
import { ASIDE_LABEL, selectorOf } from '../../kinds.ts';
import type { EarlierVolumes, ProvideContext } from '../../methods/method.ts';
import { advance, type Outcome, withStagingLock } from './advance.ts';
import { goalOf, handOversIn, stagedClaims, stagingSelector, withChosenVolume } from './staging.ts';
import type { Staging } from './staging-request.ts';

const ANNOTATION = 'antipode.dev/fallback';

type FallbackContext = Pick<ProvideContext, 'earlier' | 'guard'>;

type Member = Staging & Omit<DatabaseVolume, 'current'>;

/** How a PVC's choice of a copy depends on the other PVCs of its database. */
type Mode =
  /** It has no database or can catch up, so it may be handed over with any copy. */
  | 'Independent'
  /** It may try earlier copies, but stops before the hand-over so that the others can follow. */
  | 'HeldBack'
  /** It leads its database, and is handed over with an earlier copy only if the others have followed. */
  | 'MustMatch';

const MISMATCH: Outcome = {
  kind: 'failed',
  message:
    'a copy of its database is damaged, and its PVCs cannot all get an earlier one. Delete those that were already restored, with their Pods, and fail over again with --point and an earlier point from kubectl dr points',
};

/**
 * Like `advance`, but takes the staging lock.
 * @throws KubeError, StoreError
 */
export async function advanceOrFallBack(
  staging: Staging,
  { earlier, guard }: FallbackContext,
  signal: AbortSignal,
): Promise<Outcome> {
  if (earlier === undefined) return withStagingLock(staging, signal, () => advance(staging, signal));
  const { point, mover, region } = staging;
  const { volumes = [] } = point.manifest;
  const own = volumes.find(({ restic }) => restic?.repository === staging.restic.repository);
  const database = own === undefined ? [] : [own, ...companionsOf([own.claim], volumes)];
  const leads = (volume: PointVolume): boolean => !canCatchUp(volume, companionsOf([volume.claim], database));
  const handOver = (mode: Mode): Promise<Outcome> =>
    withStagingLock(staging, signal, () => advanceOne(staging, mode, earlier, signal));
  if (own === undefined || database.length === 1) return handOver('Independent');
  const ownMode = leads(own) ? 'MustMatch' : 'Independent';
  const members: Member[] = [];
  for (const volume of database) {
    const { restic } = volume;
    const claim = volume === own ? staging.claim : point.object(volume.claim);
    if (restic === undefined || claim === undefined) return handOver(ownMode);
    const wanted = { ...staging, claim, restic, lastGood: lastGoodPointIn(guard, restic.repository) };
    members.push({ ...(await withChosenVolume(wanted, false, signal)), volume, isLeading: leads(volume) });
  }
  const key = `database ${region.name} ${members.map(({ restic }) => restic.repository).toSorted()[0]}`;
  return mover.slots.run({ key, limit: 1 }, signal, async () => {
    const isOpen = await canAllChange(members, staging, signal);
    return (isOpen ? await fillTogether(members, earlier, signal) : undefined) ?? handOver(ownMode);
  });
}

async function readChoice(staging: Staging, signal: AbortSignal) {
  const { region, restic } = staging;
  const [staged] = await stagedClaims(region, stagingSelector(staging), signal);
  const { data: noted } = fallback.safeParse(parseJson(staged?.metadata.annotations?.[ANNOTATION] ?? ''));
  const isCurrent = noted?.instead === restic.snapshot && noted.restic.repository === restic.repository;
  return { staged, current: isCurrent ? noted : undefined };
}

async function choose(
  { region }: Staging,
  staged: KubeObject,
  copy: Fallback | undefined,
  signal: AbortSignal,
): Promise<undefined> {
  const annotations = { [ANNOTATION]: copy === undefined ? null : JSON.stringify(copy) };
  await patchOne(region, staged, { metadata: { annotations } }, signal);
}

async function advanceOne(
  staging: Staging,
  mode: Mode,
  earlier: EarlierVolumes,
  signal: AbortSignal,
): Promise<Outcome> {
  const { restic, mover } = staging;
  const { staged: before, current: noted } = await readChoice(staging, signal);
  const current = mode === 'MustMatch' && noted?.isMatched !== true ? undefined : noted;
  const replaced = current && {
    restic: current.restic,
    insteadOf: { snapshot: restic.snapshot, asOf: current.instant },
  };
  const goal = goalOf({ ...staging, ...replaced });
  if (
    mode === 'HeldBack' &&
    before !== undefined &&
    (needsOnlyComparison(before.metadata.annotations, goal) || sameContentPatch(before, goal) !== undefined)
  )
    return { kind: 'filled', staged: before };
  const state = await advance({ ...staging, ...replaced }, signal);
  if (state.kind !== 'failed' || state.isDamaged !== true) return state;
  const { staged } = await readChoice(staging, signal);
  if (staged === undefined) return state;
  // Without a fingerprint, a current volume that could not be compared may well be intact.
  if (
    needsOnlyComparison(staged.metadata.annotations, goalOf(staging)) &&
    evidenceOf(staged, mover.clock.now()).equal === undefined
  )
    return state;
  const next = nextFallback(restic, current, await earlier(signal));
  if (next !== undefined && mode === 'MustMatch') return MISMATCH;
  // After the oldest copy the point's own is tried again, since someone may have repaired the bucket.
  await choose(staging, staged, next, signal);
  return next === undefined
    ? state
    : { kind: 'waiting', message: `its copy is damaged, so the one of ${next.instant} is tried` };
}

/** A PVC cannot get another copy once its hand-over has started, or if it will get a volume that was set aside. */
async function canAllChange(
  members: readonly Member[],
  { region, creator }: Staging,
  signal: AbortSignal,
): Promise<boolean> {
  // Each read is of a later stage of a hand-over than the one before, so none is missed.
  const selector = selectorOf(creator, 'staging');
  const aside = await stagedClaims(region, `${selector},${ASIDE_LABEL}`, signal);
  const taken = [...aside, ...(await handOversIn(region, selector, signal))].map(heldContent);
  if (members.some(({ restic }) => namesOfContent(restic).some((name) => taken.includes(name)))) return false;
  const existing = await Promise.all(
    members.map(({ claim }) => getOne(region, PVCS, claim.metadata, signal)),
  );
  return existing.every((claim) => claim === undefined);
}

/**
 * Works on the other PVCs too, because their steps may come after this one.
 * @returns undefined once the first member may be handed over
 */
async function fillTogether(
  members: readonly Member[],
  earlier: EarlierVolumes,
  signal: AbortSignal,
): Promise<Outcome | undefined> {
  const read = (some: readonly Member[]) =>
    Promise.all(some.map(async (member) => ({ ...member, ...(await readChoice(member, signal)) })));
  const leading = members.filter(({ isLeading }) => isLeading);
  const hasFallenBack = (await read(leading)).some(({ current }) => current !== undefined);
  let waiting: Outcome | undefined;
  for (const member of new Set(hasFallenBack ? members : [...members.slice(0, 1), ...leading])) {
    const state = await withStagingLock(member, signal, () =>
      advanceOne(member, 'HeldBack', earlier, signal),
    );
    if (state.kind !== 'failed' && state.kind !== 'waiting') continue;
    const name = member === members[0] ? '' : `${pvcNameFromKey(member.volume.claim)} of its database: `;
    const named = { ...state, message: name + state.message };
    if (named.kind === 'failed') return named;
    if (waiting === undefined || named.isProgressing === true) waiting = named;
  }
  if (waiting !== undefined || !hasFallenBack) return waiting;
  return followOldest(await read(members), await earlier(signal), signal);
}

/** @returns undefined if the copies match already */
async function followOldest(
  filled: readonly (Staging & DatabaseVolume & { readonly staged: KubeObject | undefined })[],
  points: EarlierPoints,
  signal: AbortSignal,
): Promise<Outcome | undefined> {
  const changes = matchingCopies(filled, points);
  if (changes === undefined) return MISMATCH;
  for (const member of filled) {
    const { staged, current } = member;
    const copy = changes.size > 0 ? changes.get(member) : current && { ...current, isMatched: true as const };
    if (staged === undefined || copy === undefined) continue;
    const conflict = await withStagingLock(member, signal, () => choose(member, staged, copy, signal));
    if (conflict !== undefined) return conflict;
  }
  return changes.size === 0
    ? undefined
    : { kind: 'waiting', message: 'a copy of its database is damaged, so all its PVCs get an earlier one' };
}

/** The application is down, and each of the steps would otherwise cost a pass of its execution. */
const BRIEF_POLL = millis(50);
const BRIEF_POLLS = 8;

/**
 * Gets an execution a volume that has the data of a recovery point and is reserved for the application's PVC.
 * Does the next steps, and returns when it has to wait. @throws KubeError, StoreError
 */
export async function handOverStep(
  request: Omit<Staging, 'purpose'>,
  fallbacks: FallbackContext,
  signal: AbortSignal,
): Promise<HandOverState> {
  const staging = await withChosenVolume({ ...request, purpose: 'HandOver' }, false, signal);
  let fromAside: Outcome | undefined;
  for (let poll = 0; ; poll += 1) {
    if (poll === 0 || fromAside !== undefined) fromAside = await advanceSetAside(staging, signal);
    const state = fromAside ?? (await advanceOrFallBack(staging, fallbacks, signal));
    if (state.kind === 'absent' || state.kind === 'filled')
      throw new Error(`a hand-over ended as ${state.kind}`);
    if (state.kind !== 'waiting' || state.isBrief !== true || poll === BRIEF_POLLS) return state;
    await staging.mover.clock.sleep(BRIEF_POLL, signal);
  }
}

/** @returns undefined unless a usable volume was set aside with the wanted content */
async function advanceSetAside(usual: Staging, signal: AbortSignal): Promise<Outcome | undefined> {
  if (usual.place !== undefined) return undefined;
  for (const aside of namesOfContent(usual.restic)) {
    const staging = { ...usual, aside };
    const outcome = await withStagingLock(staging, signal, () => advance(staging, signal));
    if (outcome.kind !== 'absent') return outcome;
  }
  return undefined;
}
