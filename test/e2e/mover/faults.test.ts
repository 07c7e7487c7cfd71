/** Processes that die during a copy or a refresh, and PVCs that the mover cannot copy. */

import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { generateX25519Identity } from 'age-encryption';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import { runCli } from '../../../hack/harness/mover.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { textAt } from '../../../src/api/fields.ts';
import type { DRScenarioStatus } from '../../../src/api/v1alpha1/dr-scenario.ts';
import { getLab } from '../lab.ts';
import { apply, conditionIn } from '../support/antipode.ts';
import { type MoverWorld, moverWorld, pathOf, stagingIn, volumeIn } from './support.ts';
import { listTree, writeTree } from './tree.ts';

const APP = 'faults';
const VOLUMES = { snapshotTimeout: '20s' };
const SPEC = { objectives: { rpo: '15s', rto: '10m' } };
let lab: Lab;
let world: MoverWorld;
let files: string;

/** At the bandwidth of one Pod, this takes three seconds each way. */
const change = () => writeFileSync(join(files, 'changing'), randomBytes(12 * 2 ** 20));

/** Waits until a Pod of the region runs that restic command, and returns the process ID. */
const untilRestic = (region: LabCluster, command: string) =>
  waitFor({ what: `restic ${command} in ${region.name}`, seconds: 120, every: 20 }, async () =>
    readdirSync('/proc').find((pid) => {
      if (!/^\d+$/.test(pid) || readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0')[1] !== command)
        return false;
      return readlinkSync(`/proc/${pid}/cwd`).startsWith(region.directory);
    }),
  );

async function prefilledTree(): Promise<string> {
  const [staged] = await stagingIn(lab.recovery);
  return listTree(await pathOf(lab.recovery, 'antipode-data', staged?.metadata.name ?? ''));
}

const untilReplicationError = (...texts: string[]) =>
  world.until(texts.join(' and '), (status) =>
    texts.every((text) => conditionIn(status, 'Replicated')?.message.includes(text)),
  );

beforeAll(async () => {
  lab = await getLab();
  await addOnPrograms(['restic']);
  world = await moverWorld(lab, APP, ['mover.bandwidth=16Mi']);
  await apply(lab.source, [aClaim({ namespace: APP, name: 'files' }, { storageClass: 'standard' })]);
  files = await pathOf(lab.source, APP, 'files');
  writeTree(files);
  await world.protect(VOLUMES, SPEC);
  await world.untilCurrent();
}, ADD_ON_TIMEOUT_MS);
afterAll(() => world?.end());

const KILLS = {
  mover: async (pid: string) => void process.kill(Number(pid), 'SIGKILL'),
  operator: () => world.antipode.killAndRestart(),
  'S3 server': () => world.s3.kill().then(() => world.s3.start()),
};

test.for(Object.entries(KILLS))('copies and refreshes recover from a killed %s', async ([, kill]) => {
  change();
  await kill(await untilRestic(lab.source, 'backup'));
  await world.untilCurrent();
  change();
  await kill(await untilRestic(lab.recovery, 'restore'));

  const status = await world.untilCurrent();

  expect(volumeIn(status, 'files')).toMatchObject({ consistency: 'Stopped', prefill: { state: 'Ready' } });
  expect(await prefilledTree()).toBe(listTree(files));
});

test('a resized PVC gets a larger pre-filled volume', async () => {
  await lab.source.kubectl(['patch', 'storageclass', 'standard', '-p', '{"allowVolumeExpansion":true}']);
  await lab.source.kubectl([
    '-n',
    APP,
    'patch',
    'pvc',
    'files',
    '-p',
    '{"spec":{"resources":{"requests":{"storage":"2Gi"}}}}',
  ]);
  await lab.source.kubectl(['patch', 'storageclass', 'standard', '-p', '{"allowVolumeExpansion":null}']);

  await world.untilCurrent();

  const sizes = (await stagingIn(lab.recovery)).map((claim) =>
    textAt(claim, 'spec', 'resources', 'requests', 'storage'),
  );
  expect(sizes).toEqual(['2Gi']);
  expect(await prefilledTree()).toBe(listTree(files));
});

test('a wrong key and an unreadable file stop replication until they are fixed, and the condition names the PVC and the fix', async () => {
  const other = join(lab.directory, 'other.key');
  writeFileSync(other, await generateX25519Identity());
  await runCli(lab, 'key', 'install', '--replace', other);
  // A capture that is past its copy when the key changes fails to verify its point, and names that instead of a PVC.
  await untilReplicationError('kubectl dr key install', `${APP}/files`);

  const name = 'd'.repeat(250);
  execFileSync('bash', ['-c', `for i in $(seq 17); do mkdir ${name} && cd ${name}; done`], { cwd: files });
  await runCli(lab, 'key', 'install', '--replace', world.keyFile);
  const { recoveryPoint } = await untilReplicationError('files cannot be read');
  expect(recoveryPoint?.verifiedAt).toBeDefined();

  execFileSync('rm', ['-rf', join(files, name)]);
  await world.untilCurrent();
  expect(await prefilledTree()).toBe(listTree(files));
});

test('the repository keeps only the snapshots of existing recovery points', async () => {
  await world.protect({ ...VOLUMES, mover: { pruneInterval: '1s' } }, SPEC);
  await world.antipode.killAndRestart();
  const repository = join(
    world.s3.directory,
    APP,
    'antipode/volumes',
    `${world.key.namespace}.${APP}`,
    `${APP}.files`,
  );
  const count = () => readdirSync(join(repository, 'snapshots')).length;
  expect(count()).toBeGreaterThan(5);

  await waitFor({ what: 'pruning', seconds: 120 }, async () => (count() <= 5 ? true : undefined));

  await world.untilCurrent();
  expect(await prefilledTree()).toBe(listTree(files));
});

test('a prune that keeps failing is reported until one succeeds, also where every node is tainted', async () => {
  const pruning = (status: DRScenarioStatus) =>
    status.observedProblems?.find(({ reason }) => reason === 'PruneFailed');
  const inRecovery = (...args: string[]) => lab.recovery.kubectl(args);
  await world.protect({ ...VOLUMES, mover: { pruneInterval: '1s', prefill: false } }, SPEC);
  // A prune that is already scheduled keeps its time.
  await world.antipode.killAndRestart();
  onTestFinished(async () => {
    await inRecovery('-n', 'antipode-data', 'delete', 'quota', 'no-pods', '--ignore-not-found');
    await inRecovery('taint', 'nodes', '--all', 'team-');
  });
  await inRecovery('taint', 'nodes', '--all', 'team=shop:NoSchedule');
  await inRecovery('-n', 'antipode-data', 'create', 'quota', 'no-pods', '--hard=pods=0');

  const failing = await world.until('a failed prune', (status) => pruning(status) !== undefined);

  expect(pruning(failing)?.message).toContain('no-pods');
  await inRecovery('-n', 'antipode-data', 'delete', 'quota', 'no-pods');
  await world.until('a prune on tainted nodes', (status) => pruning(status) === undefined);
});

test('without pre-filling the recovery region keeps no volume, and the data stays protected', async () => {
  await world.protect({ ...VOLUMES, mover: { prefill: false } }, SPEC);

  const status = await world.until('no pre-fill', (now) => volumeIn(now, 'files')?.prefill === undefined);

  expect(status.data).toBe('1/1');
  expect(await stagingIn(lab.recovery)).toEqual([]);
  await world.protect(VOLUMES, SPEC);
  await world.untilCurrent();
});

test("the source's ServiceAccount cannot delete an application's volume", async () => {
  const as = '--as=system:serviceaccount:antipode-system:antipode-region';
  const volume = await lab.source.kubectl([
    '-n',
    APP,
    'get',
    'pvc',
    'files',
    '-o',
    'jsonpath={.spec.volumeName}',
  ]);
  await expect(lab.source.kubectl(['delete', 'pv', volume, '--dry-run=server', as])).rejects.toThrow(
    'antipode-mover-volumes',
  );
});

test('a failover in the middle of a refresh restores the whole recovery point', async () => {
  change();
  const last = listTree(files);
  // Only the first point with the change is restored, and its capture may have started before the change.
  const pid = await untilRestic(lab.recovery, 'restore');
  process.kill(Number(pid), 'SIGSTOP');
  await lab.source.kill();
  await lab.objective.kubectl([
    'wait',
    `rh/${lab.source.name}`,
    '--for=jsonpath={.status.verdict}=Failed',
    '--timeout=120s',
  ]);
  await world.start('fire', { kind: 'Failover' });
  await world.untilExecution('fire', ({ phase }) => phase === 'Running');
  expect(await lab.recovery.kubectl(['-n', APP, 'get', 'pvc', '-o', 'name'])).toBe('');
  process.kill(Number(pid), 'SIGKILL');

  expect((await world.untilExecution('fire')).phase).toBe('Succeeded');

  expect(listTree(await pathOf(lab.recovery, APP, 'files'))).toBe(last);
});
