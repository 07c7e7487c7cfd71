/** Plans a zone: its node names, Pod address range and kwok stages. */
import { fileURLToPath } from 'node:url';
import { adminKubeconfig, type ControlPlanePlan } from './control-plane-flags.ts';
import type { ZonePlan } from './zone.ts';

const STAGES = [
  'node-initialize',
  'node-heartbeat-with-lease',
  'pod-ready',
  'pod-ready-again',
  'pod-complete',
  'pod-delete',
];

interface ClusterLayout {
  readonly name: string;
  readonly region: string;
  readonly nodesPerZone: number;
  /** Different for each cluster of a lab. */
  readonly index: number;
  readonly directory: string;
}

export function zonePlan(
  request: ClusterLayout,
  plan: ControlPlanePlan,
  name: string,
  index: number,
): ZonePlan {
  return {
    cluster: request.name,
    region: request.region,
    name,
    nodes: Array.from({ length: request.nodesPerZone }, (_, node) => `${name}-${node + 1}`),
    directory: request.directory,
    kubeconfig: adminKubeconfig(plan),
    podRange: `10.${128 + request.index * 4 + index}.0.0/16`,
    stages: STAGES.map((stage) => fileURLToPath(new URL(`../kwok/${stage}.yaml`, import.meta.url))),
  };
}
