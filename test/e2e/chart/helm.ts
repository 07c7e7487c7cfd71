/** Runs helm on the chart for the chart tests. */
import { execFile } from 'node:child_process';
import path from 'node:path';
import { promisify } from 'node:util';
import { provideBinaries } from '../../../hack/lab/build/ensure.ts';
import type { LabCluster } from '../../../hack/lab/types.ts';

export const CHART = path.join(import.meta.dirname, '../../../charts/antipode');
/** The name and namespace of the Helm releases in these tests. No other tests use it. */
export const RELEASE = 'chart-test';

const run = promisify(execFile);
const binaries = provideBinaries(
  {
    environment: process.env,
    progress: (line) => console.log(line),
    monotonic: () => performance.now(),
  },
  ['helm', 'kubectl'],
);

export const kubectlPath = (): Promise<string> => binaries.path('kubectl');
export const helmPath = (): Promise<string> => binaries.path('helm');

/** @throws Error with helm's error output if it exits non-zero */
export async function helm(args: readonly string[]): Promise<string> {
  const { stdout } = await run(await binaries.path('helm'), args, { maxBuffer: 16 * 1024 * 1024 });
  return stdout;
}

/** Renders the chart's manifests with the given `key=value` values. */
export function render(values: readonly string[]): Promise<string> {
  return helm(['template', RELEASE, CHART, '--namespace', RELEASE, ...set(values)]);
}

/** Returns the notes that `helm install` prints for the given values. */
export async function notes(values: readonly string[]): Promise<string> {
  const args = ['install', RELEASE, CHART, '--namespace', RELEASE, '--dry-run=client', ...set(values)];
  const output = await helm(args);
  return output.slice(output.indexOf('NOTES:'));
}

/** Applies a rendered chart to its namespace, which enforces the restricted Pod Security Standard. */
export async function install(cluster: LabCluster, manifests: string): Promise<void> {
  const namespace = {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: RELEASE, labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } },
  };
  await cluster.kubectl(['apply', '-f', '-'], { input: JSON.stringify(namespace) });
  await cluster.kubectl(['apply', '--server-side', '--force-conflicts', '-f', '-'], { input: manifests });
}

/** Removes what {@link install} applied, but no namespace, as Helm would; give it manifests without the CRDs. */
export async function remove(cluster: LabCluster, manifests: string): Promise<void> {
  const documents = manifests.split('\n---').filter((one) => !/^kind: Namespace$/m.test(one));
  await cluster.kubectl(['delete', '--ignore-not-found', '-f', '-'], { input: documents.join('\n---') });
}

/** Removes the manifests and the namespace. */
export async function uninstall(cluster: LabCluster, manifests: string): Promise<void> {
  await remove(cluster, manifests);
  await cluster.kubectl(['delete', 'namespace', RELEASE, '--ignore-not-found', '--wait=false']);
}

function set(values: readonly string[]): readonly string[] {
  return values.flatMap((value) => ['--set', value]);
}
