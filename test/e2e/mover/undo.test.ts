/** A team finds the last good point, reads from it, restores its PVCs in place and undoes that, also under faults. */
import { execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { textAt } from '../../../src/api/fields.ts';
import { API_VERSION } from '../../../src/api/v1alpha1/common.ts';
import { expandSections, openBrowser, openPage, problemsOnAllScreens, SIZES } from '../../console/browser.ts';
import { getLab } from '../lab.ts';
import { objectsIn } from '../moves/support.ts';
import { setAccess } from '../support/access.ts';
import { apply, conditionIn } from '../support/antipode.ts';
import { anApp, type MoverWorld, moverWorld, pathOf } from './support.ts';

const APP = 'undo';
const PVCS = ['files', 'index'];
const [SCAN, ODD_NAME] = [randomBytes(3_000_000), '--März $(x) [1].pdf'];
const CLI = join(import.meta.dirname, '../../../dist/cli/main.js');
const SOON = { timeout: 90_000, interval: 500 };
const cwd = mkdtempSync(join(tmpdir(), 'antipode-undo-'));
let lab: Lab;
let world: MoverWorld;

async function dr(...args: string[]) {
  const all = [CLI, ...args, '-n', world.key.namespace, '--kubeconfig', lab.objective.kubeconfig];
  return (await promisify(execFile)(process.execPath, all, { cwd })).stdout;
}
const inSource = (...args: string[]) => lab.source.kubectl(['-n', APP, ...args]);
const fileOf = async (pvc: string) => join(await pathOf(lab.source, APP, pvc), 'state');
const states = () => Promise.all(PVCS.map(async (pvc) => readFileSync(await fileOf(pvc), 'utf8')));
const claims = () => PVCS.map((name) => aClaim({ namespace: APP, name }, { storageClass: 'standard' }));
const begin = async (...args: string[]): Promise<string> =>
  JSON.parse(await dr(...args, '--no-wait', '-o', 'json')).execution.name;
const restore = () =>
  begin('restore', APP, ...PVCS.map((pvc) => `pvc/${APP}/${pvc}`), '--point', 'good', '--in-place', '--yes');
const untilStep = (name: string, kind: string) =>
  world.untilExecution(name, ({ steps = [] }) =>
    steps.some((step) => step.kind === kind && step.phase !== 'Pending'),
  );
const ended = (name: string) => world.untilExecution(name, ({ finishedAt }) => finishedAt !== undefined);

async function write(state: string) {
  for (const pvc of PVCS) writeFileSync(await fileOf(pvc), state);
  const metadata = { namespace: APP, name: 'settings' };
  await apply(lab.source, [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { state } },
    { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { password: `secret-${state}` } },
  ]);
}

async function expectRunningWith(state: string) {
  const leftovers = () =>
    lab.source.kubectl(['-n', 'antipode-data', 'get', 'cm,validatingadmissionpolicy', '-o', 'name']);
  await expect.poll(leftovers, SOON).not.toContain('antipode-restore-');
  await inSource('rollout', 'status', 'deploy/web', '--timeout=60s');
  expect(await states()).toEqual([state, state]);
}

/** Starts a restore that swaps one PVC and cannot delete the other. */
async function halfSwapped() {
  const finalizers = (list: string[]) =>
    inSource('patch', 'pvc/index', '--type=merge', '-p', JSON.stringify({ metadata: { finalizers: list } }));
  const volume = () => inSource('get', 'pvc/files', '-o', 'jsonpath={.spec.volumeName}');
  const before = await volume();
  await finalizers(['kubernetes.io/test']);
  const name = await restore();
  await expect.poll(volume, SOON).not.toBe(before);
  return { name, unblock: () => finalizers([]) };
}

beforeAll(async () => {
  lab = await getLab();
  vi.stubEnv('PATH', `${dirname((await addOnPrograms(['restic']))('restic'))}:${process.env['PATH']}`);
  world = await moverWorld(lab, APP, ['bothWays=true', 'recovery.tests=true'], true, true);
  await apply(lab.source, [...claims(), anApp(APP, 'web', PVCS)]);
  await write('good');
  const scans = join(await pathOf(lab.source, APP, 'files'), 'scans');
  mkdirSync(scans);
  writeFileSync(join(scans, ODD_NAME), SCAN);
  await world.protect(
    { mover: { prefill: false } },
    { objectives: { rpo: '24h', rto: '10m' }, verification: { withoutIsolation: true } },
  );
  await world.untilProtectedIn(lab.source);
  await dr('capture', APP, '--name', 'good', '--keep');
  await write('bad');
  await dr('capture', APP, '--name', 'bad', '--keep');
}, ADD_ON_TIMEOUT_MS);
afterAll(async () => {
  vi.unstubAllEnvs();
  rmSync(cwd, { recursive: true });
  await world?.end();
});

test.each([[[]], [['--to-point', 'bad']]])(
  'a diff shows the changes without Secret values: %j',
  async (to) => {
    const diff = await dr('diff', APP, '--point', 'good', ...to);

    expect(diff.match(/^\w+ \S+/gm)).toEqual([
      `changed ConfigMap/${APP}/settings`,
      `changed Secret/${APP}/settings`,
    ]);
    expect(diff).toMatch(/- +state: good\n +\+ +state: bad/);
    expect(diff).not.toContain(btoa('secret'));
  },
);

test('files are listed and downloaded, and no file is overwritten', async () => {
  const download = () => dr('download', APP, `${APP}/files`, `scans/${ODD_NAME}`, '--point', 'good');

  const { files } = JSON.parse(await dr('files', APP, `${APP}/files`, 'scans/', '-o', 'json'));
  await download();

  expect(files).toMatchObject([{ path: `/scans/${ODD_NAME}`, size: SCAN.length }]);
  expect(readFileSync(join(cwd, ODD_NAME)).equals(SCAN)).toBe(true);
  await expect(download()).rejects.toThrow('EEXIST');
});

test('a folder is saved as a tar archive, also without a final slash', async () => {
  await dr('download', APP, `${APP}/files`, 'scans', '--point', 'good');

  expect(readFileSync(join(cwd, 'scans.tar')).includes(SCAN)).toBe(true);
  rmSync(join(cwd, 'scans.tar'));
});

test.each(['files', 'download'])('%s fails for a path that is not there', async (command) => {
  await expect(dr(command, APP, `${APP}/files`, 'absent')).rejects.toThrow(/cannot deliver.*\/absent/);
  expect(existsSync(join(cwd, 'absent'))).toBe(false);
});

test('reading needs the right to restore', async () => {
  const rule = { scenariosIn: [world.key.namespace], namespaces: [APP] };
  await setAccess(lab, [rule]);

  await expect(dr('download', APP, `${APP}/files`, 'state')).rejects.toThrow('spec.access');
  expect(await dr('diff', APP, '--point', 'good', '--to-point', 'bad')).not.toContain('settings');

  await setAccess(lab, [{ ...rule, into: [APP] }]);
  await world.until('access', (status) => conditionIn(status, 'Accepted')?.status === 'True');
});

test('a PVC is restored beside the original, but never over another', async () => {
  const copy = (to: string) => dr('restore', APP, `pvc/${APP}/files`, '--point', 'good', '--copy-to', to);

  await copy('old');
  await expect(copy('index')).rejects.toThrow('already exists');

  expect(readFileSync(await fileOf('old'), 'utf8')).toBe('good');
  await expectRunningWith('bad');
});

test('a manifest can name its point by time', async () => {
  const recoveryPoint = await world.kubectl('get', 'drx/good', '-o', 'jsonpath={.status.finishedAt}');
  const spec = { scenario: APP, kind: 'Restore', recoveryPoint, objects: [`ConfigMap/${APP}/settings`] };

  await apply(lab.objective, [
    { apiVersion: API_VERSION, kind: 'DRExecution', metadata: { ...world.key, name: 'by-time' }, spec },
  ]);

  await ended('by-time');
  expect(await inSource('get', 'cm/settings', '-o', 'jsonpath={.data.state}')).toBe('good');
});

test('the console browses a point, downloads a file and previews a restore', async ({ onTestFinished }) => {
  const server = spawn(process.execPath, [
    CLI,
    'console',
    '--no-open',
    '--kubeconfig',
    lab.objective.kubeconfig,
  ]);
  const browser = await openBrowser();
  onTestFinished(() => browser.close().finally(() => server.kill()));
  const [url = ''] = /http:\S+/.exec(String(await once(server.stdout, 'data'))) ?? [];
  const { page } = await openPage(browser, url, { ...SIZES[0], theme: 'light' });
  await page.goto(`${new URL(url).origin}/#/scenario/${world.key.namespace}/${APP}`);
  await page.locator('#points').waitFor();
  await expandSections(page);
  const downloading = page.waitForEvent('download');

  for (const name of ['Browse or restore', `Browse ${APP}/files`, 'scans/', ODD_NAME])
    await page.getByRole('button', { name }).first().click();

  expect(readFileSync(await (await downloading).path()).equals(SCAN)).toBe(true);
  expect(await problemsOnAllScreens(page, 'point')).toEqual([]);
  await page.getByRole('checkbox', { name: `${APP}/files` }).check();
  await page.getByRole('button', { name: 'Restore in place' }).click();
  await page.getByRole('button', { name: 'Replace the data' }).waitFor();
});

test('damaged data is not downloaded, and stops no Pod', async ({ onTestFinished }) => {
  const folder = join(world.s3.directory, APP, 'antipode/volumes');
  const pack = join(
    folder,
    readdirSync(folder, { recursive: true })
      .map(String)
      .find((file) => statSync(join(folder, file)).size > SCAN.length / 3) ?? '',
  );
  const intact = readFileSync(pack);
  onTestFinished(() => writeFileSync(pack, intact));
  writeFileSync(pack, Buffer.from(intact).fill(0, intact.length - 9000, intact.length - 8000));

  await expect(dr('download', APP, `${APP}/files`, 'scans/')).rejects.toThrow('restic failed');
  const { phase, steps } = await ended(await restore());

  expect(existsSync(join(cwd, 'scans.tar'))).toBe(false);
  expect([phase, steps?.find(({ kind }) => kind === 'Stop')?.phase]).toEqual(['Failed', 'Skipped']);
  await expectRunningWith('bad');
});

test('a copy of the application stays until its execution is deleted', async () => {
  const name = await begin('test', APP, '--point', 'good', '--keep-for', '1h');
  const copy = `drill-${(await ended(name)).plan?.drill?.id}-${APP}`;
  await world.antipode.killAndRestart();
  await dr('diff', APP);

  expect(await lab.recovery.kubectl(['get', 'ns', copy, '-o', 'jsonpath={.status.phase}'])).toBe('Active');
  expect(readFileSync(join(await pathOf(lab.recovery, copy, 'files'), 'state'), 'utf8')).toBe('good');
  await world.kubectl('delete', 'drx', name);
  await expect.poll(() => lab.recovery.kubectl(['get', 'ns']), SOON).not.toContain(copy);
});

test('a restore and its undo survive a kill at every step and a deployer that applies constantly', async () => {
  const stop = new AbortController();
  const deployer = (async () => {
    while (!stop.signal.aborted) await apply(lab.source, [...claims(), anApp(APP, 'web', PVCS)]);
  })();
  const survive = async (name: string) => {
    for (const kind of ['Fill', 'Stop', 'Swap', 'Start']) {
      await untilStep(name, kind);
      await world.antipode.killAndRestart();
    }
    const { phase, message } = await ended(name);
    expect(phase, message).toBe('Succeeded');
  };
  await write('never captured');

  const name = await restore();
  await survive(name).finally(() => stop.abort());
  await deployer;
  await expectRunningWith('good');
  await dr('capture', APP);
  const { vanished, volumes } = await world.until('a status', () => true);
  expect(vanished?.point).toBeUndefined();
  expect(volumes).toHaveLength(2);

  await survive(await begin('undo', name, '--yes'));
  await expectRunningWith('never captured');
  await expect(dr('undo', name, '--yes')).rejects.toThrow('undone already');
}, 400_000);

test.each(['cancelled', 'deleted'])(
  'a restore that is %s halfway through the swap is rolled back',
  async (how) => {
    await write(how);
    const { name, unblock } = await halfSwapped();

    await (how === 'deleted' ? world.kubectl('delete', 'drx', name) : dr('cancel', name));
    await unblock();

    await expectRunningWith(how);
  },
);

test('replaced volumes stay until they are released, and no other is left over', async () => {
  const volumes = async () =>
    (await objectsIn(lab.source, 'pv', [APP]))
      .filter((volume) => textAt(volume, 'spec', 'claimRef', 'namespace') === APP)
      .map(
        (volume) =>
          `${textAt(volume, 'status', 'phase')} ${textAt(volume, 'spec', 'persistentVolumeReclaimPolicy')}`,
      );
  await inSource(
    'annotate',
    'pv',
    '-l',
    'antipode.dev/replaced-by',
    '--overwrite',
    'antipode.dev/kept-until=2020-01-01T00:00:00Z',
  );

  await world.antipode.killAndRestart();

  const replaced = (await objectsIn(lab.source, 'pv', [APP]))
    .filter(({ metadata }) => metadata.labels?.['antipode.dev/replaced-by'] !== undefined)
    .map(({ metadata }) => metadata.name);
  expect(replaced).not.toEqual([]);
  for (const name of replaced) {
    await expect
      .poll(async () => JSON.stringify(await dr('status', APP)), SOON)
      .toContain(`kubectl patch pv ${name}`);
    await inSource('patch', 'pv', name, '-p', '{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}');
  }
  await expect.poll(volumes, SOON).toEqual(['Bound Delete', 'Bound Delete', 'Bound Delete']);
});

test('a failover in the middle of a swap has both volumes, and the fenced region gets its own back', async () => {
  await write('before the failover');
  await dr('capture', APP);
  const { unblock } = await halfSwapped();

  await dr('failover', APP, '--yes');
  await unblock();

  for (const pvc of PVCS)
    expect(readFileSync(join(await pathOf(lab.recovery, APP, pvc), 'state'), 'utf8')).toBe(
      'before the failover',
    );
  await expect
    .poll(() => inSource('get', 'validatingadmissionpolicy'), SOON)
    .not.toContain('antipode-restore-');
  expect(await states()).toEqual(['before the failover', 'before the failover']);
});
