/**
 * Tests the CLI as users install it, from the npm tarball into its own directory. It runs against a real objective
 * cluster and source region, with the operator running.
 */
import { execFile } from 'node:child_process';
import { mkdtemp, readdir, readFile, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { dump } from 'js-yaml';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { OPERATOR_NAMESPACE } from '../../../hack/harness/install.ts';
import { deployShop, loadShop, type Shop } from '../../../hack/harness/shop.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import type { Fields } from '../../../src/api/fields.ts';
import { REPORT_KEY_SECRET } from '../../../src/controllers/dr-execution/report/report-key.ts';
import { getLab } from '../lab.ts';
import {
  type Antipode,
  aNamespace,
  apply,
  aScenario,
  installOn,
  untilScenario,
} from '../support/antipode.ts';

const NAMESPACE = 'cli-test';
const KEY = { namespace: NAMESPACE, name: 'shop' };
const ROOT = join(import.meta.dirname, '..', '..', '..');
let lab: Lab;
let antipode: Antipode;
let shop: Shop;
let directory: string;

beforeAll(async () => {
  lab = await getLab();
  directory = await mkdtemp(join(tmpdir(), 'antipode-'));
  await installPackage();
  antipode = await installOn(lab);
  shop = await loadShop('cli-shop');
  await deployShop(lab.source, shop);
  const [front] = shop.namespaces;
  const scenario = aScenario(lab, { ...KEY, namespaces: [front] });
  await apply(lab.objective, [aNamespace(NAMESPACE), scenario]);
  await untilScenario(lab, antipode, KEY, 'is protected', ({ recoveryPoint }) => recoveryPoint !== undefined);
  await writeFile(join(directory, 'admin.kubeconfig'), await lab.objective.linkedKubeconfig(), {
    mode: 0o600,
  });
});

afterAll(async () => {
  await antipode?.remove();
  await lab.source.kubectl(['delete', 'namespace', ...shop.namespaces, '--wait=false']);
  await lab.objective.kubectl(['delete', 'namespace', NAMESPACE, '--wait=false']);
  await rm(directory, { recursive: true, force: true });
});

/** The package has no dependencies, so the installation needs no registry. */
async function installPackage(): Promise<void> {
  const run = promisify(execFile);
  await run('npm', ['pack', '--pack-destination', directory], { cwd: ROOT });
  const [packed = ''] = (await readdir(directory)).filter((name) => name.endsWith('.tgz'));
  await writeFile(join(directory, 'package.json'), '{}');
  await run('npm', ['install', '--offline', '--no-audit', '--no-fund', packed], { cwd: directory });
}

/** Returns the path of one of the package's executables. */
const installed = (name: string): string => join(directory, 'node_modules', '.bin', name);

interface Ended {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

function cli(...args: readonly string[]): Promise<Ended> {
  // `doctor` checks the whole installation, so it takes no namespace.
  const namespace = args[0] === 'doctor' ? [] : ['-n', NAMESPACE];
  return runInstalled([...args, '--kubeconfig', join(directory, 'admin.kubeconfig'), ...namespace]);
}

function runInstalled(args: readonly string[]): Promise<Ended> {
  return new Promise((resolve) => {
    execFile(installed('antipode'), args, (error, stdout, stderr) => {
      resolve({ code: typeof error?.code === 'number' ? error.code : 0, stdout, stderr });
    });
  });
}

async function planOf(spec: Fields, ...args: readonly string[]): Promise<Ended> {
  const file = join(directory, 'new.yaml');
  await writeFile(file, dump(aScenario(lab, { ...KEY, namespaces: [...shop.namespaces], spec })));
  return cli('plan', '-f', file, ...args);
}

/** Lists the generations of the objects in the objective cluster and the source that a command could have changed. */
async function resourceVersions(): Promise<string> {
  const format = [
    '-o',
    'jsonpath={range .items[*]}{.kind}/{.metadata.name} {.metadata.generation}{"\\n"}{end}',
  ];
  const scenarios = await lab.objective.kubectl(['get', 'drs,rh', '-A', ...format]);
  const [front] = shop.namespaces;
  // `all` would expand from kubectl's discovery cache, which can still list CRDs that another test has deleted.
  const kinds = 'deploy,sts,ds,rs,rc,jobs,cronjobs,hpa,pods,svc,cm,secret';
  return scenarios + (await lab.source.kubectl(['-n', front, 'get', kinds, ...format]));
}

describe('antipode status, points and doctor', () => {
  test('show the scenarios, the recovery points and the health of the installation', async () => {
    const status = await cli('status', '-o', 'json');
    const points = await cli('points', 'shop');
    const doctor = await cli('doctor');

    expect(JSON.parse(status.stdout)).toMatchObject({ scenarios: [{ name: 'shop' }] });
    expect(points).toMatchObject({ code: 0, stdout: expect.stringContaining(`${NAMESPACE}-shop-`) });
    expect(doctor.stdout).toMatch(/^ok +operator: e2e is the leader$/m);
    expect(doctor.stdout).toMatch(/^ok +clocks: the local clock matches that of the API server$/m);
    expect(doctor.stdout).toMatch(/^ok +definitions: /m);
  });
});

describe('antipode graph', () => {
  test('shows the graph that the operator published, with the evidence', async () => {
    const { code, stdout, stderr } = await waitFor(
      { what: 'the published graph', seconds: 120 },
      async () => {
        const ended = await cli('graph', 'shop');
        // The missing dependencies are known only after the recovery region has been checked.
        return ended.code === 0 && ended.stderr !== '' ? ended : undefined;
      },
    );

    expect(code).toBe(0);
    // The scenario protects only the front end, so its references to the other namespace are reported as notes.
    expect(stderr).toMatch(
      /^note: Service\/cli-shop-data\/db: referenced by Deployment.apps\/cli-shop\/cart .*cli-shop-data is not protected/m,
    );
    expect(stdout).toContain('needs Namespace/cli-shop (wave 1), its namespace');
    expect(stdout).toMatch(/Deployment\/cli-shop\/\S+ spec\.templ\S+ \(\S+\)/);
    for (const value of shop.secretValues) expect(stdout).not.toContain(value);
  });

  test('is owned by its scenario, and is not rewritten while nothing changes', async () => {
    const read = ['-n', NAMESPACE, 'get', 'configmap', 'antipode-graph-shop', '-o'];
    const version = () => lab.objective.kubectl([...read, 'jsonpath={.metadata.resourceVersion}']);
    const before = await version();
    const { recoveryPoint } = await untilScenario(lab, antipode, KEY, 'has a point', () => true);

    await untilScenario(
      lab,
      antipode,
      KEY,
      'has a newer point',
      (status) => JSON.stringify(status['recoveryPoint']) !== JSON.stringify(recoveryPoint),
    );

    expect(await version()).toBe(before);
    expect(await lab.objective.kubectl([...read, 'jsonpath={.metadata.ownerReferences[0].name}'])).toBe(
      'shop',
    );
  });

  test('exits with 1 and reports a scenario that does not exist', async () => {
    expect(await cli('graph', 'nothing')).toMatchObject({
      code: 1,
      stdout: '',
      stderr: expect.stringContaining('no DRScenario cli-test/nothing'),
    });
  });
});

test('the help calls the program `kubectl dr` when it runs as a kubectl plugin', async () => {
  const { stdout } = await promisify(execFile)(installed('kubectl-dr'), ['graph', '--help']);

  expect(stdout).toContain('Usage: kubectl dr graph');
});

test('completion runs no command if it is started without a link, as on Windows', async () => {
  const file = await realpath(installed('kubectl_complete-dr'));

  const { stdout } = await promisify(execFile)(process.execPath, [file, 'fail']);

  expect(stdout).toMatch(/^failover\b/m);
});

describe('antipode plan', () => {
  test('shows what the second namespace would add, and changes nothing', async () => {
    const before = await resourceVersions();

    const { code, stdout, stderr } = await planOf({});

    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(stdout).toMatch(/^ {2}\+ StatefulSet\/cli-shop-data\/db /m);
    expect(stdout).toMatch(/^ {2}RTO 2m: predicted/m);
    expect(await resourceVersions()).toBe(before);
  });

  test('reports why the API server rejects a spec', async () => {
    const { code, stderr } = await planOf({ recovery: { region: lab.source.name } });

    expect(code).toBe(1);
    expect(stderr).toContain('a region cannot recover itself');
  });

  test('reports that the effect on objects is unknown when the region kubeconfigs cannot be read', async () => {
    const { code, stdout, stderr } = await planOf({}, '--operator-namespace', 'somewhere-else');

    expect(code).toBe(0);
    expect(stdout).toContain('resources.namespaces  + cli-shop-data');
    expect(stderr).toContain('the source cannot be read from here');
  });
});

describe('antipode report', () => {
  test("--download saves a report that verifies with the operator's public key", async () => {
    // A Failback is refused in the primary region, so it gets a signed report without changing either region.
    const name = 'needless-failback';
    await apply(lab.objective, [
      {
        apiVersion: 'antipode.dev/v1alpha1',
        kind: 'DRExecution',
        metadata: { namespace: NAMESPACE, name },
        spec: { scenario: KEY.name, kind: 'Failback' },
      },
    ]);
    const isWritten = '--for=jsonpath={.status.evidence.state}=Written';
    await lab.objective.kubectl(['-n', NAMESPACE, 'wait', `drx/${name}`, isWritten, '--timeout=120s']);
    const getSecret = ['-n', OPERATOR_NAMESPACE, 'get', 'secret', REPORT_KEY_SECRET];
    const publicKey = await lab.objective.kubectl([...getSecret, '-o', 'jsonpath={.data.public\\.pem}']);
    const keyFile = join(directory, 'public.pem');
    await writeFile(keyFile, Buffer.from(publicKey, 'base64'));
    const reportFile = join(directory, `${name}.json`);

    const downloaded = await cli('report', name, '--download', directory);
    const verified = await runInstalled(['report', 'verify', reportFile, '--key', keyFile]);

    expect(downloaded).toMatchObject({ code: 0, stdout: expect.stringContaining(`Saved ${reportFile}`) });
    expect(await readFile(join(directory, `${name}.html`), 'utf8')).toContain(name);
    expect(verified).toMatchObject({ code: 0, stdout: expect.stringMatching(/^Genuine: /m) });
    expect(verified.stdout).toContain(`${NAMESPACE}/${name}`);
  });
});
