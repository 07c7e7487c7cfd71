/**
 * Locates the pod template in each kind of workload. All code that reads pods (references, selectors, readiness)
 * uses this module, so a kind is added only once. Custom kinds need no entry, because their pod templates are
 * recognised by structure.
 */

import { arrayAt, type Fields, fieldsAt, isFields, numberAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { memoize } from '../base/memoize.ts';
import { isCustomResource, kindOf } from './kinds.ts';
import { runStrategyOf, VM } from './kubevirt/kinds.ts';
import { instanceId } from './kubevirt/labels.ts';
import { type Labels, labelsAt } from './labels.ts';

const TEMPLATE_PATHS: ReadonlyMap<string, readonly string[]> = new Map([
  ['Deployment.apps', ['spec', 'template']],
  ['StatefulSet.apps', ['spec', 'template']],
  ['DaemonSet.apps', ['spec', 'template']],
  ['ReplicaSet.apps', ['spec', 'template']],
  ['ReplicationController', ['spec', 'template']],
  ['Job.batch', ['spec', 'template']],
  ['CronJob.batch', ['spec', 'jobTemplate', 'spec', 'template']],
  // A bare Pod is its own template.
  ['Pod', []],
]);

/** Built-in kinds that run pods; each is a unit of its own. */
export const WORKLOAD_KINDS: readonly string[] = [...TEMPLATE_PATHS.keys()];

/** Kinds that are stopped by `spec.replicas: 0`, even if the field is unset. */
export const SCALED_KINDS: ReadonlySet<string> = new Set([
  'Deployment.apps',
  'ReplicaSet.apps',
  'ReplicationController',
  'StatefulSet.apps',
]);

export interface PodTemplate {
  readonly spec: Fields;
  /** Path of `spec` inside the object, e.g. `spec.template.spec`. */
  readonly path: string;
  /** The labels that its pods carry. */
  readonly labels: Labels;
}

/**
 * Returns the pod templates in an object: at most one for a built-in kind, any number for a custom resource. Cached,
 * because every pod rule needs them.
 */
export const podTemplatesOf = memoize(findTemplates);

function findTemplates(object: KubeObject): readonly PodTemplate[] {
  if (kindOf(object) === VM) return launcherTemplates(object);
  const path = TEMPLATE_PATHS.get(kindOf(object));
  if (path === undefined) return isCustomResource(object) ? embeddedTemplates(object) : [];
  const spec = fieldsAt(object, ...path, 'spec');
  if (spec === undefined) return [];
  const labels = labelsAt(object, ...path, 'metadata', 'labels');
  return [{ spec, path: [...path, 'spec'].join('.'), labels }];
}

/** A VM's launcher Pod has the labels of its template, and three that KubeVirt adds. */
function launcherTemplates(vm: KubeObject): readonly PodTemplate[] {
  const spec = fieldsAt(vm, 'spec', 'template', 'spec');
  if (spec === undefined) return [];
  const labels = {
    ...labelsAt(vm, 'spec', 'template', 'metadata', 'labels'),
    'kubevirt.io': 'virt-launcher',
    'vm.kubevirt.io/name': textAt(spec, 'hostname') ?? vm.metadata.name,
    'vmi.kubevirt.io/id': instanceId(vm.metadata.name),
  };
  return [{ spec, path: 'spec.template.spec', labels }];
}

/**
 * Whether a workload has running pods whenever it is ready. A ready Job's pods have finished, and a CronJob has
 * pods only occasionally.
 */
export function keepsPodsRunning(object: KubeObject): boolean {
  const kind = kindOf(object);
  if (kind === VM) return runStrategyOf(object) !== 'Halted';
  return kind !== 'Job.batch' && kind !== 'CronJob.batch' && numberAt(object, 'spec', 'replicas') !== 0;
}

/** The maximum depth at which templates are searched for (`spec.x.y[0].template.spec`). */
const MAX_SEARCH_DEPTH = 8;

/** Conventional field names for a pod template. Such a template may omit containers, which the operator adds. */
const TEMPLATE_FIELDS: ReadonlySet<string> = new Set(['template', 'podTemplate']);

/** The fields of a pod spec that refer to other objects. */
const REFERRING_LISTS: readonly string[] = [
  'volumes',
  'initContainers',
  'imagePullSecrets',
  'resourceClaims',
];
const REFERRING_NAMES: readonly string[] = [
  'serviceAccountName',
  'serviceAccount',
  'priorityClassName',
  'runtimeClassName',
];

function isPodSpec(spec: Fields, field: string): boolean {
  if (isFields(arrayAt(spec, 'containers')[0])) return true;
  if (!TEMPLATE_FIELDS.has(field)) return false;
  return (
    REFERRING_LISTS.some((list) => isFields(arrayAt(spec, list)[0])) ||
    REFERRING_NAMES.some((name) => typeof spec[name] === 'string')
  );
}

/**
 * Anything that has a `spec` with `containers` is a pod template, wherever it is: `spec.template`,
 * `spec.podTemplate`, `spec.workers[0].template`. Under a conventional field name, any pod spec reference
 * suffices.
 */
function embeddedTemplates(object: KubeObject): readonly PodTemplate[] {
  const found: PodTemplate[] = [];
  const search = (value: unknown, path: string, depth: number, field: string): void => {
    if (depth > MAX_SEARCH_DEPTH) return;
    if (Array.isArray(value)) {
      for (const [index, item] of value.entries()) search(item, `${path}[${index}]`, depth + 1, '');
      return;
    }
    if (!isFields(value)) return;
    const spec = fieldsAt(value, 'spec');
    if (spec !== undefined && isPodSpec(spec, field)) {
      found.push({ spec, path: `${path}.spec`, labels: labelsAt(value, 'metadata', 'labels') });
      return;
    }
    for (const [key, item] of Object.entries(value)) search(item, `${path}.${key}`, depth + 1, key);
  };
  search(object['spec'], 'spec', 0, '');
  return found;
}

export function serviceAccountOf(template: PodTemplate): string {
  const { serviceAccountName, serviceAccount } = template.spec;
  // `serviceAccount` is the deprecated alias, still filled in by servers.
  const name = typeof serviceAccountName === 'string' ? serviceAccountName : serviceAccount;
  return typeof name === 'string' && name !== '' ? name : 'default';
}

/** Returns a workload's ServiceAccount as `namespace/name`. */
export const accountOf = (workload: KubeObject): string =>
  `${workload.metadata.namespace}/${podTemplatesOf(workload).map(serviceAccountOf).join()}`;

export interface Container {
  readonly container: unknown;
  readonly path: string;
}

/** Returns the init, regular and ephemeral containers, each with its path. Cached, because many rules need them. */
export const containersOf = memoize((template: PodTemplate): readonly Container[] =>
  ['initContainers', 'containers', 'ephemeralContainers'].flatMap((list) =>
    arrayAt(template.spec, list).map((container, index) => ({
      container,
      path: `${template.path}.${list}[${index}]`,
    })),
  ),
);

export const claimNamesOf = (podSpec: unknown): readonly string[] =>
  arrayAt(podSpec, 'volumes').flatMap((volume) => textAt(volume, 'persistentVolumeClaim', 'claimName') ?? []);

export const mountsPvcs = (object: KubeObject): boolean =>
  arrayAt(object, 'spec', 'volumeClaimTemplates').length > 0 ||
  podTemplatesOf(object).some(({ spec }) =>
    arrayAt(spec, 'volumes').some(
      (volume) => (fieldsAt(volume, 'persistentVolumeClaim') ?? fieldsAt(volume, 'dataVolume')) !== undefined,
    ),
  );

/** Returns a predicate for the containers of a Pod that mount this PVC. */
export function mountMatcher(podSpec: unknown, claim: string): (container: unknown) => boolean {
  const volumes = arrayAt(podSpec, 'volumes')
    .filter((volume) => textAt(volume, 'persistentVolumeClaim', 'claimName') === claim)
    .map((volume) => textAt(volume, 'name'));
  return (container) =>
    arrayAt(container, 'volumeMounts').some((mount) => volumes.includes(textAt(mount, 'name')));
}
