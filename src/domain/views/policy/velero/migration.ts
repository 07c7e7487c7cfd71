/**
 * Translates a cluster's Velero settings into settings of a DRPolicy, and lists what it cannot translate. Only the CLI
 * uses it, so Velero's labels never change what an existing scenario selects. In doubt it protects more. Pure.
 */
import { arrayAt, at, textAt } from '../../../../api/fields.ts';
import { controllerOf, type KubeObject, objectKey } from '../../../../api/object.ts';
import { pvcNameFromKey } from '../../../data/volumes/unprotected.ts';
import { isClusterLevel } from '../../../graph/selection/cluster-components.ts';
import { omissionChecker } from '../../../graph/selection/omitted-objects.ts';
import { labelsAt, matches } from '../../../objects/labels.ts';
import { podTemplatesOf } from '../../../objects/pod-template.ts';
import type { Scan } from '../scan.ts';
import { hooksOf, isExcludedFromVelero, isRunningPod } from './hooks.ts';
import { readSchedules, selectionOf } from './schedules.ts';

export type VeleroMigration = NonNullable<ReturnType<typeof veleroMigration>>;

/** Labels and annotations of Pods. */
const UNTRANSLATED = {
  'post.hook.restore.velero.io/command':
    'it would also run after a switchover, where loading a dump loses newer data. If that is safe, add a hook with when: AfterStart',
  'init.hook.restore.velero.io/container-image': 'no container is added. Use a hook with when: AfterStart',
  'velero.io/exclude-from-backup': "it does not exclude the Pod's workload or PVCs. Label those instead",
  'backup.velero.io/backup-volumes':
    'only PVCs are copied. Without snapshots, list them in mover.allowLiveCopy',
  'backup.velero.io/backup-volumes-excludes': 'it allows snapshots. To skip a PVC, list it in volumes.claims',
};

/** @param objects with all running Pods. @returns undefined if the cluster has no Velero settings */
export function veleroMigration(objects: readonly KubeObject[], { applications, undecided }: Scan) {
  const { schedules, differences } = readSchedules(objects);
  const labelled = objects.filter(isExcludedFromVelero);
  const ignored = labelled.filter(({ kind }) => kind === 'Namespace').map(({ metadata }) => metadata.name);
  const candidates = applications
    .flatMap(({ namespaces }) => namespaces)
    .filter((name) => !ignored.includes(name) && !undecided.includes(name));
  const selection = schedules.length === 0 ? undefined : selectionOf(schedules, candidates);
  const selected = new Set(selection?.selected ?? candidates);
  const isSelected = ({ metadata }: KubeObject): boolean => selected.has(metadata.namespace ?? '');
  const own = objects.filter(isSelected);
  const copiesFiles = schedules.some(({ template }) => template['defaultVolumesToFsBackup'] === true);
  const { hooks, differences: ofHooks } = hooksOf(own, schedules);
  differences.push(...(selection?.differences ?? []), ...ofHooks, ...podDifferences(own, copiesFiles));
  const omissionOf = omissionChecker(new Map(objects.map((object) => [objectKey(object), object])));
  const excludedKeys = (arePvcs: boolean, most: number): readonly string[] => {
    const keys = labelled
      .filter(({ kind }) => kind !== 'Namespace' && (kind === 'PersistentVolumeClaim') === arePvcs)
      .filter((one) => (isClusterLevel(one) || isSelected(one)) && omissionOf(one) === undefined)
      .map(objectKey);
    differences.push(...keys.slice(most).map((key) => `${key}: copied, because only ${most} exclusions fit`));
    return keys.slice(0, most);
  };
  if (schedules.length + labelled.length + hooks.length + differences.length === 0) return undefined;
  return {
    ...selection?.settings,
    ignore: [...ignored, ...(selection?.ignore ?? [])],
    exclude: excludedKeys(false, 256),
    // An omitted PVC would keep its Pods from starting, so it is restored empty.
    claims: excludedKeys(true, 128).map((key) => ({ claim: pvcNameFromKey(key), strategy: 'Exclude' })),
    allowLiveCopy: copiesFiles ? ['*/*'] : [],
    hooks,
    differences,
  };
}

function podDifferences(objects: readonly KubeObject[], copiesFiles: boolean): readonly string[] {
  const pods = objects.filter(isRunningPod);
  const ofPods = pods.flatMap((pod) => {
    const marks = { ...pod.metadata.labels, ...pod.metadata.annotations };
    const texts = Object.entries(UNTRANSLATED).flatMap(([name, text]) =>
      marks[name] ? `${name}: ${text}` : [],
    );
    const skipped = marks['backup.velero.io/backup-volumes-excludes']?.split(',') ?? [];
    for (const volume of copiesFiles ? arrayAt(pod, 'spec', 'volumes') : []) {
      const name = textAt(volume, 'name') ?? '';
      if (['emptyDir', 'ephemeral', 'nfs'].some((type) => at(volume, type)) && !skipped.includes(name))
        texts.push(`Velero copies its volume ${name}, but Antipode copies only PVCs`);
    }
    // Replicas share their annotations, so one stands for all.
    const owner = controllerOf(pod)?.uid ?? objectKey(pod);
    return texts.map((text) => [owner + text, `${objectKey(pod)}: ${text}`] as const);
  });
  const idle = objects.filter((object) =>
    podTemplatesOf(object).some(({ path, labels: matchLabels }) => {
      const annotations = labelsAt(object, ...path.split('.').slice(0, -1), 'metadata', 'annotations');
      const isOwn = ({ metadata: { namespace, labels = {} } }: KubeObject) =>
        namespace === object.metadata.namespace && matches({ matchLabels }, labels);
      return (
        object.kind !== 'Pod' && Object.keys(annotations).join().includes('velero.io/') && !pods.some(isOwn)
      );
    }),
  );
  return [
    ...new Map(ofPods).values(),
    ...idle.map((one) => `${objectKey(one)}: its annotations were not read, because no Pod is running`),
  ];
}
