/**
 * Captures through the watch cache (mirror) of a real API server. An idle source must cost almost nothing, yet no change
 * may be missed: reporting a stale point as current would misstate the RPO.
 */

import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { untilEstablished } from '../../../hack/harness/definitions.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { type Clock, millis, tick } from '../../../src/domain/base/time.ts';
import { REVERIFY_INTERVAL } from '../../../src/replication/capture/capture-cache.ts';
import type { CaptureResult, PublishedPoint } from '../../../src/replication/engine.ts';
import { encryptedArchiveKey } from '../../../src/replication/points/layout.ts';
import { createMirrors } from '../../../src/replication/source/mirrors.ts';
import { systemClock } from '../../../src/system/clock.ts';
import type { FailedApi } from '../../../src/system/kube/cluster.ts';
import { NODES, SERVICES } from '../../../src/system/kube/resource-types.ts';
import { unlimitedMemory } from '../../../src/system/memory/size-limits.ts';
import { type AllServices, nativeEngine } from '../../support/services.ts';
import { directoryStore } from '../../support/store/directory-store.ts';
import { recordTiming } from '../../support/timing.ts';
import { testClient } from '../kube/client.ts';
import { getLab } from '../lab.ts';
import { definition, widget } from './shop.ts';
import { apply, silent, specFor } from './support.ts';

const run = Date.now().toString(36);
const namespace = `mirror-${run}`;
const group = `m${run}.example.com`;
const scenario = { namespace: 'dr', name: `mirror-${run}`, uid: `uid-${run}` };
const signal = new AbortController().signal;
const spec = specFor([namespace]);
const OBJECTS = 2000;
const WAIT = { timeout: 120_000, interval: 250 };

/** Milliseconds that tests have added to the system's monotonic clock. */
let skipped = 0;
const clock: Clock = { ...systemClock, tick: () => tick(systemClock.tick() + skipped) };

let lab: Lab;
let directory: string;
let client: ReturnType<typeof testClient>;
let engine: AllServices;
const stopMirrors = new AbortController();

const configMap = (name: string, value: string) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace },
  data: { value },
});
const capture = (): Promise<CaptureResult> =>
  engine.capture(scenario, spec, { source: client.cluster, recovery: undefined }, signal);

async function verified(result: CaptureResult): Promise<PublishedPoint> {
  if (result.kind !== 'captured') throw new Error(`not captured: ${JSON.stringify(result).slice(0, 500)}`);
  const regions = { source: client.cluster, recovery: undefined };
  const verification = await engine.verify(result.point, spec, regions, signal);
  expect(verification).toMatchObject({ kind: 'verified' });
  return result.point;
}

/** Captures until the result is unchanged, which means that the controllers have settled. */
function settledPoint(): Promise<PublishedPoint> {
  return vi.waitFor(async () => {
    const result = await capture();
    if (result.kind === 'unchanged') return result.point;
    await verified(result);
    throw new Error('the source is still changing');
  }, WAIT);
}

/** Captures until the watches alone confirm that nothing has changed, so interrupted watches have reopened. */
async function watching(): Promise<void> {
  await vi.waitFor(async () => {
    const { result, verbs } = await measured(capture);
    if (result.kind === 'captured') await verified(result);
    expect(result.kind).toBe('unchanged');
    expect(verbs.length).toBeLessThan(5);
  }, WAIT);
}

/** Returns the next point, once the watches have delivered a change. */
function nextPoint(): Promise<PublishedPoint> {
  return vi.waitFor(async () => verified(await capture()), WAIT);
}

async function measured<T>(work: () => Promise<T>) {
  const [calls, began] = [client.calls.length, performance.now()];
  const result = await work();
  return {
    result,
    took: performance.now() - began,
    verbs: client.calls.slice(calls).map(({ verb }) => verb),
  };
}

const keysOf = ({ manifest }: PublishedPoint): readonly string[] => manifest.objects.map(({ key }) => key);

beforeAll(async () => {
  lab = await getLab();
  directory = await mkdtemp(join(tmpdir(), 'antipode-e2e-'));
  client = testClient(await lab.source.linkedKubeconfig());
  const mirrors = createMirrors(
    { clock, log: silent, limit: unlimitedMemory().limits.scenario },
    stopMirrors.signal,
    millis(500),
  );
  engine = nativeEngine({ store: directoryStore(directory), clock, log: silent, mirrors });
  await lab.source.kubectl(['create', 'namespace', namespace]);
  const names = Array.from({ length: OBJECTS }, (_, index) => `setting-${index}`);
  const seed = async (): Promise<void> => {
    for (let name = names.pop(); name !== undefined; name = names.pop())
      await client.cluster.create(configMap(name, name), signal);
  };
  await Promise.all(Array.from({ length: 16 }, seed));
  await settledPoint();
});

afterAll(async () => {
  stopMirrors.abort();
  await client.cluster.close();
  await lab.source.kubectl([
    'delete',
    '--ignore-not-found',
    '--wait=false',
    `crd/widgets.${group}`,
    `namespace/${namespace}`,
  ]);
  await rm(directory, { recursive: true, force: true });
});

describe('an idle source', () => {
  test('costs fewer than five requests', async () => {
    await watching();
    const before = await settledPoint();
    const cycles = [];
    for (let cycle = 0; cycle < 5; cycle += 1) cycles.push(await measured(capture));
    for (const { result, verbs } of cycles) {
      expect(result).toMatchObject({ kind: 'unchanged', point: { digest: before.digest } });
      // The count includes the mirror's own requests.
      expect(verbs.length).toBeLessThan(5);
    }
    recordTiming('idle capture of 2,000 objects', Math.min(...cycles.map(({ took }) => took)));
    expect(before.manifest.objects.length).toBeGreaterThanOrEqual(OBJECTS);
  });

  test('is confirmed with a timestamp that advances and is never in the future', async () => {
    const first = await capture();
    if (first.kind !== 'unchanged') throw new Error(first.kind);
    expect(first.asOf).toBeLessThanOrEqual(Date.now());
    await vi.waitFor(
      async () => {
        const later = await capture();
        if (later.kind !== 'unchanged') throw new Error(later.kind);
        expect(later.asOf).toBeGreaterThan(first.asOf);
        // A view of the source that is older than half the RPO must not count as current.
        expect(Date.now() - later.asOf).toBeLessThan(151_000);
      },
      { timeout: 90_000, interval: 1000 },
    );
  });

  test('is captured again after the scenario is evicted from the cache', async () => {
    const before = await settledPoint();
    engine.forget(scenario);
    const after = await verified(await capture());
    expect(after.manifest.name).not.toBe(before.manifest.name);
    expect(keysOf(after)).toEqual(keysOf(before));
  });

  test('is still unchanged when only the status of an object is written', async () => {
    await settledPoint();
    await apply(lab.source, {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'lonely', namespace },
      spec: { type: 'ExternalName', externalName: 'example.com' },
    });
    const point = await nextPoint();
    const status =
      '{"status":{"conditions":[{"type":"Seen","status":"True","reason":"Test","message":"","lastTransitionTime":"2026-01-01T00:00:00Z"}]}}';
    const patch = ['patch', 'service/lonely', '--subresource=status', '--type=merge', '-p', status];
    await lab.source.kubectl(['-n', namespace, ...patch]);
    const get = ['get', 'service/lonely', '-o', 'jsonpath={.metadata.resourceVersion}'];
    const version = await lab.source.kubectl(['-n', namespace, ...get]);
    const captured = point.manifest.objects.find(({ key }) => key === `Service/${namespace}/lonely`);
    expect(version).not.toBe(captured?.resourceVersion);
    expect(await settledPoint()).toMatchObject({ digest: point.digest });
  });
});

describe('a change', () => {
  test('to one object produces a complete point without listing the objects again', async () => {
    await watching();
    const before = await settledPoint();
    const change = () =>
      client.cluster.apply(configMap('setting-7', 'changed'), { fieldManager: 'test', force: true }, signal);
    await change();
    const list = vi.spyOn(client.cluster, 'list');
    onTestFinished(() => list.mockRestore());
    const { result: point, verbs } = await measured(nextPoint);
    // The region's addresses are listed again after 30 seconds.
    const ofAddresses = list.mock.calls.filter(([type]) => type === SERVICES || type === NODES);
    expect(verbs.filter((verb) => verb === 'list')).toHaveLength(ofAddresses.length);
    expect(keysOf(point)).toEqual(keysOf(before));
    const digests = new Map(before.manifest.objects.map(({ key, digest }) => [key, digest]));
    const changed = point.manifest.objects.filter(({ key, digest }) => digests.get(key) !== digest);
    expect(changed.map(({ key }) => key)).toEqual([`ConfigMap/${namespace}/setting-7`]);
    const opened = await engine.open(point.manifest.name, signal);
    expect(opened.object(`ConfigMap/${namespace}/setting-7`)?.['data']).toEqual({ value: 'changed' });
    expect(opened.object(`ConfigMap/${namespace}/setting-8`)?.['data']).toEqual({ value: 'setting-8' });
  });

  test('that deletes an object is captured', async () => {
    await settledPoint();
    await lab.source.kubectl(['-n', namespace, 'delete', 'configmap/setting-3']);
    expect(keysOf(await nextPoint())).not.toContain(`ConfigMap/${namespace}/setting-3`);
  });

  test('to a newly defined kind is captured', async () => {
    await settledPoint();
    await apply(lab.source, definition(group));
    await untilEstablished(lab.source, [`widgets.${group}`]);
    await apply(lab.source, widget(namespace, group));
    await vi.waitFor(async () => {
      expect(keysOf(await verified(await capture()))).toEqual(
        expect.arrayContaining([
          `Widget.${group}/${namespace}/gadget`,
          `CustomResourceDefinition.apiextensions.k8s.io/widgets.${group}`,
        ]),
      );
    }, WAIT);
    await settledPoint();
    await lab.source.kubectl([
      '-n',
      namespace,
      'patch',
      `widgets.${group}/gadget`,
      '--type=merge',
      '-p',
      '{"spec":{"size":4}}',
    ]);
    const opened = await engine.open((await nextPoint()).manifest.name, signal);
    expect(opened.object(`Widget.${group}/${namespace}/gadget`)?.['spec']).toEqual({ size: 4 });
  });
});

describe('an unreachable source', () => {
  test('is never reported as unchanged, and changes during the outage are in the next point', async () => {
    await settledPoint();
    await lab.source.link.cut();
    try {
      await lab.source.kubectl(['-n', namespace, 'delete', 'configmap/setting-4']);
      await expect(capture()).rejects.toMatchObject({ name: 'KubeError', code: 'Unreachable' });
    } finally {
      await lab.source.link.heal();
    }
    expect(keysOf(await nextPoint())).not.toContain(`ConfigMap/${namespace}/setting-4`);
  });

  test('is watched again after its control plane restarts', async () => {
    await settledPoint();
    await lab.source.stopControlPlane();
    await expect(capture()).rejects.toMatchObject({ name: 'KubeError' });
    await lab.source.start();
    await lab.source.kubectl(['-n', namespace, 'delete', 'configmap/setting-5']);
    expect(keysOf(await nextPoint())).not.toContain(`ConfigMap/${namespace}/setting-5`);
  });

  test('is listed again if its watch history has expired, so no change is missed', async () => {
    await watching();
    const before = client.restarts.length;
    await lab.source.link.cut();
    try {
      await lab.source.kubectl(['-n', namespace, 'delete', 'configmap/setting-6']);
      // A restarted API server has no cached history, and forgetHistory removes it from storage too.
      await lab.source.stopControlPlane();
      await lab.source.start();
      await lab.source.forgetHistory();
    } finally {
      await lab.source.link.heal();
    }
    expect(keysOf(await nextPoint())).not.toContain(`ConfigMap/${namespace}/setting-6`);
    // The capture may have byskipped the watches, which reopen after a backoff.
    await vi.waitFor(() => expect(new Set(client.restarts.slice(before))).toContain('Gone'), WAIT);
    await watching();
  });
});

test('an API whose server is down is reported by discovery and in the warnings of the point', async () => {
  const name = `v1.down-${run}.example.com`;
  await apply(lab.source, {
    apiVersion: 'apiregistration.k8s.io/v1',
    kind: 'APIService',
    metadata: { name },
    spec: {
      group: `down-${run}.example.com`,
      version: 'v1',
      groupPriorityMinimum: 100,
      versionPriority: 100,
      insecureSkipTLSVerify: true,
      service: { namespace: 'default', name: 'nobody' },
    },
  });
  try {
    await vi.waitFor(async () => {
      const failed: FailedApi[] = [];
      await client.cluster.discover(signal, { refresh: true, onFailed: (api) => failed.push(api) });
      expect(failed).toContainEqual(
        expect.objectContaining({ group: `down-${run}.example.com`, version: 'v1' }),
      );
    }, WAIT);
    const warnings = (await nextPoint()).manifest.warnings ?? [];
    expect(warnings.join()).toContain(`down-${run}.example.com/v1`);
  } finally {
    await lab.source.kubectl(['delete', `apiservice/${name}`]);
  }
});

test('a point that was damaged in the store is replaced within the hour, although nothing changes', async () => {
  const before = await settledPoint();
  const archive = join(directory, encryptedArchiveKey(before.manifest.name));
  const body = await readFile(archive);
  const middle = body.length >> 1;
  body[middle] = (body[middle] ?? 0) ^ 1;
  await writeFile(archive, body);

  skipped += REVERIFY_INTERVAL;
  const after = await verified(await capture());

  expect(after.manifest.name).not.toBe(before.manifest.name);
  expect(after.manifest.warnings?.join()).toContain(`recovery point ${before.manifest.name}`);
  expect(keysOf(after)).toEqual(keysOf(before));
  expect((await engine.open(after.manifest.name, signal)).digest).toBe(after.digest);
  expect(await settledPoint()).toMatchObject({ digest: after.digest });
});

describe('the first capture of a new process', () => {
  const afterRestart = (digest: string | undefined, isSourceFenced = false) =>
    nativeEngine({
      store: directoryStore(directory),
      clock,
      log: silent,
      mirrors: createMirrors(
        { clock, log: silent, limit: unlimitedMemory().limits.scenario },
        AbortSignal.abort(),
      ),
    }).capture(
      { ...scenario, verified: digest },
      spec,
      { source: client.cluster, recovery: undefined, isSourceFenced },
      signal,
    );
  let point: PublishedPoint;
  const expectNewPoint = async (result: Promise<CaptureResult>) => {
    const before = point;
    point = await verified(await result);
    expect(point.digest).not.toBe(before.digest);
  };

  test('confirms the verified point', async () => {
    point = await verified(await afterRestart(undefined));
    expect(await afterRestart(point.digest)).toMatchObject({
      kind: 'unchanged',
      point: { digest: point.digest },
    });
  });

  test('replaces one that was not verified', () => expectNewPoint(afterRestart('sha256:other')));

  test('replaces it in a fenced source', () => expectNewPoint(afterRestart(point.digest, true)));

  test('replaces one that is damaged or missing', async () => {
    await writeFile(join(directory, encryptedArchiveKey(point.manifest.name)), 'damaged');
    await expectNewPoint(afterRestart(point.digest));
    await rm(join(directory, encryptedArchiveKey(point.manifest.name)));
    await expectNewPoint(afterRestart(point.digest));
  });

  test('sees a change that was made while no process ran', async () => {
    await client.cluster.create(configMap('meanwhile', 'new'), signal);
    expect(await afterRestart(point.digest)).toMatchObject({ kind: 'captured' });
  });
});
