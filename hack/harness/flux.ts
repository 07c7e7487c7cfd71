/** Runs Flux's real controllers against a lab cluster. */

import { mkdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { KubeObject } from '../../src/api/object.ts';
import { MODULES_DIRECTORY } from '../lab/binaries.ts';
import { moduleFolder } from '../lab/build/go.ts';
import type { Lab, LabCluster } from '../lab/types.ts';
import { addOnPrograms, untilServing } from './add-on.ts';
import { untilEstablished } from './definitions.ts';
import { freePort } from './ports.ts';

export const FLUX_NAMESPACE = 'flux-system';

export interface LabFlux {
  /** The controllers are not part of the region's processes, so stop them when the region is killed. */
  stop(): Promise<void>;
  start(): Promise<void>;
  /** Stops the controllers and deletes their CRDs. What they have deployed stays. */
  remove(): Promise<void>;
}

/** @throws LabError, or Error with a controller's log */
export async function startFlux(
  lab: Lab,
  cluster: LabCluster,
  controllers: readonly `${'source' | 'kustomize' | 'helm'}-controller`[] = [
    'source-controller',
    'kustomize-controller',
  ],
): Promise<LabFlux> {
  const program = await addOnPrograms(controllers);
  const crds = await installCrds(cluster, controllers);
  const home = join(lab.directory, `flux-${cluster.name}`);
  mkdirSync(join(home, 'artifacts'), { recursive: true });
  const storage = `127.0.0.1:${await freePort()}`;
  const storageFlags = [
    `--storage-path=${join(home, 'artifacts')}`,
    `--storage-addr=${storage}`,
    `--storage-adv-addr=${storage}`,
  ];
  const names = controllers.map((controller) => `${controller}-${cluster.name}`);
  for (const controller of controllers) {
    const name = `${controller}-${cluster.name}`;
    const health = `127.0.0.1:${await freePort()}`;
    const flags = [
      `--health-addr=${health}`,
      '--metrics-addr=0',
      '--max-retry-delay=2s',
      ...(controller === 'source-controller' ? storageFlags : ['--requeue-dependency=1s']),
    ];
    const environment = {
      KUBECONFIG: cluster.kubeconfig,
      HOME: home,
      TMPDIR: home,
      RUNTIME_NAMESPACE: FLUX_NAMESPACE,
    };
    const { logFile } = await lab.run(name, [program(controller), ...flags], environment);
    await untilServing(
      { name, logFile, seconds: 120 },
      async () => (await fetch(`http://${health}/readyz`)).ok || undefined,
    );
  }
  const stop = async (): Promise<void> =>
    void (await Promise.all(names.map((name) => lab.program(name).kill())));
  return {
    stop,
    start: async () => void (await Promise.all(names.map((name) => lab.program(name).start()))),
    remove: async () => {
      await stop();
      const { items }: { items: KubeObject[] } = JSON.parse(
        await cluster.kubectl(['get', crds.join(), '-A', '-o', 'json']),
      );
      const release = ['--type=merge', '-p', '{"metadata":{"finalizers":null}}'];
      for (const { kind, metadata } of items)
        await cluster.kubectl(['-n', metadata.namespace ?? '', 'patch', kind, metadata.name, ...release]);
      await cluster.kubectl(['delete', 'crd', ...crds]);
    },
  };
}

/** @returns the names of the CRDs, which come from the controllers' Go modules */
async function installCrds(cluster: LabCluster, controllers: readonly string[]): Promise<readonly string[]> {
  const names: string[] = [];
  for (const controller of new Set(['source-controller', ...controllers])) {
    const source = await moduleFolder(
      `github.com/fluxcd/${controller}`,
      join(MODULES_DIRECTORY, 'flux'),
      process.env,
    );
    const applied = await cluster.kubectl([
      'apply',
      '--server-side',
      '-f',
      join(source, 'config/crd/bases'),
      '-o',
      'name',
    ]);
    names.push(
      ...applied
        .trim()
        .split('\n')
        .map((name) => basename(name)),
    );
  }
  await untilEstablished(cluster, names);
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: FLUX_NAMESPACE } };
  await cluster.kubectl(['apply', '-f', '-'], { input: JSON.stringify(namespace) });
  return names;
}
