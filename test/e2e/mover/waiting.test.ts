/** Movers that take successive tasks, for a tenant and under the admission policies of a source-only region. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { textAt } from '../../../src/api/fields.ts';
import { isWaitingPod } from '../../../src/domain/data/mover/pod.ts';
import { MOVER_NAMESPACE } from '../../../src/domain/objects/own-names.ts';
import { getLab } from '../lab.ts';
import { objectsIn } from '../moves/support.ts';
import { apply } from '../support/antipode.ts';
import { anApp, type MoverWorld, moverWorld, pathOf, stagingIn } from './support.ts';

const APP = 'waiting';
const CLAIMS = ['one', 'two'];
const POLLING = { timeout: 120_000, interval: 1000 };
let lab: Lab;
let world: MoverWorld;

const waitingIn = async (region: LabCluster) =>
  (await objectsIn(region, 'pods', [MOVER_NAMESPACE]))
    .filter((pod) => isWaitingPod(pod) && textAt(pod, 'status', 'phase') === 'Running')
    .map(({ metadata }) => metadata.uid);
const waiting = () => Promise.all([lab.source, lab.recovery].map(waitingIn));

const recovered = (namespace: string, claims: readonly string[]) =>
  Promise.all(
    claims.map(async (name) =>
      readFileSync(join(await pathOf(lab.recovery, namespace, name), 'file'), 'utf8'),
    ),
  );

async function write(text: string): Promise<void> {
  for (const name of CLAIMS)
    writeFileSync(join(await pathOf(lab.source, APP, name), 'file'), `${name} ${text}`);
}

async function expectReplicated(text: string): Promise<void> {
  await write(text);
  await world.untilCurrent();
  const staged = (await stagingIn(lab.recovery)).map(({ metadata }) => metadata.name);
  expect(await recovered(MOVER_NAMESPACE, staged)).toEqual([`one ${text}`, `two ${text}`]);
}

beforeAll(async () => {
  lab = await getLab();
  await addOnPrograms(['restic']);
  world = await moverWorld(lab, APP, [], true, true);
  await apply(lab.source, [
    ...CLAIMS.map((name) => aClaim({ namespace: APP, name }, { storageClass: 'standard' })),
    anApp(APP, 'app', CLAIMS),
  ]);
  await write('first');
  await world.protect({ mover: { allowLiveCopy: [`${APP}/*`] } }, { objectives: { rpo: '30s', rto: '10m' } });
  await world.untilCurrent();
}, ADD_ON_TIMEOUT_MS);
afterAll(async () => {
  await world?.end();
  // The next installation could not apply over the edit.
  await lab.source.kubectl(['-n', MOVER_NAMESPACE, 'delete', 'role/antipode-mover']);
});

test('the same Pods copy and pre-fill successive points, and one reads both volumes', async () => {
  await expectReplicated('second');
  const before = await waiting();

  await expectReplicated('third');

  expect(before.map(({ length }) => length)).toEqual([1, 2]);
  expect(await waiting()).toEqual(before);
});

test('they end without the operator, and copies continue in a region that refuses pods/attach', async () => {
  await world.antipode.operator().kill();
  await expect.poll(waiting, POLLING).toEqual([[], []]);
  const role = await lab.source.kubectl(['-n', MOVER_NAMESPACE, 'get', 'role/antipode-mover', '-o', 'json']);
  await lab.source.kubectl(['replace', '-f', '-'], { input: role.replaceAll('pods/attach', 'pods/log') });
  await world.antipode.killAndRestart();

  await expectReplicated('fourth');

  expect((await waiting()).map(({ length }) => length)).toEqual([0, 2]);
});

test('a failover takes the volumes from their waiting movers', async () => {
  expect((await world.execute('fire', { kind: 'Failover' })).phase).toBe('Succeeded');

  expect(await recovered(APP, CLAIMS)).toEqual(['one fourth', 'two fourth']);
  expect(await waitingIn(lab.recovery)).toEqual([]);
});
