/** A recovery point whose database would load an older backup over its restored data. */
import { type KubeObject, objectKey } from '../../../src/api/object.ts';
import type { OpenPoint } from '../../../src/replication/engine.ts';
import { openPoint } from '../dr-execution/world.ts';

const containers = [{ name: 'etcd', env: [{ name: 'ETCD_DISASTER_RECOVERY', value: 'yes' }] }];

export const aReloadingEtcd: KubeObject = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { namespace: 'shop', name: 'etcd' },
  spec: { replicas: 3, template: { spec: { containers } } },
};

export function pointWith(object: KubeObject): OpenPoint {
  const key = objectKey(object);
  const { manifest, digest } = openPoint([key]);
  const objects = [{ key, apiVersion: object.apiVersion, digest: '', resourceVersion: '', bytes: 0 }];
  return {
    manifest: { ...manifest, objects },
    digest,
    object: (wanted) => (wanted === key ? object : undefined),
  };
}
