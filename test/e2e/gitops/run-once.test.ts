/** Tests that Jobs, CronJob runs and DRExecutions do not run a second time when their manifests are applied again. */

import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Lab } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { BOTH_WAYS, removeFromRegions } from '../moves/support.ts';
import { type Antipode, conditionIn, installOn } from '../support/antipode.ts';
import { POLLING, SCENARIOS, type SmallApp, smallApp } from '../support/small-app.ts';
import { aJob, applyAs, fieldOf, jobPodsIn, untilCaptured } from './support.ts';

let lab: Lab;
let antipode: Antipode;

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab, BOTH_WAYS);
});

afterAll(async () => {
  await antipode?.remove();
  await removeFromRegions(lab, ['tailor', 'tailor-dr', 'payroll', 'ferry']);
});

test('a finished Job arrives finished, under its new namespace, and Git does not run it again', async () => {
  const app = smallApp(lab, antipode, 'tailor');
  const transforms = [{ name: 'rename', namespaces: [{ from: 'tailor', to: 'tailor-dr' }] }];
  await app.protect({ replication: { transforms } }, [aJob('tailor', 'migrate')]);
  await expect
    .poll(() => fieldOf(lab.source, 'tailor', 'job/migrate', '.status.completionTime'), POLLING)
    .not.toBe('');
  await untilCaptured(app);

  const { report } = await app.execute('tailor', { kind: 'Failover' });
  await applyAs('kustomize-controller', lab.recovery, [aJob('tailor-dr', 'migrate')]);

  expect(await fieldOf(lab.recovery, 'tailor-dr', 'job/migrate', '.status.completionTime')).toBe(
    await fieldOf(lab.source, 'tailor', 'job/migrate', '.status.completionTime'),
  );
  expect(await jobPodsIn(lab.recovery, 'tailor-dr', 'migrate')).toBe('');
  expect([report?.warnings, report?.notes].join()).not.toContain('migrate');
});

test('a CronJob in a warm standby does not make up for the run of the source', async () => {
  const app = smallApp(lab, antipode, 'payroll');
  const { metadata, spec } = aJob('payroll', 'pay');
  const cronJob = {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata,
    spec: { schedule: '0 0 29 2 *', jobTemplate: { spec } },
  };
  await app.protect({ replication: { standby: 'Warm' } }, [cronJob]);
  await app.untilReason('StandbyReady', 'StandbyApplied');
  // The standby has missed every run since then.
  const status = JSON.stringify({ status: { lastScheduleTime: '2021-01-01T00:00:00Z' } });
  await lab.recovery.kubectl([
    '-n',
    'payroll',
    'patch',
    'cronjob',
    'pay',
    '--subresource=status',
    '--type=merge',
    '-p',
    status,
  ]);

  expect((await app.execute('payroll', { kind: 'Switchover' })).phase).toBe('Succeeded');
  await app.untilProtectedIn(lab.recovery);

  expect(await fieldOf(lab.recovery, 'payroll', 'cronjob/pay', '.spec.suspend')).toBe('false');
  expect(await lab.recovery.kubectl(['-n', 'payroll', 'get', 'jobs', '-o', 'name'])).toBe('');
});

async function reapply(app: SmallApp, executions: readonly string[]) {
  await app.kubectl('delete', 'drx', ...executions);
  await app.kubectl('delete', 'drs', app.name);
  await app.declare();
  await app.untilProtectedIn(lab.source);
}

test('executions from Git are refused by their reports, or by the fences if the store is new', async () => {
  const app = smallApp(lab, antipode, 'ferry');
  const executions = {
    away: { kind: 'Switchover' },
    home: { kind: 'Failback' },
    undo: { kind: 'Restore', objects: ['ConfigMap/ferry/data'] },
  };
  const refusalOf = async (name: keyof typeof executions) =>
    conditionIn(await app.execute(name, executions[name]), 'Admitted')?.reason;
  await app.protect();
  for (const [name, spec] of Object.entries(executions)) {
    await app.start(name, spec);
    expect((await app.untilExecution(name, ({ evidence }) => evidence?.state === 'Written')).phase).toBe(
      'Succeeded',
    );
    await app.untilProtectedIn(name === 'away' ? lab.recovery : lab.source);
  }

  await reapply(app, Object.keys(executions));
  expect(await refusalOf('undo')).toBe('AlreadyRun');

  await rm(join(antipode.storeDir, 'antipode/reports', `${SCENARIOS}.ferry`), { recursive: true });
  expect(await refusalOf('away')).toBe('AlreadyRun');
  expect((await app.execute('away-again', executions.away)).phase).toBe('Succeeded');
});
