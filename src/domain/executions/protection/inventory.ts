/**
 * The one account of where an application keeps data: PVCs, host paths, shares that its Pods mount directly, and
 * databases that end with their Pod. Scratch space and the node's own files are not data. Pure.
 */

import { arrayAt, at, fieldsAt, isFields, numberAt, textAt } from '../../../api/fields.ts';
import { controllerOf, groupOf, type KubeObject, objectKey, refKey } from '../../../api/object.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { UncopiedData } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { compareText } from '../../base/sorting.ts';
import { dataMountOf, serversOf } from '../../data/databases/data-mount.ts';
import { isShared, storageOf } from '../../data/volumes/storage.ts';
import { isExcluded, nameOfData } from '../../data/volumes/uncopied-data.ts';
import { kindOf } from '../../objects/kinds.ts';
import { podTemplatesOf, WORKLOAD_KINDS } from '../../objects/pod-template.ts';
import { type PointVolume } from '../../objects/point-format/point.ts';
import { hasTerminated } from '../../objects/status.ts';

/** Without them, nothing is excluded. */
export type DataSettings = Pick<DRScenarioSpec['replication'], 'volumes' | 'databases'> & {
  /** What a capture has found. A server can report a data directory that its Pod's spec does not show. */
  readonly known?: readonly UncopiedData[] | undefined;
};

/** `SharedStorage` is a share that the user has declared reachable from both regions. */
type Place = UncopiedData['kind'] | 'Claim' | 'SharedStorage';
type Data = Omit<UncopiedData, 'kind'> & { readonly kind: Place };

const NODE_PATH =
  /^\/(tmp|usr|var|var\/lib)?\/?$|^\/(boot|dev|etc|lib|proc|run|sys|opt\/cni|usr\/(bin|lib|share|src)|var\/(cache|log|run)|var\/lib\/(containerd|docker|kubelet))(\/|$)|\.sock(et)?$/;
/** These CSI drivers deliver credentials, images or an agent's files. */
const DELIVERING_DRIVER = /secret|cert|spiffe|image|datadog|dynatrace/;

const isOfNode = (volume: unknown): boolean =>
  NODE_PATH.test(textAt(volume, 'hostPath', 'path') ?? '') ||
  /Socket|Device/.test(textAt(volume, 'hostPath', 'type') ?? '');

/** @param volume undefined for one of a StatefulSet's volumeClaimTemplates */
function placeOf(volume: unknown, settings: DataSettings | undefined): Place | undefined {
  if (!isFields(volume) || 'persistentVolumeClaim' in volume) return 'Claim';
  if ('hostPath' in volume) return 'HostPath';
  if ('emptyDir' in volume || 'ephemeral' in volume || Object.keys(volume).length === 1) return 'EmptyDir';
  const isReadOnly = Object.values(volume).some((source) => at(source, 'readOnly') === true);
  if (!storageOf(volume) || isReadOnly || DELIVERING_DRIVER.test(textAt(volume, 'csi', 'driver') ?? ''))
    return undefined;
  return isShared({ spec: volume }, settings?.volumes ?? {}) ? 'SharedStorage' : 'InlineShare';
}

/** A Pod counts under its controller, and the name that a Deployment or CronJob generates is traced back. */
function workloadOf(object: KubeObject): string {
  const owner = kindOf(object) === 'Pod' ? controllerOf(object) : undefined;
  if (owner === undefined) return objectKey(object);
  const { namespace = '', labels = {} } = object.metadata;
  const hash = labels['pod-template-hash'] ?? labels['rollouts-pod-template-hash'];
  const suffix = owner.kind === 'Job' ? /-\d{8,}$/ : `-${hash}`;
  const name = owner.name.replace(suffix, '');
  const kind = name === owner.name ? owner.kind : owner.kind === 'Job' ? 'CronJob' : 'Deployment';
  return refKey({ group: groupOf(owner.apiVersion), kind, namespace, name });
}

/** @param object a Pod or a built-in workload. A custom resource's template is incomplete, so its Pods count instead. */
function dataOf(object: KubeObject, settings?: DataSettings): readonly Data[] {
  const [template] = WORKLOAD_KINDS.includes(kindOf(object)) ? podTemplatesOf(object) : [];
  if (template === undefined || hasTerminated(object)) return [];
  const workload = workloadOf(object);
  const volumes = new Map(arrayAt(template.spec, 'volumes').map((one) => [textAt(one, 'name'), one]));
  const isNodeAgent =
    workload.startsWith('DaemonSet.') && [...volumes.values()].some((volume) => isOfNode(volume));
  const mayServe = !/^\w+\.batch\//.test(workload) && numberAt(object, 'spec', 'replicas') !== 0;
  const sidecars = arrayAt(template.spec, 'initContainers').filter((one) => at(one, 'restartPolicy'));
  const found = [...arrayAt(template.spec, 'containers'), ...sidecars].flatMap((container): Data[] => {
    const all = arrayAt(container, 'volumeMounts').map((mount) => {
      const volume = textAt(mount, 'name') ?? '';
      const kind = at(mount, 'readOnly') === true ? undefined : placeOf(volumes.get(volume), settings);
      const path = (textAt(mount, 'mountPath') ?? '').replace(/\/$/, '');
      return { volume, kind, path, subPath: undefined, claim: kind === 'Claim' ? volume : undefined };
    });
    const mounts = all.flatMap(({ kind, ...mount }) => (kind === undefined ? [] : { ...mount, kind }));
    const isConfigured = all.some(({ path }) => /conf|\.cnf|^\/etc\//.test(path));
    const databases = (mayServe ? serversOf(settings?.databases) : []).flatMap((profile) => {
      const home = dataMountOf(profile, container, mounts, isConfigured);
      if (home === undefined) return [];
      const own = { volume: textAt(container, 'name') ?? '', kind: 'Container' } as const;
      const { volume, kind } = home === 'Container' ? own : home;
      return { workload, volume, kind, database: profile.name };
    });
    const files = mounts.filter(
      ({ volume, kind }) =>
        kind !== 'EmptyDir' && !(kind === 'HostPath' && (isNodeAgent || isOfNode(volumes.get(volume)))),
    );
    return [...files.map(({ volume, kind }) => ({ workload, volume, kind })), ...databases];
  });
  const reported = (settings?.known ?? []).filter(
    (one) =>
      one.workload === workload &&
      one.kind === 'Container' &&
      !found.some(({ kind, database }) => kind !== 'Claim' && database === one.database),
  );
  return [...found, ...reported];
}

/** The databases that have told their profile of a data directory outside the PVCs. */
export function reportedOutside(
  volumes: readonly PointVolume[],
  pods: readonly KubeObject[],
): UncopiedData[] {
  return volumes.flatMap(({ claim, databases = [] }) =>
    databases.flatMap(({ isOutside, pod, container: volume, profile: database }) => {
      const isOwn = ({ kind, metadata }: KubeObject): boolean =>
        kind === 'Pod' && metadata.name === pod && metadata.namespace === claim.split('/')[1];
      const found = isOutside ? pods.filter(isOwn) : [];
      return found.map((one) => ({
        workload: workloadOf(one),
        volume,
        kind: 'Container' as const,
        database,
      }));
    }),
  );
}

/** Sorted. An entry that names its database replaces one that does not. */
const distinct = <T extends Data>(data: readonly T[]): T[] =>
  [...Map.groupBy(data, nameOfData)]
    .toSorted(([a], [b]) => compareText(a, b))
    .flatMap(([, same]) => same.find(({ database }) => database !== undefined) ?? same[0] ?? []);

/**
 * The data of these Pods and workloads that is outside PVCs, and neither excluded nor on shared storage.
 * @param stopped the data of Pods that a fence has stopped or isolated
 */
export const uncopiedDataOf = (
  objects: readonly KubeObject[],
  settings?: DataSettings,
  stopped: readonly Data[] = [],
): UncopiedData[] =>
  distinct(
    [...objects.flatMap((object) => dataOf(object, settings)), ...stopped].flatMap(({ kind, ...data }) =>
      kind === 'Claim' || kind === 'SharedStorage' ? [] : { ...data, kind },
    ),
  ).filter((data) => !isExcluded(data, settings?.volumes));

/** The uncopied data that deleting these Pods would destroy. A Pod that has not started has none. */
export const onlyCopiesIn = (pods: readonly KubeObject[], settings?: DataSettings): UncopiedData[] =>
  uncopiedDataOf(
    pods.filter((pod) => pod.metadata.deletionTimestamp === undefined && hasStarted(pod)),
    settings,
  ).filter(({ kind }) => kind === 'EmptyDir' || kind === 'Container');

const hasStarted = (pod: KubeObject): boolean =>
  textAt(pod, 'status', 'phase') !== 'Pending' ||
  arrayAt(pod, 'status', 'containerStatuses').some((one) => fieldsAt(one, 'state', 'running'));
