/** Rules for what pods need in order to start: everything that their template mounts, reads or runs as. */
import { arrayAt, at, isFields } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { Inventory } from '../../objects/inventory.ts';
import {
  containersOf,
  type PodTemplate,
  podTemplatesOf,
  serviceAccountOf,
  WORKLOAD_KINDS,
} from '../../objects/pod-template.ts';
import { CUSTOM, clusterWide, type FoundReference, inSameNamespace, type Rule } from './rule.ts';

// Finds the objects that a pod's volumes refer to. Each must exist before the pod starts.

/** Returns the volumes and the sources of projected volumes, which have the same fields one level deeper. */
function volumeSources(template: PodTemplate): readonly { source: unknown; path: string }[] {
  return arrayAt(template.spec, 'volumes').flatMap((volume, index) => {
    const path = `${template.path}.volumes[${index}]`;
    const projected = arrayAt(volume, 'projected', 'sources').map((source, position) => ({
      source,
      path: `${path}.projected.sources[${position}]`,
    }));
    return [{ source: volume, path }, ...projected];
  });
}

function volumeConfigMaps(object: KubeObject, template: PodTemplate): readonly FoundReference[] {
  return volumeSources(template).flatMap(({ source, path }) => {
    const configMap = at(source, 'configMap');
    return inSameNamespace(
      object,
      { kind: 'ConfigMap', name: at(configMap, 'name') },
      `${path}.configMap.name`,
      at(configMap, 'optional'),
    );
  });
}

/** The fields in which the volume types name a Secret: `secret`, `csi`, `azureFile`, `cephfs`, `flexVolume`, `iscsi`, … */
const SECRET_FIELDS: readonly (readonly string[])[] = [
  ['secretName'],
  ['secretRef', 'name'],
  ['nodePublishSecretRef', 'name'],
];

function volumeSecrets(object: KubeObject, template: PodTemplate): readonly FoundReference[] {
  return volumeSources(template).flatMap(({ source, path }) => {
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
  podRule('env-config-map', {
    description: 'A container takes an environment variable from a ConfigMap.',
    find: (object, template) => environmentKeys(object, template, 'ConfigMap', 'configMapKeyRef'),
  }),
  podRule('env-secret', {
    description: 'A container takes an environment variable from a Secret.',
    find: (object, template) => environmentKeys(object, template, 'Secret', 'secretKeyRef'),
  }),
  podRule('env-from-config-map', {
    description: 'A container takes its environment from a whole ConfigMap.',
    find: (object, template) => wholeEnvironment(object, template, 'ConfigMap', 'configMapRef'),
  }),
  podRule('env-from-secret', {
    description: 'A container takes its environment from a whole Secret.',
    find: (object, template) => wholeEnvironment(object, template, 'Secret', 'secretRef'),
  }),
  podRule('volume-config-map', {
    description: 'A pod mounts a ConfigMap, directly or as part of a projected volume.',
    find: volumeConfigMaps,
  }),
  podRule('volume-secret', {
    description: 'A pod mounts a Secret, or the driver of one of its volumes (CSI and others) reads it.',
    find: volumeSecrets,
  }),
  podRule('volume-secret-provider', {
    description: 'The Secrets Store CSI driver populates a volume as a SecretProviderClass specifies.',
    find: volumeSecretProviders,
  }),
  podRule('volume-claim', {
    description: 'A pod mounts a PVC.',
    find: volumePvcs,
  }),
  podRule('resource-claim', {
    description: 'A pod uses a device that a ResourceClaim or ResourceClaimTemplate requests.',
    find: resourceClaims,
  }),
  podRule('image-pull-secret', {
    description: 'The images of a pod are pulled with the credentials in a Secret.',
    find: imagePullSecrets,
  }),
  podRule('service-account', {
    description: 'A pod runs as a ServiceAccount.',
    find: serviceAccount,
  }),
  {
    name: 'granted-by',
    kinds: POD_KINDS,
    certainty: 'certain',
    description:
      "A binding grants permissions to the pod's ServiceAccount. Without them, its first API calls fail.",
    inspects: 'others',
    find: (object, inventory) =>
      podTemplatesOf(object).flatMap((template) => grants(object, template, inventory)),
  },
  podRule('priority-class', {
    description: 'A pod is rejected if its PriorityClass does not exist.',
    find: (_, { spec, path }) =>
      clusterWide('scheduling.k8s.io', 'PriorityClass', spec.priorityClassName, `${path}.priorityClassName`),
  }),
  podRule('runtime-class', {
    description: 'A pod is rejected if its RuntimeClass does not exist.',
    find: (_, { spec, path }) =>
      clusterWide('node.k8s.io', 'RuntimeClass', spec.runtimeClassName, `${path}.runtimeClassName`),
  }),
];

/** The PVCs, Secrets and ConfigMaps of a template. A Pod also starts if a pull Secret does not exist. */
export const podInputs = (object: KubeObject, template: PodTemplate): readonly FoundReference[] => [
  ...[volumePvcs, volumeSecrets, volumeConfigMaps].flatMap((find) => find(object, template)),
  ...environmentKeys(object, template, 'Secret', 'secretKeyRef'),
  ...environmentKeys(object, template, 'ConfigMap', 'configMapKeyRef'),
  ...wholeEnvironment(object, template, 'Secret', 'secretRef'),
  ...wholeEnvironment(object, template, 'ConfigMap', 'configMapRef'),
  ...imagePullSecrets(object, template).map((found) => ({ ...found, optional: true })),
];

interface PodRuleParts {
  readonly description: string;
  readonly find: (object: KubeObject, template: PodTemplate) => readonly FoundReference[];
}

function podRule(name: string, { description, find }: PodRuleParts): Rule {
  return {
    name,
    kinds: POD_KINDS,
    certainty: 'certain',
    description,
    find: (object) => podTemplatesOf(object).flatMap((template) => find(object, template)),
  };
}

function environmentKeys(
  object: KubeObject,
  template: PodTemplate,
  kind: string,
  source: 'configMapKeyRef' | 'secretKeyRef',
): readonly FoundReference[] {
  return containersOf(template).flatMap(({ container, path }) =>
    arrayAt(container, 'env').flatMap((variable, index) => {
      const reference = at(variable, 'valueFrom', source);
      const field = `${path}.env[${index}].valueFrom.${source}.name`;
      return inSameNamespace(object, { kind, name: at(reference, 'name') }, field, at(reference, 'optional'));
    }),
  );
}

function wholeEnvironment(
  object: KubeObject,
  template: PodTemplate,
  kind: string,
  source: 'configMapRef' | 'secretRef',
): readonly FoundReference[] {
  return containersOf(template).flatMap(({ container, path }) =>
    arrayAt(container, 'envFrom').flatMap((origin, index) => {
      const reference = at(origin, source);
      const field = `${path}.envFrom[${index}].${source}.name`;
      return inSameNamespace(object, { kind, name: at(reference, 'name') }, field, at(reference, 'optional'));
    }),
  );
}

function resourceClaims(object: KubeObject, template: PodTemplate): readonly FoundReference[] {
  const group = 'resource.k8s.io';
  return arrayAt(template.spec, 'resourceClaims').flatMap((claim, index) => {
    const path = `${template.path}.resourceClaims[${index}]`;
    const { resourceClaimName, resourceClaimTemplateName } = isFields(claim) ? claim : {};
    return [
      ...inSameNamespace(
        object,
        { group, kind: 'ResourceClaim', name: resourceClaimName },
        `${path}.resourceClaimName`,
      ),
      ...inSameNamespace(
        object,
        { group, kind: 'ResourceClaimTemplate', name: resourceClaimTemplateName },
        `${path}.resourceClaimTemplateName`,
      ),
    ];
  });
}

function imagePullSecrets(object: KubeObject, template: PodTemplate): readonly FoundReference[] {
  return arrayAt(template.spec, 'imagePullSecrets').flatMap((secret, index) =>
    inSameNamespace(
      object,
      { kind: 'Secret', name: at(secret, 'name') },
      `${template.path}.imagePullSecrets[${index}].name`,
    ),
  );
}

/** Pods run as `default` unless they name a ServiceAccount. That reference is optional: every namespace has one. */
function serviceAccount(object: KubeObject, template: PodTemplate): readonly FoundReference[] {
  const name = serviceAccountOf(template);
  const field = `${template.path}.serviceAccountName`;
  return inSameNamespace(object, { kind: 'ServiceAccount', name }, field, name === 'default');
}

/**
 * Bindings come before pods, because an application that starts without its permissions fails its first API calls.
 */
function grants(object: KubeObject, template: PodTemplate, inventory: Inventory): readonly FoundReference[] {
  const { namespace } = object.metadata;
  if (namespace === undefined) return [];
  const field = `${template.path}.serviceAccountName`;
  return inventory.bindingsOf(namespace, serviceAccountOf(template)).map((to) => ({ to, field }));
}
