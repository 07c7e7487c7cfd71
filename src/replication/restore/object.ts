/**
 * Restores one object: looks up the target's object of the same name, decides who owns it, and then writes, accepts or
 * waits.
 */
import { type KubeObject, parseRefKey } from '../../api/object.ts';
import { isOurs } from '../../api/ownership.ts';
import { seconds } from '../../domain/base/time.ts';
import {
  hasOperatorStatus,
  OPERATOR_STATUS_TIMEOUT,
  owningCustomResource,
} from '../../domain/data/operators/operator-managed.ts';
import { isUnsealable } from '../../domain/data/operators/secret-providers.ts';
import { isStandby } from '../../domain/data/standby/annotation.ts';
import { fieldManagersOf, isUserManager } from '../../domain/graph/gitops/field-managers.ts';
import { historyOf } from '../../domain/graph/gitops/helm-releases.ts';
import { isHelmRecord } from '../../domain/graph/gitops/tracking.ts';
import { tokenServiceAccountOf } from '../../domain/graph/selection/account-token.ts';
import { grantOf } from '../../system/kube/confined-cluster.ts';
import { KubeError, retryingOn } from '../../system/kube/errors.ts';
import { findOne } from '../../system/kube/requests.ts';
import { SERVICE_ACCOUNTS } from '../../system/kube/resource-types.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { type ApplyOutcome, withNote } from '../apply-outcome.ts';
import { isBare, isWrittenByOperator } from '../objects/field-managers.ts';
import { normalize } from '../objects/normalize.ts';
import { isDefaultServiceAccount, isImposed } from '../objects/overwrite-rules.ts';
import { awaited, foreign, nameBeingDeleted, OBJECT_REFUSALS, serviceAccountMissing } from './blockers.ts';
import { decideInTarget } from './decide-in-target.ts';
import { avoidSecondDefault } from './default-class.ts';
import { completeNamespace } from './existing-namespace.ts';
import { isLeftover, restoreExisting, unreadableData } from './existing-object.ts';
import { restoreHelmRecord, unlockedRelease } from './helm-records.ts';
import { awaitImporter, isOwnedByDataVolume } from './kubevirt.ts';
import type { ObjectRestore, RestoreContext } from './sessions.ts';
import { complement, create, resume, takeOver, update } from './write.ts';

/** The maximum number of attempts when the object appears between the lookup and the create. */
const MAX_ATTEMPTS = 3;

/** @throws KubeError */
export const restoreObject: typeof restoreOnce = (...args) =>
  retryingOn('AlreadyExists', MAX_ATTEMPTS, () => restoreOnce(...args));

/** @throws KubeError */
async function restoreOnce(
  replay: RestoreContext,
  key: string,
  captured: KubeObject,
  signal: AbortSignal,
): Promise<ApplyOutcome> {
  const { target } = replay;
  const served = await target.serves(key, captured, signal);
  if (served.kind === 'obstacle') return served.obstacle;
  // A token Secret's ServiceAccount is restored before it, unless it is the default one, which the cluster creates.
  const [name, { namespace }] = [tokenServiceAccountOf(captured), captured.metadata];
  const needsAccount = name !== undefined && namespace !== undefined;
  if (needsAccount && (await target.cluster.get(SERVICE_ACCOUNTS, { namespace, name }, signal)) === undefined)
    return serviceAccountMissing(key, name, target.cluster.name);
  const { type, apiVersion } = served;
  const { captured: adjusted, note } = await avoidSecondDefault(target.cluster, captured, type, signal);
  const unlocked = unlockedRelease(captured, replay.point);
  const wanted = unlocked?.record ?? adjusted;
  const desired = { key, captured: { ...wanted, apiVersion }, type, capturedAs: captured.apiVersion };
  const write = async (): Promise<ApplyOutcome> => {
    const outcome = await reconcileObject({ ...replay, ...desired }, signal);
    // An existing record may have been left as it is.
    const isUnlocked =
      unlocked !== undefined &&
      outcome.kind === 'applied' &&
      outcome.object.metadata.labels?.['status'] === wanted.metadata.labels?.['status'];
    return withNote(outcome, isUnlocked ? `${unlocked.message}: ${unlocked.remedy}` : note);
  };
  const isMove = replay.scenario.adoption !== undefined;
  if (isMove && isHelmRecord(captured) && historyOf(key) !== undefined)
    return restoreHelmRecord(replay, desired, write, signal);
  return write();
}

/** @throws KubeError */
async function reconcileObject(item: ObjectRestore, signal: AbortSignal): Promise<ApplyOutcome> {
  const { target, point, scenario, options, key, captured, type } = item;
  const { overwrites } = options;
  // An operator may have created the object since the target was listed.
  const isOperatorManaged =
    owningCustomResource(captured, point) !== undefined || isOwnedByDataVolume(captured);
  if (
    !isOperatorManaged &&
    overwrites === undefined &&
    (await target.presence.isAbsent(key, type, captured, signal))
  ) {
    // A rejection is inconclusive, because quotas and webhooks run before the API server detects that the object exists.
    const outcome = await orError(create(item, signal), KubeError, signal);
    if (!(outcome instanceof KubeError)) return outcome;
    if (!OBJECT_REFUSALS.has(outcome.code)) throw outcome;
  }
  const existing =
    target.presence.takeStandby(key) ?? (await target.cluster.get(type, captured.metadata, signal));
  const { cluster } = target;
  // The cluster recreates this one at once, without its pull secrets and its cloud identity.
  if (
    overwrites !== undefined &&
    existing !== undefined &&
    isDefaultServiceAccount(existing) &&
    isBare(existing)
  )
    return complement(item, existing, signal);
  // An imposed object goes on to the ownership decision, which reports it.
  const mayReplace = existing === undefined || !isImposed(captured, existing, scenario, grantOf(cluster));
  if (overwrites !== undefined && (mayReplace || !overwrites.has(key))) {
    if (existing !== undefined && existing.metadata.deletionTimestamp === undefined)
      return restoreExisting(item, existing, overwrites.has(key), signal);
    const unreadable = unreadableData(key, point.manifest, cluster.name);
    if (unreadable !== undefined && !(await item.volumes?.hasSurvivor(key, captured, signal)))
      return unreadable;
  }
  if (existing !== undefined && mayReplace && isLeftover(item, captured, existing))
    return isWrittenByOperator(existing, point)
      ? accept(item, { existing }, signal)
      : takeOver(item, existing, signal);
  const imported = await awaitImporter(item, existing, signal);
  if (imported !== undefined) return imported;
  const candidate = { captured, existing, type };
  const decision = await decideInTarget({ cluster, point, scenario }, key, candidate, signal);
  switch (decision.kind) {
    case 'create':
      return (await awaitOperator(item, signal)) ?? createIn(item, signal);
    case 'update':
      return update(item, decision.existing, signal);
    case 'adopt':
      return takeOver(item, decision.existing, signal);
    case 'complement':
      return complement(item, decision.existing, signal);
    case 'accept':
      return accept(item, decision, signal);
    case 'foreign':
      return foreign(key, cluster.name, decision);
    case 'being-deleted':
      return nameBeingDeleted(key, decision.existing, cluster.name);
  }
}

/** @throws KubeError */
async function accept(
  item: ObjectRestore,
  { existing, note }: { readonly existing: KubeObject; readonly note?: string },
  signal: AbortSignal,
): Promise<ApplyOutcome> {
  const { target, point, scenario, captured } = item;
  target.owners.learn(existing);
  if (
    isStandby(existing) &&
    !isStandby(captured) &&
    isOurs(existing, scenario) &&
    isWrittenByOperator(existing, point)
  )
    return { kind: 'applied', object: await resume(item, existing, signal) };
  if (captured.kind !== 'Namespace') return withNote({ kind: 'applied', object: existing }, note);
  const context = { cluster: target.cluster, point, scenario };
  const completed = await completeNamespace(context, captured, existing, { dryRun: false }, signal);
  return withNote({ kind: 'applied', object: completed.existing }, completed.note);
}

/** @throws KubeError */
async function createIn(item: ObjectRestore, signal: AbortSignal): Promise<ApplyOutcome> {
  const { namespace } = item.captured.metadata;
  try {
    return await create(item, signal);
  } catch (error) {
    if (signal.aborted || !(error instanceof KubeError) || namespace === undefined) throw error;
    if (error.code === 'AlreadyExists' || error.code === 'Invalid') throw error;
    // The server's error for a missing or terminating namespace names neither the namespace nor its finalizers.
    const found = await item.target.namespace(namespace, signal);
    const obstacle = item.target.namespaceBlocker(item.key, namespace, found);
    if (obstacle === undefined) throw error;
    return obstacle;
  }
}

/** Counted from the owner's creation. Operators start within seconds but create their objects sequentially. */
const ACTIVE_OPERATOR_TIMEOUT = seconds(30);

/**
 * Waits for operators in the target to create the objects that they manage, and restores those objects if they do not.
 * The timeout depends on whether the operator shows any activity, so that a missing operator cannot keep the
 * application down.
 * @param item its object does not exist in the target
 * @returns undefined if it should be restored now
 * @throws KubeError
 */
async function awaitOperator(item: ObjectRestore, signal: AbortSignal): Promise<ApplyOutcome | undefined> {
  const { target, point, operatorTimers: timers, key, captured } = item;
  const ownerKey = owningCustomResource(captured, point);
  const owner = ownerKey === undefined ? undefined : parseRefKey(ownerKey);
  if (timers === undefined || ownerKey === undefined || owner === undefined) return undefined;
  // An object that is ordered before its owner is a dependency of that owner.
  if (target.owners.ownedBefore(ownerKey).includes(key)) return undefined;
  const { cluster } = target;
  const live = await findOne(cluster, owner, owner, signal);
  if (live === undefined || isUnsealable(live)) return undefined;
  const timeout = isOperated(live, point.object(ownerKey))
    ? ACTIVE_OPERATOR_TIMEOUT
    : OPERATOR_STATUS_TIMEOUT;
  if (timers(ownerKey) >= timeout) return undefined;
  const cause = `waiting for the operator of ${ownerKey} to create it in ${cluster.name}`;
  const remedy = 'Antipode restores it if that does not happen soon';
  return awaited(key, cause, remedy);
}

/** Whether a controller has written to a custom resource, or its status. */
function isOperated(live: KubeObject, captured: KubeObject | undefined): boolean {
  const restored = new Set(captured === undefined ? [] : normalize(captured).metadata.finalizers);
  return (
    hasOperatorStatus(live) ||
    (live.metadata.finalizers ?? []).some((finalizer) => !restored.has(finalizer)) ||
    fieldManagersOf(live).some((manager) => !isUserManager(manager))
  );
}
