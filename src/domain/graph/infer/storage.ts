/** Rules for the dependencies of PVCs, and for the PVCs that a StatefulSet derives from its templates. */

import { arrayAt, at, fieldsAt, numberAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { type ValueAt, valuesAt } from '../../objects/field-path.ts';
import { type Inventory, perInventory } from '../../objects/inventory.ts';
import { kindOf } from '../../objects/kinds.ts';
import { type PodTemplate, podTemplatesOf } from '../../objects/pod-template.ts';
import { storageClassOf } from '../../objects/storage-class.ts';
import { POD_KINDS } from './pods.ts';
import {
  clusterWide,
  defineRule,
  type FoundReference,
  inSameNamespace,
  type Rule,
  typedReference,
} from './rule.ts';

export const claimTemplatesOf = (object: KubeObject): readonly ValueAt[] =>
  valuesAt(object, ['spec', 'volumeClaimTemplates', '[*]']);

export const ephemeralClaimsOf = ({ spec, path }: PodTemplate): readonly ValueAt[] =>
  valuesAt(spec, ['volumes', '[*]', 'ephemeral', 'volumeClaimTemplate'], path);

function storageClass({ value: pvc, path }: ValueAt): readonly FoundReference[] {
  const { name, field } = storageClassOf(pvc) ?? {};
  return clusterWide('storage.k8s.io', 'StorageClass', name, `${path && `${path}.`}${field}`);
}

const CLASS_KINDS = ['StorageClass.storage.k8s.io', 'VolumeSnapshotClass.snapshot.storage.k8s.io'];

export const storageRules: readonly Rule[] = [
  defineRule('claim-storage-class', ['PersistentVolumeClaim'], {
    description: 'The volume of a PVC is provisioned by its StorageClass.',
    find: (pvc) => storageClass({ value: pvc, path: '' }),
  }),
  defineRule('claim-attributes-class', ['PersistentVolumeClaim'], {
    description: 'The performance of a volume is set by its VolumeAttributesClass.',
    find: (pvc) =>
      clusterWide(
        'storage.k8s.io',
        'VolumeAttributesClass',
        at(pvc, 'spec', 'volumeAttributesClassName'),
        'spec.volumeAttributesClassName',
      ),
  }),
  defineRule('claim-volume', ['PersistentVolumeClaim'], {
    description: 'A PVC is bound to a PersistentVolume. The recovery cluster provisions its own.',
    find: (pvc) =>
      clusterWide('', 'PersistentVolume', at(pvc, 'spec', 'volumeName'), 'spec.volumeName', true),
  }),
  defineRule('claim-data-source', ['PersistentVolumeClaim'], {
    description: 'The volume of a PVC is populated from a snapshot, another PVC or a volume populator.',
    find: dataSources,
  }),
  defineRule('claim-template-storage-class', ['StatefulSet.apps'], {
    description: 'The volumes of a StatefulSet are provisioned by a StorageClass.',
    find: (set) => claimTemplatesOf(set).flatMap(storageClass),
  }),
  defineRule('ephemeral-claim-storage-class', POD_KINDS, {
    description: 'An ephemeral volume is provisioned by a StorageClass.',
    find: (object) => podTemplatesOf(object).flatMap(ephemeralClaimsOf).flatMap(storageClass),
  }),
  defineRule('claim-of-template', ['StatefulSet.apps'], {
    description: 'A StatefulSet adopts existing PVCs that are named after its templates.',
    findAmong: pvcsOfTemplates,
  }),
  defineRule('storage-class-secret', CLASS_KINDS, {
    // These are usually the driver's own credentials, in its own namespace and specific to its region.
    protectedNamespacesOnly: true,
    description:
      'A storage driver reads its credentials from the Secret that a class names in its parameters.',
    find: classSecrets,
  }),
];

/**
 * These references are optional: volume data is replicated separately, and the source of a PVC that was populated
 * long ago often no longer exists.
 */
function dataSources(pvc: KubeObject): readonly FoundReference[] {
  return ['dataSource', 'dataSourceRef'].flatMap((field) => {
    const source = at(pvc, 'spec', field);
    const namespace = textAt(source, 'namespace') ?? pvc.metadata.namespace;
    return typedReference(source, namespace).map((to) => ({
      to,
      field: `spec.${field}.name`,
      optional: true,
    }));
  });
}

/** Limits the PVCs that are looked up by name for one StatefulSet, since the API allows two billion replicas. */
const MAX_PVC_LOOKUPS = 256;

/**
 * Returns the PVCs named `<template>-<set>-<ordinal>`, which a StatefulSet adopts if they exist and creates
 * otherwise. Applied first, they keep their size, class and data. Applied later, the StatefulSet would already
 * have created empty ones. The first ordinals are always returned, and higher ones only if the PVC is known.
 */
export function pvcsOfTemplates(set: KubeObject, inventory: Inventory): readonly FoundReference[] {
  const prefixes = pvcPrefixes(set);
  const { first, end } = ordinalsOf(set);
  const lookupCount = Math.max(0, Math.min(end - first, Math.ceil(MAX_PVC_LOOKUPS / prefixes.length)));
  return prefixes.flatMap((prefix, index) => {
    const ordinals = Array.from({ length: lookupCount }, (_, position) => first + position);
    const known = (pvcOrdinals(inventory).get(prefix) ?? []).map(({ ordinal }) => ordinal);
    const others = known.filter((ordinal) => ordinal >= first + lookupCount && hasOrdinal(set, ordinal));
    const field = `spec.volumeClaimTemplates[${index}].metadata.name`;
    const stem = prefix.slice(prefix.indexOf('/') + 1);
    return [...ordinals, ...others].flatMap((ordinal) =>
      inSameNamespace(set, { kind: 'PersistentVolumeClaim', name: `${stem}-${ordinal}` }, field, true),
    );
  });
}

/** Returns the names of a StatefulSet's PVCs without their ordinals, one per template: `shop/data-db`. */
export function pvcPrefixes(set: KubeObject): readonly string[] {
  if (kindOf(set) !== 'StatefulSet.apps') return [];
  const { namespace, name } = set.metadata;
  return arrayAt(set, 'spec', 'volumeClaimTemplates').map(
    (template) => `${namespace}/${textAt(template, 'metadata', 'name')}-${name}`,
  );
}

/** Returns the range of a StatefulSet's pod ordinals, from `first` (inclusive) to `end` (exclusive). */
export function ordinalsOf(set: KubeObject) {
  const first = numberAt(set, 'spec', 'ordinals', 'start') ?? 0;
  return { first, end: first + (numberAt(set, 'spec', 'replicas') ?? 1) };
}

/** Whether a StatefulSet has a pod with this ordinal. */
export function hasOrdinal(set: KubeObject, ordinal: number): boolean {
  const { first, end } = ordinalsOf(set);
  return ordinal >= first && ordinal < end;
}

/** Splits a PVC name into a prefix (see {@link pvcPrefixes}) and an ordinal, which is NaN if the name has none. */
export function parsePvcName({ metadata }: KubeObject): { readonly place: string; readonly ordinal: number } {
  const [, prefix = '', ordinal] = /^(.+)-(0|[1-9]\d*)$/.exec(metadata.name) ?? [];
  return { place: `${metadata.namespace}/${prefix}`, ordinal: Number(ordinal) };
}

/** Indexes the ordinals of the known PVCs by prefix. */
const pvcOrdinals = perInventory(({ objects }) => {
  const pvcs = [...objects.values()].filter((object) => kindOf(object) === 'PersistentVolumeClaim');
  return Map.groupBy(pvcs.map(parsePvcName), ({ place }) => place);
});

/** Parameters come in pairs, `…-secret-name` and `…-secret-namespace`. Values with `${…}` are per-volume templates. */
function classSecrets(object: KubeObject): readonly FoundReference[] {
  const parameters = fieldsAt(object, 'parameters') ?? {};
  return Object.entries(parameters).flatMap(([parameter, name]) => {
    const namespace = parameters[`${parameter}space`];
    if (!parameter.endsWith('-secret-name') || typeof name !== 'string' || typeof namespace !== 'string') {
      return [];
    }
    if (name.includes('${') || namespace.includes('${')) return [];
    return [{ to: { group: '', kind: 'Secret', namespace, name }, field: `parameters["${parameter}"]` }];
  });
}
