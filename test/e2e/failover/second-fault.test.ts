/** Tests the loss of the source region together with a second fault. Several scenarios share each outage. */
import { randomBytes } from 'node:crypto';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { freePort } from '../../../hack/harness/ports.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { encryptedArchiveKey } from '../../../src/replication/points/layout.ts';
import { getLab } from '../lab.ts';
import { aDeployment, BOTH_WAYS, recoveryNodes, removeFromRegions } from '../moves/support.ts';
import { type Antipode, aNamespace, apply, conditionIn, installOn } from '../support/antipode.ts';
import { receiveOn, signingKey, type WebhookReceiver } from '../support/receiver.ts';
import { POLLING, SCENARIOS, smallApp } from '../support/small-app.ts';

const NAMES = ['newest-damaged', 'all-damaged', 'emptied', 'resumed', 'timed-out'] as const;
const AUTOMATIC = { mode: 'Automatic', maxDataLoss: '1h' };
let lab: Lab;
let antipode: Antipode;
let receiver: WebhookReceiver;
let notify: readonly object[];

const app = (name: (typeof NAMES)[number]) => smallApp(lab, antipode, name);
const damage = (point: string) => appendFile(join(antipode.storeDir, encryptedArchiveKey(point)), 'damage');
const phasesOf = async (name: (typeof NAMES)[number]) =>
  (await app(name).executions()).map(({ phase }) => phase);
const expectNotification = (type: string, summary: string, action: string) =>
  expect
    .poll(() => receiver.events, POLLING)
    .toContainEqual(
      expect.objectContaining({
        type,
        summary: expect.stringContaining(summary),
        action: expect.stringContaining(action),
      }),
    );

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab, BOTH_WAYS);
  const [port, key] = [await freePort(), randomBytes(32)];
  receiver = await receiveOn(port, key);
  notify = [{ name: 'hook', webhook: { url: `http://127.0.0.1:${port}/dr`, secretName: 'hook' } }];
  await apply(lab.objective, [aNamespace(SCENARIOS), ...signingKey(SCENARIOS, 'hook', key)]);
});

afterAll(async () => {
  await receiver?.close();
  await antipode?.remove();
  await removeFromRegions(lab, NAMES);
  await recoveryNodes(lab, 'uncordon');
});

describe('with bad recovery points', () => {
  let [damaged, beforeDeletion] = ['', ''];

  beforeAll(async () => {
    await Promise.all([
      app('newest-damaged').protect({ failover: AUTOMATIC }),
      app('all-damaged').protect({ failover: AUTOMATIC, notify }),
      app('emptied').protect({ notify }),
    ]);
    beforeDeletion = await app('emptied').newestPoint();
    await lab.source.kubectl(['-n', 'emptied', 'delete', 'deployment/web', 'service/web', 'secret/password']);
    damaged = await app('newest-damaged').write(lab.source, '2');
    await app('emptied').untilReason('SourceIntact', 'MuchVanished');
    await lab.source.kill();
    await damage(damaged);
    for (const { name } of (await app('all-damaged').until('exists', () => true)).recoveryPoints ?? [])
      await damage(name);
  });

  test('an automatic failover skips the damaged newest point, and reports it', async () => {
    await expect.poll(() => phasesOf('newest-damaged'), POLLING).toEqual(['Succeeded']);

    const [status] = await app('newest-damaged').executions();
    expect(status?.plan?.damagedPoints).toEqual([damaged]);
    expect(status?.report?.warnings).toContainEqual(expect.stringContaining(damaged));
    expect(await app('newest-damaged').read(lab.recovery)).toBe('1');
  });

  test('protection continues into the store while the source stays down', async () => {
    const shop = app('newest-damaged');
    await shop.untilReplicatedFrom(lab.recovery);

    await shop.write(lab.recovery, '3');

    // The points are current, but there is no region to fail over to.
    const status = await shop.until('is at risk', ({ phase }) => phase === 'AtRisk');
    expect(['Fenced', 'AutomaticFailover'].map((type) => conditionIn(status, type)?.reason)).toEqual([
      'RegionSilent',
      'Withheld',
    ]);
  });

  test('a failover without an intact point notifies, and the status asks for action', async () => {
    await expectNotification(
      'dev.antipode.failover.waiting.v1',
      'all-damaged',
      'kubectl dr points all-damaged',
    );

    expect(JSON.parse((await app('all-damaged').dr('status', '-o', 'json')).output).scenario.urgency).toBe(
      'Act',
    );
  });

  test('a failover after a mass deletion must name its point, and the advised one has the application', async () => {
    const emptied = app('emptied');
    await expectNotification(
      'dev.antipode.scenario.action-required.v1',
      beforeDeletion,
      'kubectl dr status emptied',
    );

    expect(await emptied.dr('failover', '--yes')).toEqual({
      code: 1,
      output: expect.stringContaining(`--point ${beforeDeletion}`),
    });
    expect(conditionIn(await emptied.execute('latest', { kind: 'Failover' }), 'Admitted')?.reason).toBe(
      'MuchVanished',
    );

    expect(await emptied.dr('failover', '--yes', '--point', beforeDeletion)).toMatchObject({ code: 0 });
    await emptied.expectApps(lab.recovery, ['web']);
  });

  test('the returning source is fenced, and a failback brings the changes made during the outage', async () => {
    const shop = app('newest-damaged');
    await lab.source.start();
    await shop.untilProtectedIn(lab.recovery);
    await shop.expectApps(lab.source, []);

    expect((await shop.execute('back', { kind: 'Failback' })).phase).toBe('Succeeded');

    expect(await shop.read(lab.source)).toBe('3');
  });
});

describe('with a recovery region that cannot run Pods and then fails', () => {
  beforeAll(async () => {
    await lab.objective.kubectl(['-n', SCENARIOS, 'delete', 'drs', '--all']);
    await lab.objective.kubectl([
      'wait',
      'rh',
      '--all',
      '--for=jsonpath={.status.verdict}=Healthy',
      '--timeout=120s',
    ]);
    const edges = [{ before: 'Deployment/resumed/api', after: 'Deployment/resumed/web' }];
    await Promise.all([
      app('resumed').protect({ failover: { ...AUTOMATIC, stepTimeout: '40s' }, dependencies: { edges } }, [
        aDeployment('resumed', 'api'),
      ]),
      app('timed-out').protect({ failover: { stepTimeout: '15s' }, notify }),
    ]);
    await recoveryNodes(lab, 'cordon');
    await lab.source.kill();
  });

  test('the piped output of a manual failover shows what it waits for', async () => {
    const { code, output } = await app('timed-out').dr('failover', '--yes');

    expect(code).toBe(1);
    expect(output).toMatch(/web.*: waiting: /);
  });

  test('an automatic failover resumes when its target returns', async () => {
    await app('resumed').expectApps(lab.recovery, ['api']);
    await lab.recovery.kill();
    await expect.poll(() => phasesOf('resumed'), POLLING).toEqual(['Failed']);

    await lab.recovery.start();
    await recoveryNodes(lab, 'uncordon');

    await expect.poll(() => phasesOf('resumed'), POLLING).toEqual(['Failed', 'Succeeded']);
    await app('resumed').expectApps(lab.recovery, ['api', 'web']);
  });

  test('the copy that a failed failover left running is reported, even without the execution, until a region is chosen', async () => {
    const timedOut = app('timed-out');
    await timedOut.untilReason('Fenced', 'PersonDecides');
    await timedOut.kubectl('delete', 'drx', '--all');
    await lab.source.start();
    await timedOut.untilReason('Replicated', 'CaptureSucceeded');

    expect(await timedOut.untilReason('Fenced', 'PersonDecides')).toMatchObject({
      status: 'False',
      message: expect.stringContaining('kubectl dr open'),
    });
    expect(JSON.parse((await timedOut.dr('status', '-o', 'json')).output).scenario.urgency).toBe('Act');
    await expectNotification('dev.antipode.scenario.action-required.v1', 'kubectl dr open', 'timed-out');

    expect(await timedOut.dr('open', lab.source.name, '--yes')).toMatchObject({ code: 0 });
    await timedOut.untilReason('Fenced', 'OtherRegionClosed');
    await timedOut.expectApps(lab.recovery, []);
    await timedOut.expectApps(lab.source, ['web']);
  });
});
