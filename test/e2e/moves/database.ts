/** A minimal stateful application: the Deployment `db`, which mounts the PVC `db`. */

import { readRows, startWriter } from '../../../hack/harness/writer.ts';
import type { Fields } from '../../../src/api/fields.ts';

export function aDatabase(namespace: string): Fields {
  const labels = { app: 'db' };
  const containers = [{ name: 'db', image: 'db', volumeMounts: [{ name: 'data', mountPath: '/data' }] }];
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'db' } }];
  const template = { metadata: { labels }, spec: { containers, volumes } };
  const spec = { selector: { matchLabels: labels }, template };
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { namespace, name: 'db' }, spec };
}

/** Adds a few rows to a volume. @returns the total number of rows */
export async function addRows(path: string): Promise<number> {
  const writer = await startWriter(path, { rowsPerSecond: 200 });
  await writer.reached(5);
  await writer.stop();
  return (await readRows(path)).rows;
}
