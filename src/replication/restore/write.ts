/**
 * The ways to write an object to the target: create, update, take over, resume and complement.
 *
 * A missing object is created by POST, not by server-side apply. Apply has no create-only mode, so it would silently
 * take over an object that was created since the lookup. A POST returns AlreadyExists instead, and ownership is
 * decided again. An owned object is force-applied with its uid as a precondition, so that a replacement with the same
 * name is rejected.
 */
import { definedFields, fieldsAt, isFields, numberAt, omit, pick } from '../../api/fields.ts';
import { groupOf, type KubeObject, type OwnerReference } from '../../api/object.ts';
import { FIELD_MANAGER, isOurs, SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { withoutLoadedBackup } from '../../domain/data/operators/first-backup.ts';
import { workloadsOwnedBy } from '../../domain/data/operators/operator-managed.ts';
import { needsNoMark, withPendingIdentity } from '../../domain/data/operators/status-identity.ts';
import { STANDBY_ANNOTATION } from '../../domain/data/standby/annotation.ts';
import { revert } from '../../domain/data/standby/inert.ts';
import { isCustom } from '../../domain/objects/kinds.ts';
import type { Cluster, ResourceType } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { withSecondAttempt } from '../../system/request-outcome.ts';
import { orError } from '../../system/runtime/deadline.ts';
import type { ApplyOutcome } from '../apply-outcome.ts';
import { droppedChoices } from '../objects/choices.ts';
import { reclaimedManagedFields } from '../objects/field-ownership.ts';
import { normalizeWithoutOwners } from '../objects/normalize.ts';
import type { ScenarioName } from '../scenario.ts';
import type { PreparedPvc } from '../volumes/methods/method.ts';
import { fieldsPruned, notProvided, type RestoreBlocker } from './blockers.ts';
import { mergePatchTo, takeOverPatch } from './existing-object.ts';
import { offerChoices } from './offer-choices.ts';
import {
  isAsDesired,
  type Prepared,
  prepare,
  withDataNotes,
  withDesiredDigest,
  withLastingMarks,
  withLiveReplicas,
} from './prepare.ts';
import { deleteForRecreate } from './recreate.ts';
import { skipMissedRuns } from './run-once.ts';
import type { DesiredObject, ObjectRestore } from './sessions.ts';
import { STANDBY_DIGEST_ANNOTATION } from './standby/desired.ts';
import type { Target } from './target.ts';

/** @throws KubeError with code AlreadyExists if the object has appeared since the lookup */
export async function create(item: ObjectRestore, signal: AbortSignal): Promise<ApplyOutcome> {
  // Refusing the replacement of an object that was just deleted would leave the target without either.
  const isReplacement = item.recreating.has(item.key);
  const pruned = isReplacement ? undefined : await checkPrunedFields(item.target, item, signal);
  if (pruned !== undefined) return pruned;
  const plan = await prepared(item, undefined, signal);
  const missing = await plan.provide?.(signal);
  if (missing !== undefined) return notProvided(item.key, missing);
  item.target.presence.invalidate(item.key);
  const { cluster } = item.target;
  const created = await offerChoices(cluster, plan.object, (one) => cluster.create(one, signal), signal);
  const outcome = applied(item, created, plan);
  item.recreating.delete(item.key);
  return outcome;
}

/** Updates an owned object, but only if its desired state has changed. @throws KubeError */
export async function update(
  item: ObjectRestore,
  existing: KubeObject,
  signal: AbortSignal,
): Promise<ApplyOutcome> {
  const { cluster } = item.target;
  const plan = await prepared(item, existing, signal);
  const missing = await plan.provide?.(signal);
  if (missing !== undefined) return notProvided(item.key, missing);
  if (isAsDesired(existing, plan.object)) {
    const owned = await withOwners(item, existing, plan.object, signal);
    return applied(item, owned, plan);
  }
  await ownByApply(item.target, item.type, existing, signal, item.captured);
  const object = withDataNotes(withLiveReplicas(plan.object, existing), existing);
  const apply = (candidate: KubeObject): Promise<KubeObject> =>
    cluster.apply(boundTo(candidate, existing), { fieldManager: FIELD_MANAGER, force: true }, signal);
  const write = (): Promise<KubeObject> => offerChoices(cluster, object, apply, signal);
  return overwrite(item, { existing, plan }, write, signal);
}

/**
 * Gives an object the point's content although others manage its fields: a leftover from the application's last run
 * in this region, or a deployer's copy. A PVC is only labelled, because the `clear` step replaces those that get data.
 * @throws KubeError
 */
export async function takeOver(
  item: ObjectRestore,
  existing: KubeObject,
  signal: AbortSignal,
): Promise<ApplyOutcome> {
  const { target, scenario } = item;
  const patch = (body: object): Promise<KubeObject> =>
    target.cluster.mergePatch(item.type, existing.metadata, body, signal);
  if (existing.kind === 'PersistentVolumeClaim') {
    const object = await labelAsOurs(target.cluster, item.type, existing, scenario, signal);
    target.owners.learn(object);
    return { kind: 'applied', object };
  }
  const plan = await prepared(item, existing, signal);
  const write = async (): Promise<KubeObject> => {
    const replace = (candidate: KubeObject): Promise<KubeObject> => patch(takeOverPatch(candidate, existing));
    const patched = await offerChoices(target.cluster, plan.object, replace, signal);
    const labelled = await labelAsOurs(target.cluster, item.type, patched, scenario, signal);
    return withOwners(item, labelled, plan.object, signal);
  };
  return overwrite(item, { existing, plan }, write, signal);
}

/** Gives an object the scenario's label, even if it has a copy of it. @throws KubeError */
export async function labelAsOurs(
  cluster: Cluster,
  type: ResourceType,
  live: KubeObject,
  scenario: ScenarioName,
  signal: AbortSignal,
): Promise<KubeObject> {
  if (isOurs(live, scenario)) return live;
  const { apiVersion, kind, metadata } = live;
  const { name, namespace, uid } = metadata;
  const labels = { [SCENARIO_LABEL]: scenarioLabel(scenario) };
  const patched = await cluster.mergePatch(type, metadata, { metadata: { uid, labels } }, signal);
  if (isOurs(patched, scenario)) return patched;
  // Only an apply records a manager for an unchanged value. Under the usual manager, it would remove other fields.
  const marked = { apiVersion, kind, metadata: { name, labels, ...definedFields({ namespace, uid }) } };
  return cluster.apply(marked, { fieldManager: `${FIELD_MANAGER}-label`, force: true }, signal);
}

/**
 * Starts an operator's object that Antipode has stopped. It gets the point's Pod template and replicas, because the
 * operator may be slow to update it, and an old version must not start on new data. One that the operator has started
 * keeps its spec, or its Pods would be replaced twice. @throws KubeError
 */
export function resume(
  { target: { cluster }, captured, type }: ObjectRestore,
  existing: KubeObject,
  signal: AbortSignal,
): Promise<KubeObject> {
  const current = pick(fieldsAt(captured, 'spec'), existing.kind === 'Job' ? [] : ['template', 'replicas']);
  const started = revert(existing);
  const spec = fieldsAt(started, 'spec');
  const isRunning = (numberAt(existing, 'spec', 'replicas') ?? 0) > 0;
  const patch = isRunning
    ? {}
    : mergePatchTo({ ...started, ...(spec && { spec: { ...spec, ...current } }) }, existing);
  const annotations = {
    ...fieldsAt(patch, 'metadata', 'annotations'),
    [STANDBY_ANNOTATION]: null,
    [STANDBY_DIGEST_ANNOTATION]: null,
  };
  const metadata = { uid: existing.metadata.uid, annotations };
  return cluster.mergePatch(type, existing.metadata, { ...patch, metadata }, signal);
}

/** Runs a write to an existing object, and recreates the object if allowed and necessary. @throws KubeError */
async function overwrite(
  item: ObjectRestore,
  { existing, plan }: { readonly existing: KubeObject; readonly plan: Prepared & Partial<PreparedPvc> },
  write: () => Promise<KubeObject>,
  signal: AbortSignal,
): Promise<ApplyOutcome> {
  await skipMissedRuns(item.target.cluster, existing, plan.object, signal);
  try {
    return applied(item, await write(), plan);
  } catch (error) {
    if (signal.aborted || !(error instanceof KubeError) || error.unchangeable.length === 0) throw error;
    const fields = error.unchangeable;
    const outcome = await deleteForRecreate({ ...item, existing, object: plan.object, fields }, signal);
    return outcome === 'gone' ? create(item, signal) : outcome;
  }
}

async function prepared(
  { target, scenario, point, volumes, key, captured }: ObjectRestore,
  existing: KubeObject | undefined,
  signal: AbortSignal,
): Promise<Prepared & Partial<PreparedPvc>> {
  const owners = await target.owners.of(captured, signal);
  const isSourceRegion = target.cluster.name === point.manifest.sourceRegion;
  const copy = withoutLoadedBackup(captured, point.manifest);
  const plan = prepare(copy, owners, scenario, point.manifest, isSourceRegion);
  const placed = await volumes?.placed(key, plan.object, existing, signal);
  const marked = withDesiredDigest(placed?.object ?? plan.object);
  const wanted =
    workloadsOwnedBy(key, point).length > 0 ? withLastingMarks(marked, captured, existing) : marked;
  const restored = { key, captured, existing, point };
  const object = needsNoMark(restored, scenario.adoption !== undefined)
    ? wanted
    : withPendingIdentity(wanted, restored);
  return { ...plan, ...placed, object };
}

/**
 * Makes Antipode the apply manager of the fields that it wrote. The server records a POST as an Update operation, and
 * a finished recovery transfers fields to their source managers. In either case an apply would not remove fields that
 * a newer point no longer has.
 * @param captured the object about to be written, if it has changed
 * @throws KubeError
 */
export async function ownByApply(
  { cluster }: Target,
  type: ResourceType,
  existing: KubeObject,
  signal: AbortSignal,
  captured?: KubeObject,
): Promise<void> {
  const managedFields = reclaimedManagedFields(existing, captured);
  if (managedFields === undefined) return;
  const { resourceVersion } = existing.metadata;
  const patch = { metadata: { resourceVersion, managedFields } };
  await cluster.mergePatch(type, existing.metadata, patch, signal);
}

/**
 * Updates the owner references, because the owners may have been recreated.
 * @returns the updated object
 * @throws KubeError
 */
async function withOwners(
  { target: { cluster }, type }: ObjectRestore,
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

/** Adds the source's fields to a cluster-created object, without taking ownership of it. @throws KubeError */
export async function complement(
  item: ObjectRestore,
  existing: KubeObject,
  signal: AbortSignal,
): Promise<ApplyOutcome> {
  const { cluster } = item.target;
  const wanted = boundTo(normalizeWithoutOwners(item.captured), existing);
  const changed = await orError(cluster.apply(wanted, { fieldManager: FIELD_MANAGER }, signal), KubeError);
  if (!(changed instanceof KubeError)) return applied(item, changed, { lostOwners: [] });
  if (changed.code !== 'Conflict') throw changed;
  return {
    kind: 'applied',
    object: existing,
    note: `already exists and is used unchanged: ${changed.message}`,
  };
}

function boundTo(object: KubeObject, existing: KubeObject): KubeObject {
  const { uid } = existing.metadata;
  return uid === undefined ? object : { ...object, metadata: { ...object.metadata, uid } };
}

/** Builds the outcome for an object that is now in the target, with any notes for the report. */
function applied(
  { target, recreating, key, captured, capturedAs }: ObjectRestore,
  object: KubeObject,
  { lostOwners, note }: Pick<Prepared, 'lostOwners'> & Pick<PreparedPvc, 'note'>,
): ApplyOutcome {
  target.owners.learn(object);
  target.presence.invalidate(key);
  const missing = lostOwners.filter((owner) => !target.owners.isStillToCome(captured, owner));
  const dropped = droppedChoices(captured, object, true);
  const notes = [
    recreating.get(key)?.note,
    missing.length === 0 ? undefined : withoutOwners(object, missing),
    captured.apiVersion === capturedAs
      ? undefined
      : `was captured as ${capturedAs} and written as ${captured.apiVersion}, the version that ${target.cluster.name} serves`,
    dropped && `${dropped.message}: ${dropped.remedy}`,
    note,
  ].filter((text) => text !== undefined);
  return { kind: 'applied', object, ...(notes.length > 0 && { note: notes.join('; ') }) };
}

function withoutOwners({ kind, metadata }: KubeObject, lost: readonly OwnerReference[]): string {
  const names = lost.map((owner) => `${owner.kind} ${owner.name}`).join(', ');
  return `${kind} ${metadata.name} was restored without its owner ${names}, which is not in the target`;
}

// Checks that a CRD already installed in the target preserves all fields of a custom resource. A CRD from another
// release silently prunes unknown fields, which might go unnoticed until, say, a configured backup is missing. Such
// objects are therefore dry-run before they are created.

const MAX_LISTED_FIELDS = 5;

/**
 * Sends requests only for custom resources.
 * @returns undefined if no field would be pruned, or if the dry run fails
 * @throws KubeError
 */
export async function checkPrunedFields(
  target: Target,
  { key, captured, type }: Pick<DesiredObject, 'key' | 'captured' | 'type'>,
  signal: AbortSignal,
): Promise<RestoreBlocker | undefined> {
  if (!isCustom(groupOf(captured.apiVersion))) return undefined;
  if (!(await target.hasOwnCrd(type, signal))) return undefined;
  const sent = normalizeWithoutOwners(captured);
  const dryRun = withSecondAttempt(() => target.cluster.create(sent, signal, { dryRun: true }), signal);
  const kept = await orError(dryRun, KubeError, signal);
  // The real request will get the same error, or the object already exists.
  if (kept instanceof KubeError) return undefined;
  const lost = missingIn(omit(kept, ENVELOPE_FIELDS), omit(sent, ENVELOPE_FIELDS), '');
  return lost.length === 0
    ? undefined
    : fieldsPruned(key, firstFew(lost, MAX_LISTED_FIELDS), target.cluster.name);
}

const ENVELOPE_FIELDS: readonly string[] = ['apiVersion', 'kind', 'metadata', 'status'];

/** Returns the paths in `sent` that `kept` lacks. A changed value counts as normalised, not as lost. */
export function missingIn(kept: unknown, sent: unknown, path: string): readonly string[] {
  // A null is equivalent to an absent field.
  if (sent === null || sent === undefined) return [];
  if (kept === undefined) return [path];
  if (Array.isArray(sent))
    return Array.isArray(kept) && kept.length === sent.length
      ? sent.flatMap((item, index) => missingIn(kept[index], item, `${path}[${index}]`))
      : [];
  if (!isFields(sent) || !isFields(kept)) return [];
  return Object.entries(sent).flatMap(([name, value]) =>
    missingIn(kept[name], value, path === '' ? name : `${path}.${name}`),
  );
}
