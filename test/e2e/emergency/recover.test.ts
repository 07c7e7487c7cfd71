/** The source and objective clusters are lost. The CLI recovers from the bucket and the key, and then both return. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { load, loadAll } from 'js-yaml';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import { STORAGE_CLASS_WFFC } from '../../../hack/harness/csi-objects.ts';
import { askAuthority } from '../../../hack/harness/dns.ts';
import { readRows } from '../../../hack/harness/writer.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { textAt } from '../../../src/api/fields.ts';
import { getLab } from '../lab.ts';
import { anApp, type MoverWorld, moverWorld, pathOf, stagingIn } from '../mover/support.ts';
import { addRows } from '../moves/database.ts';
import { appsIn, objectsIn, recoveryNodes } from '../moves/support.ts';
import { apply, conditionIn } from '../support/antipode.ts';
import { POLLING } from '../support/small-app.ts';
import { laptop } from './support.ts';

const APP = 'emergency';
const SCENARIO = `${APP}-dr/${APP}`;
const HOSTNAME = 'emergency.dr.test';
const [MARKER, LATE_MARKER] = ['marker-in-a-secret', 'marker-never-replicated'];
let lab: Lab;
let world: MoverWorld;
let cli: ReturnType<typeof laptop>;
let store: string[];
let rows: number;

const aSecret = (password: string) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { namespace: APP, name: 'db' },
  stringData: { password },
});
const base64 = (text: string) => Buffer.from(text).toString('base64');
const bucketFile = (key: string) => join(world.s3.directory, APP, key);

beforeAll(async () => {
  lab = await getLab();
  await addOnPrograms(['restic', 'age']);
  world = await moverWorld(lab, APP, ['bothWays=true']);
  cli = laptop(lab, world.s3);
  store = ['--store', `s3://${APP}`, '--key', world.keyFile];
  await apply(lab.source, [
    aSecret(MARKER),
    aClaim({ namespace: APP, name: 'db' }, { storageClass: STORAGE_CLASS_WFFC }),
    anApp(APP, 'app', ['db']),
  ]);
  rows = await addRows(await pathOf(lab.source, APP, 'db'));
  const record = {
    hostname: HOSTNAME,
    ttl: 5,
    source: { addresses: ['127.1.0.9'] },
    recovery: { addresses: ['127.2.0.9'] },
  };
  const dns = { records: [record], authoritativeServers: [lab.dns.server] };
  await world.protect(
    { strategy: 'Mover' },
    { objectives: { rpo: '1h', rto: '10m' }, dns, failover: { mode: 'Automatic' } },
  );
  await world.untilCurrent();
}, ADD_ON_TIMEOUT_MS);
afterAll(async () => {
  await lab.objective.start();
  await recoveryNodes(lab, 'uncordon');
  await world?.end();
  await lab.objective.kubectl(['delete', 'namespace', `${APP}-dr`, '--wait=false', '--ignore-not-found']);
});

test('the store lists its points only with the key, and export returns the scenario and the objects', async () => {
  const status = await world.until('encryption', (now) => now.recoveryKey?.encrypts === true);
  const name = status.recoveryPoint?.name ?? '';

  const { points } = JSON.parse(await cli.succeed('points', ...store, '-o', 'json'));
  expect(points[0]).toMatchObject({ name, state: 'Signed', digest: status.recoveryPoint?.digest });
  expect(await cli.run('points', '--store', `s3://${APP}`)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('--key'),
  });
  expect(load(await cli.succeed('export', SCENARIO, ...store))).toMatchObject({
    kind: 'DRScenario',
    spec: status.acceptedSpec,
  });
  await cli.succeed('export', SCENARIO, ...store, '--to', 'out');
  expect(loadAll(readFileSync(join(cli.cwd, 'out/objects.yaml'), 'utf8'))).toContainEqual(
    expect.objectContaining({ data: { password: base64(MARKER) } }),
  );
  const age = (await addOnPrograms(['age']))('age');
  const decrypted = execFileSync(age, [
    '-d',
    '-i',
    world.keyFile,
    bucketFile(`antipode/archives/${name}.tar.gz.age`),
  ]);
  expect(decrypted.equals(readFileSync(join(cli.cwd, `out/velero/backups/${name}/${name}.tar.gz`)))).toBe(
    true,
  );
});

test('recover refuses the source cluster as its target', async () => {
  const { code, stderr } = await cli.run(
    'recover',
    SCENARIO,
    ...store,
    '--yes',
    '--kubeconfig',
    lab.source.kubeconfig,
  );

  expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringContaining('--context') });
});

test('recover restores the application and its data, and continues after it was killed', async () => {
  const prefilled = (await stagingIn(lab.recovery)).map((claim) => textAt(claim, 'spec', 'volumeName'));
  await world.antipode.operator().kill();
  await apply(lab.source, [aSecret(LATE_MARKER)]);
  await Promise.all([lab.source.kill(), lab.objective.kill()]);
  await recoveryNodes(lab, 'cordon');
  const first = cli.start('recover', SCENARIO, ...store, '--yes');
  // The Pod that compares the pre-filled volume waits for a node.
  const moverPods = async () =>
    (await objectsIn(lab.recovery, 'pods', ['antipode-data'])).map((pod) => textAt(pod, 'status', 'phase'));
  await expect
    .poll(async () => (first.child.exitCode === null ? moverPods() : first.output), POLLING)
    .toEqual(['Pending']);
  first.child.kill('SIGKILL');
  await recoveryNodes(lab, 'uncordon');

  const output = await cli.succeed('recover', SCENARIO, ...store, '--yes');

  expect(output).toMatch(/Unknown +Users are served/);
  expect(output).toContain(`${HOSTNAME}. 5 IN A 127.2.0.9`);
  expect(await readRows(await pathOf(lab.recovery, APP, 'db'))).toMatchObject({ rows, corrupt: [] });
  expect(
    (await objectsIn(lab.recovery, 'pvc', [APP])).map((claim) => textAt(claim, 'spec', 'volumeName')),
  ).toEqual(prefilled);
});

test('another run changes nothing', async () => {
  await lab.recovery.kubectl([
    '-n',
    APP,
    'patch',
    'secret/db',
    '-p',
    '{"stringData":{"password":"changed since"}}',
  ]);

  expect(await cli.succeed('recover', SCENARIO, ...store, '--yes')).toContain(HOSTNAME);
  expect(await objectsIn(lab.recovery, 'secrets', [APP])).toMatchObject([
    { data: { password: base64('changed since') } },
  ]);
});

test('the returning operator keeps the move, switches DNS and fences the old region', async () => {
  await lab.objective.start();
  await world.antipode.killAndRestart();
  await world.until(
    'the recovery region to be active',
    ({ activeRegion }) => activeRegion === lab.recovery.name,
  );
  await expect.poll(() => askAuthority(lab.dns.server, HOSTNAME), POLLING).toEqual(['127.2.0.9']);
  await lab.source.start();

  const { placement } = await world.untilProtectedIn(lab.recovery);

  expect(placement).toMatchObject({ emergency: true, state: 'Whole', settled: true });
  expect([await appsIn(lab.source, APP), await appsIn(lab.recovery, APP)]).toEqual([[], ['app']]);
  expect(await world.kubectl('get', 'drx', '-o', 'name')).toBe('');
});

test('no file in the bucket has a Secret in it, although age finds one in the divergence file', async () => {
  const { divergence } = await world.until('divergence', (status) => status.divergence !== undefined);
  const age = (await addOnPrograms(['age']))('age');
  const files = readdirSync(bucketFile(''), { recursive: true, withFileTypes: true }).filter((entry) =>
    entry.isFile(),
  );
  const texts = files.flatMap(({ parentPath, name }) => {
    const content = readFileSync(join(parentPath, name));
    const unpacked = name.endsWith('.gz') ? gunzipSync(content) : content;
    const payload = name.endsWith('.json')
      ? Buffer.from(JSON.parse(String(content)).payload ?? '', 'base64')
      : '';
    return [String(unpacked), String(payload)];
  });

  expect(files.length).toBeGreaterThan(10);
  for (const marker of [MARKER, LATE_MARKER].flatMap((text) => [text, base64(text)]))
    expect(texts.filter((text) => text.includes(marker))).toEqual([]);
  expect(
    String(execFileSync(age, ['-d', '-i', world.keyFile, bucketFile(divergence?.file ?? '')])),
  ).toContain(base64(LATE_MARKER));
});

test('the operator fails back from there without loss, after a key rotation', async () => {
  const rotated = join(cli.cwd, 'rotated.key');
  await cli.succeed('key', 'rotate', rotated, '--kubeconfig', lab.objective.kubeconfig);
  rows = await addRows(await pathOf(lab.recovery, APP, 'db'));
  await world.until('DNSReady', (status) => conditionIn(status, 'DNSReady')?.status === 'True');

  const { phase, message, plan } = await world.execute('home', { kind: 'Failback' });

  expect(phase, message).toBe('Succeeded');
  expect(await readRows(await pathOf(lab.source, APP, 'db'))).toMatchObject({ rows, corrupt: [] });
  const stateWith = async (key: string) => {
    const { points } = JSON.parse(
      await cli.succeed('points', SCENARIO, '--store', `s3://${APP}`, '--key', key, '-o', 'json'),
    );
    return points.find(({ name }: { name: string }) => name === plan?.recoveryPoint)?.state;
  };
  expect([await stateWith(rotated), await stateWith(world.keyFile)]).toEqual(['Signed', 'OtherKey']);
  expect(readdirSync(bucketFile(`antipode/volumes/${APP}-dr.${APP}`))).toHaveLength(2);
});

test('a second emergency replaces what the first left in the fenced region, and ignores its journal', async () => {
  await world.untilProtectedIn(lab.source);
  rows = await addRows(await pathOf(lab.source, APP, 'db'));
  await world.protect({ strategy: 'Mover' }, { objectives: { rpo: '30s', rto: '10m' } });
  await world.untilCurrent();
  await world.antipode.operator().kill();
  await lab.source.kill();

  await cli.succeed('recover', SCENARIO, '--store', `s3://${APP}`, '--key', 'rotated.key', '--yes');

  expect(await appsIn(lab.recovery, APP)).toEqual(['app']);
  expect(await readRows(await pathOf(lab.recovery, APP, 'db'))).toMatchObject({ rows, corrupt: [] });
  await world.antipode.killAndRestart();
  await lab.source.start();
  await world.untilProtectedIn(lab.recovery);
  expect(await appsIn(lab.source, APP)).toEqual([]);
});
