import { expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { drExecutionSpec } from '../../../api/v1alpha1/dr-execution.ts';
import { type DRScenarioStatus, drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import { instant, toRfc3339 } from '../../../domain/base/time.ts';
import { lastGoodPoint } from '../../../domain/data/points/last-good-data.ts';
import { asHistory } from '../../../domain/data/points/point-data.ts';
import { afterConfirmation, afterJudgement, openLosses } from '../../../domain/data/points/source-losses.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import { pendingStep } from '../../../domain/records/journal/step-kinds.ts';
import { StoreError } from '../../../system/store/store.ts';
import type { ExecutionView } from '../../executions.ts';
import { judgeCapture } from './hold-deleted-objects.ts';

const { signal } = new AbortController();
const timeOf = (sequence: number) => instant(1e12 + sequence * 3_600_000);

/** Captures the points p1, p2, … an hour apart, each with a number of files for each PVC. */
function aSource() {
  const manifests = new Map<string, PointManifest>();
  const status: DRScenarioStatus = {};
  const executions: ExecutionView[] = [];
  const world = {
    points: [] as PointStatus[],
    region: 'west',
    namespace: 'shop',
    elsewhere: {} as Pick<Parameters<typeof judgeCapture>[2], 'copies' | 'pointsIn'>,
    error: undefined as Error | undefined,
  };
  const stored = {
    manifest: async (name: string) => (world.error ? Promise.reject(world.error) : manifests.get(name)),
    hold: async () => undefined,
  };
  const open = () =>
    Object.fromEntries(
      openLosses(status.vanished).map(({ claim, point }) => [claim?.split('/')[2] ?? 'objects', point]),
    );
  async function capture(pvcs: Record<string, number>, meanwhile?: () => void) {
    const { points, region, namespace } = world;
    const sequence = points.length + 1;
    const [name, at] = [`p${sequence}`, toRfc3339(timeOf(sequence))];
    const copy = { repository: '', snapshot: '', key: '', bytesUploaded: 0, fullReadAt: at };
    const volumes = Object.entries(pvcs).map(([pvc, files]) => ({
      claim: `PersistentVolumeClaim/${namespace}/${pvc}`,
      strategy: 'Mover' as const,
      reason: '',
      instant: at,
      volume: { name: `${region}-${pvc}`, spec: {} },
      restic: { ...copy, bytes: files * 1000, sample: { files, hashes: [], encrypted: 0, modifiedAt: 0 } },
    }));
    const objects = volumes.map(({ claim: key }) => ({
      key,
      apiVersion: 'v1',
      digest: '',
      resourceVersion: '',
      bytes: 0,
    }));
    const manifest = { ...manifestOf({ name }), sequence, objects, volumes };
    const spec = drScenarioSpec.parse({
      source: { region },
      recovery: { region: 'other' },
      objectives: { rpo: '1h', rto: '1h' },
      resources: { namespaces: [namespace] },
    });
    const { judgement } = await judgeCapture(
      manifest,
      { status, points, executions },
      { spec, points: stored, now: timeOf(sequence), ...world.elsewhere },
      signal,
    );
    meanwhile?.();
    status.vanished = afterJudgement(status.vanished, judgement, points);
    manifests.set(name, manifest);
    points.push({
      name,
      sequence,
      capturedAt: at,
      verifiedAt: at,
      sourceRegion: region,
      objects: objects.length,
      bytes: 1,
      digest: name,
    });
    return open();
  }
  function confirm(point: string) {
    status.vanished = afterConfirmation(status.vanished, (name) => name === point, world.points);
  }
  function moveWith(recoveryPoint: string) {
    Object.assign(world, { region: 'north', namespace: 'shop-dr', points: world.points.map(asHistory) });
    status.placement = {
      epoch: 1,
      state: 'Whole',
      startedAt: toRfc3339(timeOf(world.points.length + 0.5)),
      active: { region: 'north', namespaces: ['shop-dr'] },
      departure: {
        recoveryPoint,
        transforms: [{ name: 'rename', namespaces: [{ from: 'shop', to: 'shop-dr' }] }],
      },
    };
  }
  return { world, status, executions, manifests, open, capture, confirm, moveWith };
}

async function after(...captures: Record<string, number>[]) {
  const source = aSource();
  for (const pvcs of captures) await source.capture(pvcs);
  return source;
}

test('each PVC has its own finding, and a confirmation covers only those of its point', async () => {
  const { open, confirm, capture } = await after({ a: 99, b: 99 }, { a: 0, b: 99 }, { a: 0, b: 0 });
  expect(open()).toEqual({ a: 'p1', b: 'p2' });
  confirm('p1');
  expect(await capture({ a: 0, b: 0 })).toEqual({ b: 'p2' });
});

test('a confirmation during a capture does not cover what that capture finds', async () => {
  const { confirm, capture } = await after({ a: 99, b: 99 }, { a: 0, b: 99 });
  expect(await capture({ a: 0, b: 0 }, () => confirm('p1'))).toEqual({ b: 'p2' });
});

test('a gradual destruction keeps the point from before it began, despite a confirmation for another PVC', async () => {
  const { confirm, capture } = await after(
    { a: 99, b: 0 },
    { a: 0, b: 900 },
    { a: 0, b: 300 },
    { a: 0, b: 40 },
  );
  confirm('p1');
  expect(await capture({ a: 0, b: 5 })).toEqual({ b: 'p2' });
});

test('new files do not end a finding, and a PVC that has returned does', async () => {
  expect((await after({ a: 99 }, { a: 0 }, { a: 99 })).open()).toEqual({ a: 'p1' });
  const { open, capture } = await after({ a: 99 }, {}, {});
  expect(open()).toEqual({ objects: 'p1', a: 'p1' });
  expect(await capture({ a: 99 })).toEqual({});
});

test('a deletion over several captures is found, and stays confirmed', async () => {
  const { open, confirm, capture } = await after(
    { a: 1, b: 1, c: 1, d: 1 },
    { a: 1, b: 1, c: 1 },
    { a: 1, b: 1 },
  );
  expect(open()).toEqual({ objects: 'p1', c: 'p1', d: 'p1' });
  confirm('p1');
  expect(await capture({ a: 1, b: 1 })).toEqual({});
});

test.each([
  ['is compared with the restored point', [99], 'p1', 0, { a: 'p1' }],
  ['accepts new volumes and namespaces', [99], 'p1', 99, {}],
  ['accepts a return to older data', [1, 900], 'p1', 1, {}],
  ['ends a finding whose point was restored', [99, 0], 'p1', 99, {}],
  ['keeps a finding whose point was not', [99, 0], 'p2', 0, { a: 'p1' }],
])('the first capture after a move %s', async (_, before, restored, files, expected) => {
  const { moveWith, capture, open, status } = await after(...before.map((a) => ({ a })));
  moveWith(restored);
  expect([await capture({ a: files }), await capture({ a: files })]).toEqual([expected, expected]);
  expect(lastGoodPoint(status, 'PersistentVolumeClaim/shop-dr/a')).toBe(open()['a']);
});

test('a restore of older data is no loss, even once its execution is deleted', async () => {
  const { executions, capture } = await after({ a: 1 }, { a: 900 });
  const swap = { ...pendingStep('Swap'), phase: 'Succeeded', finishedAt: toRfc3339(timeOf(2.5)) } as const;
  const steps = [pendingStep('Fill', 'PersistentVolumeClaim/shop/a'), swap];
  executions.push({
    name: 'restore',
    spec: drExecutionSpec.parse({ scenario: 'shop', kind: 'Restore' }),
    status: { steps },
  });
  await capture({ a: 1 });
  executions.pop();
  expect(await capture({ a: 1 })).toEqual({});
});

test.each([
  [0, { a: 'p2' }],
  [80, {}],
])(
  'an undo that returns %i files is judged although the undone execution is gone',
  async (files, findings) => {
    const { executions, capture } = await after({ a: 99 }, { a: 99 });
    const swap = { ...pendingStep('Swap'), phase: 'Succeeded', finishedAt: toRfc3339(timeOf(2.5)) } as const;
    executions.push({
      name: 'undo',
      spec: drExecutionSpec.parse({ scenario: 'shop', kind: 'Restore', inPlace: true, undo: 'gone' }),
      status: { steps: [pendingStep('Fill', 'PersistentVolumeClaim/shop/a'), swap] },
    });
    expect(await capture({ a: files })).toEqual(findings);
  },
);

test('points that were adopted from the store are compared too', async () => {
  const { world, capture } = await after({ a: 99 });
  world.points = world.points.map((point) => ({ ...point, verifiedAt: undefined }));
  expect(await capture({ a: 0 })).toEqual({ a: 'p1' });
});

test('an older point stands in for a lost one, and a finding outlives its manifest', async () => {
  const { manifests, capture } = await after({ a: 99 }, { a: 99 });
  manifests.delete('p2');
  expect(await capture({})).toEqual({ objects: 'p1', a: 'p1' });
  manifests.clear();
  expect(await capture({})).toEqual({ objects: 'p1', a: 'p1' });
});

test('a point is not accepted unjudged while the store is down', async () => {
  const { world, capture } = await after({ a: 99 });
  world.error = new StoreError('StoreUnavailable', 'down');
  await expect(capture({ a: 0 })).rejects.toBe(world.error);
});

test.each([true, false])(
  'a finding of version 0.3.0 can be confirmed (after a capture: %s)',
  async (captures) => {
    const { status, capture, confirm } = await after({ a: 99 }, { a: 0 });
    status.vanished = { point: 'p1', message: 'much', needsConfirmation: true, isTold: true };
    if (captures) await capture({ a: 0 });
    expect(lastGoodPoint(status, 'PersistentVolumeClaim/shop/a')).toBe('p1');
    confirm('p1');
    expect(await capture({ a: 0 })).toEqual({});
  },
);

test('the regional copy shows a destruction after the bucket was wiped', async () => {
  const { world, manifests, capture } = await after({ a: 99 });
  const manifest = manifests.get('p1');
  manifests.clear();
  world.elsewhere = {
    copies: { open: async () => manifest && { manifest, digest: 'p1', object: () => undefined } },
  };

  expect(await capture({ a: 0 })).toEqual({ a: 'p1' });
});

test.each([
  ['shows a destruction', true, { a: 'p1' }],
  ['that is gone does not end the protection', false, {}],
])('a previous store %s', async (_, isReadable, findings) => {
  const { world, manifests, capture } = await after({ a: 99 });
  const earlier = manifests.get('p1');
  manifests.clear();
  const manifest = async () =>
    isReadable ? earlier : Promise.reject(new StoreError('StoreUnavailable', 'down'));
  world.points = world.points.map((point) => ({ ...point, store: {} }));
  world.elsewhere = { pointsIn: () => ({ manifest }) };

  expect(await capture({ a: 0 })).toEqual(findings);
});

test('a finding lasts until the last deleted PVC is back', async () => {
  const { capture } = await after({ a: 99, b: 99, c: 99 }, {});
  expect(await capture({ a: 99, b: 99 })).toEqual({ objects: 'p1', c: 'p1' });
  expect(await capture({ a: 99, b: 99, c: 99 })).toEqual({});
});

test('points from before a move show no loss, even if they are not yet listed as history', async () => {
  const source = await after({ data: 100 });
  const listed = source.world.points.map((point) => ({ ...point, sourceCluster: 'uid-of-west' }));
  source.moveWith('p1');
  Object.assign(source.world, { points: listed, elsewhere: { sourceCluster: 'uid-of-north' } });

  expect(await source.capture({ data: 100 })).toEqual({});
});
