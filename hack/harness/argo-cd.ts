/** Runs Argo CD's real controllers against a lab cluster, without its API server and UI. */

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { MODULES_DIRECTORY } from '../lab/binaries.ts';
import { moduleFolder } from '../lab/build/go.ts';
import { fetchPrebuilt } from '../lab/build/prebuilt.ts';
import type { Lab, LabCluster } from '../lab/types.ts';
import { untilServing } from './add-on.ts';
import { untilEstablished } from './definitions.ts';
import { freePort } from './ports.ts';

export const ARGO_NAMESPACE = 'argocd';
const CRDS = ['applicationsets', 'applications', 'appprojects'].map((plural) => `${plural}.argoproj.io`);

export interface LabArgoCd {
  /** The controllers are not part of the region's processes, so stop them before the region is killed. */
  stop(): Promise<void>;
  start(): Promise<void>;
  /** Stops the controllers and deletes their CRDs. What they have deployed stays. */
  remove(): Promise<void>;
}

/** @returns the program's path. @throws Error if it cannot be downloaded */
export async function argoProgram(name: 'argocd' | 'valkey-server'): Promise<string> {
  const paths = await fetchPrebuilt({ executable: 'argocd', names: [name] }, process.env);
  if (typeof paths === 'string') throw new Error(`Argo CD is not available: ${paths}`);
  return paths.get(name) ?? name;
}

/** @throws LabError, or Error with a controller's log */
export async function startArgoCd(
  lab: Lab,
  cluster: LabCluster,
  { applicationSets = false, refreshSeconds = 120 } = {},
): Promise<LabArgoCd> {
  await install(cluster);
  const home = join(lab.directory, `argo-${cluster.name}`);
  mkdirSync(home, { recursive: true });
  const [cache, repository] = [await freePort(), await freePort()];
  const valkey = `valkey-${cluster.name}`;
  const names = [valkey];
  await lab.run(valkey, [
    await argoProgram('valkey-server'),
    '--bind',
    '127.0.0.1',
    '--port',
    `${cache}`,
    '--save',
    '',
    '--dir',
    home,
  ]);
  const run = async (component: string, flags: (metricsPort: number) => readonly string[]) => {
    const name = `argocd-${component}-${cluster.name}`;
    const port = await freePort();
    const { logFile } = await lab.run(name, [await argoProgram('argocd'), ...flags(port)], {
      ARGOCD_BINARY_NAME: `argocd-${component}`,
      // Makes https://kubernetes.default.svc mean the cluster of KUBECONFIG.
      ARGOCD_FAKE_IN_CLUSTER: 'true',
      ARGOCD_GPG_ENABLED: 'false',
      ARGOCD_ASK_PASS_SOCK: join(home, 'sock'),
      ARGOCD_PLUGINSOCKFILEPATH: join(home, 'plugins'),
      REDIS_SERVER: `127.0.0.1:${cache}`,
      KUBECONFIG: cluster.kubeconfig,
      PATH: process.env['PATH'] ?? '',
      HOME: home,
      TMPDIR: home,
    });
    names.push(name);
    await untilServing(
      { name, logFile, seconds: 120 },
      async () => (await fetch(`http://127.0.0.1:${port}/metrics`)).ok || undefined,
    );
  };
  const common = [`--namespace=${ARGO_NAMESPACE}`, '--repo-server-plaintext'];
  await run('repo-server', (port) => [
    '--address=127.0.0.1',
    `--port=${repository}`,
    '--metrics-address=127.0.0.1',
    `--metrics-port=${port}`,
    '--disable-tls',
  ]);
  // This controller has no flag for the address of its metrics.
  await run('application-controller', (port) => [
    ...common,
    `--repo-server=127.0.0.1:${repository}`,
    `--metrics-port=${port}`,
    `--app-resync=${refreshSeconds}`,
    '--self-heal-timeout-seconds=2',
  ]);
  if (applicationSets)
    await run('applicationset-controller', (port) => [
      ...common,
      `--argocd-repo-server=127.0.0.1:${repository}`,
      `--metrics-addr=127.0.0.1:${port}`,
      '--probe-addr=0',
      '--webhook-addr=127.0.0.1:0',
      '--enable-scm-providers=false',
    ]);
  const stop = async (): Promise<void> =>
    void (await Promise.all(names.map((name) => lab.program(name).kill())));
  return {
    stop,
    start: async () => void (await Promise.all(names.map((name) => lab.program(name).start()))),
    remove: async () => {
      await stop();
      await cluster.kubectl(['delete', 'crd', ...CRDS]);
    },
  };
}

/** Applies the CRDs and settings of Argo CD's Go module, and the key and project that its API server would create. */
async function install(cluster: LabCluster): Promise<void> {
  const source = await moduleFolder(
    'github.com/argoproj/argo-cd/v3',
    join(MODULES_DIRECTORY, 'argo-cd'),
    process.env,
  );
  const apply = ['-n', ARGO_NAMESPACE, 'apply', '--server-side'];
  await cluster.kubectl([...apply, '-k', join(source, 'manifests/crds')]);
  await untilEstablished(cluster, CRDS);
  const items = [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: ARGO_NAMESPACE } },
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'argocd-secret', labels: { 'app.kubernetes.io/part-of': 'argocd' } },
      stringData: { 'server.secretkey': 'lab' },
    },
    {
      apiVersion: 'argoproj.io/v1alpha1',
      kind: 'AppProject',
      metadata: { name: 'default' },
      spec: {
        sourceRepos: ['*'],
        destinations: [{ server: '*', namespace: '*' }],
        clusterResourceWhitelist: [{ group: '*', kind: '*' }],
      },
    },
  ];
  await cluster.kubectl([...apply, '-f', '-', '-f', join(source, 'manifests/base/config/argocd-cm.yaml')], {
    input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  });
}
