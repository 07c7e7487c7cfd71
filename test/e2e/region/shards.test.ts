/** A region and its scenarios belong to one operator at a time, whatever happens to its label or its shard. */
import { existsSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { OPERATOR_NAMESPACE } from '../../../hack/harness/install.ts';
import { runCli } from '../../../hack/harness/mover.ts';
import type { Operator } from '../../../hack/harness/operator.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { BOTH_WAYS, removeFromRegions } from '../moves/support.ts';
import { type Antipode, installOn } from '../support/antipode.ts';
import { POLLING, SCENARIOS, type SmallApp, smallApp } from '../support/small-app.ts';

let lab: Lab;
let antipode: Antipode;
let shard: Operator;
let app: SmallApp;

const assign = (name: string) =>
  lab.objective.kubectl(['label', '--overwrite', `rh/${lab.source.name}`, `antipode.dev/shard=${name}`]);
const lease = (name: string, field: string) =>
  lab.objective.kubectl(['-n', OPERATOR_NAMESPACE, 'get', `lease/${name}`, `-ojsonpath={.spec.${field}}`]);
const worksOnIt = async (operator: Operator) =>
  (await operator.metrics()).includes(`${SCENARIOS}/${app.name}`);
const untilExited = ({ pid }: Operator) => expect.poll(() => existsSync(`/proc/${pid}`), POLLING).toBe(false);

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab, BOTH_WAYS, ['--shards=west']);
  shard = await antipode.startShard('west');
  app = smallApp(lab, antipode, 'sharded');
});
afterAll(async () => {
  await antipode?.remove();
  await lab.source.start();
  await removeFromRegions(lab, ['sharded']);
});

test('a label that names no shard leaves the region with the main operator, and doctor reports it', async () => {
  await assign('wets');
  await app.protect({ failover: { mode: 'Automatic', maxDataLoss: '1h' } });

  expect([await worksOnIt(antipode.operator()), await worksOnIt(shard)]).toEqual([true, false]);
  await expect(runCli(lab, 'doctor')).rejects.toMatchObject({
    stdout: expect.stringContaining('shard wets'),
  });
});

test('a shard takes a region only after an operator that sees the label late has stopped', async () => {
  process.kill(antipode.operator().pid, 'SIGSTOP');
  try {
    await assign('west');
    const renewals = new Set<string>();
    await expect
      .poll(async () => renewals.add(await lease('antipode-shard-west', 'renewTime')).size, POLLING)
      .toBeGreaterThan(4);
    expect(await worksOnIt(shard)).toBe(false);
  } finally {
    process.kill(antipode.operator().pid, 'SIGCONT');
  }
  await untilExited(antipode.operator());
  await antipode.killAndRestart();
  await app.write(lab.source, '2');

  expect([await worksOnIt(antipode.operator()), await worksOnIt(shard)]).toEqual([false, true]);
});

test('a shard that was killed fails its region over, and the main operator runs no step', async () => {
  await shard.kill();
  await lab.source.kill();
  shard = await antipode.startShard('west');

  await expect.poll(() => app.executions(), POLLING).toMatchObject([{ phase: 'Succeeded' }]);
  expect([await app.read(lab.recovery), await worksOnIt(antipode.operator())]).toEqual(['2', false]);
});

test('the main operator leads the failback of a region and serves a diff, and gets the region back', async () => {
  await lab.source.start();
  await app.untilProtectedIn(lab.recovery);
  await runCli(lab, 'region', 'failback', lab.source.name, '-n', SCENARIOS, '--yes');
  await app.untilProtectedIn(lab.source);
  expect(await app.dr('diff')).toMatchObject({ code: 0 });

  await assign('');
  await untilExited(shard);
  await app.write(lab.source, '3');
  expect(await lease(`antipode-region-${lab.source.name}`, 'holderIdentity')).toBe('e2e');
});
