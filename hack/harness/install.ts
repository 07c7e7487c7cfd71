/**
 * Installs Antipode on a lab as a user would. It applies the chart in all three clusters, and stores a kubeconfig for
 * each region that uses the ServiceAccount's token and the region's link. The operator therefore runs with the chart's
 * RBAC permissions, not as an administrator.
 */

import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { kinds } from '../../src/api/v1alpha1/kinds.ts';
import { KEY_SECRET, keySecretData } from '../../src/domain/objects/point-format/recovery-key.ts';
import { provideBinaries } from '../lab/build/ensure.ts';
import type { Lab, LabCluster } from '../lab/types.ts';
import { applyDefinitions } from './definitions.ts';
import { TEST_KEY } from './test-key.ts';

const run = promisify(execFile);

export const OPERATOR_NAMESPACE = 'antipode-system';
const CHART = join(import.meta.dirname, '..', '..', 'charts', 'antipode');
type Part = 'operator' | 'observer' | 'source' | 'recovery';
const ACCOUNTS: Readonly<Record<Part, string>> = {
  operator: 'antipode',
  observer: 'antipode',
  source: 'antipode-region',
  recovery: 'antipode-region',
};

export interface Installation {
  /** Kubeconfig file of the operator's ServiceAccount in the objective cluster, through its link. */
  readonly kubeconfig: string;
}

export interface InstallOptions {
  /** Chart values for both regions, as `name=value`, e.g. `velero.enabled=true`. */
  readonly regionValues?: readonly string[];
}

/**
 * @param directory where to write the operator's kubeconfig
 * @throws when helm or kubectl fails, with their output
 */
export async function installAntipode(
  lab: Lab,
  directory: string,
  { regionValues = [] }: InstallOptions = {},
): Promise<Installation> {
  const helm = await helmProgram();
  const install = (cluster: LabCluster, part: Part) =>
    installPart(helm, cluster, part, part === 'operator' ? [] : regionValues);
  const [objective, source, recovery] = await Promise.all([
    install(lab.objective, 'operator'),
    install(lab.source, 'source'),
    install(lab.recovery, 'recovery'),
  ]);
  await Promise.all([
    putKey(lab),
    putKubeconfig(lab, lab.source.name, source),
    putKubeconfig(lab, lab.recovery.name, recovery),
  ]);
  const kubeconfig = join(directory, 'operator.kubeconfig');
  await writeFile(kubeconfig, objective, { mode: 0o600 });
  return { kubeconfig };
}

/**
 * Installs a single part of the chart in any cluster.
 * @param values chart values, as `name=value`
 * @returns a kubeconfig for the operator's ServiceAccount in that cluster, which connects through its link
 * @throws when helm or kubectl fails, with their output
 */
export async function installRegion(
  cluster: LabCluster,
  part: Part,
  values: readonly string[],
): Promise<string> {
  return installPart(await helmProgram(), cluster, part, values);
}

async function helmProgram(): Promise<string> {
  const progress = () => undefined;
  const deps = { environment: process.env, progress, monotonic: () => performance.now() };
  return provideBinaries(deps, ['helm']).path('helm');
}

/** Applies one part of the chart, and returns a kubeconfig for its ServiceAccount. */
async function installPart(
  helm: string,
  cluster: LabCluster,
  part: Part,
  more: readonly string[],
): Promise<string> {
  // The lab runs the operator as a local process, so its Deployment has no replicas.
  const values = [`part=${part}`, 'replicas=0', ...more].flatMap((value) => ['--set', value]);
  const rendered = await run(
    helm,
    ['template', 'antipode', CHART, '--namespace', OPERATOR_NAMESPACE, ...values],
    {
      maxBuffer: 64 * 1024 * 1024,
    },
  );
  const documents = [namespaceManifest(OPERATOR_NAMESPACE), ...rendered.stdout.split(SEPARATOR)];
  const definitions = documents.filter(isDefinition).join(SEPARATOR);
  const names = kinds.map(({ plural }) => `${plural}.antipode.dev`);
  if (definitions !== '') await applyDefinitions(cluster, definitions, names);
  const applied = await cluster.kubectl(
    ['apply', '--server-side', '--force-conflicts', '-oname', '-f', '-'],
    {
      input: documents.filter((document) => !isDefinition(document)).join(SEPARATOR),
    },
  );
  await pruneAdmissionPolicies(cluster, part, applied.split('\n'));
  return kubeconfigOf(cluster, OPERATOR_NAMESPACE, ACCOUNTS[part]);
}

/** Test files share a lab. As in a Helm upgrade, the policies that only earlier values rendered must stop denying requests. */
async function pruneAdmissionPolicies(
  cluster: LabCluster,
  part: Part,
  applied: readonly string[],
): Promise<void> {
  const selector = `app.kubernetes.io/instance=antipode,app.kubernetes.io/component=${part}`;
  const types = 'validatingadmissionpolicybindings,validatingadmissionpolicies';
  const installed = await cluster.kubectl(['get', types, '-l', selector, '-oname']);
  const stale = installed.split('\n').filter((name) => name !== '' && !applied.includes(name));
  if (stale.length > 0) await cluster.kubectl(['delete', ...stale]);
}

/** Returns a kubeconfig that uses a ServiceAccount's token, valid for a day, and connects through the cluster's link. */
export async function kubeconfigOf(cluster: LabCluster, namespace: string, account: string): Promise<string> {
  const create = ['-n', namespace, 'create', 'token', account, '--duration=24h'];
  const token = await cluster.kubectl(create);
  return cluster.linkedKubeconfig({ token: token.trim() });
}

const SEPARATOR = '\n---\n';
const isDefinition = (document: string): boolean => /^kind: CustomResourceDefinition$/m.test(document);

const namespaceManifest = (name: string): string =>
  `apiVersion: v1\nkind: Namespace\nmetadata: { name: ${name} }`;

/** A key that the operator creates is a gap until a user has saved it. */
async function putKey(lab: Lab): Promise<void> {
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: KEY_SECRET.name, namespace: OPERATOR_NAMESPACE },
    data: keySecretData({ keys: [TEST_KEY], trusted: new Set() }),
  };
  await lab.objective.kubectl(['apply', '--server-side', '--force-conflicts', '-f', '-'], {
    input: JSON.stringify(secret),
  });
}

/** Creates or replaces the Secret `<region>-kubeconfig` in the operator's namespace. */
export async function putKubeconfig(
  lab: Lab,
  region: string,
  kubeconfig: string,
  namespace = OPERATOR_NAMESPACE,
): Promise<void> {
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: `${region}-kubeconfig`, namespace },
    stringData: { kubeconfig },
  };
  await lab.objective.kubectl(['apply', '--server-side', '--force-conflicts', '-f', '-'], {
    input: JSON.stringify(secret),
  });
}

export const readClusterUidOf = (cluster: Pick<LabCluster, 'kubectl'>): Promise<string> =>
  cluster.kubectl(['get', 'namespace', 'kube-system', '-o', 'jsonpath={.metadata.uid}']);

/** Accepts a rebuilt cluster as the region. */
export async function acceptCluster(lab: Lab, region: string, uid: string): Promise<void> {
  const annotation = `antipode.dev/cluster-uid=${uid}`;
  await lab.objective.kubectl(['annotate', '--overwrite', 'regionhealth', region, annotation]);
}
