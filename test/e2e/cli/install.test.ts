/** `install` and `uninstall` with real Helm, in a lab of their own, because they need empty clusters and delete the CRDs. */
import { execFile } from 'node:child_process';
import { cp, readdir, readFile, writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { applyTo } from '../../../hack/harness/csi-claims.ts';
import { kubeconfigOf, OPERATOR_NAMESPACE as namespace } from '../../../hack/harness/install.ts';
import { type Operator, startOperator } from '../../../hack/harness/operator.ts';
import { freePort } from '../../../hack/harness/ports.ts';
import { ensureS3, type LabS3 } from '../../../hack/harness/s3.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import { startLab } from '../../../hack/lab/lab.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { withDefault } from '../../../hack/release/chart.ts';
import { parseJson, textsAt } from '../../../src/api/fields.ts';
import { objectsIn } from '../../../src/cli/install/releases.ts';
import { ANTIPODE_VERSION } from '../../../src/system/version.ts';
import { CHART, helm, helmPath } from '../chart/helm.ts';
import { allContexts } from '../support/region-add.ts';

const CLI = join(import.meta.dirname, '../../../dist/cli/main.js');
const REGIONS = '--source eu-west --recovery eu-north';
const timeout = 900_000;
let lab: Lab;
let s3: LabS3;
let env: NodeJS.ProcessEnv;
let operator: Operator | undefined;

/** @param signal kills the command */
const dr = (args: string, signal?: AbortSignal) =>
  new Promise<{ code: unknown; stdout: string; stderr: string }>((resolve) => {
    const options = { env, cwd: lab.directory, signal, killSignal: 'SIGKILL', maxBuffer: 2 ** 26 } as const;
    execFile(process.execPath, [CLI, ...args.split(' ')], options, (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, stdout, stderr }),
    );
  });
async function succeeds(args: string): Promise<string> {
  const { code, stdout, stderr } = await dr(args);
  if (code !== 0) throw new Error(`${args} failed:\n${stdout}${stderr}`);
  return stdout;
}
const install = () =>
  `install ${REGIONS} --store s3://points --endpoint ${s3.endpoint} --region ${s3.region} --image antipode`;
const kubectl = (cluster: LabCluster, args: string) => cluster.kubectl(args.split(' '));
const helmIn = ({ kubeconfig }: LabCluster, ...args: string[]) =>
  helm([...args, '-n', namespace, '--kubeconfig', kubeconfig]);
const everywhere = async (args: string) =>
  (
    await Promise.all([lab.objective, lab.source, lab.recovery].map((cluster) => kubectl(cluster, args)))
  ).join('');
const key = () =>
  kubectl(lab.objective, `-n ${namespace} get secret/antipode-recovery-key -o jsonpath={.data.key}`);
const exists = (cluster: LabCluster, what: string) =>
  waitFor(
    { what, seconds: 400, every: 2000 },
    async () => (await kubectl(cluster, `get ${what} -o name`)) || undefined,
  );
const stored = async () =>
  (await readdir(join(s3.directory, 'points'), { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));

/** The lab only simulates the Deployment's Pod, so this runs its program. */
async function runOperator(): Promise<void> {
  await exists(lab.objective, `-n ${namespace} deployments`);
  const kubeconfig = join(lab.directory, 'operator.kubeconfig');
  await writeFile(kubeconfig, await kubeconfigOf(lab.objective, namespace, 'antipode'));
  const [storeDir, logFile] = [join(lab.directory, 'store'), join(lab.directory, 'operator.log')];
  const args = await kubectl(
    lab.objective,
    `-n ${namespace} get deployment/antipode -o jsonpath={..containers[0].args}`,
  );
  operator = await startOperator({
    flags: textsAt(parseJson(args)).filter((flag) => /^--(store|administrators)=/.test(flag)),
    kubeconfig,
    namespace,
    storeDir,
    logFile,
    identity: 'one',
    port: await freePort(),
  });
}

beforeAll(async () => {
  lab = await startLab();
  s3 = await ensureS3(lab);
  await s3.makeBucket('points');
  env = {
    KUBECONFIG: await allContexts(lab),
    PATH: [dirname(await helmPath()), process.env['PATH']].join(delimiter),
    HOME: lab.directory,
    AWS_ACCESS_KEY_ID: s3.accessKeyId,
    AWS_SECRET_ACCESS_KEY: s3.secretAccessKey,
  };
  await kubectl(lab.source, 'create namespace shop');
  await kubectl(lab.source, 'create clusterrolebinding on-call --clusterrole=view --group=on-call');
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
  const metadata = { namespace: 'shop', name: 'data' };
  await exists(lab.source, '-n shop serviceaccounts');
  await applyTo(lab.source, [
    {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata,
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
    },
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata,
      spec: { containers: [{ name: 'bind', image: 'none' }], volumes },
    },
  ]);
  await kubectl(lab.source, '-n shop wait --for=jsonpath={.status.phase}=Bound --timeout=2m pvc/data');
  await kubectl(lab.source, '-n shop delete pod data');
  await kubectl(lab.source, '-n shop create deployment web --image=web');
}, ADD_ON_TIMEOUT_MS);
afterAll(async () => {
  await operator?.stop();
  await lab?.stop();
});

test.each([
  ['a wrong bucket', '--yes --store s3://pionts', /pionts.*--store/],
  ['missing permissions', '--yes --as alice', /create namespaces.*cluster-admin/],
  ['the same cluster twice', '--yes --recovery north=eu-west', /--recovery eu-west and --source eu-west/],
  ['an image that cannot be pulled', '--yes --image localhost:1/antipode', /localhost:1\/antipode.*--image/],
  ['no confirmation', '--no-policy', /--yes/],
])('%s gets one message with the fix, and nothing is installed', { timeout }, async (_, flags, message) => {
  const { code, stderr } = await dr(`${install()} ${flags}`);

  expect(stderr.match(/^antipode: .*/gm)).toEqual([expect.stringMatching(message)]);
  expect(code).toBe(1);
  expect(await everywhere(`-n ${namespace} get secrets,pods -o name`)).toBe('');
});

test('--print has the manifests for two clusters, and no credentials', { timeout }, async () => {
  const text = await succeeds(`${install()} --objective eu-north --print`);

  const names = objectsIn(text).map(({ kind, metadata }) => `${kind}/${metadata.name}`);
  expect(names).toEqual(
    expect.arrayContaining([
      'Deployment/antipode-operator',
      'ClusterRole/antipode-source',
      'ClusterRole/antipode-recovery',
      'RegionHealth/eu-west',
      'DRPolicy/eu-west',
    ]),
  );
  const secrets = objectsIn(text).filter(({ kind }) => kind === 'Secret');
  expect(secrets.flatMap((secret) => secret['data'] ?? secret['stringData'] ?? [])).toEqual([]);
  expect(text).not.toContain(s3.secretAccessKey);
});

test('after an interruption, the same command finishes and leaves no test volume', { timeout }, async () => {
  const kill = new AbortController();
  const first = dr(`${install()} --yes`, kill.signal);
  await Promise.race([first, runOperator().then(() => exists(lab.objective, '-n dr recoverypoints'))]);
  kill.abort();
  expect(await first).toEqual({
    code: 'ABORT_ERR',
    stdout: expect.stringContaining('cluster admin'),
    stderr: expect.any(String),
  });
  const before = await key();
  const revisions = (selector: string) => `-n ${namespace} secrets -l ${selector}`;
  await exists(lab.recovery, revisions('version=1,antipode.dev/installed-revision=1'));
  await leavePending(lab.recovery);
  // Somebody else's Helm may still be running, so only its own revision is replaced.
  expect((await dr(`${install()} --yes`)).stderr).toContain('delete secret sh.helm.release.v1.antipode.v2');
  await exists(lab.recovery, revisions('status=pending-upgrade'));
  await kubectl(
    lab.recovery,
    `label --overwrite ${revisions('version=2')} antipode.dev/installed-revision=2`,
  );

  await succeeds(`${install()} --yes`);

  expect(await key()).toBe(before);
  expect(await kubectl(lab.objective, '-n dr get drs -o jsonpath={.items[*].status.phase}')).toBe(
    'Protected Protected',
  );
  expect(await everywhere('get ns,pvc,secrets,configmaps -A -o name')).not.toContain('antipode-check');
  expect((await stored()).filter((path) => path.includes('antipode-check'))).toEqual([]);
});

/** Kills Helm during an upgrade, which waits for a PVC that is never bound. */
async function leavePending(cluster: LabCluster): Promise<void> {
  const chart = join(lab.directory, 'stuck');
  await cp(CHART, chart, { recursive: true });
  const spec = {
    storageClassName: 'none',
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '1Gi' } },
  };
  await writeFile(
    join(chart, 'templates/stuck.yaml'),
    JSON.stringify({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'stuck' }, spec }),
  );
  const args = ['upgrade', 'antipode', chart, '--wait', '-n', namespace, '--kube-context', cluster.name];
  const child = execFile(await helmPath(), args, { env });
  await exists(cluster, `-n ${namespace} secrets -l status=pending-upgrade`).finally(() =>
    child.kill('SIGKILL'),
  );
}

test("an upgrade keeps the user's values and the image repository of a packaged chart", {
  timeout,
}, async () => {
  const chart = join(lab.directory, 'earlier');
  await cp(CHART, chart, { recursive: true });
  const defaults = join(chart, 'values.yaml');
  await writeFile(defaults, withDefault(await readFile(defaults, 'utf8'), 'repository', 'mirror/antipode'));
  await helm(['package', chart, '--version=0.5.0', '--app-version=0.5.0', '--destination', lab.directory]);
  await helmIn(
    lab.source,
    'upgrade',
    'antipode',
    join(lab.directory, 'antipode-0.5.0.tgz'),
    '--set=part=source,bothWays=true,mover.enabled=true,mover.maxPods=7',
  );

  await succeeds(`install ${REGIONS} --yes --no-volume-check --set source:hooks.enabled=true`);

  expect(JSON.parse(await helmIn(lab.source, 'get', 'values', 'antipode', '-o=json'))).toEqual({
    part: 'source',
    bothWays: true,
    mover: { enabled: true, maxPods: 7 },
    hooks: { enabled: true },
    image: { repository: 'mirror/antipode' },
  });
  expect(await kubectl(lab.source, '-n antipode-data get cm/antipode-mover -o jsonpath={.data.image}')).toBe(
    `mirror/antipode:${ANTIPODE_VERSION}`,
  );
});

test('uninstall keeps the data, the key and the fence', { timeout }, async () => {
  await succeeds('region test eu-west -n dr');
  await succeeds('switchover shop -n dr --yes');
  await kubectl(lab.objective, '-n dr wait --for=condition=Fenced --timeout=3m drs/shop');
  await exists(lab.source, '-n antipode-data pvc -l antipode.dev/volume-purpose=staging');
  await operator?.stop();
  const [keyBefore, points] = [
    await key(),
    (await stored()).filter((path) => path.includes('/antipode/points/')),
  ];
  expect(await dr('uninstall --source eu-west --yes')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('eu-north'),
  });

  await succeeds(`uninstall ${REGIONS} --yes`);

  expect(await everywhere('get crd,clusterroles,deployments,leases -A -o name')).not.toContain('antipode');
  expect(await everywhere(`-n ${namespace} get secrets -o name`)).not.toMatch(/helm|token|kubeconfig/);
  expect(await key()).toBe(keyBefore);
  expect(await stored()).toEqual(expect.arrayContaining(points));
  expect(await kubectl(lab.source, '-n antipode-data get pvc -o name')).not.toBe('');
  await expect(kubectl(lab.source, '-n shop run web --image=web')).rejects.toThrow('antipode-gate.dr.shop');
  await succeeds(`${install()} --dry-run`);
});

test('a second uninstall removes them on request, but not the application', { timeout }, async () => {
  await succeeds(`uninstall ${REGIONS} --yes --delete-data --remove-fences`);

  expect(await everywhere(`-n ${namespace} get secrets,validatingadmissionpolicies -o name`)).toBe('');
  expect(await everywhere('get ns -o name')).not.toContain('antipode-data');
  expect(await kubectl(lab.recovery, '-n shop get pvc/data -o jsonpath={.status.phase}')).toBe('Bound');
  expect(await dr(`${install()} --yes --key new.key`)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('--key'),
  });
});
