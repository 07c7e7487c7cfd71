/**
 * Converts an object to its inert standby form, which exists in the recovery region but runs nothing, and back.
 * The original values are recorded in an annotation on the object.
 */

import { isDeepStrictEqual } from 'node:util';
import {
  arrayAt,
  at,
  type Fields,
  isFields,
  mergeFields,
  numberAt,
  omit,
  textAt,
} from '../../../api/fields.ts';
import { annotated, type KubeObject } from '../../../api/object.ts';
import { formatPointer, type Pointer, parsePointer, valueAt } from '../../base/json-pointer.ts';
import { isFinished } from '../../graph/selection/omitted-objects.ts';
import {
  type Setting,
  sideEffectAnnotations,
  withoutExternalAddress,
} from '../../objects/external-effects.ts';
import { isCustomResource, kindOf } from '../../objects/kinds.ts';
import { haltSetting, VM } from '../../objects/kubevirt/kinds.ts';
import { SCALED_KINDS } from '../../objects/pod-template.ts';
import { type Change, changesOf, isStandby, STANDBY_ANNOTATION, standbyAnnotation } from './annotation.ts';

export type Inert =
  /** `changes` are also recorded in the object's annotation. */
  | { readonly kind: 'inert'; readonly object: KubeObject; readonly changes: readonly Change[] }
  /** The object cannot exist without side effects. `reason` is a complete clause. */
  | { readonly kind: 'held-back'; readonly reason: string };

/**
 * Idempotent: applying it to its own result changes nothing.
 * @param crd the CRD of the object's kind, if the recovery point contains it
 */
export function inert(input: KubeObject, crd?: KubeObject): Inert {
  // An existing annotation cannot be trusted, so undo it and compute the changes again.
  const object = revert(input);
  const reason = reasonToHoldBack(object, crd);
  if (reason !== undefined) return { kind: 'held-back', reason };
  return withSettings(object, settingsFor(object, crd));
}

/** Applies the settings, and records the original values in the standby annotation. */
function withSettings(object: KubeObject, settings: readonly Setting[]): Inert {
  let current = object;
  const changes: Change[] = [];
  for (const { path, value } of settings) {
    const was = valueAt(current, path);
    if (value === undefined ? was === undefined : isDeepStrictEqual(was, value)) continue;
    changes.push(was === undefined ? { field: formatPointer(path) } : { field: formatPointer(path), was });
    current = withField(current, path, value);
  }
  return { kind: 'inert', object: annotated(current, standbyAnnotation(changes)), changes };
}

/** Undoes `inert`. An object that is not a standby is returned unchanged. */
export function revert(object: KubeObject): KubeObject {
  const { annotations } = object.metadata;
  if (annotations?.[STANDBY_ANNOTATION] === undefined) return object;
  const current = changesOf(object).reduceRight(
    (to, { field, was }) => withField(to, parsePointer(field) ?? [], was),
    object,
  );
  const unmarked = withField(current, ['metadata', 'annotations', STANDBY_ANNOTATION], undefined);
  const hasNoAnnotations = Object.keys(unmarked.metadata.annotations ?? {}).length === 0;
  return hasNoAnnotations ? withField(unmarked, ['metadata', 'annotations'], undefined) : unmarked;
}

// Per-kind rules for a warm standby: which kinds are excluded and why, and which field stops each of the others.
// To support an operator's custom kind, add it to a table here. Kinds with a scale subresource need no entry.

/** A label that no node has, used as a node selector to keep Pods from being scheduled. */
export const UNSCHEDULABLE_LABEL = 'antipode.dev/standby';

const PUBLISHES_REASON = 'its controller would publish addresses or DNS records, or request certificates';
const INTERCEPTS_REASON = 'it would affect the whole recovery cluster while its backend is not running';
const SCALES_REASON = 'it would scale up its target workload';

/** Kinds that only the failover creates, with the reason. */
const HELD_BACK: Readonly<Record<string, string>> = {
  Pod: 'it would run',
  PersistentVolumeClaim: 'PVCs are created together with their data',
  'HorizontalPodAutoscaler.autoscaling': SCALES_REASON,
  'Ingress.networking.k8s.io': PUBLISHES_REASON,
  'MutatingWebhookConfiguration.admissionregistration.k8s.io': INTERCEPTS_REASON,
  'ValidatingWebhookConfiguration.admissionregistration.k8s.io': INTERCEPTS_REASON,
  'MutatingAdmissionPolicy.admissionregistration.k8s.io': INTERCEPTS_REASON,
  'MutatingAdmissionPolicyBinding.admissionregistration.k8s.io': INTERCEPTS_REASON,
  'ValidatingAdmissionPolicy.admissionregistration.k8s.io': INTERCEPTS_REASON,
  'ValidatingAdmissionPolicyBinding.admissionregistration.k8s.io': INTERCEPTS_REASON,
  'APIService.apiregistration.k8s.io': INTERCEPTS_REASON,
  'FlowSchema.flowcontrol.apiserver.k8s.io': INTERCEPTS_REASON,
  'PriorityLevelConfiguration.flowcontrol.apiserver.k8s.io': INTERCEPTS_REASON,
};

/** Custom kinds that hold only configuration, so creating them starts nothing. */
const PASSIVE: ReadonlySet<string> = new Set([
  'CiliumNetworkPolicy.cilium.io',
  'NetworkPolicy.crd.projectcalico.org',
  'NetworkPolicy.projectcalico.org',
  'SecretProviderClass.secrets-store.csi.x-k8s.io',
  'VolumeSnapshotClass.snapshot.storage.k8s.io',
  'VolumeGroupSnapshotClass.groupsnapshot.storage.k8s.io',
]);

/** Kinds that `spec.suspend` stops. */
const SUSPENDED: ReadonlySet<string> = new Set([
  'CronJob.batch',
  'Job.batch',
  'CronWorkflow.argoproj.io',
  'HelmRelease.helm.toolkit.fluxcd.io',
  'JobSet.jobset.x-k8s.io',
  'Kustomization.kustomize.toolkit.fluxcd.io',
]);

/**
 * Returns why an object is excluded from the standby, or undefined if it is included.
 * @param crd the CRD, for custom kinds
 */
function reasonToHoldBack(object: KubeObject, crd: KubeObject | undefined): string | undefined {
  const kind = kindOf(object);
  const held = HELD_BACK[kind];
  if (held !== undefined) return held;
  if (kind === 'ServiceAccount' && object.metadata.name === 'default')
    return 'the recovery cluster creates its own, and the failover adds the missing fields';
  if (kind === 'PriorityClass.scheduling.k8s.io' && at(object, 'globalDefault') === true)
    return 'it would change the default priority of all new Pods in the recovery cluster';
  if (kind === 'Job.batch' && isFinished(object)) return 'it has already finished';
  if (kind === 'CustomResourceDefinition.apiextensions.k8s.io' && convertsByWebhook(object))
    return 'its conversion webhook is not running';
  if (!isCustomResource(object)) return undefined;
  if (PASSIVE.has(kind) || SUSPENDED.has(kind) || isScaled(object, crd)) return undefined;
  return 'Antipode cannot tell what its operator would do with it';
}

/** The field values that make the object inert. The object must not be one that is held back. */
function settingsFor(object: KubeObject, crd: KubeObject | undefined): readonly Setting[] {
  const kind = kindOf(object);
  return [
    ...(isScaled(object, crd) ? [{ path: ['spec', 'replicas'], value: 0 }] : []),
    ...(SUSPENDED.has(kind) ? [{ path: ['spec', 'suspend'], value: true }] : []),
    ...(kind === 'StatefulSet.apps' ? retainPvcs(object) : []),
    ...(kind === 'DaemonSet.apps' ? [unschedulableSelector(object)] : []),
    ...(kind === 'Service' ? withoutExternalAddress(object) : []),
    ...sideEffectAnnotations(object),
    // The controllers that remove finalizers are not running, so the object could never be deleted.
    ...(object.metadata.finalizers === undefined ? [] : [{ path: ['metadata', 'finalizers'] }]),
  ];
}

/** For a custom kind, only the CRD's scale subresource shows that `spec.replicas` controls all that it runs. */
function isScaled(object: KubeObject, crd: KubeObject | undefined): boolean {
  if (SCALED_KINDS.has(kindOf(object))) return true;
  if (numberAt(object, 'spec', 'replicas') === undefined) return false;
  const version = object.apiVersion.slice(object.apiVersion.indexOf('/') + 1);
  const served = arrayAt(crd, 'spec', 'versions').find((each) => textAt(each, 'name') === version);
  return textAt(served, 'subresources', 'scale', 'specReplicasPath') === '.spec.replicas';
}

const convertsByWebhook = (crd: KubeObject): boolean =>
  textAt(crd, 'spec', 'conversion', 'strategy') === 'Webhook';

/** At zero replicas, a retention policy of Delete would remove the PVCs that data is restored into. */
function retainPvcs(object: KubeObject): readonly Setting[] {
  const policy = ['spec', 'persistentVolumeClaimRetentionPolicy'];
  return ['whenDeleted', 'whenScaled']
    .map((trigger) => [...policy, trigger])
    .filter((path) => valueAt(object, path) === 'Delete')
    .map((path) => ({ path, value: 'Retain' }));
}

function unschedulableSelector(object: KubeObject): Setting {
  const path = ['spec', 'template', 'spec', 'nodeSelector'];
  return valueAt(object, path) === undefined
    ? { path, value: { [UNSCHEDULABLE_LABEL]: 'true' } }
    : { path: [...path, UNSCHEDULABLE_LABEL], value: 'true' };
}

/**
 * Sets or removes one field of an object without mutating it.
 * @param value undefined to remove the field
 * @returns the object unchanged if `path` passes through a value that is not an object
 */
export function withField(object: KubeObject, path: Pointer, value: unknown): KubeObject {
  // The name identifies the object and must not change.
  if (path.length < 2 || formatPointer(path) === '/metadata/name') return object;
  return { ...object, ...set(object, path, value) };
}

function set(fields: Fields, [head, ...rest]: Pointer, value: unknown): Fields {
  if (head === undefined) return fields;
  if (rest.length > 0) {
    const inner = fields[head];
    return isFields(inner) ? { ...fields, [head]: set(inner, rest, value) } : fields;
  }
  const others = omit(fields, [head]);
  return value === undefined ? others : { ...others, [head]: value };
}

export type StopPlan =
  /** A JSON merge patch. */
  | { readonly kind: 'patch'; readonly patch: object }
  | { readonly kind: 'at-rest' }
  /** No rule says how to stop this kind. */
  | { readonly kind: 'unknown' };

/**
 * Builds the patch that stops a running workload. It uses the standby rules, so the change can be undone.
 * It changes only `spec`. The finalizers of a live object belong to the controllers that added them.
 */
export function planStop(live: KubeObject): StopPlan {
  if (isStandby(live)) return { kind: 'at-rest' };
  // A standby holds VMs back, because even a halted one imports its disks. An existing one can be halted.
  const standby = kindOf(live) === VM ? withSettings(live, [haltSetting(live)]) : inert(live);
  if (standby.kind === 'held-back') return { kind: 'unknown' };
  const changes = standby.changes.filter(({ field }) => field.startsWith('/spec/'));
  if (changes.length === 0) return { kind: 'at-rest' };
  const patch = changes
    .map(({ field }) => parsePointer(field) ?? [])
    .map((path) => nestedPatch(path, valueAt(standby.object, path) ?? null))
    .reduce(mergeFields, { metadata: { annotations: standbyAnnotation(changes) } });
  return { kind: 'patch', patch };
}

function nestedPatch([name = '', ...below]: readonly string[], value: unknown): Fields {
  return { [name]: below.length === 0 ? value : nestedPatch(below, value) };
}
