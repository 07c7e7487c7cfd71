/** Tests moving on to a third region while the first is lost, and replacing a source cluster. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  acceptCluster,
  installRegion,
  putKubeconfig,
  readClusterUidOf,
} from '../../../hack/harness/install.ts';
import { startCluster } from '../../../hack/lab/lab.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { type Antipode, conditionIn, installOn } from '../support/antipode.ts';
import { type StartedCluster, startRegion } from '../support/extra-region.ts';
import { type SmallApp, smallApp } from '../support/small-app.ts';
import { BOTH_WAYS, removeFromRegions } from './support.ts';

const NAMES = ['travelling', 'retiring', 'rebuilt'];
let lab: Lab;
let antipode: Antipode;
let third: StartedCluster;
let replacement: StartedCluster | undefined;
let travelling: SmallApp;
let retiring: SmallApp;

const onward = () => ({ source: { region: lab.recovery.name }, recovery: { region: third.name } });

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab, BOTH_WAYS);
  [travelling, retiring] = [smallApp(lab, antipode, 'travelling'), smallApp(lab, antipode, 'retiring')];
  third = await startRegion(lab, 'eu-south', BOTH_WAYS.regionValues);
  await Promise.all(
    [travelling, retiring].map((app) => app.protect({ failover: { mode: 'Automatic', maxDataLoss: '1h' } })),
  );
  await lab.source.kill();
  await Promise.all([travelling, retiring].map((app) => app.untilReason('Fenced', 'RegionSilent')));
});

afterAll(async () => {
  await antipode?.remove();
  await Promise.all([third?.stop(), replacement?.stop()]);
  await removeFromRegions(lab, NAMES);
});

test('a spec that names the active region nowhere is refused with the right edit, and captures continue', async () => {
  await travelling.untilReplicatedFrom(lab.recovery);
  await travelling.declare({ recovery: { region: third.name } });

  expect((await travelling.untilReason('Accepted', 'InvalidSpec'))?.message).toContain(
    `spec.source.region to "${lab.recovery.name}"`,
  );
  await travelling.write(lab.recovery, '2');
});

test('the lost region is remembered after a move to a third region', async () => {
  await Promise.all(
    [travelling, retiring].map(async (app) => {
      await app.declare(onward());
      await app.until(
        'can move',
        ({ acceptedSpec, gates = [] }) =>
          acceptedSpec?.recovery.region === third.name &&
          gates.some(({ region, closable }) => region === third.name && closable === true),
      );

      const { phase, message } = await app.execute(`${app.name}-onward`, { kind: 'Switchover' });

      expect(phase, message).toBe('Succeeded');
      expect(await app.untilReason('Fenced', 'EarlierRegionNotFenced')).toMatchObject({
        status: 'False',
        message: expect.stringContaining(lab.source.name),
      });
    }),
  );
  expect(await travelling.read(third)).toBe('2');
});

test('it is forgotten once an administrator retires it', async () => {
  await retiring.declare({ ...onward(), failover: { retiredRegions: [lab.source.name] } });

  expect(await retiring.untilReason('Fenced', 'OtherRegionClosed')).toMatchObject({ status: 'True' });
});

test('otherwise it is fenced when it returns', async () => {
  await lab.source.start();

  expect(await travelling.untilReason('Fenced', 'OtherRegionClosed')).toMatchObject({ status: 'True' });

  await travelling.expectApps(lab.source, []);
  await travelling.expectApps(lab.recovery, []);
  await travelling.expectApps(third, ['web']);
});

test("a rebuilt source does not rotate out its predecessor's last point", async () => {
  const app = smallApp(lab, antipode, 'rebuilt');
  await app.protect({
    objectives: { rpo: '10s', rto: '2m' },
    replication: { keep: 1, retention: { hourly: 0, daily: 0 } },
  });
  const last = await app.write(lab.source, 'only in the old cluster');
  replacement = await startCluster({ region: lab.source.region, nodesPerZone: 1 });
  await app.deploy(replacement);

  await putKubeconfig(
    lab,
    lab.source.name,
    await installRegion(replacement, 'source', BOTH_WAYS.regionValues),
  );
  await acceptCluster(lab, lab.source.name, await readClusterUidOf(replacement));

  await app.untilReason('SourceIntact', 'MuchVanished');
  for (const value of ['2', '3']) await app.write(replacement, value);
  const status = await app.until('exists', () => true);
  expect(conditionIn(status, 'SourceIntact')?.message).toContain(last);
  expect(status.recoveryPoints?.map(({ name }) => name)).toContain(last);
});
