/** Rules for what pods need in order to start: everything that their template mounts, reads or runs as. */

import { arrayAt, at, isFields } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { parsePath, type ValueAt, valuesAt } from '../../objects/field-path.ts';
import type { Inventory } from '../../objects/inventory.ts';
import {
  containersOf,
  type PodTemplate,
  podTemplatesOf,
  serviceAccountOf,
  WORKLOAD_KINDS,
} from '../../objects/pod-template.ts';
import {
  CUSTOM,
  clusterWide,
  defineRule,
  type FoundReference,
  inSameNamespace,
  namedAt,
  type Rule,
} from './rule.ts';

type Finder = (object: KubeObject, template: PodTemplate) => readonly FoundReference[];

/** Finds references of the form `{ name, optional }` at a path below each of some parts of a template. */
function selectorsIn(
  partsOf: (template: PodTemplate) => readonly ValueAt[],
  path: string,
  kind: string,
): Finder {
  const steps = parsePath(path);
  return (object, template) =>
    partsOf(template)
      .flatMap((part) => valuesAt(part.value, steps, part.path))
      .flatMap(({ value, path: field }) =>
        inSameNamespace(object, { kind, name: at(value, 'name') }, `${field}.name`, at(value, 'optional')),
      );
}

const containers = (template: PodTemplate) =>
  containersOf(template).map(({ container, path }) => ({ value: container, path }));
const envConfigMaps = selectorsIn(containers, 'env[*].valueFrom.configMapKeyRef', 'ConfigMap');
const envSecrets = selectorsIn(containers, 'env[*].valueFrom.secretKeyRef', 'Secret');
const envFromConfigMaps = selectorsIn(containers, 'envFrom[*].configMapRef', 'ConfigMap');
const envFromSecrets = selectorsIn(containers, 'envFrom[*].secretRef', 'Secret');
const volumeConfigMaps = selectorsIn(volumeSources, 'configMap', 'ConfigMap');

const inSpec =
  (...finders: readonly ReturnType<typeof namedAt>[]): Finder =>
  (object, { spec, path }) =>
    finders.flatMap((find) => find(object, spec, path));
const imagePullSecrets = inSpec(namedAt('imagePullSecrets[*].name', 'Secret'));
const resourceClaims = inSpec(
  namedAt('resourceClaims[*].resourceClaimName', 'ResourceClaim', 'resource.k8s.io'),
  namedAt('resourceClaims[*].resourceClaimTemplateName', 'ResourceClaimTemplate', 'resource.k8s.io'),
);

/** Returns the volumes and the sources of projected volumes, which have the same fields one level deeper. */
function volumeSources({ spec, path }: PodTemplate): readonly ValueAt[] {
  return valuesAt(spec, ['volumes', '[*]'], path).flatMap((volume) => [
    volume,
    ...valuesAt(volume.value, ['projected', 'sources', '[*]'], volume.path),
  ]);
}

/** The fields in which the volume types name a Secret: `secret`, `csi`, `azureFile`, `cephfs`, `flexVolume`, `iscsi`, … */
const SECRET_FIELDS = [['secretName'], ['secretRef', 'name'], ['nodePublishSecretRef', 'name']];

function volumeSecrets(object: KubeObject, template: PodTemplate): readonly FoundReference[] {
  return volumeSources(template).flatMap(({ value: source, path }) => {
    const types = isFields(source) ? Object.entries(source) : [];
    return types.flatMap(([type, settings]) => {
      // A projected `secret` source uses `name`. In other volume types, `name` does not refer to a Secret.
      const fields = type === 'secret' ? [...SECRET_FIELDS, ['name']] : SECRET_FIELDS;
      return fields.flatMap((field) =>
        inSameNamespace(
          object,
          { kind: 'Secret', name: at(settings, ...field) },
          `${path}.${type}.${field.join('.')}`,
          at(settings, 'optional'),
        ),
      );
    });
  });
}

/** A StatefulSet's volumeClaimTemplate replaces a volume of the same name. */
function volumePvcs(object: KubeObject, template: PodTemplate): readonly FoundReference[] {
  const replaced = new Set(
    arrayAt(object, 'spec', 'volumeClaimTemplates').map((claim) => at(claim, 'metadata', 'name')),
  );
  return arrayAt(template.spec, 'volumes').flatMap((volume, index) => {
    if (replaced.has(at(volume, 'name'))) return [];
    const field = `${template.path}.volumes[${index}].persistentVolumeClaim.claimName`;
    const name = at(volume, 'persistentVolumeClaim', 'claimName');
    return inSameNamespace(object, { kind: 'PersistentVolumeClaim', name }, field);
  });
}

const priorityClass: Finder = (_, { spec, path }) =>
  clusterWide('scheduling.k8s.io', 'PriorityClass', spec.priorityClassName, `${path}.priorityClassName`);
const runtimeClass: Finder = (_, { spec, path }) =>
  clusterWide('node.k8s.io', 'RuntimeClass', spec.runtimeClassName, `${path}.runtimeClassName`);

const SECRETS_STORE = 'secrets-store.csi.k8s.io';

/** The driver cannot mount the volume without the SecretProviderClass, so the pod would not start. */
function volumeSecretProviders(object: KubeObject, template: PodTemplate): readonly FoundReference[] {
  const target = { group: 'secrets-store.csi.x-k8s.io', kind: 'SecretProviderClass' };
  return arrayAt(template.spec, 'volumes').flatMap((volume, index) => {
    if (at(volume, 'csi', 'driver') !== SECRETS_STORE) return [];
    const name = at(volume, 'csi', 'volumeAttributes', 'secretProviderClass');
    const field = `${template.path}.volumes[${index}].csi.volumeAttributes.secretProviderClass`;
    return inSameNamespace(object, { ...target, name }, field);
  });
}

/** Kinds that run pods: the built-in workloads, and custom kinds that embed a pod template. */
export const POD_KINDS: readonly string[] = [...WORKLOAD_KINDS, CUSTOM];

export const podRules: readonly Rule[] = [
  podRule('env-config-map', envConfigMaps, 'A container takes an environment variable from a ConfigMap.'),
  podRule('env-secret', envSecrets, 'A container takes an environment variable from a Secret.'),
  podRule(
    'env-from-config-map',
    envFromConfigMaps,
    'A container takes its environment from a whole ConfigMap.',
  ),
  podRule('env-from-secret', envFromSecrets, 'A container takes its environment from a whole Secret.'),
  podRule(
    'volume-config-map',
    volumeConfigMaps,
    'A pod mounts a ConfigMap, directly or as part of a projected volume.',
  ),
  podRule(
    'volume-secret',
    volumeSecrets,
    'A pod mounts a Secret, or the driver of one of its volumes (CSI and others) reads it.',
  ),
  podRule(
    'volume-secret-provider',
    volumeSecretProviders,
    'The Secrets Store CSI driver populates a volume as a SecretProviderClass specifies.',
  ),
  podRule('volume-claim', volumePvcs, 'A pod mounts a PVC.'),
  podRule(
    'resource-claim',
    resourceClaims,
    'A pod uses a device that a ResourceClaim or ResourceClaimTemplate requests.',
  ),
  podRule(
    'image-pull-secret',
    imagePullSecrets,
    'The images of a pod are pulled with the credentials in a Secret.',
  ),
  podRule('service-account', serviceAccount, 'A pod runs as a ServiceAccount.'),
  defineRule('granted-by', POD_KINDS, {
    description:
      "A binding grants permissions to the pod's ServiceAccount. Without them, its first API calls fail.",
    findAmong: (object, inventory) =>
      podTemplatesOf(object).flatMap((template) => grants(object, template, inventory)),
  }),
  podRule('priority-class', priorityClass, 'A pod is rejected if its PriorityClass does not exist.'),
  podRule('runtime-class', runtimeClass, 'A pod is rejected if its RuntimeClass does not exist.'),
];

/** The PVCs, Secrets and ConfigMaps of a template. A Pod also starts if a pull Secret does not exist. */
export const podInputs = (object: KubeObject, template: PodTemplate): readonly FoundReference[] => [
  ...[volumePvcs, volumeSecrets, volumeConfigMaps].flatMap((find) => find(object, template)),
  ...[envSecrets, envConfigMaps, envFromSecrets, envFromConfigMaps].flatMap((find) => find(object, template)),
  ...imagePullSecrets(object, template).map((found) => ({ ...found, optional: true })),
];

function podRule(name: string, find: Finder, description: string): Rule {
  return defineRule(name, POD_KINDS, {
    description,
    find: (object) => podTemplatesOf(object).flatMap((template) => find(object, template)),
  });
}

/** Pods run as `default` unless they name a ServiceAccount. That reference is optional: every namespace has one. */
function serviceAccount(object: KubeObject, template: PodTemplate): readonly FoundReference[] {
  const name = serviceAccountOf(template);
  const field = `${template.path}.serviceAccountName`;
  return inSameNamespace(object, { kind: 'ServiceAccount', name }, field, name === 'default');
}

/** Bindings come before pods, because an application that starts without its permissions fails its first API calls. */
function grants(object: KubeObject, template: PodTemplate, inventory: Inventory): readonly FoundReference[] {
  const { namespace } = object.metadata;
  if (namespace === undefined) return [];
  const field = `${template.path}.serviceAccountName`;
  return inventory.bindingsOf(namespace, serviceAccountOf(template)).map((to) => ({ to, field }));
}
