/**
 * An object is written into the target in three ways.
 *
 * What is absent is created by POST, not by server-side apply: apply has no create-only form,
 * so it would merge into an object that somebody made since we looked, and take it over
 * without a word. A POST answers AlreadyExists, and the object is decided about anew. What is
 * ours already is applied by force, bound to the uid that was decided about, so that a
 * namesake created in between is refused.
 */
import type { KubeObject, OwnerReference } from '../../api/object.ts';
import { FIELD_MANAGER } from '../../api/ownership.ts';
import type { ResourceType } from '../../kube/cluster.ts';
import { KubeError } from '../../kube/errors.ts';
import type { ApplyOutcome } from '../apply-outcome.ts';
import { takenBack } from '../objects/hand-over.ts';
import { normalize } from '../objects/normalize.ts';
import type { PlacedClaim } from '../volumes/methods/method.ts';
import { asScaled, isAsDesired, withDesiredDigest } from './as-desired.ts';
import { addressNote, nodePortNote, withFreePorts } from './node-ports.ts';
import { notProvided } from './obstacles.ts';
import { type Prepared, prepare, withDataNotes } from './prepare.ts';
import { makeWay } from './recreate.ts';
import type { DesiredObject, Replay } from './replay.ts';
import type { Target } from './target.ts';

/** @throws KubeError, code AlreadyExists when it has appeared since it was looked for */
export async function create(
  replay: Replay,
  desired: DesiredObject,
  signal: AbortSignal,
): Promise<ApplyOutcome> {
  const given = await prepared(replay, desired, undefined, signal);
  const missing = await given.provide?.(signal);
  if (missing !== undefined) return notProvided(desired.key, missing);
  const created = await withFreePorts(given.object, (object) => replay.target.cluster.create(object, signal));
  const outcome = await applied(replay, desired, created, given);
  replay.recreating.delete(desired.key);
  return outcome;
}

/** Writes what is desired otherwise than before, and leaves alone what is not. @param existing ours. @throws KubeError */
export async function update(
  replay: Replay,
  desired: DesiredObject,
  existing: KubeObject,
  signal: AbortSignal,
): Promise<ApplyOutcome> {
  const { cluster } = replay.target;
  const given = await prepared(replay, desired, existing, signal);
  const missing = await given.provide?.(signal);
  if (missing !== undefined) return notProvided(desired.key, missing);
  if (isAsDesired(existing, given.object)) {
    const owned = await withOwners(replay.target, desired.type, existing, given.object, signal);
    return applied(replay, desired, owned, given);
  }
  await ownByApply(replay.target, desired.type, existing, signal, desired.captured);
  const object = withDataNotes(asScaled(given.object, existing), existing);
  try {
    const options = { fieldManager: FIELD_MANAGER, force: true };
    const changed = await withFreePorts(boundTo(object, existing), (one) =>
      cluster.apply(one, options, signal),
    );
    return applied(replay, desired, changed, given);
  } catch (error) {
    if (signal.aborted || !(error instanceof KubeError) || error.unchangeable.length === 0) throw error;
    const fields = error.unchangeable;
    const outcome = await makeWay({ replay, desired, existing, object: given.object, fields }, signal);
    return outcome === 'gone' ? create(replay, desired, signal) : outcome;
  }
}

async function prepared(
  { target, scenario, point, volumes }: Replay,
  { key, captured }: DesiredObject,
  existing: KubeObject | undefined,
  signal: AbortSignal,
): Promise<Prepared & Partial<PlacedClaim>> {
  const owners = await target.owners.of(captured, signal);
  const given = prepare(captured, owners, scenario, point.manifest);
  const placed = await volumes?.placed(key, given.object, existing, signal);
  return { ...given, ...placed, object: withDesiredDigest(placed?.object ?? given.object) };
}

/**
 * The server notes the fields of a POST under another kind of manager than those of an
 * apply, and at the end of a recovery they were given to their owners in the source.
 * Left so, a field that a newer point no longer has would stay.
 * @param captured what is to be written, when it is another than before
 * @throws KubeError
 */
export async function ownByApply(
  { cluster }: Target,
  type: ResourceType,
  existing: KubeObject,
  signal: AbortSignal,
  captured?: KubeObject,
): Promise<void> {
  const managedFields = takenBack(existing, captured);
  if (managedFields === undefined) return;
  const { resourceVersion } = existing.metadata;
  const patch = { metadata: { resourceVersion, managedFields } };
  await cluster.mergePatch(type, existing.metadata, patch, signal);
}

/**
 * Puts the object under its owners, which may have been made anew.
 * @returns it as it is then.
 * @throws KubeError
 */
async function withOwners(
  { cluster }: Target,
  type: ResourceType,
  existing: KubeObject,
  wanted: KubeObject,
  signal: AbortSignal,
): Promise<KubeObject> {
  const owners = wanted.metadata.ownerReferences ?? [];
  const before = existing.metadata.ownerReferences ?? [];
  if (owners.every(({ uid }) => before.some((owner) => owner.uid === uid))) return existing;
  const isSame = (a: OwnerReference, b: OwnerReference): boolean => a.kind === b.kind && a.name === b.name;
  const others = before.filter((owner) => !owners.some((desiredOwner) => isSame(owner, desiredOwner)));
  const { uid } = existing.metadata;
  const patch = { metadata: { uid, ownerReferences: [...others, ...owners] } };
  return cluster.mergePatch(type, existing.metadata, patch, signal);
}

/** Adds what the source's had, without marking it ours: the target would have it without us. @throws KubeError */
export async function complement(
  replay: Replay,
  desired: DesiredObject,
  existing: KubeObject,
  signal: AbortSignal,
): Promise<ApplyOutcome> {
  const { cluster } = replay.target;
  const { ownerReferences: _, ...metadata } = normalize(desired.captured).metadata;
  const wanted = boundTo({ ...normalize(desired.captured), metadata }, existing);
  try {
    const changed = await cluster.apply(wanted, { fieldManager: FIELD_MANAGER }, signal);
    return await applied(replay, desired, changed, { lostOwners: [] });
  } catch (error) {
    if (!(error instanceof KubeError && error.code === 'Conflict')) throw error;
    return { kind: 'applied', object: existing, note: `is used as it is there: ${error.message}` };
  }
}

function boundTo(object: KubeObject, existing: KubeObject): KubeObject {
  const { uid } = existing.metadata;
  return uid === undefined ? object : { ...object, metadata: { ...object.metadata, uid } };
}

/** Returns the outcome for an object that is in the target now, with what people should know of it. */
async function applied(
  { target, recreating }: Replay,
  { key, captured, capturedAs }: DesiredObject,
  object: KubeObject,
  { lostOwners, note }: Pick<Prepared, 'lostOwners'> & Pick<PlacedClaim, 'note'>,
): Promise<ApplyOutcome> {
  target.owners.learn(object);
  await target.presence.appeared(key, object.metadata.name);
  const missing = lostOwners.filter((owner) => !target.owners.isStillToCome(captured, owner));
  const notes = [
    recreating.get(key),
    missing.length === 0 ? undefined : withoutOwners(object, missing),
    captured.apiVersion === capturedAs
      ? undefined
      : `was captured as ${capturedAs} and written as ${captured.apiVersion}, which is what ${target.cluster.name} serves`,
    nodePortNote(captured, object),
    addressNote(captured),
    note,
  ].filter((text) => text !== undefined);
  return notes.length === 0
    ? { kind: 'applied', object }
    : { kind: 'applied', object, note: notes.join('; ') };
}

function withoutOwners({ kind, metadata }: KubeObject, lost: readonly OwnerReference[]): string {
  const names = lost.map((owner) => `${owner.kind} ${owner.name}`).join(', ');
  return `${kind} ${metadata.name} was restored without its owner ${names}, which is not in the target`;
}
