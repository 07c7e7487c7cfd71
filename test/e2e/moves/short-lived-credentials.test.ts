/** Tests a failover and a failback in regions that trust the operator's projected tokens, with no stored token. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { installRegion, OPERATOR_NAMESPACE } from '../../../hack/harness/install.ts';
import { readPath } from '../../../hack/harness/read.ts';
import { trustIssuers } from '../../../hack/lab/processes/cluster-files.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { textAt } from '../../../src/api/fields.ts';
import { testClient } from '../kube/client.ts';
import { getLab } from '../lab.ts';
import { type Antipode, aNamespace, apply, aScenario, conditionIn, installOn } from '../support/antipode.ts';
import { addRegion, runWithContexts } from '../support/region-add.ts';
import { type ProjectedToken, projectToken, trustObjective } from './projected-tokens.ts';
import { aDeployment, appsIn, removeFromRegions, type Scenario, scenarioOn } from './support.ts';

const APP = 'tokenless';
const KEY = { namespace: 'tokenless-dr', name: 'web' };
const OPERATOR = `system:serviceaccount:${OPERATOR_NAMESPACE}:antipode`;
const IN_NAMESPACE = ['-n', OPERATOR_NAMESPACE];
const PATIENTLY = { timeout: 150_000, interval: 1000 };
let lab: Lab;
let antipode: Antipode;
let scenario: Scenario;
let directory: string;
let west: ProjectedToken;
let north: ProjectedToken;

/** Lists the Secrets with the bare token. An accepted token gets `Forbidden`, as it has no permissions of its own. */
async function answerTo(token: string, cluster: LabCluster): Promise<string | undefined> {
  const { cluster: client } = testClient(await cluster.linkedKubeconfig({ token }));
  const answer = await client.raw('/api/v1/secrets', new AbortController().signal).then(
    () => 'OK',
    (error: unknown) => textAt(error, 'code'),
  );
  await client.close();
  return answer;
}

const untilAnswer = (token: string, cluster: LabCluster, answer: string) =>
  expect.poll(() => answerTo(token, cluster), PATIENTLY).toBe(answer);

const expectReason = ({ name }: LabCluster, type: string, reason: string) =>
  expect
    .poll(async () => {
      const { status = {} } = JSON.parse(
        await readPath(lab.objective, `/apis/antipode.dev/v1alpha1/regionhealths/${name}`),
      );
      return conditionIn(status, type);
    }, PATIENTLY)
    .toMatchObject({ reason });

async function useIdentity(region: LabCluster, ...options: readonly string[]): Promise<void> {
  const added = await addRegion(lab, region, '--auth', 'identity', ...options);
  expect(added.code, added.stdout + added.stderr).toBe(0);
}

beforeAll(async () => {
  lab = await getLab();
  directory = await mkdtemp(join(tmpdir(), 'antipode-tokens-'));
  await lab.objective.kubectl([
    'create',
    'clusterrolebinding',
    APP,
    '--clusterrole=system:service-account-issuer-discovery',
    '--group=system:unauthenticated',
  ]);
  const identities = {
    [lab.source.name]: { provider: 'ServiceAccount' },
    [lab.recovery.name]: { provider: 'ServiceAccount' },
    [lab.objective.name]: { provider: 'InCluster' },
  };
  antipode = await installOn(
    lab,
    { regionValues: ['bothWays=true', `trustedUsers={antipode:${OPERATOR}}`] },
    [`--region-identities=${JSON.stringify(identities)}`, `--region-token-dir=${directory}`],
  );
  scenario = scenarioOn(lab, antipode, KEY);
});

afterAll(async () => {
  west?.stop();
  north?.stop();
  await antipode?.remove();
  await removeFromRegions(lab, [APP]);
  for (const cluster of [lab.source, lab.recovery, lab.objective]) {
    trustIssuers(cluster, []);
    await cluster.kubectl([
      ...IN_NAMESPACE,
      'delete',
      'role,rolebinding',
      'antipode-region-impersonate',
      '--ignore-not-found',
    ]);
  }
  await lab.objective.kubectl(['delete', 'clusterrolebinding', APP, 'antipode-source', '--ignore-not-found']);
  await rm(directory, { recursive: true });
});

test('a region reports a missing token, then missing trust, and is reachable once it has both', async () => {
  for (const region of [lab.source, lab.recovery]) {
    await useIdentity(region, '--no-wait');
    await lab.objective.kubectl([...IN_NAMESPACE, 'delete', 'secret', `${region.name}-kubeconfig`]);
  }
  await expectReason(lab.source, 'Accepted', 'IdentityUnavailable');

  west = await projectToken(lab.objective, lab.source, directory);
  north = await projectToken(lab.objective, lab.recovery, directory);
  await expectReason(lab.source, 'Reachable', 'Unauthorized');

  for (const region of [lab.source, lab.recovery]) await trustObjective(lab.objective, region);
  for (const region of [lab.source, lab.recovery]) {
    await expectReason(region, 'Healthy', 'RegionHealthy');
    expect(
      await region.kubectl([
        'get',
        'secrets',
        '-A',
        '--field-selector=type=kubernetes.io/service-account-token',
        '-o',
        'name',
      ]),
    ).not.toContain('antipode-region');
  }
  await useIdentity(lab.source);
});

test('a token is accepted only by its own region', async () => {
  const answers = [lab.source, lab.recovery, lab.objective].map((cluster) =>
    answerTo(west.current(), cluster),
  );

  expect(await Promise.all(answers)).toEqual(['Forbidden', 'Unauthorized', 'Unauthorized']);
});

test('a region that returns after every earlier token has expired is fenced, and takes the application back', async () => {
  west.rotate();
  north.rotate();
  // The new process has never seen the first tokens, which are valid for longer than this test.
  await antipode.killAndRestart();
  await apply(lab.source, [aNamespace(APP), aDeployment(APP, 'web')]);
  await apply(lab.objective, [aNamespace(KEY.namespace), aScenario(lab, { ...KEY, namespaces: [APP] })]);
  await scenario.untilProtectedIn(lab.source);

  await lab.source.kill();
  const [oldWest, oldNorth] = [west.current(), north.current()];
  expect(await answerTo(oldNorth, lab.recovery)).toBe('Forbidden');
  expect((await scenario.execute('lost', { kind: 'Failover' })).phase).toBe('Succeeded');
  await untilAnswer(oldNorth, lab.recovery, 'Unauthorized');
  await lab.source.start();

  await scenario.untilProtectedIn(lab.recovery);
  expect(await answerTo(oldWest, lab.source)).toBe('Unauthorized');
  expect([await appsIn(lab.source, APP), await appsIn(lab.recovery, APP)]).toEqual([[], ['web']]);
  expect((await scenario.execute('back', { kind: 'Failback' })).phase).toBe('Succeeded');
  await scenario.untilProtectedIn(lab.source);
  expect([await appsIn(lab.source, APP), await appsIn(lab.recovery, APP)]).toEqual([['web'], []]);
  expect(await antipode.log()).not.toContain(oldWest.split('.')[0]);
});

test("plan reads the source with the user's own context", async () => {
  const file = join(directory, 'scenario.json');
  await writeFile(
    file,
    JSON.stringify(
      aScenario(lab, {
        ...KEY,
        namespaces: [APP],
        spec: { resources: { namespaces: [APP], exclude: [`Deployment/${APP}/web`] } },
      }),
    ),
  );
  await lab.source.kubectl(['-n', APP, 'create', 'configmap', 'settings']);

  const { code, stdout, stderr } = await runWithContexts(lab, ['plan', '-f', file]);

  expect(code, stderr).toBe(0);
  expect(stdout).toContain(`- Deployment/${APP}/web`);
});

test('a token that is no longer replaced is reported, and access returns with the next one', async () => {
  west.stop();
  await expectReason(lab.source, 'CredentialsCurrent', 'CredentialsNotRenewed');
  await expectReason(lab.source, 'Reachable', 'Unauthorized');

  west.rotate();
  await expectReason(lab.source, 'CredentialsCurrent', 'CredentialsCurrent');
  await expectReason(lab.source, 'Reachable', 'ControlPlaneAnswers');
});

test('InCluster needs only trustedUsers', async () => {
  await installRegion(lab.objective, 'source', []);
  await useIdentity(lab.objective, '--no-wait', '--region', lab.objective.region);
  await expectReason(lab.objective, 'Reachable', 'Forbidden');

  await installRegion(lab.objective, 'source', [`trustedUsers={${OPERATOR}}`]);

  await expectReason(lab.objective, 'Reachable', 'ControlPlaneAnswers');
});
