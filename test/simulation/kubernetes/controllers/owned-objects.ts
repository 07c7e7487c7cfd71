/** How workload controllers create, adopt and release their objects. */
import { createHash } from 'node:crypto';
import { NAME_ALPHABET } from '../api/registry.ts';
import { isFields, mergePatch } from '../json.ts';
import {
  type ApiObject,
  hasEnded,
  isTerminating,
  type LabelSelector,
  namespaceOf,
  type ObjectOf,
  type OwnerReference,
  type Pod,
  type PodTemplate,
} from '../objects.ts';
import { selects } from '../selectors.ts';
import type { Manager } from './manager.ts';

interface Workload extends ApiObject {
  readonly spec: { readonly selector: LabelSelector; readonly template: PodTemplate };
}

export const referenceTo = ({ apiVersion, kind, metadata: { name, uid } }: ApiObject): OwnerReference => ({
  apiVersion,
  kind,
  name,
  uid,
  controller: true,
  blockOwnerDeletion: true,
});

export const isOwnedBy = ({ metadata }: ApiObject, owner: ApiObject): boolean =>
  metadata.ownerReferences?.some(({ uid }) => uid === owner.metadata.uid) === true;

export const isActive = (pod: Pod): boolean => !hasEnded(pod) && !isTerminating(pod);

export function setOwner(manager: Manager, object: ApiObject, owner: ApiObject, isOwner: boolean): void {
  if (isOwnedBy(object, owner) === isOwner) return;
  const others = (object.metadata.ownerReferences ?? []).filter(({ uid }) => uid !== owner.metadata.uid);
  manager.patch(object, {
    metadata: { ownerReferences: isOwner ? [...others, referenceTo(owner)] : others },
  });
}

/** Adopts the orphans that the owner selects, and releases the objects that it no longer selects. */
export function claimOwned<Kind extends string>(
  manager: Manager,
  owner: Workload,
  kind: Kind,
): ObjectOf<Kind>[] {
  return manager.api.all(kind, namespaceOf(owner)).filter((object: ApiObject) => {
    const isOwn = isOwnedBy(object, owner);
    if (isTerminating(owner)) return isOwn;
    if (
      !isOwn &&
      (isTerminating(object) || object.metadata.ownerReferences?.some(({ controller }) => controller))
    )
      return false;
    const isSelected = selects(owner.spec.selector, object.metadata.labels);
    setOwner(manager, object, owner, isSelected);
    return isSelected;
  });
}

/** @throws Refusal */
export function createPod(manager: Manager, owner: Workload, patch: object = {}): Pod {
  const { namespace, name } = owner.metadata;
  const { template } = owner.spec;
  const metadata = {
    ...template.metadata,
    namespace,
    generateName: `${name}-`,
    ownerReferences: [referenceTo(owner)],
  };
  return manager.create(mergePatch({ kind: 'Pod' as const, metadata, spec: template.spec }, patch));
}

export function templateHash(template: PodTemplate): string {
  const text = JSON.stringify(template, (_, value: unknown) =>
    isFields(value)
      ? Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)))
      : value,
  );
  // Kubernetes encodes the decimal digits of a 32-bit hash.
  return String(createHash('sha256').update(text).digest().readUInt32BE(0)).replaceAll(/\d/g, (digit) =>
    NAME_ALPHABET.charAt(digit.charCodeAt(0) % NAME_ALPHABET.length),
  );
}
