/**
 * Decides which live objects are never copied, either because the recovery cluster creates them itself or because
 * a copy would do harm: duplicate Pods, a migration that runs twice, a new snapshot of an empty volume.
 */

import { arrayAt, at, textAt } from '../../../api/fields.ts';
import {
  controllerOf,
  groupOf,
  type KubeObject,
  mainOwnerOf,
  objectKey,
  refKey,
} from '../../../api/object.ts';
import {
  COPY_LABEL,
  FENCE_LABEL,
  ONLY_COPY_LABEL,
  PLACEHOLDER_LABEL,
  PURPOSE_LABEL,
} from '../../../api/ownership.ts';
import { GROUP } from '../../../api/v1alpha1/common.ts';
import { memoize } from '../../base/memoize.ts';
import { aggregatedVersionOf, cachedInventory } from '../../objects/inventory.ts';
import { isCustomResource, kindName, kindOf, ownerKey } from '../../objects/kinds.ts';
import { METHOD_KINDS } from '../../objects/method-kinds.ts';
import { MOVER_NAMESPACE } from '../../objects/own-names.ts';
import { claimNamesOf } from '../../objects/pod-template.ts';
import { conditionOf } from '../../objects/status.ts';
import { isImportHelper, isRevisionInUse } from '../kubevirt/generated-objects.ts';
import { type FinishSignal, runOnceKinds } from '../operators/run-once.ts';
import { isClusterSpecificKind } from '../operators/state.ts';
import { GENERATED_BY_OPERATORS } from '../operators.ts';
import type { LeftOutReason } from '../types.ts';
import { needsOf } from '../workload-needs.ts';
import { isAccountToken, isGeneratedToken, tokenServiceAccountOf } from './account-token.ts';
import { hasPodEndpoints, isLeaderElection } from './leader-election.ts';
import { isGeneratedByPlatform, isOwnedByPlatform } from './platform-objects.ts';

const METHOD_GROUPS: ReadonlySet<string> = new Set(
  Object.values(METHOD_KINDS).flatMap(({ source, recovery }) =>
    [...source, ...recovery].map(({ group }) => group),
  ),
);

/** Gives access to the other selected objects, because the decision about one object can depend on them. */
export interface Neighbours {
  get(key: string): KubeObject | undefined;
  /** All of them, if they can be listed. */
  values?(): Iterable<KubeObject>;
}

/** The reason why an object is not copied, or 'kept' if it is copied. */
type Verdict = LeftOutReason | 'kept';

/**
 * @param neighbours must not change while the returned function is in use, because decisions about owners are
 *   cached
 * @returns a function that gives the reason why an object is omitted, or undefined if it is copied
 */
export function omissionChecker(neighbours: Neighbours): (object: KubeObject) => LeftOutReason | undefined {
  const verdicts = new Map<string, Verdict>();
  return (object) => {
    decideWithOwners(object, neighbours, verdicts);
    const verdict = verdicts.get(objectKey(object));
    return verdict === 'kept' ? undefined : verdict;
  };
}

/**
 * Decides on owners first, each once. It uses a stack instead of recursion, because anyone who can write
 * ConfigMaps can create many owners and long owner chains.
 */
function decideWithOwners(first: KubeObject, neighbours: Neighbours, verdicts: Map<string, Verdict>): void {
  const visiting = new Set<string>();
  const stack = [first];
  for (let object = stack.at(-1); object !== undefined; object = stack.at(-1)) {
    const key = objectKey(object);
    const known = verdicts.get(key) ?? ownReason(object, neighbours);
    if (known !== undefined || visiting.has(key)) {
      verdicts.set(key, known ?? inheritedVerdict(object, verdicts));
      stack.pop();
      continue;
    }
    visiting.add(key);
    for (const ownedBy of ownersOf(object)) {
      const owner = neighbours.get(ownedBy);
      // An owner that is still being visited means an ownership cycle. Objects that own each other are kept.
      if (owner !== undefined && !visiting.has(ownedBy)) stack.push(owner);
    }
  }
}

function ownReason(object: KubeObject, neighbours: Neighbours): LeftOutReason | undefined {
  const kind = kindOf(object);
  const isFence = object.metadata.labels?.[FENCE_LABEL] !== undefined;
  if (
    [object, ...(object.metadata.ownerReferences ?? [])].some((one) => groupOf(one.apiVersion) === GROUP) ||
    isOwnMethodObject(object) ||
    isInMoverNamespace(object) ||
    (kind === 'PersistentVolumeClaim' && isUnusedCopy(object, neighbours)) ||
    isFence
  )
    return 'Bookkeeping';
  // Reports warn about deleted objects, but controllers delete their own routinely.
  if (object.metadata.deletionTimestamp !== undefined && !isPvcInUse(object, neighbours))
    return isGenerated(object, kind) ? 'GeneratedByController' : 'BeingDeleted';
  if (isTransient(object, kind)) return 'Transient';
  if (isClusterOwned(object, kind, neighbours)) return 'ClusterOwned';
  if (isGeneratedByPlatform(object)) return 'GeneratedByController';
  if (isOwnedByPlatform(object, (key) => neighbours.get(key))) return 'ClusterOwned';
  if (isRevisionInUse(object, neighbours)) return undefined;
  if (isGenerated(object, kind) || isImportHelper(object)) return 'GeneratedByController';
  if (isFinished(object)) return 'Completed';
  return VOLUME_KINDS.has(kind) ? 'CopiedSeparately' : undefined;
}

/**
 * A PVC from `--copy-to` is application data once a workload names it. Generated Pods do not count, because a move
 * stops them before its final capture. An object without listed neighbours was reached through a reference.
 */
function isUnusedCopy(pvc: KubeObject, neighbours: Neighbours): boolean {
  if (pvc.metadata.labels?.[COPY_LABEL] === undefined || neighbours.values === undefined) return false;
  return !neededKeys(neighbours).has(objectKey(pvc));
}

const neededKeys = memoize((neighbours: Neighbours): ReadonlySet<string> => {
  const objects = [...(neighbours.values?.() ?? [])];
  const inventory = cachedInventory(objects);
  return new Set(
    objects
      .filter((object) => !isGenerated(object, kindOf(object)) && !isFinished(object))
      .flatMap((object) => needsOf(object, inventory).map(({ to }) => refKey(to))),
  );
});

/**
 * A deleted PVC stays, and takes writes, for as long as its Pod runs. Pods may not be among the selected kinds, so
 * the finalizer counts as use unless the Pods that hold it are known to be ending.
 */
function isPvcInUse(object: KubeObject, neighbours: Neighbours): boolean {
  const { namespace, name, finalizers = [] } = object.metadata;
  if (!finalizers.includes('kubernetes.io/pvc-protection') || textAt(object, 'status', 'phase') !== 'Bound')
    return false;
  const pods = [...(neighbours.values?.() ?? [])].filter(
    (pod) =>
      kindOf(pod) === 'Pod' &&
      pod.metadata.namespace === namespace &&
      claimNamesOf(at(pod, 'spec')).includes(name),
  );
  return (
    pods.length === 0 || pods.some((pod) => !isFinished(pod) && pod.metadata.deletionTimestamp === undefined)
  );
}

/**
 * Whether Antipode created this object to replicate a PVC, as with VolSync. In the recovery region, a copy would
 * start replicating the data that was just restored.
 */
const isOwnMethodObject = ({ apiVersion, metadata }: KubeObject): boolean =>
  METHOD_GROUPS.has(groupOf(apiVersion)) && metadata.labels?.[PURPOSE_LABEL] !== undefined;

/** The mover's namespace holds credentials and copies of other PVCs, but no application. */
const isInMoverNamespace = ({ metadata }: KubeObject): boolean => metadata.namespace === MOVER_NAMESPACE;

/**
 * These reasons also apply to the objects that the omitted object owns. In the recovery cluster they would have no
 * owner and would be garbage collected.
 */
const INHERITED: ReadonlySet<LeftOutReason> = new Set([
  'Bookkeeping',
  'BeingDeleted',
  'GeneratedByController',
  'Completed',
]);

/**
 * An object lives as long as any of its owners, so it is omitted only if all of them are. An owner that is missing
 * or not yet decided counts as kept.
 */
function inheritedVerdict(object: KubeObject, verdicts: ReadonlyMap<string, Verdict>): Verdict {
  const owners = ownersOf(object).map((key) => verdicts.get(key) ?? 'kept');
  const [first = 'kept'] = owners;
  return owners.every((verdict) => verdict !== 'kept' && INHERITED.has(verdict)) ? first : 'kept';
}

const ownersOf = (object: KubeObject): readonly string[] =>
  (object.metadata.ownerReferences ?? []).map((owner) => ownerKey(object, owner));

/** Volume data is replicated separately. A restored snapshot object would snapshot the new, still empty PVC. */
export const VOLUME_KINDS: ReadonlySet<string> = new Set([
  'PersistentVolume',
  'VolumeSnapshot.snapshot.storage.k8s.io',
  'VolumeSnapshotContent.snapshot.storage.k8s.io',
  'VolumeGroupSnapshot.groupsnapshot.storage.k8s.io',
  'VolumeGroupSnapshotContent.groupsnapshot.storage.k8s.io',
]);

function isTransient(object: KubeObject, kind: string): boolean {
  if (kind === 'Event' || kind === 'Event.events.k8s.io') return true;
  if (groupOf(object.apiVersion) === 'coordination.k8s.io') return true;
  return isLeaderElection(object);
}

/** A controller puts these ConfigMaps into every namespace. */
const PUBLISHED_CONFIG_MAPS: ReadonlySet<string> = new Set(['kube-root-ca.crt', 'openshift-service-ca.crt']);

function isClusterOwned(object: KubeObject, kind: string, neighbours: Neighbours): boolean {
  const { name, namespace = '' } = object.metadata;
  if (isClusterSpecificKind(groupOf(object.apiVersion), object.kind)) return true;
  switch (kind) {
    case 'ConfigMap':
      return PUBLISHED_CONFIG_MAPS.has(name);
    case 'ServiceAccount':
      return name === 'default' && !isCustomised(object);
    case 'Secret':
      return isClusterManagedToken(object, neighbours);
    case 'Service':
      return isApiServer(object);
    case 'Endpoints':
      return (
        isApiServer(object) ||
        hasPodEndpoints(object) ||
        hasSelector(neighbours.get(`Service/${namespace}/${name}`))
      );
    case 'EndpointSlice.discovery.k8s.io':
      return isApiServer(object) || isManagedSlice(object) || hasPodEndpoints(object);
    case 'APIService.apiregistration.k8s.io':
      // The cluster creates an APIService without a backend for every group that it serves itself.
      return aggregatedVersionOf(object) === undefined;
    case 'CSIStorageCapacity.storage.k8s.io':
      return true;
    default:
      return false;
  }
}

/** Also true for a token Secret that names no ServiceAccount, which no API server accepts. */
function isClusterManagedToken(secret: KubeObject, neighbours: Neighbours): boolean {
  if (!isAccountToken(secret)) return false;
  const { namespace = '' } = secret.metadata;
  const account = tokenServiceAccountOf(secret);
  return (
    account === undefined ||
    isGeneratedToken(secret, neighbours.get(`ServiceAccount/${namespace}/${account}`))
  );
}

const isApiServer = ({ metadata }: KubeObject): boolean =>
  metadata.namespace === 'default' && metadata.name === 'kubernetes';

const hasSelector = (service: KubeObject | undefined): boolean =>
  at(service, 'spec', 'selector') !== undefined;

/** Whether a controller created the slice, from a Service or by mirroring Endpoints. Other slices belong to users. */
const isManagedSlice = ({ metadata }: KubeObject): boolean =>
  metadata.labels?.['endpointslice.kubernetes.io/managed-by']?.endsWith('-controller.k8s.io') ?? false;

/** Token Secrets in `secrets` do not count: Kubernetes added them before 1.24. */
function isCustomised(account: KubeObject): boolean {
  return (
    arrayAt(account, 'imagePullSecrets').length > 0 ||
    Object.keys(account.metadata.annotations ?? {}).length > 0 ||
    arrayAt(account, 'secrets').some((secret) => !textAt(secret, 'name')?.startsWith('default-token-')) ||
    at(account, 'automountServiceAccountToken') !== undefined
  );
}

/**
 * Kinds that their controlling owner recreates, with the owner kinds that do so. For Pods and similar kinds any
 * controller counts: whatever runs Pods (a Deployment, a database operator, a Rollout) replaces missing ones, and
 * copies would be duplicates.
 */
const GENERATED = new Map<string, readonly string[] | 'any'>([
  ['Pod', 'any'],
  ['ReplicaSet.apps', 'any'],
  ['ControllerRevision.apps', 'any'],
  // The PVC of a generic ephemeral volume.
  ['PersistentVolumeClaim', ['Pod']],
  ['Job.batch', ['CronJob.batch']],
  ...GENERATED_BY_OPERATORS,
]);

function isGenerated(object: KubeObject, kind: string): boolean {
  // A fence has taken the owner from such a Pod.
  if (object.metadata.labels?.[ONLY_COPY_LABEL] !== undefined) return true;
  if (object.metadata.labels?.[PLACEHOLDER_LABEL] === 'hold') return true;
  const ownerKinds = GENERATED.get(kind);
  const controller = isCustomResource(object) ? mainOwnerOf(object) : controllerOf(object);
  if (ownerKinds === undefined || controller === undefined) return false;
  return (
    ownerKinds === 'any' || ownerKinds.includes(kindName(groupOf(controller.apiVersion), controller.kind))
  );
}

const FINISH_SIGNALS: ReadonlyMap<string, readonly FinishSignal[]> = new Map(
  runOnceKinds.flatMap(({ kinds, ends }) => kinds.map((kind) => [kind, ends] as const)),
);

/** Whether this is a Job, or another object that runs once, that has completed or failed. One with a schedule never has. */
export const isFinished = (object: KubeObject): boolean =>
  at(object, 'spec', 'schedule') === undefined &&
  (FINISH_SIGNALS.get(kindOf(object))?.some((signal) => hasFinished(object, signal)) ?? false);

function hasFinished(object: KubeObject, signal: FinishSignal): boolean {
  const fieldValue =
    'path' in signal
      ? textAt(object, 'status', ...signal.path)
      : conditionOf(object, signal.condition)?.status;
  return fieldValue !== undefined && (signal.is?.includes(fieldValue) ?? true);
}
