/** Which Pods of a region are a scenario's own. The gate (gates/policy.ts) says the same in CEL. Pure. */
import { type KubeObject, parseRefKey } from '../../api/object.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { MAX_MEMBERS, type Side } from '../../api/v1alpha1/placement.ts';
import { isCustom, kindName } from '../graph/kinds.ts';
import { WORKLOAD_KINDS } from '../graph/pod-template.ts';

/** What VolSync makes to copy data is let in: the last copy and the way back need it. */
export const MOVER_LABEL = { name: 'app.kubernetes.io/created-by', value: 'volsync' } as const;

/** Whether all that is in its namespaces, now or later, is the scenario's. */
export const selectsAll = ({
  labelSelector,
  includeKinds = [],
  excludeKinds = [],
  exclude = [],
}: DRScenarioSpec['resources']): boolean =>
  labelSelector === undefined && includeKinds.length + excludeKinds.length + exclude.length === 0;

/** What may own Pods, and claims. What supports the application from other namespaces serves others too. */
export function membersOf(
  objects: readonly { readonly key: string }[],
  namespaces: readonly string[],
): string[] {
  return objects.flatMap(({ key }) => {
    const ref = parseRefKey(key);
    if (ref?.namespace === undefined || !namespaces.includes(ref.namespace)) return [];
    const { group, kind, namespace, name } = ref;
    const counts =
      isCustom(group) || kind === 'PersistentVolumeClaim' || WORKLOAD_KINDS.includes(kindName(group, kind));
    return counts ? [`${kind}/${namespace}/${name}`] : [];
  });
}

/** @param members undefined: all */
export function sideOf(
  region: string,
  namespaces: readonly string[],
  members: readonly string[] | undefined,
): Side {
  const side = { region, namespaces: [...namespaces] };
  if (members === undefined) return side;
  const distinct = [...new Set(members)];
  return distinct.length > MAX_MEMBERS
    ? { ...side, members: [], tooMany: true }
    : { ...side, members: distinct };
}

/** Of a Pod, a claim, or what makes Pods: whether it is a member, or made by one. */
export function belongsTo({ namespaces, members }: Side): (object: KubeObject) => boolean {
  const known = members && new Set(members);
  return ({ kind, metadata: { namespace = '', name, labels = {}, ownerReferences = [] } }) => {
    if (!namespaces.includes(namespace) || labels[MOVER_LABEL.name] === MOVER_LABEL.value) return false;
    if (known === undefined) return true;
    const has = (itsKind: string, itsName: string) => known.has(`${itsKind}/${namespace}/${itsName}`);
    const isOfMember = (owner: { readonly kind: string; readonly name: string }) =>
      has(owner.kind, owner.name) ||
      GENERATED.some(({ made, by, suffix }) => {
        const end = new RegExp(suffix);
        return owner.kind === made && end.test(owner.name) && has(by, owner.name.replace(end, ''));
      });
    return has(kind, name) || ownerReferences.some(isOfMember);
  };
}

/** Of the letters that Kubernetes makes names of. */
const HASH = '-[bcdfghjklmnpqrstvwxz2456789]{5,10}$';

/** Owners of Pods that no point has. Admission sees a Pod alone, so their makers are known by their names. */
export const GENERATED = [
  { made: 'ReplicaSet', by: 'Deployment', suffix: HASH },
  { made: 'ReplicaSet', by: 'Rollout', suffix: HASH },
  { made: 'Job', by: 'CronJob', suffix: '-[0-9]{8,}$' },
] as const;
