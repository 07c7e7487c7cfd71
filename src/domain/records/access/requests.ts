/**
 * Decides whether a scenario may send a request to a region. It may use its own namespaces. Everything else that
 * Antipode does on its behalf is listed here by kind, so a new feature is denied until it is added. Pure.
 */

import { arrayAt, at, fieldsAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, type ObjectRef, refKey } from '../../../api/object.ts';
import {
  DESIRED_DIGEST_ANNOTATION,
  FENCE_LABEL,
  PARKED_ANNOTATION,
  RESTORE_RECORD_PREFIX,
  SCENARIO_LABEL,
  SUSPENSION_LABEL_PREFIX,
} from '../../../api/ownership.ts';
import type { Denial } from '../../base/denial.ts';
import { APPLICATION_SET, DEPLOYER_GROUPS } from '../../graph/gitops/deployers.ts';
import { backendsOf, WEBHOOK_KINDS } from '../../graph/infer/extension.ts';
import { KUBE_SYSTEM } from '../../graph/selection/cluster-supplied.ts';
import type { Kind } from '../../objects/kind-names.ts';
import { kindName, kindOfRef } from '../../objects/kinds.ts';
import { METHOD_KINDS } from '../../objects/method-kinds.ts';
import { CHECK_NAMESPACE, MOVER_NAME, MOVER_NAMESPACE, regionalCopyPrefix } from '../../objects/own-names.ts';
import {
  allows,
  denialOf,
  type Grant,
  isTestNamespace,
  mayReadIn,
  mayWriteIn,
  toPointAt,
  toReachFromTest,
  toReplicate,
  toRunHooks,
  toSuspend,
  toUse,
  toUseShared,
} from './grant.ts';
import { homeOf, servesOthers } from './objects.ts';

const PVC = 'PersistentVolumeClaim';
const SNAPSHOT = 'VolumeSnapshot.snapshot.storage.k8s.io';

/** The kinds that Antipode creates in its own namespaces, for all scenarios. */
const HELPER_KINDS: ReadonlyMap<string, readonly string[]> = new Map([
  [MOVER_NAMESPACE, ['Pod', 'Secret', PVC, SNAPSHOT]],
  [CHECK_NAMESPACE, ['Job.batch', PVC, SNAPSHOT]],
]);

/** The kinds that copy volumes from a namespace that may be protected but not restored into. */
const COPYING_KINDS: readonly string[] = [
  SNAPSHOT,
  'VolumeGroupSnapshot.groupsnapshot.storage.k8s.io',
  ...Object.values(METHOD_KINDS).flatMap(({ source }) => source.map(kindOfRef)),
];

const VELERO_KINDS: readonly string[] = [
  'Backup.velero.io',
  'Restore.velero.io',
  'DeleteBackupRequest.velero.io',
];
const FRONTEND_KINDS: readonly string[] = [
  'Service',
  'Ingress.networking.k8s.io',
  'Gateway.gateway.networking.k8s.io',
];
const DEPLOYER_KINDS: readonly string[] = Object.entries(DEPLOYER_GROUPS).map(([kind, group]) =>
  kindName(group, kind),
);

/** The cluster-scoped kinds that hold data, with the field that names the namespaced object whose data it is. */
const DATA_KINDS: ReadonlyMap<string, string> = new Map([
  ['PersistentVolume', 'claimRef'],
  ['VolumeSnapshotContent.snapshot.storage.k8s.io', 'volumeSnapshotRef'],
  ['VolumeGroupSnapshotContent.groupsnapshot.storage.k8s.io', 'volumeGroupSnapshotRef'],
]);

const isRestoreRecord = (ref: ObjectRef): boolean =>
  refKey(ref).startsWith(`ConfigMap/${MOVER_NAMESPACE}/${RESTORE_RECORD_PREFIX}`);

/** Every capture searches these for its own ServiceAccounts, like ClusterRoleBindings. objects.ts decides on copies. */
export const isSystemBinding = (type: Kind, namespace: string | undefined): boolean =>
  namespace === KUBE_SYSTEM && kindOfRef(type) === 'RoleBinding.rbac.authorization.k8s.io';

/** Cluster-scoped objects can be read; objects.ts decides which are copied. @param ref has no name for a list */
export function readDenial(grant: Grant, ref: ObjectRef): Denial | undefined {
  const { namespace, group } = ref;
  if (namespace === undefined || mayReadIn(grant, namespace)) return undefined;
  const kind = kindOfRef(ref);
  const helpers = HELPER_KINDS.get(namespace);
  const isNeeded =
    (helpers !== undefined && kind !== 'Secret' && [...helpers, 'Event'].includes(kind)) ||
    refKey(ref) === `ConfigMap/${MOVER_NAMESPACE}/${MOVER_NAME}` ||
    refKey(ref).startsWith(`Secret/${MOVER_NAMESPACE}/${regionalCopyPrefix(grant.namespace)}`) ||
    isRestoreRecord(ref) ||
    isSystemBinding(ref, namespace) ||
    // A DR test admits the API servers, whose addresses are there.
    (namespace === 'default' && kind === 'EndpointSlice.discovery.k8s.io') ||
    (kind === 'Service' &&
      grant.drTestId !== undefined &&
      allows(grant, toReachFromTest(`${namespace}/${ref.name}`))) ||
    group === 'velero.io' ||
    DEPLOYER_KINDS.includes(kind) ||
    kind === kindName(APPLICATION_SET.group, APPLICATION_SET.kind) ||
    (FRONTEND_KINDS.includes(kind) && allows(grant, toPointAt(ref)));
  return isNeeded ? undefined : denialOf(grant, toUse(namespace, 'namespaces'));
}

/** For commands in Pods and requests to Services. */
export const runDenial = (grant: Grant, namespace: string): Denial | undefined =>
  isTestNamespace(grant, namespace) || allows(grant, toRunHooks(namespace, 'namespaces'))
    ? undefined
    : denialOf(grant, toRunHooks(namespace, 'into'));

/** Whether the identity of an object is enough to allow any change to it. */
export function mayWrite(grant: Grant, ref: ObjectRef): boolean {
  const [home, kind] = [homeOf(ref), kindOfRef(ref)];
  if (home === undefined)
    return (
      kind === 'SelfSubjectAccessReview.authorization.k8s.io' ||
      allows(grant, toUseShared(refKey(ref), 'into'))
    );
  return (
    mayWriteIn(grant, home) || (COPYING_KINDS.includes(kind) && allows(grant, toUse(home, 'namespaces')))
  );
}

export interface Write {
  readonly ref: ObjectRef;
  /** The object in the cluster, if there is one. */
  readonly before: KubeObject | undefined;
  /** The object or merge patch that is sent. Undefined for a deletion. */
  readonly body: object | undefined;
}

/** @param owners the values of the scenario label that mark an object as this scenario's */
export function writeDenial(grant: Grant, owners: readonly string[], write: Write): Denial | undefined {
  const { ref } = write;
  if (mayWrite(grant, ref)) return undefined;
  const home = homeOf(ref);
  if (home === undefined)
    return isOwnSharedWrite(grant, owners, write)
      ? undefined
      : denialOf(grant, toUseShared(refKey(ref), 'into'));
  // An object of a recovery point is never one of Antipode's helpers, whatever its kind and labels.
  if (textAt(write.body, 'metadata', 'annotations', DESIRED_DIGEST_ANNOTATION) === undefined) {
    if (isHelperWrite(grant, owners, write)) return undefined;
    if (DEPLOYER_KINDS.includes(kindOfRef(ref)) && write.before !== undefined && write.body !== undefined)
      return endsSuspension(owners, write) ? undefined : denialOf(grant, toSuspend(ref));
  }
  return denialOf(grant, toUse(home, 'into'));
}

const labelOf = (object: unknown, label = SCENARIO_LABEL): string | undefined =>
  textAt(object, 'metadata', 'labels', label);

/** A scenario may send tasks to these Pods. */
export const isOwnMover = (owners: readonly string[], pod: KubeObject | undefined): boolean =>
  pod?.metadata.namespace === MOVER_NAMESPACE && owners.includes(labelOf(pod) ?? '');

const isUnclaimed = (owners: readonly string[], { before, body }: Write): boolean =>
  [before, body].flatMap((object) => labelOf(object) ?? []).every((owner) => owners.includes(owner));

/** Withdrawing the permission must not leave a deployer suspended. */
const endsSuspension = (owners: readonly string[], { before, body }: Write): boolean =>
  owners
    .map((owner) => `${SUSPENSION_LABEL_PREFIX}${owner}`)
    .some(
      (label) =>
        labelOf(before, label) !== undefined && fieldsAt(body, 'metadata', 'labels')?.[label] === null,
    );

function isHelperWrite(grant: Grant, owners: readonly string[], write: Write): boolean {
  const { ref, before, body } = write;
  const [kind, { namespace }] = [kindOfRef(ref), ref];
  if (namespace === undefined) return false;
  if (allows(grant, toReplicate(namespace, 'namespaces'))) return true;
  if (!isUnclaimed(owners, write)) return false;
  if (HELPER_KINDS.get(namespace)?.includes(kind) === true || isRestoreRecord(ref)) return true;
  // VolSync's key is copied to the namespace of the PVC.
  if (kind === 'Secret')
    return (
      allows(grant, toUse(namespace, 'namespaces')) &&
      arrayAt(before ?? body, 'metadata', 'ownerReferences').some(
        (owner) => textAt(owner, 'kind') === 'ReplicationSource',
      )
    );
  return (
    VELERO_KINDS.includes(kind) && (ref.kind !== 'Backup' || body === undefined || isOwnBackup(grant, body))
  );
}

/** Velero reads with its own permissions, and takes an empty list for all namespaces. It ignores a completed Backup. */
function isOwnBackup(grant: Grant, backup: object): boolean {
  const namespaces = arrayAt(backup, 'spec', 'includedNamespaces');
  return (
    textAt(backup, 'status', 'phase') === 'Completed' ||
    (namespaces.length > 0 && namespaces.every((name) => allows(grant, toUse(String(name), 'namespaces'))))
  );
}

function isOwnSharedWrite(grant: Grant, owners: readonly string[], write: Write): boolean {
  const { ref, before, body } = write;
  const kind = kindOfRef(ref);
  const isLabelled = (label?: string): boolean => owners.includes(labelOf(before ?? body, label) ?? '');
  const isWritable = (namespace: unknown): boolean =>
    typeof namespace === 'string' && mayWriteIn(grant, namespace);
  const field = DATA_KINDS.get(kind);
  if (field !== undefined) {
    const homes = [before, body].flatMap((object) => textAt(object, 'spec', field, 'namespace') ?? []);
    const isOwn = (home: string): boolean =>
      mayReadIn(grant, home) || (HELPER_KINDS.has(home) && isUnclaimed(owners, write));
    // Snapshots are verified under the name that their namespace has in the source.
    if (isLabelled() && (kind !== 'PersistentVolume' || at(body, 'spec', field, 'namespace') === undefined))
      return true;
    return at(before ?? body, 'spec', field) !== undefined && homes.length > 0 && homes.every(isOwn);
  }
  if (kind.startsWith('ValidatingAdmissionPolicy') && isLabelled(FENCE_LABEL)) {
    const [selector] = arrayAt(body, 'spec', 'matchConstraints', 'namespaceSelector', 'matchExpressions');
    return arrayAt(selector, 'values').every(isWritable);
  }
  // Fencing makes the webhooks of the stopped application fail open.
  const isParking = PARKED_ANNOTATION in (fieldsAt(body, 'metadata', 'annotations') ?? {});
  if (before !== undefined && WEBHOOK_KINDS.includes(kind) && isParking)
    return backendsOf(before).some(({ to }) => isWritable(to.namespace));
  const object = {
    apiVersion: `${ref.group}/v1`,
    kind: ref.kind,
    metadata: { name: ref.name },
    ...before,
    ...body,
  };
  return (
    isLabelled() &&
    grant.rules.some(({ into }) => into.length > 0) &&
    (body === undefined || !servesOthers(object, isWritable))
  );
}
