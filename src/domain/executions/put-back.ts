/** Decides whether files may be put back into a PVC while its application runs. Pure. */
import { arrayAt } from '../../api/fields.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import type { DRExecutionSpec } from '../../api/v1alpha1/dr-execution.ts';
import type { DatabasesSpec } from '../../api/v1alpha1/dr-scenario-databases.ts';
import { dataMountOf, serversOf } from '../data/databases/data-mount.ts';
import { locate } from '../data/databases/online-backup.ts';
import { candidatesIn } from '../data/databases/recognise.ts';
import { pvcNameFromKey } from '../data/volumes/unprotected.ts';
import type { PointVolume } from '../objects/point-format/point.ts';
import { undoRequest } from './pvc-restore.ts';

export interface PutBackFacts {
  readonly path: string;
  /** The live PVC, and the Pods that use it. */
  readonly claim: KubeObject;
  readonly users: readonly KubeObject[];
  readonly copy: PointVolume;
  readonly databases: DatabasesSpec | undefined;
  /** The arguments that name the scenario and the recovery point in a command. */
  readonly scenario: string;
  readonly point: string;
}

/** @returns the cause, and the command to use instead */
export function whyNotPutBack(facts: PutBackFacts): string | undefined {
  const { path, claim, users, copy, scenario, point } = facts;
  const pvc = pvcNameFromKey(copy.claim);
  const restore = `kubectl dr restore ${scenario} pvc/${pvc} --point ${point}`;
  const modes = arrayAt(claim, 'spec', 'accessModes');
  if (databasePaths(facts).some((own) => overlaps(path, `/${own}`)))
    return `${path} has files of a database, which single files would corrupt. To read its old data: kubectl dr open-database ${scenario} ${pvc} --point ${point}. To replace all of it: ${restore} --in-place`;
  if (copy.restic?.blocks !== undefined)
    return `${pvc} is copied as blocks, which have no single files. Copy them from a second PVC: ${restore} --copy-to NAME`;
  if (modes.every((mode) => mode === 'ReadOnlyMany')) return `${pvc} is read-only. Use ${restore} --in-place`;
  return modes.includes('ReadWriteOncePod') && users.length > 0
    ? `${pvc} is ReadWriteOncePod, so the mover cannot mount it beside its Pod. Stop that Pod, and restore again`
    : undefined;
}

/**
 * Another PVC's undo would copy its files into this one, and remove those that share a name with what it had added.
 * @param claim the key of the live PVC, which has another namespace than in `spec.objects` after some moves
 */
export function mayUndo(
  { scenario, objects = [], path }: DRExecutionSpec,
  claim: string,
  earlier: Parameters<typeof undoRequest>[0],
): boolean {
  const wanted = undoRequest(earlier);
  const isSamePvc = [claim, ...objects].some((key) => wanted?.objects?.includes(key));
  return wanted?.scenario === scenario && wanted.path === path && isSamePvc;
}

/** SQLite keeps its journals beside its file, under the same name with a suffix. */
const overlaps = (path: string, own: string): boolean =>
  [path, own].includes('/') ||
  `${own}/`.startsWith(`${path}/`) ||
  `${path.replace(/-(wal|shm|journal)$/, '')}/`.startsWith(`${own}/`);

/** Below the top directory. A database whose place on the volume is unknown may have all of it. */
function databasePaths({ claim, users, copy, databases }: PutBackFacts): readonly string[] {
  const key = objectKey(claim);
  // A Pod that has turned the profiles off still runs its server.
  const pods = users.map((pod) => ({ ...pod, metadata: { ...pod.metadata, annotations: {} } }));
  const containers = pods.flatMap((pod) => candidatesIn(pod, new Set([key])));
  const found = (copy.databases ?? []).map((database) => {
    const alike = containers.filter(({ container }) => container === database.container);
    const own = alike.filter(({ pod }) => pod === database.pod);
    // Only the Pods of StatefulSets and operators keep their names.
    return { ...database, runIn: own.length > 0 ? own : alike };
  });
  const recorded = found.flatMap(({ paths, runIn }) =>
    runIn.length === 0 ? undefined : runIn.flatMap((one) => paths.map((path) => locate(path, one))),
  );
  // The point records no server that was stopped, or that has no profile.
  const others = containers.flatMap((one) =>
    serversOf(databases).flatMap((server) => {
      if (found.some(({ profile, runIn }) => profile === server.name && runIn.includes(one))) return [];
      const mount = dataMountOf(server, one.spec, one.volumes, false);
      return typeof mount === 'object' && mount.claim === key ? [locate(mount.path, one)] : [];
    }),
  );
  const places = [...recorded, ...others].map((place) => place ?? { claim: key, path: '' });
  const paths = places.flatMap((place) => (place.claim === key ? place.path : []));
  const { overlay, otherFiles } = copy.restic ?? {};
  const overlaid = overlay === undefined || overlay.isBusy ? [] : overlay.paths;
  return [...paths, ...overlaid, ...(otherFiles?.omitted ?? [])];
}
