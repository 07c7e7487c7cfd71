/** The smallest application with data: the Deployment `db`, which mounts the claim `db`. */
import type { Fields } from '../../../src/api/fields.ts';

export function aDatabase(namespace: string): Fields {
  const labels = { app: 'db' };
  const containers = [{ name: 'db', image: 'db', volumeMounts: [{ name: 'data', mountPath: '/data' }] }];
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'db' } }];
  const template = { metadata: { labels }, spec: { containers, volumes } };
  const spec = { selector: { matchLabels: labels }, template };
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { namespace, name: 'db' }, spec };
}
