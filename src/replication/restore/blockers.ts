/**
 * Builds the outcomes for objects that the target does not accept: the cause, whether a retry can help, and the remedy.
 */
import { type KubeObject, parseRefKey } from '../../api/object.ts';
import { isSystemPermission, KUBE_SYSTEM } from '../../domain/graph/selection/cluster-supplied.ts';
import { conditionOf } from '../../domain/objects/status.ts';
import type { KubeError, KubeErrorCode } from '../../system/kube/errors.ts';
import type { ApplyOutcome } from '../apply-outcome.ts';
import type { OpenPoint } from '../engine.ts';
import type { Decision, ForeignOwner } from '../objects/overwrite-rules.ts';
import type { NotProvided } from '../volumes/methods/method.ts';

/** An outcome that blocks the restore of an object. */
export type RestoreBlocker = Exclude<ApplyOutcome, { kind: 'applied' }>;

/** By the code of the error or, for Forbidden, by what has denied the request. */
const REMEDIES: Readonly<
  Record<NonNullable<KubeError['denial']> | Exclude<KubeErrorCode, 'Forbidden'>, string>
> = {
  access: 'have that rule added, or exclude the object with resources.exclude',
  rbac: "grant the operator's user the required RBAC permissions in that cluster",
  quota: 'raise or remove the ResourceQuota, or free up the resources that it limits',
  admission:
    'an admission policy or webhook in that cluster denies it: adjust or remove the policy or webhook',
  NotFound: 'its namespace or kind no longer exists in that cluster: create it',
  AlreadyExists: 'another controller keeps creating and deleting it: stop that controller',
  Conflict: 'another controller is modifying it concurrently: stop that controller',
  Invalid: 'that cluster rejects the object as captured: exclude it, or align the two clusters',
  Unauthorized:
    "renew the kubeconfig in the region's Secret, or the region's trust in the operator's identity",
  UntrustedCertificate: "correct the kubeconfig in the region's Secret",
  Gone: 'Antipode will retry',
  TooManyRequests: 'that API server is overloaded; Antipode will retry',
  Unavailable: 'that API server or one of its webhooks is failing; Antipode will retry',
  Unreachable: 'that API server is unreachable; Antipode will retry',
  Malformed: 'check that the address is a Kubernetes API server',
};

/** All others are retried, even a denial by admission, because the webhook's backend may still be starting. */
const PERMANENT: readonly (keyof typeof REMEDIES)[] = ['access', 'rbac', 'Invalid'];

/** The LimitRanger admission plugin does not name itself, or the LimitRange. */
const DENIED_BY_LIMIT_RANGE = /(usage|limit to request ratio) per (Pod|Container|PersistentVolumeClaim) is /;
const CORRECT_LIMIT_RANGE =
  'a LimitRange denies it: correct the resources or the LimitRange, or delete it in that cluster if the source no longer has it';

/** @param key refKey of the object that was to be applied */
export function blockerFromError(key: string, error: KubeError): RestoreBlocker {
  const reason = error.code === 'Forbidden' ? (error.denial ?? 'rbac') : error.code;
  const kind = PERMANENT.includes(reason) ? 'refused' : 'blocked';
  const isLimited = error.denial === 'admission' && DENIED_BY_LIMIT_RANGE.test(error.message);
  const remedy = isLimited ? CORRECT_LIMIT_RANGE : REMEDIES[reason];
  return {
    kind,
    key,
    message: `${key}: ${error.message} (${remedy})`,
    why: { cause: error.message, remedy },
  };
}

function blocker(
  kind: RestoreBlocker['kind'],
  key: string,
  cause: string,
  remedy: string,
  join = ': ',
): RestoreBlocker {
  return { kind, key, message: `${key}: ${cause}${join}${remedy}`, why: { cause, remedy } };
}

/** @param cluster name of the target */
export function notServed(key: string, apiVersion: string, cluster: string): RestoreBlocker {
  const remedy =
    'install its CustomResourceDefinition or upgrade Kubernetes, or exclude the kind with resources.excludeKinds';
  return blocker('refused', key, `${cluster} does not serve ${apiVersion}`, remedy);
}

/** @param served the apiVersion in which the target serves the same kind */
export function versionNotServed(
  key: string,
  { apiVersion, kind }: KubeObject,
  served: string,
  cluster: string,
): RestoreBlocker {
  const cause = `${cluster} serves ${kind} as ${served}, but it was captured as ${apiVersion}`;
  const remedy = `serve ${apiVersion} there as well, or make ${served} the preferred version in the source so that the next recovery point uses it`;
  return blocker('refused', key, cause, remedy);
}

/** For a kind whose CRD is in the same recovery point but is not established yet. */
export function notServedYet(key: string, apiVersion: string, cluster: string): RestoreBlocker {
  const remedy = 'its CustomResourceDefinition is part of the recovery';
  return blocker('blocked', key, `${cluster} does not serve ${apiVersion} yet`, remedy, '; ');
}

/** @param found the terminating object in the target: either the one with the same name, or the namespace */
export function beingDeleted(
  key: string,
  subject: string,
  found: KubeObject,
  cluster: string,
): RestoreBlocker {
  const finalizers = finalizersOf(found);
  const cause = `${subject} is being deleted in ${cluster}`;
  if (finalizers === '')
    return blocker('blocked', key, cause, 'the recovery continues once it is gone', '; ');
  const remedy =
    'the recovery continues once it is gone: the controllers that added the finalizers must remove them, because Antipode never does';
  return blocker('blocked', key, `${cause}, held by the finalizers ${finalizers}`, remedy, '; ');
}

export const nameBeingDeleted = (key: string, found: KubeObject, cluster: string): RestoreBlocker =>
  beingDeleted(key, 'an object with this name', found, cluster);

/** Lists an object's finalizers. For a namespace, adds its controller's report of the finalizers left inside it. */
function finalizersOf(found: KubeObject): string {
  const { status, message = '' } = conditionOf(found, 'NamespaceFinalizersRemaining') ?? {};
  return [...(found.metadata.finalizers ?? []), ...(status === 'True' ? [message] : [])].join(', ');
}

/**
 * For an object that Antipode restored earlier and that differs in immutable fields.
 * @param fields the immutable fields
 */
export function unchangeable(
  key: string,
  fields: readonly string[],
  cluster: string,
  remedy: string,
): RestoreBlocker {
  const cause = `${cluster} has an earlier copy that differs in immutable fields (${fields.join(', ')})`;
  return blocker('refused', key, cause, remedy);
}

/** For an object that was deleted in order to be recreated and is still terminating. */
export function awaitingDeletion(key: string, found: KubeObject, cluster: string): RestoreBlocker {
  const finalizers = finalizersOf(found);
  const cause = `the earlier copy in ${cluster} was deleted so that it can be recreated, and is still terminating`;
  const held = finalizers === '' ? cause : `${cause}, held by the finalizers ${finalizers}`;
  return blocker('blocked', key, held, 'the recovery continues once it is gone', '; ');
}

/** For an existing PVC that was requested by name in the active region. */
export const pvcAlreadyExists = (key: string, cluster: string): RestoreBlocker =>
  blocker(
    'refused',
    key,
    `this PVC already exists in ${cluster}, so its data is unchanged`,
    'replace the data with --in-place, which can be undone, or restore it beside the PVC with --copy-to. Without the mover, see docs/recover/restore-data.md#restore-a-pvc',
  );

/** For a PVC that is to be recreated. @param where the location of its data */
export const dataElsewhere = (key: string, where: string, remedy: string): RestoreBlocker =>
  blocker('refused', key, `its data is ${where}`, remedy);

export function namespaceMissing(key: string, namespace: string, cluster: string): RestoreBlocker {
  return blocker('blocked', key, `${cluster} has no namespace ${namespace}`, 'create it');
}

/** @param fields the fields that the target's CRD does not define */
export function fieldsPruned(key: string, fields: string, cluster: string): RestoreBlocker {
  const cause = `the CRD installed in ${cluster} would drop ${fields}`;
  const remedy =
    "upgrade the operator there to the source's release, or remove the fields with a patch in spec.replication.transforms";
  return blocker('refused', key, cause, remedy);
}

/** For an object that a controller in the target is about to create. */
export const awaited = (key: string, cause: string, remedy: string): RestoreBlocker =>
  blocker('awaited', key, cause, remedy, '; ');

/** For a PVC whose data is not ready to be used. */
export function notProvided(key: string, why: NotProvided): RestoreBlocker {
  if (!('kind' in why)) return blocker('blocked', key, why.cause, why.remedy);
  const message = `${key}: ${why.message}`;
  return why.kind === 'failed'
    ? { kind: 'blocked', key, message }
    : { kind: 'awaited', key, message, isProgressing: why.isProgressing === true };
}

/** For a token Secret without its ServiceAccount, which the cluster would delete immediately. */
export function serviceAccountMissing(key: string, account: string, cluster: string): RestoreBlocker {
  const cause = `${cluster} has no ServiceAccount ${account}, so it would delete this token Secret`;
  const remedy = 'create the ServiceAccount, or exclude the Secret with resources.exclude';
  return blocker('blocked', key, cause, remedy);
}

/**
 * For an object that belongs to someone else, or a shared object that cannot be used. The remedy never suggests
 * deleting an object that a controller would recreate, or whose deletion would cascade.
 */
export function foreign(key: string, cluster: string, { owner, why }: ForeignDecision): RestoreBlocker {
  if (why !== undefined) {
    const cause = `the existing object in ${cluster} is left untouched and ${why.cause}`;
    return blocker('foreign', key, cause, why.remedy);
  }
  const [state, remedy] = describeOwner(owner, cluster);
  const cause = `it already exists in ${cluster} and ${state}; it is left untouched`;
  return blocker('foreign', key, cause, remedy);
}

type ForeignDecision = Pick<Extract<Decision, { kind: 'foreign' }>, 'owner' | 'why'>;

const RELOCATE_REMEDY =
  'restore into another namespace with namespaces in spec.replication.transforms, or exclude it with resources.exclude';

function describeOwner(owner: ForeignOwner, cluster: string): readonly [state: string, remedy: string] {
  switch (owner.kind) {
    case 'scenario':
      return [
        `belongs to the scenario ${owner.name}`,
        `${RELOCATE_REMEDY}. If a deleted or replaced scenario has left it and it is unused, delete it in ${cluster}`,
      ];
    case 'controller':
      return [`was not created by Antipode, but by ${owner.name}`, RELOCATE_REMEDY];
    case 'deployer':
      return [
        `was not created by Antipode, but by the ${owner.name}`,
        `if it is this application's standby, set spec.gitOps.adopt: ${owner.adopt}; otherwise ${RELOCATE_REMEDY}`,
      ];
    case 'unfenced':
      return [
        'may have data of its own',
        `install the chart in ${cluster} with bothWays=true, so that Antipode can replace it and retain its volume, or remove it from that region's manifests`,
      ];
    case 'user':
      return [
        'was not created by Antipode',
        `${RELOCATE_REMEDY}, or delete the existing object if it is not needed`,
      ];
  }
}

/** Errors that concern one object rather than the server or the network, so other objects may still succeed. */
export const OBJECT_REFUSALS: ReadonlySet<KubeErrorCode> = new Set([
  'AlreadyExists',
  'Conflict',
  'Forbidden',
  'Invalid',
  'NotFound',
  'Unavailable',
]);

// Some clusters, such as GKE Autopilot, forbid writes to kube-system. An application's permissions there are only a
// dependency, and it may well run without them, so it is recovered with a warning.

type Point = Pick<OpenPoint, 'object'>;

/** A scenario that selects kube-system itself must restore its objects. */
export function isOptionalPermission(key: string, point: Point): boolean {
  const ref = parseRefKey(key);
  return (
    ref !== undefined && isSystemPermission(ref) && point.object(`Namespace/${KUBE_SYSTEM}`) === undefined
  );
}

/** An admission policy answers Invalid, and a binding whose role was denied can get NotFound. */
const PERMISSION_DENIALS: readonly KubeError['code'][] = ['Forbidden', 'Invalid', 'NotFound'];

/** @returns a remark that follows the object's name, or undefined if the error blocks the restore */
export const describeDeniedPermission = (key: string, point: Point, error: KubeError): string | undefined =>
  PERMISSION_DENIALS.includes(error.code) && isOptionalPermission(key, point)
    ? `cannot be restored (${error.message}), so the application lacks this permission. Have an administrator grant it in ${error.cluster}, or list it in spec.resources.exclude`
    : undefined;
