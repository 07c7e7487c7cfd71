/**
 * MariaDB's operator loads the backup in `spec.bootstrapFrom` unless the status says that it has done so. A copy has
 * no status, so it is restored without that field. It also gets the condition, because its manifest may be applied
 * again. The condition alone would not do: the operator's first writes can replace it. Pure.
 */
import { arrayAt, at, type Fields, fieldsAt, omit } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { SCENARIO_LABEL } from '../../../api/ownership.ts';
import { kindOf } from '../../objects/kinds.ts';
import type { PointManifest } from '../../objects/point-format/point.ts';
import { conditionOf } from '../../objects/status.ts';

const LOADED = 'BackupRestored';

/** Whether the restored volume supersedes the first backup. An unfinished load must be repeated. */
export function hasLoadedBackup(captured: KubeObject, manifest: PointManifest): boolean {
  if (kindOf(captured) !== 'MariaDB.k8s.mariadb.com') return false;
  const pvc = `PersistentVolumeClaim/${captured.metadata.namespace}/storage-${captured.metadata.name}-0`;
  if (manifest.volumesWithoutData.includes(pvc) || !manifest.objects.some(({ key }) => key === pvc))
    return false;
  const status = conditionOf(captured, LOADED)?.status;
  return status === undefined ? at(captured, 'spec', 'bootstrapFrom') !== undefined : status === 'True';
}

export const withoutLoadedBackup = (captured: KubeObject, manifest: PointManifest): KubeObject =>
  hasLoadedBackup(captured, manifest)
    ? { ...captured, spec: omit(fieldsAt(captured, 'spec') ?? {}, ['bootstrapFrom']) }
    : captured;

/** @returns undefined if the status needs no change, or if no restore has written the object */
export function loadedStatus(
  captured: KubeObject,
  live: KubeObject,
  manifest: PointManifest,
): Fields | undefined {
  if (!hasLoadedBackup(captured, manifest) || conditionOf(live, LOADED) !== undefined) return undefined;
  if (live.metadata.labels?.[SCENARIO_LABEL] === undefined) return undefined;
  const message = `the data comes from recovery point ${manifest.name}`;
  const loaded = { type: LOADED, status: 'True', reason: 'Recovered', message };
  return {
    conditions: [
      ...arrayAt(live, 'status', 'conditions'),
      { ...loaded, lastTransitionTime: manifest.capturedAt },
    ],
  };
}
