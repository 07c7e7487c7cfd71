/**
 * Decides which replicated objects in a system namespace a move spares: it neither stops, prunes nor overwrites them.
 * The cluster may run from anything there, so only an object with evidence of being an application's is moved. Pure.
 */
import { arrayAt, at, textAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject, objectKey, parseRefKey } from '../../../api/object.ts';
import { OWN_MANAGERS } from '../../../api/ownership.ts';
import { platformOf } from '../../data/platform/controllers.ts';
import { isUserManager } from '../../graph/gitops/field-managers.ts';
import { historyOf } from '../../graph/gitops/helm-releases.ts';
import { isEvidentComponent, releaseOf, withSupport } from '../../graph/selection/cluster-components.ts';
import { isSystemNamespace } from '../../graph/selection/cluster-supplied.ts';
import { granteesOf } from '../../objects/inventory.ts';
import { isCustom } from '../../objects/kinds.ts';
import { accountOf, mountsPvcs, podTemplatesOf } from '../../objects/pod-template.ts';
import type { PointManifest, PointObject } from '../../objects/point-format/point.ts';

/** Sets `isSpared` on the objects of a manifest. */
export function markSpared(
  { objects: entries, scenarioRecord }: Pick<PointManifest, 'objects' | 'scenarioRecord'>,
  find: (key: string) => KubeObject | undefined,
): PointObject[] {
  const system = new Set(entries.filter(({ key }) => isSystemNamespace(parseRefKey(key)?.namespace)));
  if (system.size === 0) return entries;
  const objects = [...system].flatMap(({ key }) => find(key) ?? []);
  // A restored copy no longer shows who created the original, but it arrived without becoming a member.
  const active = at(scenarioRecord, 'placement', 'active');
  const members = new Set(arrayAt(active, 'members'));
  const isListed = at(active, 'members') !== undefined && at(active, 'tooMany') === undefined;
  const restored = new Set(
    [...system].flatMap(({ key, makers }) => (makers?.some((one) => one.match(OWN_MANAGERS)) ? key : [])),
  );
  const arrivedAsComponent = (one: KubeObject): boolean =>
    isListed &&
    restored.has(objectKey(one)) &&
    !members.has(`${one.kind}/${one.metadata.namespace}/${one.metadata.name}`);
  const ofControllers = new Set(
    [...system].flatMap(({ key, makers }) => (makers?.some(isUserManager) === false ? key : [])),
  );
  const servesCluster = clusterServiceMatcher(entries.flatMap(({ key }) => find(key) ?? []));
  const workloads = objects.filter((one) => podTemplatesOf(one).length > 0);
  const components = workloads.filter(
    (one) =>
      isEvidentComponent(one) ||
      arrivedAsComponent(one) ||
      (!mountsPvcs(one) && (ofControllers.has(objectKey(one)) || servesCluster(one))),
  );
  const kept = partsOf(components, objects);
  const candidates = objects.filter((one) => !kept.has(one) || one.kind === 'PersistentVolumeClaim');
  const roots = [
    ...workloads.filter((one) => (mountsPvcs(one) ? !components.includes(one) : !kept.has(one))),
    ...dataOf(candidates, components),
  ];
  const parts = [...partsOf(roots, objects)].filter((one) => !kept.has(one) && !isEvidentComponent(one));
  const moved = new Set([...roots, ...parts].map(objectKey));
  return entries.map((one) => (system.has(one) && !moved.has(one.key) ? { ...one, isSpared: true } : one));
}

/** Matches workloads that serve a webhook or API, may change objects in all namespaces, or work on every node itself. */
function clusterServiceMatcher(all: readonly KubeObject[]): (workload: KubeObject) => boolean {
  const { controllers, objects } = platformOf(all);
  const allowsWrites = (binding: KubeObject): boolean => {
    const name = textAt(binding, 'roleRef', 'name');
    const role = objects.get(`ClusterRole.rbac.authorization.k8s.io/${name}`);
    // A point lacks the roles that every cluster has.
    return role === undefined
      ? name !== 'view'
      : arrayAt(role, 'rules').some((rule) =>
          arrayAt(rule, 'verbs').some((verb) => !/^(get|list|watch)$/.test(String(verb))),
        );
  };
  const accounts = new Set(
    all.filter((one) => one.kind === 'ClusterRoleBinding' && allowsWrites(one)).flatMap(granteesOf),
  );
  return (workload) =>
    (workload.kind === 'DaemonSet' && usesNode(workload)) ||
    controllers.some((one) => one.workload === workload && one.extensions.length > 0) ||
    accounts.has(accountOf(workload));
}

const usesNode = (workload: KubeObject): boolean =>
  podTemplatesOf(workload).some(({ spec }) =>
    /"(hostPath":|hostPort":|(hostPID|privileged)":true)/.test(JSON.stringify(spec)),
  );

/** Lists the PVCs that no component uses, and the custom resources that they name. */
function dataOf(objects: readonly KubeObject[], components: readonly KubeObject[]): readonly KubeObject[] {
  const used = withSupport(components, objects);
  const pvcs = objects.filter((one) => one.kind === 'PersistentVolumeClaim' && !used.has(objectKey(one)));
  const names = new Set(
    pvcs.flatMap(({ metadata: { labels = {}, ownerReferences = [] } }) => [
      ...Object.values(labels),
      ...ownerReferences.map(({ name }) => name),
    ]),
  );
  const named = objects.filter((one) => isCustom(groupOf(one.apiVersion)) && names.has(one.metadata.name));
  return [...pvcs, ...named];
}

/** Finds the roots, the rest of their releases, and what they use. The default ServiceAccount is nobody's. */
function partsOf(roots: readonly KubeObject[], objects: readonly KubeObject[]): ReadonlySet<KubeObject> {
  const releases = new Set(roots.flatMap((root) => releaseOf(root) ?? []));
  const installed = objects.filter((one) =>
    releases.has(
      (historyOf(objectKey(one)) === undefined ? releaseOf(one) : one.metadata.labels?.['name']) ?? '',
    ),
  );
  const used = withSupport([...new Set([...roots, ...installed])], objects);
  const isPart = (key: string): boolean => used.has(key) && !/^ServiceAccount\/.*\/default$/.test(key);
  return new Set(objects.filter((one) => isPart(objectKey(one))));
}

export const movedObjects = <T extends Pick<PointObject, 'key' | 'isSpared'>>(
  objects: readonly T[],
): readonly T[] => objects.filter(({ isSpared }) => isSpared !== true);

export const isSparedIn = ({ objects }: PointManifest, object: KubeObject): boolean =>
  isSystemNamespace(object.metadata.namespace) &&
  objects.some(({ key, isSpared }) => isSpared && key === objectKey(object));
