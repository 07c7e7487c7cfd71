/**
 * Runs one zone: its nodes, simulated by a dedicated kwok, and an HTTP endpoint that represents its
 * workloads. Failing a zone stops only these two. The controller manager then detects the missing
 * heartbeats, as it would with real machines.
 */
import { createServer, type Server } from 'node:http';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { z } from 'zod';
import type { ApiClient } from './api-client.ts';
import { logFailure } from './cloud.ts';
import { cloudLog } from './cloud-loops.ts';
import type { Component, Launcher } from './component.ts';
import { GO_TUNING_FOR_ONE_CORE, NODE_GRACE_SECONDS } from './control-plane-flags.ts';
import { holdPort, LOOPBACK } from './ports.ts';

export interface ZonePlan {
  readonly cluster: string;
  readonly region: string;
  readonly name: string;
  readonly nodes: readonly string[];
  readonly directory: string;
  readonly kubeconfig: string;
  /** Addresses of its pods, different in every zone of a lab. */
  readonly podRange: string;
  /** Stage files that say how nodes and pods behave. */
  readonly stages: readonly string[];
}

export interface Zone {
  readonly name: string;
  readonly probeUrl: string;
  readonly up: boolean;
  /**
   * @param register registers the nodes first, which requires the control plane. If false, nodes that are
   * already registered recover automatically after a few seconds.
   */
  start(options: { readonly register: boolean }): Promise<void>;
  kill(): Promise<void>;
}

/** Heartbeats come four times in the grace period. */
const LEASE_SECONDS = NODE_GRACE_SECONDS;
const ZONE_LABEL = 'topology.kubernetes.io/zone';

/** Reserves the endpoint's port. Call `start` to bring the zone up. */
export async function createZone(
  launcher: Launcher,
  executable: string,
  plan: ZonePlan,
  api: ApiClient,
): Promise<Zone> {
  const held = await holdPort();
  let kwok: Component | undefined;
  let endpoint: Server | undefined;
  return {
    name: plan.name,
    probeUrl: `http://${LOOPBACK}:${held.port}/healthz`,
    get up() {
      return kwok?.running === true;
    },
    start: async ({ register }) => {
      if (kwok !== undefined) return;
      if (register) await registerNodes(plan, api);
      await held.release();
      endpoint = await listen(held.port);
      kwok = launcher.launch({
        name: `${plan.cluster}/kwok-${plan.name}`,
        executable,
        arguments: kwokFlags(plan),
        environment: GO_TUNING_FOR_ONE_CORE,
        logPath: join(plan.directory, 'logs', `kwok-${plan.name}.log`),
        directory: plan.directory,
      });
      const started = kwok;
      finishDeletions(plan, api, () => kwok === started && started.running).catch((error: unknown) =>
        logFailure(cloudLog(plan.directory), `the terminating Pods of ${plan.name}`, error),
      );
    },
    kill: async () => {
      const [oldKwok, oldEndpoint] = [kwok, endpoint];
      kwok = undefined;
      endpoint = undefined;
      await Promise.all([oldKwok?.kill(), oldEndpoint === undefined ? undefined : close(oldEndpoint)]);
    },
  };
}

export function kwokFlags(plan: ZonePlan): string[] {
  return [
    `--kubeconfig=${plan.kubeconfig}`,
    `--manage-nodes-with-label-selector=${ZONE_LABEL}=${plan.name}`,
    `--node-lease-duration-seconds=${LEASE_SECONDS}`,
    `--node-ip=${LOOPBACK}`,
    `--cidr=${plan.podRange}`,
    ...plan.stages.map((stage) => `--config=${stage}`),
    '--v=WARN',
  ];
}

async function registerNodes(plan: ZonePlan, api: ApiClient): Promise<void> {
  await Promise.all(
    plan.nodes.map(async (name) => {
      await api.ok('POST', '/api/v1/nodes', node(plan, name), [409]);
      // A restarted kubelet resumes its node's Lease immediately. A new kwok has a different identity and
      // would wait for the old Lease to expire, so delete it.
      await api.ok(
        'DELETE',
        `/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/${name}`,
        undefined,
        [404],
      );
    }),
  );
}

const podList = z.object({
  items: z.array(
    z.object({
      metadata: z.object({
        namespace: z.string(),
        name: z.string(),
        uid: z.string(),
        deletionTimestamp: z.string().optional(),
      }),
    }),
  ),
});

/**
 * kwok reads a node's Pods once when it gets the node's Lease, and ignores them if its cache lacks that Lease yet. A
 * Pod that is deleted while kwok starts could then terminate forever, whereas a kubelet would remove it.
 */
async function finishDeletions(plan: ZonePlan, api: ApiClient, isUp: () => boolean): Promise<void> {
  await pause(LEASE_SECONDS * 1000, undefined, { ref: false });
  for (const name of plan.nodes) {
    if (!isUp()) return;
    const listed = await api.ok('GET', `/api/v1/pods?fieldSelector=spec.nodeName=${name}`);
    for (const { metadata } of podList.parse(JSON.parse(listed)).items) {
      if (metadata.deletionTimestamp === undefined) continue;
      const options = { gracePeriodSeconds: 0, preconditions: { uid: metadata.uid } };
      const path = `/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}`;
      await api.ok('DELETE', path, options, [404, 409]);
    }
  }
}

function node(plan: ZonePlan, name: string): object {
  const resources = { cpu: '16', memory: '64Gi', pods: '500', 'ephemeral-storage': '200Gi' };
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: {
      name,
      labels: {
        'kubernetes.io/hostname': name,
        'kubernetes.io/os': 'linux',
        'kubernetes.io/arch': 'amd64',
        'topology.kubernetes.io/region': plan.region,
        [ZONE_LABEL]: plan.name,
      },
    },
    status: { allocatable: resources, capacity: resources },
  };
}

function listen(port: number): Promise<Server> {
  return new Promise((resolve, reject) => {
    const server = createServer((_request, response) => response.end('ok\n'));
    server.once('error', reject);
    server.listen(port, LOOPBACK, () => {
      server.unref();
      resolve(server);
    });
  });
}

function close(server: Server): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve());
    server.closeAllConnections();
  });
}
