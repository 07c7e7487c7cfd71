/**
 * The shape of any Kubernetes object, and how Antipode names one in plans,
 * recovery points and messages. This module only has types and pure functions;
 * `src/system/kube` reads and writes objects.
 */
import { textAt } from './fields.ts';

export interface OwnerReference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
  readonly controller?: boolean;
  readonly blockOwnerDeletion?: boolean;
}

export interface ObjectMeta {
  readonly name: string;
  readonly namespace?: string;
  readonly uid?: string;
  readonly resourceVersion?: string;
  readonly generation?: number;
  /** An RFC 3339 string, never a Date. */
  readonly creationTimestamp?: string;
  readonly deletionTimestamp?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly ownerReferences?: readonly OwnerReference[];
  readonly finalizers?: readonly string[];
  readonly [field: string]: unknown;
}

export interface KubeObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: ObjectMeta;
  readonly [field: string]: unknown;
}

export const withMetadata = (object: KubeObject, changes: Partial<ObjectMeta>): KubeObject => ({
  ...object,
  metadata: { ...object.metadata, ...changes },
});

export const annotated = (object: KubeObject, added: ObjectMeta['annotations']): KubeObject =>
  withMetadata(object, { annotations: { ...object.metadata.annotations, ...added } });

/** Identifies an object independently of its API version. */
export interface ObjectRef {
  /** API group; '' for the core group. */
  readonly group: string;
  readonly kind: string;
  /** Absent for cluster-scoped objects. */
  readonly namespace?: string;
  readonly name: string;
}

/** `apps` of `apps/v1`, '' of `v1`. */
export function groupOf(apiVersion: string): string {
  const slash = apiVersion.indexOf('/');
  return slash < 0 ? '' : apiVersion.slice(0, slash);
}

/** The owner that manages the object, if it has one. */
export function controllerOf({ metadata }: KubeObject): OwnerReference | undefined {
  return metadata.ownerReferences?.find(({ controller }) => controller === true);
}

/** The controller, or else the first owner. Some operators, such as Strimzi, do not mark themselves as the controller. */
export const mainOwnerOf = (object: KubeObject): OwnerReference | undefined =>
  controllerOf(object) ?? object.metadata.ownerReferences?.[0];

/** An owner reference does not say whether its owner has a namespace. */
export function ownerKeys(
  object: KubeObject,
  { apiVersion, kind, name }: Pick<OwnerReference, 'apiVersion' | 'kind' | 'name'>,
): readonly string[] {
  const ref = { group: groupOf(apiVersion), kind, name };
  const { namespace } = object.metadata;
  return namespace === undefined ? [refKey(ref)] : [refKey({ ...ref, namespace }), refKey(ref)];
}

export const namespaceObject = (name: string, labels?: Record<string, string>): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name, ...(labels && { labels }) },
});

/** Checks only the fields that identify an object. */
export const isKubeObject = (value: unknown): value is KubeObject =>
  [['apiVersion'], ['kind'], ['metadata', 'name']].every((path) => textAt(value, ...path) !== undefined);

/** Whether the object exists and is not being deleted. */
export const isPresent = (object: KubeObject | undefined): boolean =>
  object !== undefined && object.metadata.deletionTimestamp === undefined;

export function refOf(object: KubeObject): ObjectRef {
  const { name, namespace } = object.metadata;
  const ref = { group: groupOf(object.apiVersion), kind: object.kind, name };
  return namespace === undefined ? ref : { ...ref, namespace };
}

/**
 * The text form of a reference, unique in a cluster and used as map key, in
 * manifests and in messages: `Deployment.apps/shop/web`, `Secret/shop/db`,
 * `ClusterRole.rbac.authorization.k8s.io/reader` (cluster-scoped: two parts).
 */
export function refKey(ref: ObjectRef): string {
  const kind = ref.group === '' ? ref.kind : `${ref.kind}.${ref.group}`;
  return ref.namespace === undefined ? `${kind}/${ref.name}` : `${kind}/${ref.namespace}/${ref.name}`;
}

/** Objects are immutable, and the graph needs each key many times. */
const keys = new WeakMap<KubeObject, string>();
const computeKey = (object: KubeObject): string => refKey(refOf(object));

/** The {@link refKey} of an object. */
export const objectKey = (object: KubeObject): string => keys.getOrInsertComputed(object, computeKey);

/** The inverse of {@link refKey}. Returns undefined for a malformed key. */
export function parseRefKey(key: string): ObjectRef | undefined {
  const parts = key.split('/');
  const [typed, second, third] = parts;
  if (typed === undefined || second === undefined || parts.length > 3) return undefined;
  if (parts.some((part) => part === '')) return undefined;
  const dot = typed.indexOf('.');
  const kind = dot < 0 ? typed : typed.slice(0, dot);
  const group = dot < 0 ? '' : typed.slice(dot + 1);
  return third === undefined
    ? { group, kind, name: second }
    : { group, kind, namespace: second, name: third };
}
