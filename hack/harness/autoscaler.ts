/** Simulates an autoscaler that scales a cluster to zero nodes, and adds one node some seconds after a Pod needs it. */
import { z } from 'zod';
import type { LabCluster } from '../lab/types.ts';
import { startControlLoop } from './control-loop.ts';
import { applyTo } from './csi-claims.ts';
import { readPath } from './read.ts';

/** Real nodes take minutes. This still exceeds the tests' `failure.for`. */
const START_MS = 8000;
const IDLE_MS = 2000;

const listSchema = z.object({
  items: z.array(
    z.object({
      metadata: z.object({
        name: z.string(),
        namespace: z.string().optional(),
        labels: z.unknown().optional(),
      }),
      status: z.object({ capacity: z.unknown().optional(), allocatable: z.unknown().optional() }),
    }),
  ),
});

/** Also deletes the workloads that earlier tests left. @returns a function that brings all nodes back */
export async function scaleFromZero(cluster: LabCluster): Promise<() => Promise<void>> {
  const list = async (path: string) => listSchema.parse(JSON.parse(await readPath(cluster, path))).items;
  const livePods = () => list('/api/v1/pods?fieldSelector=status.phase!=Succeeded,status.phase!=Failed');
  const nodes = (await list('/api/v1/nodes')).map((node) => ({ apiVersion: 'v1', kind: 'Node', ...node }));
  for (const namespace of new Set((await livePods()).map(({ metadata }) => metadata.namespace ?? '')))
    await cluster.kubectl([
      '-n',
      namespace,
      'delete',
      'cronjobs,jobs,deploy,rs,sts,ds,pods',
      '--all',
      '--wait=false',
    ]);
  const removeNodes = async () => {
    await cluster.kubectl(['delete', 'nodes', '--all']);
    await cluster.kubectl(['-n', 'kube-node-lease', 'delete', 'leases', '--all', '--ignore-not-found']);
  };
  await removeNodes();
  let state = { hasNode: false, since: performance.now() };
  const stop = startControlLoop(async () => {
    const isNeeded = (await livePods()).length > 0;
    if (isNeeded !== state.hasNode) {
      if (performance.now() - state.since < (isNeeded ? START_MS : IDLE_MS)) return;
      await (isNeeded ? applyTo(cluster, nodes.slice(0, 1)) : removeNodes());
    }
    state = { hasNode: isNeeded, since: performance.now() };
  });
  return async () => {
    await stop();
    await applyTo(cluster, nodes);
  };
}
