/** Tests the limits on automatic failovers: the order of the queue, and how a manual failover bypasses it. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { executionsOf, untilExecuted } from '../../../hack/harness/executions.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import {
  type Antipode,
  aNamespace,
  apply,
  aScenario,
  conditionIn,
  installOn,
  isProtected,
  untilScenario,
} from '../support/antipode.ts';

const namespace = 'limits-dr';
/** In ascending priority, so that ordering by name or by age would give the wrong result. */
const SCENARIOS = ['blog', 'crm', 'pay'];
let lab: Lab;
let antipode: Antipode;

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab, {}, ['--failovers-at-once=1', '--failovers-per-hour=2']);
  await apply(
    lab.source,
    SCENARIOS.flatMap((name) => [
      aNamespace(`limits-${name}`),
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: `limits-${name}`, name } },
    ]),
  );
  const failover = { mode: 'Automatic', maxDataLoss: '1h' };
  const scenarios = SCENARIOS.map((name, priority) =>
    aScenario(lab, { namespace, name, namespaces: [`limits-${name}`], spec: { priority, failover } }),
  );
  await apply(lab.objective, [aNamespace(namespace), ...scenarios]);
  for (const name of SCENARIOS)
    await untilScenario(lab, antipode, { namespace, name }, 'Protected', isProtected);
  await kubectl('wait', 'rh', '--all', '--for=jsonpath={.status.verdict}=Healthy', '--timeout=120s');
}, 900_000);

afterAll(async () => {
  await antipode?.remove();
  await lab?.source.start();
});

const kubectl = (...args: string[]) => lab.objective.kubectl(['-n', namespace, ...args]);

const untilBlogReports = (words: string) =>
  waitFor({ what: `the failover of blog to report "${words}"`, seconds: 120 }, async () =>
    (await executionsOf(lab.objective, { namespace, scenario: 'blog' })).find(
      ({ status }) => status.message?.includes(words) === true,
    ),
  );

it('fails over by priority, keeps the queue across a restart, and lets a manual failover bypass it', async () => {
  await lab.source.kill();
  const pay = await untilExecuted(lab.objective, { namespace, scenario: 'pay' }, 180);
  const crm = await untilExecuted(lab.objective, { namespace, scenario: 'crm' }, 180);
  expect([pay.status.phase, crm.status.phase]).toEqual(['Succeeded', 'Succeeded']);
  expect(Date.parse(crm.status.startedAt ?? '')).toBeGreaterThan(Date.parse(pay.status.startedAt ?? ''));

  await antipode.killAndRestart();
  // Only the restarted operator can report this priority.
  await kubectl('patch', 'drs', 'blog', '--type=merge', '-p', '{"spec":{"priority":7}}');
  const blog = await untilBlogReports('queued at position 1 with priority 7');
  expect(conditionIn(blog.status, 'Admitted')?.reason).toBe('FailoversPerHour');

  await apply(lab.objective, [
    {
      apiVersion: 'antipode.dev/v1alpha1',
      kind: 'DRExecution',
      metadata: { namespace, name: 'by-hand' },
      spec: { scenario: 'blog', kind: 'Failover' },
    },
  ]);
  await kubectl('wait', 'drx/by-hand', '--for=jsonpath={.status.phase}=Succeeded', '--timeout=120s');
  const own = await kubectl(
    'get',
    'drx',
    '--field-selector=spec.scenario=pay',
    '-o=jsonpath={.items[*].metadata.name}',
  );
  expect(own).toBe(pay.name);
});
