/** The baseline for `make bench NAME=region`: deploys many shops with one `kubectl apply`, without Antipode. */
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

/** Durations in seconds, from the start of kubectl. */
export interface Applied {
  /** Until kubectl exits. The remaining time is spent in the cluster's controllers. */
  readonly sent: number;
  /** Until every workload is ready or complete. */
  readonly ready: number;
}

/** Returns a shop's objects without the cluster-scoped ones that all shops share. */
const ownObjects = ({ objects, namespaces }: Shop) =>
  objects.filter((one) =>
    namespaces.includes(textAt(one, 'metadata', one['kind'] === 'Namespace' ? 'name' : 'namespace') ?? ''),
  );

/**
 * Applies the shops and waits for their workloads. It uses watches, because listing so many would skew the result.
 * @param cluster must already have a shop, so that the shared objects exist
 * @throws DeadlineError after `seconds`
 */
export async function applyPlainly(
  cluster: LabCluster,
  shops: readonly Shop[],

  seconds: number,
): Promise<Applied> {
  const items = shops.flatMap(ownObjects);
  const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
  const client = await connect(cluster);
  const stop = new AbortController();
  try {
    const types = await Promise.all(WORKLOADS.map((kind) => client.typeFor(kind, stop.signal)));
    const watches = types
      .filter((type) => type !== undefined)
      .map((type) => client.informer(type, {}, stop.signal));
    const began = performance.now();
    const elapsed = () => (performance.now() - began) / 1000;
    const namespaces = new Set(shops.flatMap((shop) => shop.namespaces));
    const wanted = items.filter((one) => WORKLOADS.some(({ kind }) => kind === one['kind'])).length;
    const [sent, ready] = await Promise.all([
      cluster.kubectl(['apply', '--server-side', '-f', '-'], { input }).then(elapsed),
      waitFor({ what: `${wanted} workloads to be ready in ${cluster.name}`, seconds }, async () => {
        const own = watches
          .flatMap((watch) => watch.list())
          .filter(({ metadata }) => namespaces.has(metadata.namespace ?? ''));
        return own.filter(isUp).length === wanted ? elapsed() : undefined;
      }),
    ]);
    return { sent, ready };
  } finally {
    stop.abort();
    await client.close();
  }
}
