/** Asks the target to accept an object's choices (objects/choices.ts), and writes it without those that it refuses. */
import { textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { valueAt } from '../../domain/base/json-pointer.ts';
import { kindOf } from '../../domain/objects/kinds.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { unlessForbidden } from '../../system/kube/requests.ts';
import { NODES } from '../../system/kube/resource-types.ts';
import { drop } from '../objects/editing.ts';

/** @param write is retried after each refused choice. @throws KubeError, and any other error from `write` */
export async function offerChoices<Result>(
  cluster: Cluster,
  object: KubeObject,
  write: (object: KubeObject) => Promise<Result>,
  signal: AbortSignal,
): Promise<Result> {
  // The API server accepts any node name, and later deletes a Pod whose node does not exist.
  const name = kindOf(object) === 'Pod' ? textAt(object, 'spec', 'nodeName') : undefined;
  if (name !== undefined && !(await unlessForbidden(cluster.get(NODES, { name }, signal), undefined)))
    return write(without(object, [NODE_NAME]));
  try {
    return await write(object);
  } catch (error) {
    const refused = error instanceof KubeError ? refusedChoice(object, error) : undefined;
    if (refused === undefined) throw error;
    return offerChoices(cluster, without(object, refused), write, signal);
  }
}

type Paths = readonly (readonly string[])[];

const NODE_NAME = ['spec', 'nodeName'];
const DATA_SOURCE = ['dataSource', 'dataSourceRef'].map((name) => ['spec', name]);

const without = (object: KubeObject, paths: Paths): KubeObject => ({
  ...object,
  spec: paths.reduce(drop, { spec: object['spec'] })['spec'],
});

/** Returns the first choice that the error names and the object still has. */
function refusedChoice(object: KubeObject, error: KubeError): Paths | undefined {
  const { code, message, unchangeable } = error;
  const has = (paths: Paths): boolean =>
    paths.some((path) => valueAt(object, path) !== undefined && valueAt(object, path) !== 'None');
  if (kindOf(object) === 'Pod') return unchangeable.length > 0 && has([NODE_NAME]) ? [NODE_NAME] : undefined;
  // A storage driver's webhook may insist that the data source exists, although the PVC already names its volume.
  if (kindOf(object) === 'PersistentVolumeClaim')
    return error.denial === 'admission' && has([['spec', 'volumeName']])
      ? [DATA_SOURCE].find(has)
      : undefined;
  if (kindOf(object) !== 'Service') return undefined;
  // The API server reports this one as an internal error.
  if (message.includes('allocate requested HealthCheck NodePort'))
    return [[['spec', 'healthCheckNodePort']]].find(has);
  if (code !== 'Invalid') return undefined;
  return [...message.matchAll(REFUSED_FIELD)]
    .map(([, index, name = '']): Paths => {
      if (index !== undefined) return [['spec', 'ports', index, 'nodePort']];
      return (name.startsWith('clusterIP') ? ['clusterIP', 'clusterIPs'] : [name]).map((one) => [
        'spec',
        one,
      ]);
    })
    .find(has);
}

/** Matches `spec.ports[0].nodePort: Invalid value: 30080: provided port is already allocated`, for example. */
const REFUSED_FIELD =
  /spec\.(?:ports\[(\d+)\]\.nodePort|(clusterIPs?|ipFamilies|ipFamilyPolicy|healthCheckNodePort))\b/g;
