/** One policy protects a region, which is tested, lost, recovered in order and failed back as a whole. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { ensureBucket, type LabBucket, runCli } from '../../../hack/harness/mover.ts';
import { readOwn } from '../../../hack/harness/read.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { API_VERSION } from '../../../src/api/v1alpha1/common.ts';
import type { DRExecutionStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import type { DRPolicyStatus } from '../../../src/api/v1alpha1/dr-policy.ts';
import type { Scan } from '../../../src/domain/views/policy/scan.ts';
import type { Audit } from '../../../src/domain/views/region/audit.ts';
import { laptop } from '../emergency/support.ts';
import { getLab } from '../lab.ts';
import { removeFromRegions } from '../moves/support.ts';
import { setAccess } from '../support/access.ts';
import { type Antipode, apply, conditionIn, installOn, isProtected } from '../support/antipode.ts';
import { POLLING } from '../support/small-app.ts';
import { anApplication, estateOn, IDENTITY, SECRETS, TEAM } from './estate.ts';

let lab: Lab;
let antipode: Antipode;
let bucket: LabBucket;
let estate: ReturnType<typeof estateOn>;

const policy = async (namespace = TEAM): Promise<DRPolicyStatus> =>
  JSON.parse(await readOwn(lab.objective, 'drpolicies', namespace, 'cluster')).status ?? {};
const scenario = async (name: string) => (await estate.scenarios()).find((one) => one.name === name);
const patch = (object: string, spec: object) =>
  estate.kubectl('patch', object, '--type=merge', '-p', JSON.stringify({ spec }));
const phasesOf = ({ steps = [] }: DRExecutionStatus) =>
  Object.fromEntries(steps.map(({ id, phase }) => [id.split('/').at(-1), phase]));
const untilSource = (verdict: string) =>
  estate.kubectl(
    'wait',
    `rh/${lab.source.name}`,
    `--for=jsonpath={.status.verdict}=${verdict}`,
    '--timeout=2m',
  );

async function execute(name: string, spec: object) {
  await apply(lab.objective, [
    { apiVersion: API_VERSION, kind: 'DRExecution', metadata: { namespace: TEAM, name }, spec },
  ]);
  return estate.until(name);
}

async function failBack() {
  await lab.source.start();
  await untilSource('Healthy');
  await estate.untilProtectedIn(lab.recovery);
  await estate.dr('failback', '--yes');
  await estate.untilProtectedIn(lab.source);
}

beforeAll(async () => {
  lab = await getLab();
  bucket = await ensureBucket(lab, TEAM);
  antipode = await installOn(lab, { regionValues: ['bothWays=true', 'recovery.tests=true'] });
  estate = estateOn(lab, 5, bucket.store);
  await apply(lab.source, anApplication('forgotten', []));
  await estate.protect();
  await estate.untilProtectedIn(lab.source);
}, ADD_ON_TIMEOUT_MS);
afterAll(async () => {
  await antipode?.remove();
  await lab.source.start();
  await removeFromRegions(lab, [...estate.calls.keys(), 'forgotten']);
});

test('a scan without the right to read Secrets finds the other dependencies', async () => {
  await lab.source.kubectl([
    'create',
    'clusterrolebinding',
    'scanner',
    '--clusterrole=view',
    '--user=scanner',
  ]);
  const scan = (...args: string[]) =>
    laptop(lab).succeed('scan', '--kubeconfig', lab.source.kubeconfig, ...args);
  const callsIn = (text: string) =>
    (JSON.parse(text) as Scan).applications
      .find(({ name }) => name === 'app-0')
      ?.calls.map(({ namespace }) => namespace);

  expect(callsIn(await scan('-o', 'json'))).toEqual([IDENTITY, SECRETS]);
  expect(callsIn(await scan('-o', 'json', '--as', 'scanner'))).toEqual([IDENTITY]);
  const input = (await scan('-o', 'policy'))
    .replaceAll(/\b[A-Z_]{6,}\b/g, (word) => word.toLowerCase().replace('_', '-'))
    .replace('namespace: dr', `namespace: default`);
  await lab.objective.kubectl(['create', '--dry-run=server', '-f', '-'], { input });
});

test('a new namespace is protected, and the plan has the order and the gaps', async () => {
  estate.calls.set('app-new', [IDENTITY]);
  await apply(lab.source, anApplication('app-new', [IDENTITY]));
  await estate.untilProtectedIn(lab.source);

  const { scenarios, unprotected } = await estate.plan();

  expect(scenarios.map(({ key }) => key.slice(TEAM.length + 1))).toEqual([
    SECRETS,
    IDENTITY,
    'app-2',
    'app-0',
    'app-1',
    'app-new',
  ]);
  expect(unprotected.map(({ name }) => name)).toContain('forgotten');
  expect(JSON.stringify(await estate.scenarios())).not.toContain('hunter2');
  await expect
    .poll(() => antipode.operator().metrics(), POLLING)
    .toMatch(/antipode_coverage\{.*"namespaces".*"protected"\} 6/);
});

test("a team's policy sees only the team's namespaces", async ({ onTestFinished }) => {
  onTestFinished(() => setAccess(lab, null));
  await setAccess(lab, [
    { scenariosIn: [TEAM], namespaces: ['*'], into: ['*'] },
    { scenariosIn: ['default'], namespaces: ['forgotten'] },
  ]);
  const { spec } = JSON.parse(await readOwn(lab.objective, 'drpolicies', TEAM, 'cluster'));

  await apply(lab.objective, [
    { apiVersion: API_VERSION, kind: 'DRPolicy', metadata: { namespace: 'default', name: 'cluster' }, spec },
  ]);

  await expect
    .poll(async () => (await policy('default')).coverage?.namespaces, POLLING)
    .toEqual({ protected: 0, ignored: 0, unprotected: 1 });
  await lab.objective.kubectl(['-n', 'default', 'delete', 'drp', 'cluster']);
  expect(
    conditionIn(
      await execute('all', {
        scenario: '*',
        kind: 'Test',
        group: { region: lab.source.name, allNamespaces: true },
      }),
      'Admitted',
    )?.reason,
  ).toBe('AccessDenied');
});

test("a deselected application is suspended, and keeps its points and a user's settings", async () => {
  await patch('drs/app-new', { replication: { keep: 9 } });

  await patch('drp/cluster', { namespaces: { ignore: ['app-new'] } });

  await expect
    .poll(() => scenario('app-new'), POLLING)
    .toMatchObject({ spec: { replication: { keep: 9 } }, status: { phase: 'Suspended', recoveryPoint: {} } });
  await patch('drp/cluster', { namespaces: { ignore: null } });
  await estate.untilProtectedIn(lab.source);
});

test('of two applications that each fit alone, the less important one is reported', async () => {
  const cpus = (
    await lab.recovery.kubectl([
      'get',
      'nodes',
      '-l',
      'topology.kubernetes.io/zone',
      '-o',
      'jsonpath={.items[*].status.allocatable.cpu}',
    ])
  ).split(' ');
  const operations = [
    { op: 'add', path: '/spec/replicas', value: String(cpus.length) },
    {
      op: 'add',
      path: '/spec/template/spec/containers/0/resources',
      value: JSON.stringify({ requests: { cpu: `${Number(cpus[0]) * 600}m` } }),
    },
  ];
  const transform = async (transforms: object[]) => {
    for (const name of ['app-2', 'app-new']) await patch(`drs/${name}`, { replication: { transforms } });
  };
  const short = async () =>
    (await estate.scenarios())
      .filter(({ status }) => conditionIn(status, 'Feasible')?.reason === 'RegionTooSmall')
      .map(({ name }) => name);

  await transform([{ name: 'large', match: "object.kind == 'Deployment'", patch: operations }]);

  await expect.poll(short, POLLING).toEqual(['app-new']);
  await transform([]);
  await expect.poll(short, POLLING).toEqual([]);
});

test('a joint test can be paused, admits no outsider, and leaves one signed report', async () => {
  const name = await estate.begin('test');
  await estate.until(name, ({ steps = [] }) => steps.some(({ token }) => token !== undefined));
  await runCli(lab, 'pause', lab.source.name, '-n', TEAM);
  await estate.until(name, (status) => phasesOf(status)[SECRETS] === 'Succeeded');
  const partOf = {
    namespace: TEAM,
    name,
    uid: await estate.kubectl('get', 'drx', name, '-o', 'jsonpath={.metadata.uid}'),
  };
  expect((await execute('outsider', { scenario: 'app-0', kind: 'Test', partOf })).phase).toBe('Refused');
  expect(phasesOf(await estate.until(name, () => true))['app-0']).toBe('Pending');

  await runCli(lab, 'resume', name, '-n', TEAM);

  const status = await estate.until(name, ({ evidence }) => evidence?.state === 'Written');
  expect(conditionIn(status, 'Complete')?.reason, JSON.stringify(status.steps)).toBe('Proven');
  expect(await lab.recovery.kubectl(['get', 'namespaces'])).not.toContain(`drill-${partOf.uid.slice(0, 8)}`);
  await runCli(lab, 'report', name, '-n', TEAM, '--download', laptop(lab).cwd);
  const audit: Audit = JSON.parse(await estate.dr('audit', '-o', 'json'));
  expect(
    audit.scenarios.filter(({ lastPassedTest, observedMillis }) => lastPassedTest && observedMillis > 0),
  ).toHaveLength(6);
});

test('a conflict of one application keeps a switchover from stopping its dependencies', async () => {
  await apply(lab.recovery, anApplication('app-0', []));

  const status = await execute('blocked', {
    scenario: '*',
    kind: 'Switchover',
    group: { region: lab.source.name },
  });

  expect(phasesOf(status)).toMatchObject({ [SECRETS]: 'Skipped', [IDENTITY]: 'Skipped', 'app-0': 'Skipped' });
  expect(status.message).toContain(`${TEAM}/app-0: `);
});

test('a failed application blocks only its dependents, across an operator kill, and repeating completes it', async () => {
  await apply(lab.recovery, anApplication('app-0', []));
  await lab.source.kill();
  await untilSource('Failed');
  const name = await estate.begin('failover', '--yes');
  await estate.until(name, (status) => phasesOf(status)[SECRETS] === 'Succeeded');

  await antipode.killAndRestart();

  expect(phasesOf(await estate.until(name))).toMatchObject({
    'app-0': 'Failed',
    'app-1': 'Skipped',
    'app-2': 'Succeeded',
    'app-new': 'Succeeded',
  });
  await lab.recovery.kubectl(['-n', 'app-0', 'delete', 'deploy,svc,secret', 'web', '--cascade=foreground']);
  await estate.dr('failover', '--yes');
  expect(await estate.startedEarly(lab.recovery)).toEqual([]);
  await expect.poll(async () => conditionIn(await policy(), 'Covered')?.status, POLLING).toBe('Unknown');
});

test('all fail back in order, with a namespace that was created during the outage', async () => {
  estate.calls.set('app-late', [IDENTITY]);
  await apply(lab.recovery, anApplication('app-late', [IDENTITY]));
  await expect.poll(async () => isProtected((await scenario('app-late'))?.status ?? {}), POLLING).toBe(true);

  await failBack();

  expect(await estate.startedEarly(lab.source)).toEqual([]);
}, 400_000);

test('a manifest that is created again moves nothing', async () => {
  const spec = {
    scenario: '*',
    kind: 'Switchover',
    group: { region: lab.source.name },
    control: { paused: true },
  };
  await apply(lab.objective, [
    { apiVersion: API_VERSION, kind: 'DRExecution', metadata: { namespace: TEAM, name: 'from-git' }, spec },
  ]);
  await estate.until('from-git', ({ phase }) => phase === 'Running');
  expect(conditionIn(await execute('second', spec), 'Admitted')?.reason).toBe('OneExecutionAtATime');
  await runCli(lab, 'cancel', 'from-git', '-n', TEAM);
  await estate.until('from-git', ({ evidence }) => evidence?.state === 'Written');
  await estate.kubectl('delete', 'drx', 'from-git');

  expect(conditionIn(await execute('from-git', { ...spec, control: {} }), 'Admitted')?.reason).toBe(
    'AlreadyRun',
  );
});

test('automatic failovers follow dependencies before priorities', async () => {
  await patch('drp/cluster', { template: { failover: { mode: 'Automatic', waitPeriod: '1s' } } });
  await estate.untilAll('armed', ({ status }) => conditionIn(status, 'AutomaticFailover')?.status === 'True');

  await lab.source.kill();

  await estate.untilAll(
    'moved',
    ({ status }) =>
      status.activeRegion === lab.recovery.name &&
      status.phase !== 'FailingOver' &&
      status.phase !== 'Moving',
  );
  expect(await estate.startedEarly(lab.recovery)).toEqual([]);
  await failBack();
}, 400_000);

test('scenarios outlive their policy, and are recovered in order from the bucket alone', async () => {
  await estate.kubectl('delete', 'drp', 'cluster', '--cascade=foreground');
  expect(await estate.scenarios()).toHaveLength(7);
  await antipode.operator().kill();
  await lab.source.kill();

  await laptop(lab, bucket.s3).succeed(
    'recover',
    lab.source.name,
    '--all',
    '--store',
    `s3://${TEAM}`,
    '--key',
    bucket.keyFile,
    '--yes',
  );

  expect(await estate.startedEarly(lab.recovery)).toEqual([]);
});
