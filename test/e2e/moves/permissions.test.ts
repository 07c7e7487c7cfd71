/** A withheld permission and a source that does not answer are gaps, and neither stands in the way of a failover. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { installRegion } from '../../../hack/harness/install.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { type Antipode, conditionIn, installOn } from '../support/antipode.ts';
import { type SmallApp, smallApp } from '../support/small-app.ts';
import { removeFromRegions } from './support.ts';

let lab: Lab;
let antipode: Antipode;
let app: SmallApp;

beforeAll(async () => {
  lab = await getLab();
  const regionValues = ['bothWays=false', 'recovery.tests=false', 'hooks.enabled=false'];
  antipode = await installOn(lab, { regionValues });
  const withoutProbes = ['--type=json', '-p', '[{"op":"remove","path":"/spec/probes"}]'];
  await lab.objective.kubectl(['patch', 'rh', lab.source.name, ...withoutProbes]);
  app = smallApp(lab, antipode, 'withheld');
  await app.deploy(lab.source);
  await app.declare({ objectives: { rpo: '15m', rto: '15m' } });
});
afterAll(async () => {
  await lab.source.link.heal();
  await antipode.remove();
  await removeFromRegions(lab, [app.name]);
});

test('the scenario is at risk, and names every value that it needs in both regions', async () => {
  const status = await app.until('at risk', ({ phase }) => phase === 'AtRisk');

  const { output } = await app.dr('status');
  const lacks = ['bothWays', 'recovery.tests', 'hooks.enabled'];
  expect(status.gates).toMatchObject([{ lacks }, { lacks }]);
  for (const { name } of [lab.source, lab.recovery])
    expect(conditionIn(status, 'Ready')?.message).toMatch(
      new RegExp(`in ${name} [^;]*--set bothWays=true,recovery.tests=true(;|$)`),
    );
  expect(output).toContain('bothWays=true');
  expect((await app.execute('withheld-switch', { kind: 'Switchover' })).phase).toBe('Refused');
});

test('a source without probes that stops answering is reported, with the failover command', async () => {
  await lab.source.link.cut();

  await app.until(
    'an unreachable source',
    (status) => status.observedProblems?.[0]?.reason === 'SourceUnreachable',
  );

  expect((await app.dr('status')).output).toContain(`kubectl dr failover ${app.name}`);
});

test('a failover succeeds and reverses replication, and the fence waits for its permission', async () => {
  expect((await app.execute('withheld-fire', { kind: 'Failover' })).phase).toBe('Succeeded');
  await lab.source.link.heal();

  const status = await app.untilReplicatedFrom(lab.recovery);

  expect(status.phase).toBe('AtRisk');
  expect(status.observedProblems).toBeUndefined();
  expect((await app.untilReason('Fenced', 'NotFenced'))?.message).toContain('bothWays=true');
  await app.expectApps(lab.source, ['web']);
});

test('once the permissions are granted, the old region is fenced and the scenario is protected', async () => {
  await Promise.all([installRegion(lab.source, 'source', []), installRegion(lab.recovery, 'recovery', [])]);

  await app.untilProtectedIn(lab.recovery);

  await app.expectApps(lab.source, []);
  const status = await app.until('protected', ({ phase }) => phase === 'Protected');
  expect(status.gates).toMatchObject([{ lacks: [] }, { lacks: [] }]);
});
