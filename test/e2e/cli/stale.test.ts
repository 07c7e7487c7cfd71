/** A stopped operator, as users with different RBAC permissions see it through a real API server. */
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import {
  type Antipode,
  aNamespace,
  apply,
  aScenario,
  installOn,
  untilScenario,
} from '../support/antipode.ts';

const NAMESPACE = 'stale';
const MAIN = join(import.meta.dirname, '..', '..', '..', 'src', 'cli', 'main.ts');
const READERS = [
  ['Lease', []],
  ['RegionHealth', ['--as=viewer']],
  ['DRScenario', ['--as=team']],
] as const;
let lab: Lab;
let antipode: Antipode;
let directory: string;

beforeAll(async () => {
  lab = await getLab();
  directory = await mkdtemp(join(tmpdir(), 'antipode-'));
  antipode = await installOn(lab);
  const key = { namespace: NAMESPACE, name: 'shop' };
  const settings = { apiVersion: 'v1', kind: 'ConfigMap', metadata: key };
  await apply(lab.source, [aNamespace(NAMESPACE), settings]);
  await apply(lab.objective, [aNamespace(NAMESPACE)]);
  const checks = [
    {
      name: 'login',
      exec: { namespace: NAMESPACE, podSelector: { app: 'db' }, command: ['login', 'hunter2'] },
    },
  ];
  const input = JSON.stringify(
    aScenario(lab, { ...key, namespaces: [NAMESPACE], spec: { verification: { checks } } }),
  );
  await lab.objective.kubectl(['apply', '-f', '-'], { input });
  for (const command of [
    'clusterrole stale --verb=get,list --resource=drscenarios.antipode.dev,regionhealths.antipode.dev',
    'clusterrolebinding stale --clusterrole=stale --user=viewer',
    `rolebinding stale -n ${NAMESPACE} --clusterrole=stale --user=team`,
  ])
    await lab.objective.kubectl(['create', ...command.split(' ')]);
  await writeFile(join(directory, 'kubeconfig'), await lab.objective.linkedKubeconfig(), { mode: 0o600 });
  await untilScenario(lab, antipode, key, 'protection', (status) => status['phase'] === 'Protected');
});

afterAll(async () => {
  await antipode?.remove();
  await lab.objective.kubectl(['delete', 'clusterrole,clusterrolebinding', 'stale', '--ignore-not-found']);
  for (const cluster of [lab.objective, lab.source])
    await cluster.kubectl(['delete', 'namespace', NAMESPACE, '--wait=false']);
  await rm(directory, { recursive: true, force: true });
});

function cli(...args: readonly string[]): Promise<string> {
  const all = [...args, '-n', NAMESPACE, '--kubeconfig', join(directory, 'kubeconfig')];
  return new Promise((resolve) => {
    execFile(process.execPath, [MAIN, ...all], (_, stdout, stderr) => resolve(stdout || stderr));
  });
}

const livenessFor = async (user: readonly string[]) =>
  JSON.parse(await cli('status', '-o', 'json', ...user)).liveness;

test.each(READERS)('a %s shows that the operator runs', async (evidence, user) => {
  expect(await livenessFor(user)).toMatchObject({ state: 'Live', operators: [{ evidence }] });
});

test('a bundle has what its user may read, and no secrets', async () => {
  const save = async (name: string, ...user: string[]): Promise<string> => {
    await cli('doctor', '--bundle', join(directory, name), ...user);
    return readFile(join(directory, name), 'utf8');
  };

  const [whole, partial] = [await save('whole'), await save('partial', '--as=team')];

  expect(whole + partial).not.toContain('hunter2');
  expect(JSON.parse(whole).events).not.toHaveLength(0);
  expect(JSON.parse(whole).regions).toMatchObject([{ pods: [] }, { pods: [] }]);
  expect(JSON.parse(partial).scenarios).toHaveLength(1);
  expect(JSON.parse(partial).omitted).toContainEqual(
    expect.objectContaining({ what: 'regionhealths in objective' }),
  );
});

test('every user learns that the operator has stopped', async () => {
  await antipode.operator().stop();

  for (const [evidence, user] of READERS) {
    const seen = await waitFor({ what: `a stale ${evidence}`, seconds: 180, every: 20_000 }, async () => {
      const liveness = await livenessFor(user);
      return liveness.state === 'Stale' ? liveness : undefined;
    });
    expect(seen.operators).toMatchObject([{ evidence }]);
  }
}, 400_000);
