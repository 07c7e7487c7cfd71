/** Moves an application with webhook replicators, some of which hang, answer late or send nonsense. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runCli } from '../../../hack/harness/mover.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import type { DRExecutionStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import { getLab } from '../lab.ts';
import {
  aDeployment,
  appsIn,
  BOTH_WAYS,
  removeFromRegions,
  type Scenario,
  scenarioOn,
} from '../moves/support.ts';
import { type Antipode, aNamespace, apply, aScenario, conditionIn, installOn } from '../support/antipode.ts';
import { startWebhook } from './webhook-server.ts';

const NAMESPACE = 'hooked';
const KEY = { namespace: 'hooked-dr', name: 'shop' };
const FAULTY = ['hangs', 'late', 'nonsense'];
const NAMES = ['good', ...FAULTY];
let lab: Lab;
let antipode: Antipode;
let scenario: Scenario;
let webhook: Awaited<ReturnType<typeof startWebhook>>;

const stepOf = ({ steps = [] }: DRExecutionStatus, id: string) => steps.find((step) => step.id === id);
const restoreOf = (status: DRExecutionStatus, name: string) =>
  stepOf(status, `restore/Deployment.apps/${NAMESPACE}/${name}`);
const untilReplicating = async (region: Lab['source']) => {
  await scenario.untilProtectedIn(region);
  return scenario.until(
    'replicating',
    (status) => conditionIn(status, 'ReplicatorsReady')?.status === 'True',
  );
};

beforeAll(async () => {
  lab = await getLab();
  webhook = await startWebhook(lab.source.name);
  antipode = await installOn(lab, BOTH_WAYS);
  scenario = scenarioOn(lab, antipode, KEY);
  await apply(lab.source, [aNamespace(NAMESPACE), ...NAMES.map((name) => aDeployment(NAMESPACE, name))]);
  const replicators = NAMES.map((name) => ({
    name,
    webhook: { url: webhook.url },
    clients: [`Deployment/${NAMESPACE}/${name}`],
  }));
  const spec = {
    objectives: { rpo: '1h', rto: '10m' },
    replication: { replicators },
    failover: { stepTimeout: '30s' },
  };
  await apply(lab.objective, [
    aNamespace(KEY.namespace),
    aScenario(lab, { ...KEY, namespaces: [NAMESPACE], spec }),
  ]);
}, 300_000);

afterAll(async () => {
  webhook?.stop();
  await antipode?.remove();
  await removeFromRegions(lab, [NAMESPACE]);
});

test('replicas are prepared, and their lag is shown', async () => {
  await untilReplicating(lab.source);

  expect(webhook.system('good').requests.map(({ verb }) => verb)).toEqual(['prepare']);
  expect(await runCli(lab, 'status', KEY.name, '-n', KEY.namespace).catch((error) => error.stdout)).toMatch(
    /good +Webhook +eu-west +Replicating +\d+s/,
  );
});

test('a switchover whose promotion is refused gives every primary back', async () => {
  const { source, recovery } = lab;
  webhook.system('late').fault = ({ verb, to }, response) =>
    verb === 'promote' &&
    to === recovery.name &&
    Boolean(response.end('{"state":"Refused","message":"no capacity"}'));

  const status = await scenario.execute('refused', { kind: 'Switchover' });

  webhook.system('late').fault = undefined;
  expect(conditionIn(status, 'Complete')?.reason).toBe('RolledBack');
  for (const name of NAMES)
    expect(webhook.system(name)).toMatchObject({
      roles: { [source.name]: 'Primary', [recovery.name]: 'Replica' },
      hadTwoPrimaries: false,
    });
  await untilReplicating(source);
});

test('a switchover demotes after the clients have stopped, and promotes with the token before they start', async () => {
  const status = await scenario.execute('over', { kind: 'Switchover' });

  expect(status).toMatchObject({ phase: 'Succeeded', report: { achievedRpoMillis: 0 } });
  const times = [
    stepOf(status, 'close'),
    stepOf(status, 'demote/good'),
    stepOf(status, 'promote/good'),
    restoreOf(status, 'good'),
  ].flatMap((step) => [step?.startedAt ?? '', step?.finishedAt ?? '']);
  expect(times).toEqual(times.toSorted());
  expect(webhook.system('good').requests.at(-1)).toMatchObject({
    verb: 'promote',
    planned: true,
    token: `${lab.source.name}-${status.plan?.move?.epoch}`,
  });
  expect(webhook.system('good').hadTwoPrimaries).toBe(false);
  await untilReplicating(lab.recovery);
});

test('faulty replicators are named, refuse a planned move, and block only their own clients in a failover', async () => {
  webhook.system('hangs').fault = () => true;
  webhook.system('late').fault = (_, response) =>
    Boolean(setTimeout(() => response.end('{"state":"Done","role":"Primary"}'), 6000).unref());
  webhook.system('nonsense').fault = (_, response) =>
    Boolean(response.end('{"state":"Done","role":"Replica","lagSeconds":-1}'));
  const stalled = await scenario.until(
    'three stalled',
    ({ replicators = [] }) => replicators.filter(({ state }) => state === 'Stalled').length === 3,
  );
  for (const name of FAULTY) expect(conditionIn(stalled, 'ReplicatorsReady')?.message).toContain(`${name}: `);
  expect(conditionIn(await scenario.execute('back', { kind: 'Failback' }), 'Admitted')?.reason).toBe(
    'ReplicaNotReady',
  );

  const status = await scenario.execute('lost', { kind: 'Failover', from: lab.recovery.name });

  expect(
    NAMES.map((name) => [stepOf(status, `promote/${name}`)?.phase, restoreOf(status, name)?.phase]),
  ).toEqual([['Succeeded', 'Succeeded'], ...FAULTY.map(() => ['Failed', 'Skipped'])]);
  expect(await appsIn(lab.source, NAMESPACE)).toEqual(['good']);
  const losses = status.report?.replicators?.map(({ lostMillis = 0 }) => lostMillis) ?? [];
  expect(Math.min(...losses)).toBeGreaterThanOrEqual(2000);
  expect(status.report?.achievedRpoMillis).toBeGreaterThanOrEqual(Math.max(...losses));

  // The promoted side has taken writes, so it must not be made a replica again.
  await scenario.until(
    'the doubt to be reported',
    ({ replicators = [] }) =>
      replicators[0]?.state === 'Stalled' && (replicators[0].observedAt ?? '') > (status.finishedAt ?? ''),
  );
  expect(webhook.system('good').roles[lab.source.name]).toBe('Primary');
}, 300_000);
