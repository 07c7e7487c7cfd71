/** Many shops in one cluster, brought up as somebody without Antipode would: by one `kubectl apply`. */
import type { Shop } from '../../hack/harness/shop.ts';
import { waitFor } from '../../hack/harness/wait.ts';
import type { LabCluster } from '../../hack/lab/types.ts';
import { numberAt, textAt } from '../../src/api/fields.ts';
import type { KubeObject } from '../../src/api/object.ts';
import { connect } from '../e2e/connect.ts';

const WORKLOADS = [
  { apiVersion: 'apps/v1', kind: 'Deployment' },
  { apiVersion: 'apps/v1', kind: 'StatefulSet' },
  { apiVersion: 'batch/v1', kind: 'Job' },
];

const isUp = (workload: KubeObject): boolean =>
  workload.kind === 'Job'
    ? (numberAt(workload, 'status', 'succeeded') ?? 0) > 0
    : (numberAt(workload, 'status', 'readyReplicas') ?? 0) >= (numberAt(workload, 'spec', 'replicas') ?? 1);

/**
 * Follows them by watches: lists of so many would slow down what is measured.
 * @param cluster has a shop already, and so what shops share
 * @returns seconds until every workload was ready or done
 * @throws DeadlineError after `seconds`
 */
export async function applyPlainly(
  cluster: LabCluster,
  shops: readonly Shop[],
  seconds: number,
): Promise<number> {
  const namespaces = new Set(shops.flatMap((shop) => shop.namespaces));
  const items = shops
    .flatMap(({ objects }) => objects)
    .filter((one) =>
      namespaces.has(textAt(one, 'metadata', one['kind'] === 'Namespace' ? 'name' : 'namespace') ?? ''),
    );
  const wanted = items.filter((one) => WORKLOADS.some(({ kind }) => kind === one['kind'])).length;
  const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
  const client = await connect(cluster);
  const stop = new AbortController();
  try {
    const types = await Promise.all(WORKLOADS.map((kind) => client.typeFor(kind, stop.signal)));
    const watches = types
      .filter((type) => type !== undefined)
      .map((type) => client.informer(type, {}, stop.signal));
    const began = performance.now();
    await cluster.kubectl(['apply', '--server-side', '-f', '-'], { input });
    await waitFor({ what: `${wanted} workloads to be up in ${cluster.name}`, seconds }, async () => {
      const own = watches
        .flatMap((watch) => watch.list())
        .filter(({ metadata }) => namespaces.has(metadata.namespace ?? ''));
      return own.filter(isUp).length === wanted ? true : undefined;
    });
    return (performance.now() - began) / 1000;
  } finally {
    stop.abort();
    await client.close();
  }
}
