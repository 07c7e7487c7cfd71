/** A DR test that omits a custom resource runs what its operator created in the source, but not the operator. Pure. */
import { arrayAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import type { DatabaseProfile } from '../../../api/v1alpha1/dr-scenario-databases.ts';
import { isWorkloadWithData } from '../../data/databases/test-coverage.ts';
import { owningCustomResource } from '../../data/operators/operator-managed.ts';
import { platformOf, supportsExtensions, writesCustomStatus } from '../../data/platform/controllers.ts';
import { objectsIn } from '../../data/platform/needs.ts';
import { withOwners } from '../../data/readiness-baseline/pods.ts';
import { ruleMatchesOf } from '../../graph/references.ts';
import { buildInventory, type Inventory } from '../../objects/inventory.ts';
import { isCustomResource, kindOf } from '../../objects/kinds.ts';
import { keepsPodsRunning, mountsPvcs, podTemplatesOf, WORKLOAD_KINDS } from '../../objects/pod-template.ts';
import type { PointView } from '../../objects/point-format/point.ts';
import { apiAccessOf } from './api-clients.ts';
import { isolated } from './isolate-object.ts';
import { standalonePod } from './standalone-pod.ts';

type Point = PointView<'objects' | 'units' | 'edges' | 'volumes'>;

/** A Pod with a readiness gate or wide permissions, such as CloudNativePG's, works together with its operator. */
const runsAlone = (pod: KubeObject, inventory: Inventory): boolean =>
  arrayAt(pod, 'spec', 'readinessGates').length === 0 &&
  apiAccessOf(pod, inventory) !== 'wide' &&
  inventory
    .bindingsOf(pod.metadata.namespace ?? '', textAt(pod, 'spec', 'serviceAccountName') ?? 'default')
    .every(({ kind }) => kind === 'RoleBinding');

/**
 * Adds the Pods with data that operators create directly, as Strimzi does: all of a resource's, or none.
 * @param owners the entries from which the Pods are taken
 */
export function withOperatorPods<P extends Point>(
  point: P,
  allowed: ReadonlySet<string>,
  profiles: readonly DatabaseProfile[],
  owners = point.manifest.objects,
): P {
  const { objects, units, edges, volumes = [] } = point.manifest;
  const inventory = buildInventory(objectsIn(point));
  const members = owners.flatMap(({ key: ownerKey, pods: groups = [] }) => {
    const owner = point.object(ownerKey);
    if (owner === undefined || allowed.has(kindOf(owner))) return [];
    const { name, namespace } = owner.metadata;
    const ownerReferences = [{ apiVersion: owner.apiVersion, kind: owner.kind, name, uid: '' }];
    const all = groups.flatMap((group) => (group.mounts ?? []).map((mount) => ({ group, mount })));
    const startable = all.flatMap(({ group, mount: { pod: found, ...mount } }) => {
      if (found === undefined || group.ready < Math.max(1, group.count)) return [];
      const owned = { ...found, metadata: { ...found.metadata, ownerReferences } };
      if (group.namespace !== namespace || isolated(owned, new Set()).kind !== 'isolated') return [];
      const pod = runsAlone(owned, inventory) ? owned : standalonePod(owned, volumes, profiles);
      if (pod === undefined) return [];
      const [key, pods] = [objectKey(pod), [{ ...group, count: 1, ready: 1, mounts: [mount] }]];
      return { pod, entry: { key, apiVersion: 'v1', digest: '', resourceVersion: '', bytes: 0, pods } };
    });
    return startable.length === all.length ? startable : [];
  });
  const pods = new Map(members.map(({ pod, entry }) => [entry.key, pod]));
  // A workload whose unit has one of a Pod's inputs may itself be waiting for that Pod.
  const inputs = units.filter(({ id }) => !WORKLOAD_KINDS.some((kind) => id.startsWith(`${kind}/`)));
  const waits = [...pods].flatMap(([from, pod]) => {
    const needs = new Set(ruleMatchesOf(pod, inventory, true).map(({ key }) => key));
    const needed = inputs.filter((unit) => unit.objects.some((key) => needs.has(key)));
    return needed.map(({ id }) => ({ from, to: id, because: [] }));
  });
  const manifest = {
    ...point.manifest,
    objects: [...objects, ...members.map(({ entry }) => entry)],
    units: [...units, ...[...pods.keys()].map((id) => ({ id, objects: [id] }))],
    edges: [...edges, ...waits],
  };
  return { ...point, manifest, object: (key: string) => pods.get(key) ?? point.object(key) };
}

/** Returns the keys of the operators and of the webhooks beside them. A workload with data is never among them. */
export function operatorsIn(point: Point): ReadonlySet<string> {
  const all = platformOf(objectsIn(point)).controllers.filter(({ workload }) => !mountsPvcs(workload));
  const homes = new Set(all.filter(writesCustomStatus).map(({ workload }) => workload.metadata.namespace));
  const beside = all.filter(({ workload }) => homes.has(workload.metadata.namespace));
  return new Set(
    beside.filter((one) => writesCustomStatus(one) || supportsExtensions(one)).map(({ key }) => key),
  );
}

/** Whether a test has nothing to run, because it leaves out operators or their resources, and no other workload exists. */
export function hasOnlyOperators(point: Point, omitted: ReadonlyMap<string, string>): boolean {
  const operators = operatorsIn(point);
  const all = objectsIn(point);
  const isLeftOut = (one: KubeObject): boolean =>
    (isCustomResource(one) || operators.has(objectKey(one))) && omitted.has(objectKey(one));
  const isWorkload = (one: KubeObject): boolean => keepsPodsRunning(one) && podTemplatesOf(one).length > 0;
  return all.some(isLeftOut) && all.filter(isWorkload).every(isLeftOut);
}

/** Pairs the keys of each tested workload and of the omitted custom resources that it stands for, with their data. */
export const standingFor = (point: Point, omitted: ReadonlyMap<string, string>) =>
  objectsIn(point).flatMap((workload) => {
    if (omitted.has(objectKey(workload)) || podTemplatesOf(workload).length === 0) return [];
    const byLabel = point.object(owningCustomResource(workload, point) ?? '') ?? [];
    return [withOwners(workload, (key) => point.object(key)), byLabel]
      .flat()
      .filter((owner) => isCustomResource(owner) && omitted.has(objectKey(owner)))
      .filter((owner) => isWorkloadWithData(workload) || !isWorkloadWithData(owner))
      .map((owner) => ({ workload: objectKey(workload), resource: objectKey(owner) }));
  });
