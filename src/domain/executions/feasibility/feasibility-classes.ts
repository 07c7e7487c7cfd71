/**
 * Finds the cluster-scoped classes (StorageClass, IngressClass and so on) that an object refers to. The API server
 * accepts an object whose class does not exist, and the object then never works, so a dry run does not detect this.
 */

import { textAt } from '../../../api/fields.ts';
import type { KubeObject, ObjectRef } from '../../../api/object.ts';
import { claimTemplatesOf, ephemeralClaimsOf } from '../../graph/infer/storage.ts';
import type { ValueAt } from '../../objects/field-path.ts';
import { kindOf } from '../../objects/kinds.ts';
import { type PodTemplate, podTemplatesOf } from '../../objects/pod-template.ts';
import type { PodGroup } from '../../objects/point-format/pod-record.ts';
import { storageClassOf } from '../../objects/storage-class.ts';

export type NeededClass =
  | { readonly kind: 'named'; readonly ref: ObjectRef; readonly field: string }
  /** The cluster's default StorageClass. */
  | { readonly kind: 'default-storage'; readonly field: string };

const STORAGE = { group: 'storage.k8s.io', kind: 'StorageClass' };
const INGRESS = { group: 'networking.k8s.io', kind: 'IngressClass' };
export const PRIORITY = { group: 'scheduling.k8s.io', kind: 'PriorityClass' };
export const RUNTIME = { group: 'node.k8s.io', kind: 'RuntimeClass' };
const GATEWAY = { group: 'gateway.networking.k8s.io', kind: 'GatewayClass' };

/** @param pods those that an operator has created for the object */
export function classesOf(object: KubeObject, pods: readonly PodGroup[] = []): readonly NeededClass[] {
  switch (kindOf(object)) {
    case 'PersistentVolumeClaim':
      return classOfPvc({ value: object, path: '' });
    case 'Ingress.networking.k8s.io':
      return named(INGRESS, textAt(object, 'spec', 'ingressClassName'), 'spec.ingressClassName');
    case 'Gateway.gateway.networking.k8s.io':
      return named(GATEWAY, textAt(object, 'spec', 'gatewayClassName'), 'spec.gatewayClassName');
    default:
      return [
        ...podTemplatesOf(object).flatMap(podClasses),
        ...claimTemplatesOf(object).flatMap(classOfPvc),
        ...recordedClasses(object, pods),
      ];
  }
}

/** A class that the object does not name is a default of the source cluster, or of its operator there. */
function recordedClasses(object: KubeObject, pods: readonly PodGroup[]): readonly NeededClass[] {
  return pods
    .flatMap(({ spec, labels }) => podClasses({ spec, labels, path: "its Pods' spec" }))
    .filter((one) => one.kind === 'named' && JSON.stringify(object).includes(`"${one.ref.name}"`));
}

const named = (type: typeof STORAGE, name: string | undefined, field: string): readonly NeededClass[] =>
  name ? [{ kind: 'named', ref: { ...type, name }, field }] : [];

/** A PVC that is bound to a named volume, or whose class is `''`, needs no class. */
function classOfPvc({ value: pvc, path }: ValueAt): readonly NeededClass[] {
  const requested = storageClassOf(pvc);
  const field = `${path && `${path}.`}${requested?.field ?? 'spec.storageClassName'}`;
  if (requested !== undefined) return named(STORAGE, requested.name, field);
  return textAt(pvc, 'spec', 'volumeName') === undefined ? [{ kind: 'default-storage', field }] : [];
}

const podClasses = (template: PodTemplate): readonly NeededClass[] => [
  ...named(PRIORITY, textAt(template.spec, 'priorityClassName'), `${template.path}.priorityClassName`),
  ...named(RUNTIME, textAt(template.spec, 'runtimeClassName'), `${template.path}.runtimeClassName`),
  ...ephemeralClaimsOf(template).flatMap(classOfPvc),
];
