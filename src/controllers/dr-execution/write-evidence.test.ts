import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { driven } from '../../../test/support/dr-execution/driven.ts';
import { scenarioSpec } from '../../../test/support/dr-execution/world.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject } from '../../../test/support/objects.ts';
import { anEnded } from '../../../test/support/report/execution.ts';
import { directoryStore } from '../../../test/support/store/directory-store.ts';
import { textAt } from '../../api/fields.ts';
import type { DRExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';
import { drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { instant, minutes, seconds } from '../../domain/time.ts';
import { KubeError } from '../../kube/errors.ts';
import { makeKeyPair, readPublicKey } from '../../report/keys.ts';
import { readReport } from '../../report/signed-report.ts';
import { type Store, StoreError } from '../../store/store.ts';
import { type EvidenceDeps, evidenceReconciler } from './write-evidence.ts';

const KEY = { namespace: 'dr', name: 'fire' };
const EXECUTION = 'DRExecution.antipode.dev/dr/fire';
const SECRET = 'Secret/antipode-system/antipode-report-key';
const never = new AbortController().signal;
const WAITING = { evidence: { state: 'Waiting', message: 'being written' } } as const;

let directory = '';
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'antipode-evidence-'));
});
afterEach(() => rm(directory, { recursive: true }));

/** An objective with an execution that has ended, and who writes its report. */
function aWorld(status: DRExecutionStatus = WAITING, changes: Partial<EvidenceDeps> = {}) {
  const objective = memoryCluster('objective', {
    '': ['Secret'],
    'antipode.dev': ['DRExecution', 'DRScenario'],
  });
  const ended = anEnded(status);
  objective.put({ ...ended.object, spec: ended.spec, status: ended.status });
  const reconcile = evidenceReconciler({
    objective: objective.cluster,
    namespace: 'antipode-system',
    makeKeyPair,
    storePlace: () => ({ filesystem: { path: '/points' } }),
    storeAt: () => directoryStore(directory),
    clock: { now: () => instant(0) },
    version: '1',
    assertLeading: () => undefined,
    ...changes,
  });
  const evidence = () => Object(objective.objects.get(EXECUTION)?.['status']).evidence;
  const publicKey = () => {
    const pem = textAt(objective.objects.get(SECRET), 'data', 'public.pem') ?? '';
    const key = readPublicKey(pem);
    return key.kind === 'key' ? key : undefined;
  };
  return { objective, write: () => reconcile(KEY, never), evidence, publicKey };
}

test('the report is in the store as the status says, and fits the public key of the Secret', async () => {
  const { write, evidence, publicKey } = aWorld();

  await write();

  const { json, html, ...rest } = evidence();
  expect(json).toBe('antipode/reports/dr.shop/fire-3fa85f64.json');
  expect(rest).toMatchObject({
    state: 'Written',
    keyId: publicKey()?.id,
    writtenAt: '1970-01-01T00:00:00.000Z',
  });
  expect(readReport(await readFile(join(directory, json), 'utf8'), publicKey())).toMatchObject({
    isGenuine: true,
    report: { execution: { name: 'fire' } },
  });
  expect(await readFile(join(directory, html), 'utf8')).toContain('Failover of shop succeeded');
});

test('what was written, and what ended before there were reports, is left alone', async () => {
  for (const status of [{}, { evidence: { state: 'Written' } } as const]) {
    const { objective, write } = aWorld(status);
    await write();
    expect(objective.calls).toEqual(['get DRExecution']);
  }
});

test('while the store cannot be reached it waits, says why, and is written when it can', async () => {
  let isBroken = true;
  const put: Store['put'] = async (...args) => {
    if (isBroken) throw new StoreError('StoreUnavailable', 'the bucket does not answer');
    return directoryStore(directory).put(...args);
  };
  const { write, evidence } = aWorld(WAITING, { storeAt: () => ({ ...directoryStore(directory), put }) });

  await expect(write()).rejects.toThrow('the bucket does not answer');
  expect(evidence()).toEqual({ state: 'Waiting', message: 'the bucket does not answer' });

  isBroken = false;
  await write();
  expect(evidence()).toMatchObject({ state: 'Written' });
});

test('two that make the key at once end with one', async () => {
  const { objective, write, evidence, publicKey } = aWorld();
  const other = makeKeyPair();
  const create = async (): Promise<never> => {
    const data = Object.entries({ 'private.pem': other.privateKey, 'public.pem': other.publicKey });
    const encoded = data.map(([name, text]) => [name, Buffer.from(text).toString('base64')]);
    objective.put(
      anObject('Secret', 'antipode-system/antipode-report-key', { data: Object.fromEntries(encoded) }),
    );
    throw new KubeError('AlreadyExists', 'it is there', { cluster: 'objective' });
  };
  Object.assign(objective.cluster, { create });

  await write();

  expect(evidence()).toMatchObject({ state: 'Written', keyId: publicKey()?.id });
});

test('without the right to make the key nothing is written unsigned, and what to do is said', async () => {
  const { objective, write, evidence } = aWorld();
  const create = async (): Promise<never> => {
    throw new KubeError('Forbidden', 'secrets is forbidden', { cluster: 'objective', denial: 'rbac' });
  };
  Object.assign(objective.cluster, { create });

  await expect(write()).rejects.toThrow('upgrade its chart');
  expect(evidence()).toMatchObject({
    state: 'Waiting',
    message: expect.stringContaining('upgrade its chart'),
  });
});

test('a Secret with something else in it is never replaced', async () => {
  const { objective, write } = aWorld();
  objective.put(anObject('Secret', 'antipode-system/antipode-report-key', { data: {} }));

  await expect(write()).rejects.toThrow('private.pem');
  expect(objective.calls).not.toContain('create Secret');
});

test('the report of a refused one goes to the store of its scenario, and nowhere without one', async () => {
  const [withScenario, without] = [aWorld(), aWorld()];
  for (const { objective } of [withScenario, without])
    objective.say(EXECUTION, { ...WAITING, phase: 'Refused', message: 'refused (Busy): wait' });
  const scenario = { spec: scenarioSpec, status: { acceptedSpec: scenarioSpec } };
  withScenario.objective.put(anObject('DRScenario', 'dr/shop', scenario));

  await withScenario.write();
  await without.write();

  expect([withScenario.evidence(), without.evidence()]).toMatchObject([
    { state: 'Written' },
    { state: 'None' },
  ]);
});

test('an execution owes its report from its end on, and an operator that starts later has it written', async () => {
  const told: string[] = [];
  const deps = () => ({ evidence: { add: (key: string) => void told.push(key) } });
  const acceptedSpec = drScenarioSpec.parse({ ...scenarioSpec, dns: { records: [] } });
  const first = driven({ acceptedSpec, deps });
  const ended = await first.during(minutes(1));
  await first.stop();
  told.length = 0;

  const later = driven({ acceptedSpec, status: ended, deps });
  await later.during(seconds(1));
  await later.stop();

  expect(ended).toMatchObject({ phase: 'Succeeded', evidence: { state: 'Waiting' } });
  expect(told).toEqual(['dr/failover-1']);
});
