/**
 * Per-kind rules for a warm standby: which kinds are excluded and why, and which field stops each of the others.
 * To support an operator's custom kind, add it to a table here. Kinds with a scale subresource need no entry.
 */
import { arrayAt, at, numberAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { valueAt } from '../../base/json-pointer.ts';
import {
  type Setting,
  sideEffectAnnotations,
  withoutExternalAddress,
} from '../../objects/external-effects.ts';
import { isCustomResource, kindOf } from '../../objects/kinds.ts';
import { conditionOf } from '../../objects/status-conditions.ts';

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

/** Kinds that are stopped by `spec.replicas: 0`, even if the field is unset in the source. */
const SCALED: ReadonlySet<string> = new Set([
  'Deployment.apps',
  'ReplicaSet.apps',
  'ReplicationController',
  'StatefulSet.apps',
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
export function reasonToHoldBack(object: KubeObject, crd: KubeObject | undefined): string | undefined {
  const kind = kindOf(object);
  const held = HELD_BACK[kind];
  if (held !== undefined) return held;
  if (kind === 'ServiceAccount' && object.metadata.name === 'default')
    return 'the recovery cluster creates its own, and the failover adds the missing fields';
  if (kind === 'PriorityClass.scheduling.k8s.io' && at(object, 'globalDefault') === true)
    return 'it would change the default priority of all new Pods in the recovery cluster';
  if (kind === 'Job.batch' && hasEnded(object)) return 'it has already finished';
  if (kind === 'CustomResourceDefinition.apiextensions.k8s.io' && convertsByWebhook(object))
    return 'its conversion webhook is not running';
  if (!isCustomResource(object)) return undefined;
  if (PASSIVE.has(kind) || SUSPENDED.has(kind) || isScaled(object, crd)) return undefined;
  return 'Antipode cannot tell what its operator would do with it';
}

/** The field values that make the object inert. The object must not be one that is held back. */
export function settingsFor(object: KubeObject, crd: KubeObject | undefined): readonly Setting[] {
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
  if (SCALED.has(kindOf(object))) return true;
  if (numberAt(object, 'spec', 'replicas') === undefined) return false;
  const version = object.apiVersion.slice(object.apiVersion.indexOf('/') + 1);
  const served = arrayAt(crd, 'spec', 'versions').find((each) => textAt(each, 'name') === version);
  return textAt(served, 'subresources', 'scale', 'specReplicasPath') === '.spec.replicas';
}

const hasEnded = (job: KubeObject): boolean =>
  ['Complete', 'Failed'].some((type) => conditionOf(job, type)?.status === 'True');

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
