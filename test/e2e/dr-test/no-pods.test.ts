/** Tests that executions in which no Pod runs are not reported as evidence that the application works. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Lab } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { removeFromRegions } from '../moves/support.ts';
import { type Antipode, conditionIn, installOn } from '../support/antipode.ts';
import { type SmallApp, smallApp } from '../support/small-app.ts';

const NAME = 'no-pods';
let lab: Lab;
let antipode: Antipode;
let app: SmallApp;

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab, { regionValues: ['recovery.tests=true'] });
  app = smallApp(lab, antipode, NAME);
  await app.deploy(lab.source);
  await lab.source.kubectl(['-n', NAME, 'scale', 'deployment/web', '--replicas=0']);
  await app.declare({ verification: { withoutIsolation: true } });
  await app.newestPoint();
});

afterAll(async () => {
  await antipode?.remove();
  await removeFromRegions(lab, [NAME]);
});

test('a DR test does not make the scenario Proven', async () => {
  expect(conditionIn(await app.execute('test', { kind: 'Test' }), 'Complete')?.reason).toBe('NothingRan');

  expect(await app.untilReason('Proven', 'NothingRan')).toMatchObject({ status: 'Unknown' });
});

test('a failover does not report that users are served', async () => {
  const status = await app.execute('failover', { kind: 'Failover' });

  expect(conditionIn(status, 'Serving')).toMatchObject({ status: 'Unknown', reason: 'NoWorkloads' });
});
