/** Decides which Pods in a region belong to a scenario. src/recovery/fencing/policy.ts has the same logic in CEL. Pure. */

import { type KubeObject, parseRefKey } from '../../../api/object.ts';
import { isOurs, scenarioOf } from '../../../api/ownership.ts';
import { FENCE_EXEMPT_LABEL } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { MAX_MEMBERS, type Side } from '../../../api/v1alpha1/placement.ts';
import { fromRfc3339 } from '../../base/time.ts';
import { isClusterPlugin } from '../../graph/selection/cluster-components.ts';
import { isSystemNamespace } from '../../graph/selection/cluster-supplied.ts';
import { isCustom, kindName } from '../../objects/kinds.ts';
import { WORKLOAD_KINDS } from '../../objects/pod-template.ts';
import { type PointObject } from '../../objects/point-format/point.ts';
import { movedObjects } from './spared-objects.ts';
import { uncoveredNamespaces } from './state.ts';

/** VolSync's movers are exempt from the fence, because the final capture and reverse replication need them. */
export const MOVER_LABEL = { name: 'app.kubernetes.io/created-by', value: 'volsync' } as const;

/** A CloudNativePG Pooler is a client of its Cluster, even if it inherits the Cluster's labels. */
export const POOLER_LABEL = 'cnpg.io/poolerName';

type Objects = readonly Pick<PointObject, 'key' | 'isSpared'>[];

export const membersOf = (objects: Objects, namespaces: readonly string[]): string[] =>
  fenceable(movedObjects(objects), namespaces);

/** The cluster's components in a system namespace, which are no members. */
export const componentsOf = (objects: Objects, namespaces: readonly string[]): string[] =>
  fenceable(
    objects.filter(({ isSpared }) => isSpared),
    namespaces,
  );

/** Whether an object in the application's namespaces belongs to another scenario, or was there before the application. */
export function isStranger(
  object: KubeObject,
  scenario: Parameters<typeof isOurs>[1],
  arrivedAt: string,
): boolean {
  const { creationTimestamp = '' } = object.metadata;
  return scenarioOf(object) === undefined
    ? (fromRfc3339(creationTimestamp) ?? 0) < (fromRfc3339(arrivedAt) ?? 0)
    : !isOurs(object, scenario);
}

export const needsMembers = (side: Side): boolean =>
  side.members !== undefined || uncoveredNamespaces(side).length > 0;

/** Lists the PVCs and potential Pod owners. Dependencies in other namespaces are shared. */
function fenceable(objects: Objects, namespaces: readonly string[]): string[] {
  return objects.flatMap(({ key }) => {
    const ref = parseRefKey(key);
    if (ref?.namespace === undefined || !namespaces.includes(ref.namespace)) return [];
    const { group, kind, namespace, name } = ref;
    const counts =
      isCustom(group) || kind === 'PersistentVolumeClaim' || WORKLOAD_KINDS.includes(kindName(group, kind));
    return counts ? [`${kind}/${namespace}/${name}`] : [];
  });
}

/** @param members undefined means every object in the namespaces */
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

/**
 * Adds the members that the application has gained in its active region, because a deployer may create them in the
 * fenced region too.
 * @param objects the objects of a recovery point of the active region
 */
export function withNewMembers(left: Side, active: Side, objects: Objects): Side {
  if (!needsMembers(left) || left.tooMany === true) return left;
  const gained = renamed(membersOf(objects, active.namespaces), active.namespaces, left.namespaces);
  const known = new Set(left.members);
  return left.members !== undefined && gained.every((member) => known.has(member))
    ? left
    : { ...left, ...sideOf(left.region, left.namespaces, [...known, ...gained]) };
}

const renamed = (members: readonly string[], from: readonly string[], to: readonly string[]): string[] =>
  members.flatMap((member) => {
    const [kind, namespace = '', name] = member.split('/');
    const there = to[from.indexOf(namespace)];
    return there === undefined ? [] : [`${kind}/${there}/${name}`];
  });

/** A side with the controllers that its fence spares now. That list is derived from the region for each write. */
export type FencedSide = Side & { readonly spared?: readonly string[] };

/** Returns a predicate for whether a Pod, PVC or workload is a member of the side, or is owned by one. */
export function belongsTo(side: FencedSide): (object: KubeObject) => boolean {
  const [isMember, isSpared] = [memberOf(side), memberOf({ ...side, members: [...(side.spared ?? [])] })];
  return (object) =>
    isMember(object) &&
    !isSpared(object) &&
    !(isSystemNamespace(object.metadata.namespace) && isClusterPlugin(object));
}

function memberOf({ namespaces, members }: Side): (object: KubeObject) => boolean {
  const known = members && new Set(members);
  return ({ kind, metadata: { namespace = '', name, labels = {}, ownerReferences = [] } }) => {
    if (!namespaces.includes(namespace) || labels[MOVER_LABEL.name] === MOVER_LABEL.value) return false;
    if (labels[FENCE_EXEMPT_LABEL] === 'true' && labels[POOLER_LABEL] === undefined) return false;
    if (known === undefined) return !isSystemNamespace(namespace);
    const has = (memberKind: string, memberName: string) =>
      known.has(`${memberKind}/${namespace}/${memberName}`);
    const isMemberOwner = (owner: { readonly kind: string; readonly name: string }) =>
      has(owner.kind, owner.name) ||
      (owner.kind === SAME_NAME.made && has(SAME_NAME.by, owner.name)) ||
      GENERATED.some(({ made, by, suffix }) => {
        const end = new RegExp(suffix);
        return owner.kind === made && end.test(owner.name) && has(by, owner.name.replace(end, ''));
      });
    return has(kind, name) || ownerReferences.some(isMemberOwner);
  };
}

/** The owner of a KubeVirt launcher Pod is in no recovery point, but it has the name of its VM. */
export const SAME_NAME = { made: 'VirtualMachineInstance', by: 'VirtualMachine' } as const;

/** Matches the alphabet that Kubernetes uses for generated names. */
const HASH = '-[bcdfghjklmnpqrstvwxz2456789]{5,10}$';

/** Pod owners that no recovery point contains. Admission sees only the Pod, so their parents are matched by name. */
export const GENERATED = [
  { made: 'ReplicaSet', by: 'Deployment', suffix: HASH },
  { made: 'ReplicaSet', by: 'Rollout', suffix: HASH },
  { made: 'Job', by: 'CronJob', suffix: '-[0-9]{8,}$' },
] as const;
