import { randomBytes } from 'node:crypto';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { driven } from '../../../../test/support/dr-execution/driven.ts';
import { scenarioSpec } from '../../../../test/support/dr-execution/world.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { anEnded } from '../../../../test/support/report/execution.ts';
import { directoryStore } from '../../../../test/support/store/directory-store.ts';
import { textAt } from '../../../api/fields.ts';
import type { DRExecutionStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { instant, minutes, seconds } from '../../../domain/base/time.ts';
import { unpackReport } from '../../../domain/executions/report/published-report.ts';
import { readReport } from '../../../reporting/report/signed-report.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { readPublicKey } from '../../../system/signing/keys.ts';
import { makeKeyPair } from '../../../system/signing/system-keys.ts';
import { type Store, StoreError } from '../../../system/store/store.ts';
import { type EvidenceDeps, evidenceReconciler, publishReport } from './write-signed-report.ts';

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

/** An objective cluster with a finished execution, and the reconciler that writes its report. */
function aWorld(status: DRExecutionStatus = WAITING, changes: Partial<EvidenceDeps> = {}) {
  const objective = memoryCluster('objective', {
    '': ['Secret', 'ConfigMap'],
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

test('writes the report to the keys in the status, signed with the key in the Secret', async () => {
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

const CONFIG_MAP = 'ConfigMap/dr/antipode-report-fire-3fa85f64';

test('publishes both files in a ConfigMap that the execution owns', async () => {
  const { objective, write, evidence } = aWorld();

  await write();

  const configMap = objective.objects.get(CONFIG_MAP);
  expect(evidence().configMap).toBe('antipode-report-fire-3fa85f64');
  expect(configMap?.metadata.ownerReferences).toMatchObject([{ kind: 'DRExecution', name: 'fire' }]);
  for (const format of ['json', 'html'] as const)
    expect(await unpackReport(configMap, format, evidence())).toEqual({
      kind: 'file',
      text: await readFile(join(directory, evidence()[format]), 'utf8'),
    });
});

test('never overwrites a ConfigMap of another owner', async () => {
  const { objective, write, evidence } = aWorld();
  objective.put(anObject('ConfigMap', 'dr/antipode-report-fire-3fa85f64'));

  await write();

  expect(evidence()).toMatchObject({ state: 'Written', message: expect.stringContaining('already exists') });
  expect(evidence()).not.toHaveProperty('configMap');
  expect(objective.calls).not.toContain('apply ConfigMap');
});

test.each([
  ['Forbidden', 'Written'],
  ['Unavailable', 'Waiting'],
] as const)(
  'if publishing fails with %s, the report is %s and the status has the error',
  async (code, state) => {
    const { objective, write, evidence } = aWorld();
    const apply = objective.cluster.apply.bind(objective.cluster);
    const failing: typeof apply = async (object, ...rest) => {
      if (object.kind === 'ConfigMap') throw new KubeError(code, 'no ConfigMaps', { cluster: 'objective' });
      return apply(object, ...rest);
    };
    Object.assign(objective.cluster, { apply: failing });

    const isRetried = await write().then(
      () => false,
      () => true,
    );

    expect(isRetried).toBe(state === 'Waiting');
    expect(evidence()).toMatchObject({ state, message: expect.stringContaining('no ConfigMaps') });
  },
);

test('does not publish a report that is too large for a ConfigMap', async () => {
  const { objective } = aWorld();
  const files = { json: randomBytes(2 ** 20), html: Buffer.from('') };

  const result = await publishReport(anEnded().object, files, { objective: objective.cluster }, never);

  expect(result).toEqual({ message: expect.stringContaining('too large for a ConfigMap') });
  expect(objective.calls).toEqual([]);
});

test('ignores a written report, and an execution that predates reports', async () => {
  for (const status of [{}, { evidence: { state: 'Written' } } as const]) {
    const { objective, write } = aWorld(status);
    await write();
    expect(objective.calls).toEqual(['get DRExecution']);
  }
});

test('reports an unreachable store, and writes the report once it is back', async () => {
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

test('uses the existing key if another replica creates it concurrently', async () => {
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

test('writes no unsigned report without permission to create the key, and reports the fix', async () => {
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

test('never replaces a Secret that has other content', async () => {
  const { objective, write } = aWorld();
  objective.put(anObject('Secret', 'antipode-system/antipode-report-key', { data: {} }));

  await expect(write()).rejects.toThrow('private.pem');
  expect(objective.calls).not.toContain('create Secret');
});

test('writes the report of a refused execution to the store of its scenario, if that exists', async () => {
  const [withScenario, without] = [aWorld(), aWorld()];
  for (const { objective } of [withScenario, without])
    objective.setStatus(EXECUTION, { ...WAITING, phase: 'Refused', message: 'refused (Busy): wait' });
  const scenario = { spec: scenarioSpec, status: { acceptedSpec: scenarioSpec } };
  withScenario.objective.put(anObject('DRScenario', 'dr/shop', scenario));

  await withScenario.write();
  await without.write();

  expect([withScenario.evidence(), without.evidence()]).toMatchObject([
    { state: 'Written' },
    { state: 'None' },
  ]);
});

test('marks the report as pending when the execution ends, and queues it again after a restart', async () => {
  const queued: string[] = [];
  const deps = () => ({ evidence: { add: (key: string) => void queued.push(key) } });
  const acceptedSpec = drScenarioSpec.parse({ ...scenarioSpec, dns: { records: [] } });
  const first = driven({ acceptedSpec, deps });
  const ended = await first.during(minutes(1));
  await first.stop();
  queued.length = 0;

  const later = driven({ acceptedSpec, status: ended, deps });
  await later.during(seconds(1));
  await later.stop();

  expect(ended).toMatchObject({ phase: 'Succeeded', evidence: { state: 'Waiting' } });
  expect(queued).toEqual(['dr/failover-1']);
});
