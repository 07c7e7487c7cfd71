/**
 * Runs a cluster's control plane servers. They start in dependency order, stop in reverse order, or are
 * killed all at once. Ports, keys and data persist, so a killed cluster restarts with the same identity.
 */
import { join } from 'node:path';
import type { ApiClient } from './api-client.ts';
import type { Component, Launcher } from './component.ts';
import {
  apiServerFlags,
  type ControlPlanePlan,
  controllerManagerFlags,
  GO_TUNING,
  GO_TUNING_FOR_ONE_CORE,
  schedulerFlags,
} from './control-plane-flags.ts';
import { startEtcd } from './etcd.ts';

const API_SERVER_DEADLINE_MS = 120_000;

export interface ControlPlanePrograms {
  readonly etcd: string;
  readonly apiServer: string;
  readonly controllerManager: string;
  readonly scheduler: string;
}

export interface ControlPlane {
  readonly running: boolean;
  /** Resolves when the API server is ready. @throws LabComponentError; then nothing is left running */
  start(): Promise<void>;
  kill(): Promise<void>;
  stop(): Promise<void>;
  /** Returns the servers, for status reporting. */
  components(): readonly Component[];
}

/** @param api a client for this control plane's API server, valid also while it is down */
export function createControlPlane(
  launcher: Launcher,
  programs: ControlPlanePrograms,
  plan: ControlPlanePlan,
  api: ApiClient,
): ControlPlane {
  let components: readonly Component[] = [];
  const run = (
    name: string,
    executable: string,
    flags: readonly string[],
    environment: Readonly<Record<string, string>> = GO_TUNING_FOR_ONE_CORE,
  ) => {
    const component = launcher.launch({
      name: `${plan.name}/${name}`,
      executable,
      arguments: flags,
      environment,
      logPath: log(plan, name),
      directory: plan.directory,
    });
    components = [...components, component];
    return component;
  };
  const kill = async () => {
    await Promise.all(components.map((component) => component.kill()));
    components = [];
  };
  return {
    get running() {
      return components.length > 0;
    },
    start: async () => {
      if (components.length > 0 && components.every((component) => component.running)) return;
      // If one server exited unexpectedly, the others are in an unknown state, so restart them all.
      await kill();
      try {
        components = [await etcdOf(launcher, programs, plan)];
        const apiServer = run('kube-apiserver', programs.apiServer, apiServerFlags(plan), GO_TUNING);
        await waitUntilReady(apiServer, api);
        run('kube-controller-manager', programs.controllerManager, controllerManagerFlags(plan));
        run('kube-scheduler', programs.scheduler, schedulerFlags(plan));
      } catch (error) {
        await kill();
        throw error;
      }
    },
    kill,
    stop: async () => {
      for (const component of components.toReversed()) await component.stop();
      components = [];
    },
    components: () => components,
  };
}

function log(plan: ControlPlanePlan, name: string): string {
  return join(plan.directory, 'logs', `${name}.log`);
}

function etcdOf(
  launcher: Launcher,
  programs: ControlPlanePrograms,
  plan: ControlPlanePlan,
): Promise<Component> {
  return startEtcd(launcher, programs.etcd, {
    name: `${plan.name}/etcd`,
    member: plan.etcdMember,
    directory: plan.directory,
    dataDirectory: join(plan.directory, 'etcd'),
    logPath: log(plan, 'etcd'),
    ports: { client: plan.ports.etcdClient, peer: plan.ports.etcdPeer },
  });
}

/** Verifying TLS against the cluster's CA ensures that the response comes from our API server. */
async function waitUntilReady(apiServer: Component, api: ApiClient): Promise<void> {
  await apiServer.until('ready', API_SERVER_DEADLINE_MS, async () => {
    const answer = await api.send('GET', '/readyz');
    if (answer.status === 200) return true;
    throw new Error(`/readyz answered ${answer.status}`);
  });
}
