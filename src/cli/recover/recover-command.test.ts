import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { makePoint, shop } from '../../../test/e2e/store/support.ts';
import { fileOf, run } from '../../../test/support/cli/program.ts';
import { scenarioSpec } from '../../../test/support/dr-execution/world.ts';
import { enforcingRegion, HIDDEN_DATABASE } from '../../../test/support/enforcing-region.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { plannedMove } from '../../../test/support/moves.ts';
import { anObject, moverSettingsOf } from '../../../test/support/objects.ts';
import { releasedBucket, releasedObjects } from '../../../test/support/released.ts';
import { anEnded, plan } from '../../../test/support/report/execution.ts';
import { directoryStore } from '../../../test/support/store/directory-store.ts';
import { withoutKey } from '../../../test/support/store/keyring.ts';
import { SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import { drExecutionSpec } from '../../api/v1alpha1/dr-execution.ts';
import { store as storeSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { MASS_DELETION_MARKER } from '../../domain/data/points/source-losses.ts';
import { AGENT_SECRET, MOVER_NAMESPACE, regionalCopyPrefix } from '../../domain/objects/own-names.ts';
import { systemOutside } from '../../outside/system-outside.ts';
import { AGENTS } from '../../recovery/fencing/agent-mailbox.ts';
import { isIsolated } from '../../recovery/fencing/isolate-pods.ts';
import { fenceBinding, fencePolicy } from '../../recovery/fencing/policy.ts';
import { recordPrefix } from '../../replication/points/layout.ts';
import { holdPoint } from '../../replication/points/list.ts';
import {
  ownershipMarkerBody,
  recordVerification,
  reservePointName,
} from '../../replication/points/ownership-marker.ts';
import { openPoint } from '../../replication/points/points.ts';
import { RECORDS } from '../../replication/points/records.ts';
import { systemClock } from '../../system/clock.ts';
import { StoreError } from '../../system/store/store.ts';
import { ANTIPODE_VERSION } from '../../system/version.ts';
import type { CliContext } from '../context.ts';
import { prepareRecovery, type RecoverOptions } from './recover-plan.ts';

test('recover changes nothing if a move record is damaged and the target has Pods', async () => {
  const { signal } = new AbortController();
  const home = await mkdtemp(join(tmpdir(), 'antipode-records-'));
  onTestFinished(() => rm(home, { recursive: true }));
  const store = withoutKey(directoryStore(home));
  await makePoint(store, 0, 'value', signal);
  await store.put(`${recordPrefix(RECORDS.move, shop)}cut.json`, Buffer.from('{"cut'), signal);
  const target = memoryCluster('eu-north', {});
  target.put(anObject('Pod', 'shop/web'));

  const { code, stderr } = await run(
    ['recover', `${shop.namespace}/${shop.name}`, '--store', home, '--filename', 'new.yaml', '--yes'],
    {
      files: fileOf({}),
      cli: { clock: manualClock(), connect: () => ({ ...target.cluster, close: async () => undefined }) },
    },
  );

  expect(stderr).toMatch(/cut\.json.*may have failed over.*--restart/s);
  expect(code).toBe(1);
  expect(target.calls.filter((call) => !/^(get|list) /.test(call))).toEqual([]);
});

test.each([
  [MASS_DELETION_MARKER, false, true],
  [MASS_DELETION_MARKER, true, false],
  ['for the audit', false, false],
])(
  'with an older point kept as "%s" and --point: %s, recover asks for a choice: %s',
  async (reason, isNamed, asks) => {
    const { signal } = new AbortController();
    const home = await mkdtemp(join(tmpdir(), 'antipode-holds-'));
    onTestFinished(() => rm(home, { recursive: true }));
    const store = withoutKey(directoryStore(home));
    const before = (await makePoint(store, 0, 'everything', signal)).manifest.name;
    const newest = (await makePoint(store, 60_000, 'nothing', signal)).manifest.name;
    await holdPoint(store, before, reason, signal);
    const target = memoryCluster('eu-north', { '': ['Namespace', 'ConfigMap', 'Secret', 'Pod'] });
    const options = ['--store', home, '--filename', 'new.yaml', ...(isNamed ? ['--point', newest] : [])];

    const { stdout, stderr } = await run(['recover', `${shop.namespace}/${shop.name}`, ...options], {
      answer: 'no',
      files: fileOf({}),
      cli: { clock: manualClock(), connect: () => ({ ...target.cluster, close: async () => undefined }) },
    });

    expect(stdout + stderr).toContain(asks ? `--point ${before}` : `recovery point: ${newest}`);
    expect(stdout.includes('recovery point: ')).toBe(!asks);
  },
);

test.each([
  [[], ['main'], '--source-context'],
  [['--source-context', 'elsewhere'], ['main', 'elsewhere'], 'context elsewhere lacks'],
  [['--source-context', 'elsewhere', '--rehearsal'], ['main'], 'this is a rehearsal'],
  [['--source-context', 'typo'], [], 'no context "typo"'],
])('with %j, recover contacts only the contexts %j', async (flags, contexts: string[], text) => {
  const home = await mkdtemp(join(tmpdir(), 'antipode-contexts-'));
  onTestFinished(() => rm(home, { recursive: true }));
  await makePoint(withoutKey(directoryStore(home)), 0, 'value', new AbortController().signal);
  const { cluster } = memoryCluster('any', { '': ['Namespace', 'ConfigMap', 'Secret', 'Pod'] });
  const contacted: string[] = [];

  const { stdout, stderr } = await run(
    ['recover', `${shop.namespace}/${shop.name}`, '--store', home, '--filename', 'new.yaml', ...flags],
    {
      answer: 'no',
      files: fileOf({}),
      cli: {
        clock: manualClock(),
        connect: (_, context) => {
          contacted.push(context);
          return { ...cluster, close: async () => undefined };
        },
      },
    },
  );

  expect(contacted).toEqual(contexts);
  expect(stdout + stderr).toContain(text);
});

test.each([
  ['0.5.0', true, true],
  ['0.5.0', false, false],
  [ANTIPODE_VERSION, true, false],
])('with the mover of %s and volume data: %s, recover refuses: %s', async (version, hasData, refuses) => {
  const home = await mkdtemp(join(tmpdir(), 'antipode-mover-'));
  onTestFinished(() => rm(home, { recursive: true }));
  const [point] = await releasedObjects('b1b6eeb1', 'recoverypoints.yaml');
  const { store } = await releasedBucket('b1b6eeb1');
  const { signal } = new AbortController();
  const { volumes = [] } = (await openPoint(store, point?.metadata.name ?? '', signal)).manifest;
  await makePoint(withoutKey(directoryStore(home)), 0, 'value', signal, {
    manifest: hasData ? { volumes } : {},
  });
  const target = memoryCluster('eu-north', { '': ['Namespace', 'ConfigMap', 'Secret', 'Pod'] });
  target.put(moverSettingsOf(version));

  const { stdout, stderr } = await run(
    ['recover', `${shop.namespace}/${shop.name}`, '--store', home, '--filename', 'new.yaml'],
    {
      answer: 'no',
      files: fileOf({}),
      cli: { clock: manualClock(), connect: () => ({ ...target.cluster, close: async () => undefined }) },
    },
  );

  expect(/nothing was changed: .*0\.5\.0/.test(stderr), stderr).toBe(refuses);
  expect(stdout.includes('recovery point: ')).toBe(!refuses);
  expect(target.calls.filter((call) => !/^(get|list) /.test(call))).toEqual([]);
});

test.each([
  ['a rehearsal', false],
  ['a recovery', true],
])('repeating %s that has succeeded may order the source to fence itself: %s', async (_, isReal) => {
  const { signal } = new AbortController();
  const home = await mkdtemp(join(tmpdir(), 'antipode-repeat-'));
  onTestFinished(() => rm(home, { recursive: true }));
  const store = withoutKey(directoryStore(home));
  const { manifest, digest } = await makePoint(store, 0, 'value', signal);
  await reservePointName(store, manifest.name, ownershipMarkerBody(manifest.capturedAt, shop), signal);
  await recordVerification(
    store,
    manifest.name,
    { at: manifest.capturedAt, digest, sourceCluster: 'uid' },
    signal,
  );
  const { cluster, put } = memoryCluster('eu-north', {
    '': ['Namespace', 'Secret'],
    'admissionregistration.k8s.io': ['ValidatingAdmissionPolicy', 'ValidatingAdmissionPolicyBinding'],
  });
  const { from, to } = plannedMove;
  const placement = {
    epoch: 4,
    state: 'Whole',
    execution: 'first',
    startedAt: manifest.capturedAt,
    active: to,
    left: from,
  } as const;
  put(fencePolicy(shop, placement, to), fenceBinding(shop));
  const { spec, status } = anEnded({ plan: { ...plan, recoveryPoint: manifest.name }, steps: [] });
  const options = { journalNamespace: 'antipode-system', filename: 'new.yaml' } as RecoverOptions;
  const files: Record<string, string> = fileOf({});
  const used: Partial<CliContext> = { signal, clock: manualClock(), read: async (path) => files[path] };
  const cli = used as CliContext;
  const request = {
    scenario: shop,
    opened: { store, spec: {}, secrets: async () => undefined, agentPings: new Map() },
    cluster,
  };
  const first = await prepareRecovery(request, { ...options, rehearsal: true }, cli);
  if (typeof first === 'string') throw new Error(first);
  const successor = isReal ? { ...shop, spec: first.facts.spec } : undefined;
  await first.journal.save({ name: 'first', spec: drExecutionSpec.parse(spec), status, successor }, signal);

  expect(await prepareRecovery(request, { ...options, rehearsal: !isReal }, cli)).toMatchObject({
    sourceCluster: isReal ? 'uid' : undefined,
  });
});

test.each([
  ['a workload identity', undefined, undefined],
  ['a key', 'user', 'bucket'],
])('with a file that names no store, movers with %s get the credentials: %s', async (_, given, recorded) => {
  const { signal } = new AbortController();
  const home = await mkdtemp(join(tmpdir(), 'antipode-identity-'));
  onTestFinished(() => rm(home, { recursive: true }));
  const store = withoutKey(directoryStore(home));
  const inBucket = (credentialsSecret?: string) => ({ s3: { bucket: 'points', credentialsSecret } });
  const spec = { ...scenarioSpec, replication: { store: inBucket(recorded) } };
  await makePoint(store, 0, 'value', signal, { manifest: { scenarioRecord: { spec } } });
  const { cluster } = memoryCluster('eu-north', { '': ['Namespace', 'Secret'] });
  const files: Record<string, string> = fileOf({});
  const cli: Partial<CliContext> = { signal, clock: manualClock(), read: async (path) => files[path] };
  const place = storeSpec.parse(inBucket('user'));
  const opened = { store, spec: place, secrets: async () => undefined, agentPings: new Map() };
  const options = { journalNamespace: 'antipode-system', filename: 'new.yaml', rehearsal: true };

  const recovery = await prepareRecovery(
    { scenario: shop, opened, cluster },
    options as RecoverOptions,
    cli as CliContext,
  );

  expect(recovery).toMatchObject({ place: { s3: { bucket: 'points', credentialsSecret: given } } });
});

const REGIONAL_COPY = {
  namespace: MOVER_NAMESPACE,
  name: `${regionalCopyPrefix(shop.namespace)}0123.0-0`,
  labels: { [SCENARIO_LABEL]: scenarioLabel(shop) },
};

test.each([
  ['a connected fence agent', { metadata: AGENT_SECRET, data: { config: btoa('{}') } }, true],
  ["the scenario's regional copy", { metadata: REGIONAL_COPY }, true],
  ['only the chart', { metadata: AGENT_SECRET }, false],
  ["the mover's Secret of an earlier rehearsal", { metadata: { ...REGIONAL_COPY, name: 'mover' } }, false],
])('a cluster with %s refuses a rehearsal only if an operator uses it', async (_, secret, isRefused) => {
  const home = await mkdtemp(join(tmpdir(), 'antipode-region-'));
  onTestFinished(() => rm(home, { recursive: true }));
  await makePoint(withoutKey(directoryStore(home)), 0, 'value', new AbortController().signal);
  const target = memoryCluster('eu-north', { '': ['Namespace', 'ConfigMap', 'Secret', 'Pod'] });
  target.put({ apiVersion: 'v1', kind: 'Secret', ...secret });

  const { stdout, stderr } = await run(
    ['recover', `${shop.namespace}/${shop.name}`, '--store', home, '--filename', 'new.yaml', '--rehearsal'],
    {
      answer: 'no',
      files: fileOf({}),
      cli: { clock: manualClock(), connect: () => ({ ...target.cluster, close: async () => undefined }) },
    },
  );

  expect(stderr.includes('is a region of an installation')).toBe(isRefused);
  expect(stdout.includes('recovery point: ')).toBe(!isRefused);
});

test('the prompt says why the source cannot be ordered to fence itself', async () => {
  const { signal } = new AbortController();
  const home = await mkdtemp(join(tmpdir(), 'antipode-ping-'));
  onTestFinished(() => rm(home, { recursive: true }));
  const files = withoutKey(directoryStore(home));
  const { manifest, digest } = await makePoint(files, 0, 'value', signal);
  await reservePointName(files, manifest.name, ownershipMarkerBody(manifest.capturedAt, shop), signal);
  const verified = { at: manifest.capturedAt, digest, sourceCluster: 'uid' };
  await recordVerification(files, manifest.name, verified, signal);
  const { cluster } = memoryCluster('eu-north', { '': ['Namespace', 'ConfigMap', 'Secret', 'Pod'] });
  const get: typeof files.get = (key, ...rest) =>
    key.startsWith(AGENTS)
      ? Promise.reject(new StoreError('StoreUnauthorized', 'access is denied'))
      : files.get(key, ...rest);
  const outside = { ...systemOutside(manualClock(), Math.random, {}), openStore: () => ({ ...files, get }) };
  const connect = () => ({ ...cluster, close: async () => undefined });

  const { stdout } = await run(
    ['recover', `${shop.namespace}/${shop.name}`, '--store', home, '--filename', 'new.yaml'],
    { answer: 'no', files: fileOf({}), cli: { clock: manualClock(), connect, outside } },
  );

  expect(stdout).toMatch(/is not fenced: .*access is denied/s);
});

test.each([
  ['restores', []],
  ['has excluded since', [HIDDEN_DATABASE.data.workload]],
])(
  'recover isolates a Pod of the source with a hidden database that the scenario %s',
  async (_name, exclude) => {
    const home = await mkdtemp(join(tmpdir(), 'antipode-only-copy-'));
    onTestFinished(() => rm(home, { recursive: true }));
    const stop = new AbortController();
    const namespace = anObject('Namespace', 'shop', { metadata: { uid: 'captured' } });
    const manifest = { uncopiedData: [HIDDEN_DATABASE.data] };
    const captured = { object: namespace, more: [HIDDEN_DATABASE.pod], manifest };
    await makePoint(withoutKey(directoryStore(home)), 0, '', stop.signal, captured);
    const [source, target] = [enforcingRegion('eu-west'), enforcingRegion('eu-north')];
    source.put(namespace, HIDDEN_DATABASE.pod);
    const isolated = () => source.all({ group: '', kind: 'Pod' }).map(isIsolated);
    const sleep: typeof systemClock.sleep = (...args) => {
      if (!isolated().includes(false)) stop.abort();
      return systemClock.sleep(...args);
    };
    const flags = ['--source-context', 'elsewhere', '--accept-empty', 'shop/db/main', '--yes'];

    const { stdout, stderr } = await run(
      ['recover', `${shop.namespace}/${shop.name}`, '--store', home, '--filename', 'new.yaml', ...flags],
      {
        files: fileOf({ resources: { namespaces: ['shop'], exclude } }),
        cli: {
          clock: { ...systemClock, sleep },
          signal: stop.signal,
          connect: (_, context) => (context === 'elsewhere' ? source : target).cluster,
        },
      },
    );

    expect(isolated(), stdout + stderr).toEqual([true]);
  },
);
