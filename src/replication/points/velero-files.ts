/**
 * Builds the files that, together with the archive, make a recovery point a completed Velero backup. A stock Velero
 * can then list and restore it even if Antipode itself is lost.
 */

import { gzipSync } from 'node:zlib';
import { textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { FIELD_MANAGER, SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import type { PointManifest } from '../../domain/objects/point-format/point.ts';
import { keyText } from '../../system/kube/controller/reconciler.ts';
import { backupKey, extraKey, logKey, VELERO_FORMAT_VERSION } from './layout.ts';
import { jsonFile } from './record-file.ts';

/** Velero deletes expired backups, but retention is Antipode's decision. Ten years outlasts any recovery point. */
export const LIFETIME_HOURS = 10 * 365 * 24;

/** Returns the files other than the archive by key, in the order in which they must be written. */
export function veleroFiles(
  manifest: PointManifest,
  objects: readonly KubeObject[],
  namespaces: readonly string[],
): ReadonlyMap<string, Uint8Array> {
  const { name } = manifest;
  const log = `time="${manifest.finishedAt}" level=info msg="captured by Antipode: ${objects.length} objects of ${manifest.sourceRegion}"\n`;
  return new Map([
    [extraKey(name, 'resource-list.json.gz'), gzipSync(JSON.stringify(resourceList(objects)))],
    [logKey(name), gzipSync(log)],
    [extraKey(name, 'results.gz'), gzipSync(JSON.stringify({ errors: {}, warnings: {} }))],
    [backupKey(name), jsonFile(backupResource(manifest, namespaces))],
  ]);
}

/** Builds a completed Backup. Velero would try to process a Backup in any other phase. */
function backupResource(manifest: PointManifest, namespaces: readonly string[]): object {
  const expiration = new Date(Date.parse(manifest.capturedAt) + LIFETIME_HOURS * 3_600_000);
  const count = manifest.objects.length;
  return {
    apiVersion: 'velero.io/v1',
    kind: 'Backup',
    metadata: {
      name: manifest.name,
      namespace: 'velero',
      labels: {
        'velero.io/storage-location': 'default',
        'app.kubernetes.io/managed-by': FIELD_MANAGER,
        [SCENARIO_LABEL]: scenarioLabel(manifest.scenario),
      },
      creationTimestamp: manifest.capturedAt,
    },
    spec: {
      includedNamespaces: namespaces,
      storageLocation: 'default',
      snapshotVolumes: false,
      defaultVolumesToFsBackup: false,
      ttl: `${LIFETIME_HOURS}h0m0s`,
    },
    status: {
      version: 1,
      formatVersion: VELERO_FORMAT_VERSION,
      phase: 'Completed',
      startTimestamp: manifest.capturedAt,
      completionTimestamp: manifest.finishedAt,
      expiration: expiration.toISOString(),
      progress: { totalItems: count, itemsBackedUp: count },
    },
  };
}

/** Whether a Backup record was written by Antipode. Only such backups are ever removed. */
export function isOurBackup(record: unknown): boolean {
  return textAt(record, 'metadata', 'labels', 'app.kubernetes.io/managed-by') === FIELD_MANAGER;
}

function resourceList(objects: readonly KubeObject[]): Record<string, string[]> {
  const byKind = Map.groupBy(objects, ({ apiVersion, kind }) => `${apiVersion}/${kind}`);
  const namesOf = (all: readonly KubeObject[]) => all.map(({ metadata }) => keyText(metadata)).toSorted();
  return Object.fromEntries(byKind.entries().map(([kind, all]) => [kind, namesOf(all)]));
}
