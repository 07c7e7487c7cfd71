/** Manages real Helm releases in all lab clusters, and runs the operator as a local process. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { kubeconfigOf, putKubeconfig } from '../../../hack/harness/install.ts';
import { type Operator, startOperator } from '../../../hack/harness/operator.ts';
import { freePort } from '../../../hack/harness/ports.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { kinds } from '../../../src/api/v1alpha1/kinds.ts';
import { MOVER_NAMESPACE } from '../../../src/domain/objects/own-names.ts';
import { deleteRecoveryPoints } from '../support/antipode.ts';
import { helm, RELEASE } from './helm.ts';

export const OPERATOR = `${RELEASE}-antipode`;
export const REGION = `${RELEASE}-antipode-region`;
export const CLAIM = 'recovery-points';
export const DEFINITIONS = kinds.map(({ plural }) => `${plural}.antipode.dev`).toSorted();

/** Runs helm against a cluster, by default in the namespace of these tests. */
export const helmOn = (cluster: LabCluster, args: readonly string[], namespace = RELEASE): Promise<string> =>
  helm([...args, '--namespace', namespace, '--kubeconfig', cluster.kubeconfig]);

/** Runs an action in every cluster, passing the Helm values for that cluster's release. */
export async function inEach(
  { objective, source, recovery }: Lab,
  act: (cluster: LabCluster, values: readonly string[]) => Promise<unknown>,
): Promise<void> {
  await Promise.all([
    act(objective, ['--set', `store.existingClaim=${CLAIM}`]),
    act(source, ['--set', 'part=source']),
    act(recovery, ['--set', 'part=recovery']),
  ]);
}

/** Creates the store's PVC in the operator's namespace. @returns the directory of its volume */
export async function provideClaim({ objective }: Lab): Promise<string> {
  const claim = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: CLAIM, namespace: RELEASE },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  };
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: RELEASE } };
  const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [namespace, claim] });
  await objective.kubectl(['apply', '-f', '-'], { input });
  const bound = ['wait', `pvc/${CLAIM}`, '--for=jsonpath={.status.phase}=Bound', '--timeout=120s'];
  await objective.kubectl(['-n', RELEASE, ...bound]);
  const named = ['get', 'pvc', CLAIM, '-o', 'jsonpath={.spec.volumeName}'];
  const volume = await objective.kubectl(['-n', RELEASE, ...named]);
  return objective.kubectl(['get', 'pv', volume, '-o', 'jsonpath={.spec.hostPath.path}']);
}

/** Creates the regions' kubeconfig Secrets for the operator, as the release notes describe. */
export async function connectRegions(lab: Lab): Promise<void> {
  for (const region of [lab.source, lab.recovery])
    await putKubeconfig(lab, region.name, await kubeconfigOf(region, RELEASE, REGION), RELEASE);
}

export interface RunningRelease {
  readonly operator: Operator;
  log(): Promise<string>;
  /** Stops the operator as if its Pod were deleted. */
  end(): Promise<void>;
}

/** Runs this checkout's operator with the release's ServiceAccount. */
export async function runRelease({ objective }: Lab, storeDir: string): Promise<RunningRelease> {
  const directory = await mkdtemp(join(tmpdir(), 'antipode-release-'));
  const kubeconfig = join(directory, 'operator.kubeconfig');
  await writeFile(kubeconfig, await kubeconfigOf(objective, RELEASE, OPERATOR), { mode: 0o600 });
  const logFile = join(directory, 'operator.log');
  const place = { namespace: RELEASE, storeDir, identity: RELEASE, port: await freePort() };
  const operator = await startOperator({ kubeconfig, logFile, ...place });
  return {
    operator,
    log: () => readFile(logFile, 'utf8'),
    async end() {
      await operator.stop();
      await rm(directory, { recursive: true });
    },
  };
}

/** Removes the releases and the CRDs, including CRDs that other tests installed without Helm. */
export async function removeReleases(lab: Lab): Promise<void> {
  const removed = ['--ignore-not-found', '--timeout=180s'];
  await inEach(lab, async (cluster) => {
    await helmOn(cluster, ['uninstall', RELEASE, '--ignore-not-found']);
    await cluster.kubectl(['delete', 'namespace', RELEASE, MOVER_NAMESPACE, ...removed]);
  });
  const defined = await lab.objective.kubectl([
    'get',
    'crd',
    ...DEFINITIONS,
    '--ignore-not-found',
    '-o',
    'name',
  ]);
  if (defined.includes('recoverypoints')) await deleteRecoveryPoints(lab.objective);
  await lab.objective.kubectl(['delete', 'crd', ...DEFINITIONS, ...removed]);
}
