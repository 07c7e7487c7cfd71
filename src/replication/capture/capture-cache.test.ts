import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { TEST_KEY } from '../../../hack/harness/test-key.ts';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { type ManualClock, manualClock } from '../../../test/support/manual-clock.ts';
import { anObject } from '../../../test/support/objects.ts';
import { directoryStore } from '../../../test/support/store/directory-store.ts';
import { drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { millis, tick } from '../../domain/base/time.ts';
import type { PointObject, PointVolume } from '../../domain/objects/point-format/point.ts';
import type { Store } from '../../system/store/store.ts';
import type { PublishedPoint } from '../engine.ts';
import { encryptedArchiveKey, manifestKey } from '../points/layout.ts';
import { publish } from '../points/publish.ts';
import { NO_BASELINES } from './baselines.ts';
import {
  type CaptureCache,
  captureInputsKey,
  confirmsCopies,
  hasCopiedData,
  isSameContent,
  isStored,
  loadLastCapture,
  markVerified,
  REVERIFY_INTERVAL,
  scenarioKey,
} from './capture-cache.ts';

const object = (changes: Partial<PointObject> = {}): PointObject => ({
  key: 'Secret/shop/db',
  apiVersion: 'v1',
  digest: 'd1',
  resourceVersion: '7',
  bytes: 10,
  ...changes,
});
const manifest = { ...manifestOf(), objects: [object()] };
const spec = drScenarioSpec.parse({
  source: { region: 'eu-west' },
  recovery: { region: 'eu-north' },
  objectives: { rpo: '5m', rto: '10m' },
  resources: { namespaces: ['shop'] },
});

describe('a point has the same content', () => {
  test('regardless of its name, its time, and the status and versions of its objects', () => {
    const later = {
      ...manifest,
      name: 'another',
      capturedAt: '2027-01-01T00:00:00Z',
      finishedAt: '2027-01-01T00:00:00Z',
      resourceVersions: { 'Secret/shop': '99' },
      objects: [object({ resourceVersion: '99', bytes: 11 })],
      leftOut: [{ key: 'Pod/shop/web-1', reason: 'GeneratedByController' }],
    };
    expect(isSameContent(manifest, later)).toBe(true);
  });

  test.each(
    Object.entries({
      'an object has another digest': { objects: [object({ digest: 'd2' })] },
      'an object is read through another version': { objects: [object({ apiVersion: 'v2' })] },
      'an object is there for another reason': {
        objects: [object({ why: { by: 'Pod/shop/a', rule: 'env', field: 'spec' } })],
      },
      'an object is gone': { objects: [] },
      'an object is new': { objects: [object(), object({ key: 'Secret/shop/new' })] },
      'the order differs': { units: [{ id: 'x', objects: [] }] },
      'a namespace is missing': { missingNamespaces: ['mail'] },
      'there is a new warning': { warnings: ['a doubt'] },
      'the data of another PVC is missing': { volumesWithoutData: ['PersistentVolumeClaim/shop/new'] },
    }),
  )('but not when %s', (_what, changes) => {
    expect(isSameContent(manifest, { ...manifest, ...changes })).toBe(false);
  });
});

test('content differs when an object has become ready, but not when it has become unready', () => {
  const ready = { ...manifest, objects: [object({ shown: ['Ready'] })] };

  expect(isSameContent(ready, manifest)).toBe(false);
  expect(isSameContent(ready, ready)).toBe(true);
  expect(isSameContent(manifest, ready)).toBe(true);
});

test('content differs when a readiness baseline changes, but not while a degradation is still recent', () => {
  const unready = { ...manifest, objects: [object({ stood: { message: 'never bound' } })] };
  const worse = { ...manifest, objects: [object({ worseSince: '2027-01-01T00:00:00Z' })] };

  expect(isSameContent(manifest, unready)).toBe(false);
  expect(isSameContent(unready, manifest)).toBe(false);
  expect(isSameContent(worse, manifest)).toBe(true);
});

test('copied volume data prevents reuse of a point, but an excluded PVC does not', () => {
  const volume = { claim: 'PersistentVolumeClaim/shop/a', reason: 'as asked' };
  expect(hasCopiedData({ volumes: [{ ...volume, strategy: 'Exclude' }] })).toBe(false);
  expect(hasCopiedData({ volumes: [{ ...volume, strategy: 'SnapshotHandle' }] })).toBe(true);
  expect(hasCopiedData({})).toBe(false);
});

test('the inputs key changes with the selection and the served kinds, but not with the store', () => {
  const inputsKey = captureInputsKey(spec, 'kinds');
  expect(captureInputsKey({ ...spec, resources: { namespaces: ['mail'] } }, 'kinds')).not.toBe(inputsKey);
  expect(captureInputsKey(spec, 'other kinds')).not.toBe(inputsKey);
  expect(captureInputsKey({ ...spec, replication: { ...spec.replication, keep: 99 } }, 'kinds')).toBe(
    inputsKey,
  );
});

test('only the exact point that was verified is marked as verified', () => {
  const point = { manifest, digest: 'sha256:m' };
  const sourceObjects = { included: new Map(), chosen: new Set<string>() };
  const { namespace, name } = manifest.scenario;
  const key = `${namespace}/${name}`;
  const cached = { point, inputsKey: '', reads: [], forbidden: [], baselines: NO_BASELINES, sourceObjects };
  const cache: CaptureCache = new Map([[key, { ...cached, verifiedAt: undefined }]]);
  markVerified(cache, { ...point, digest: 'sha256:other' }, tick(7));
  expect(cache.get(key)).toMatchObject({ verifiedAt: undefined, sourceObjects });
  markVerified(cache, point, tick(7));
  expect(cache.get(key)).toMatchObject({ verifiedAt: 7, sourceObjects: undefined });
});

describe('a capture confirms a point with volume data', () => {
  const restic = {
    repository: 'dr.shop/shop.data',
    snapshot: 'a'.repeat(64),
    key: 'k',
    bytes: 10,
    bytesUploaded: 10,
    fullReadAt: '2027-01-01T00:00:00Z',
    sourceSnapshot: 'first',
  };
  const copy: PointVolume = {
    claim: 'PersistentVolumeClaim/shop/data',
    strategy: 'Mover',
    reason: '',
    restic,
  };
  const confirms = (
    change: Partial<PointVolume>,
    capturedAt = '2027-01-01T00:01:00Z',
    driver = 'other',
    maxAge?: string,
  ) => {
    const stored = { ...copy, volume: { name: 'pv', spec: { csi: { driver } } } };
    const again = {
      ...stored,
      instant: capturedAt,
      reused: { point: manifest.name, readAt: capturedAt },
      restic: { ...restic, bytesUploaded: 0, sourceSnapshot: 'second' },
    };
    return confirmsCopies(
      { ...manifest, capturedAt, volumes: [{ ...again, ...change }] },
      { ...manifest, capturedAt: '2027-01-01T00:00:00Z', volumes: [stored] },
      { ...spec, replication: { ...spec.replication, retention: { ...spec.replication.retention, maxAge } } },
    );
  };

  test('if it has reused every snapshot', () => expect(confirms({})).toBe(true));

  test.each<[string, Partial<PointVolume>]>([
    ['the volume was not compared', { reused: undefined }],
    ['the copy has failed', { copyError: 'no node' }],
    ['it has another snapshot', { restic: { ...restic, snapshot: 'b'.repeat(64) } }],
    ['the daily read has advanced', { restic: { ...restic, sweptTo: '/b' } }],
    ['the top directory has another owner', { restic: { ...restic, root: { uid: 1, gid: 1, mode: 0 } } }],
    ['the copy is less consistent', { consistency: 'None' }],
  ])('unless %s', (_, change) => expect(confirms(change)).toBe(false));

  test('unless the point is an hour old, or is dated ahead', () => {
    expect([confirms({}, '2027-01-01T01:00:00Z'), confirms({}, '2026-12-31T23:59:00Z')]).toEqual([
      false,
      false,
    ]);
  });

  test('unless that would use up more than a tenth of the retention', () => {
    const withMaxAge = (maxAge: string) => confirms({}, '2027-01-01T00:13:00Z', undefined, maxAge);
    expect([withMaxAge('2h'), withMaxAge('3h')]).toEqual([false, true]);
  });

  test('unless the storage needs the new snapshot as the base of the next', () => {
    expect(confirms({}, undefined, 'ebs.csi.aws.com')).toBe(false);
  });
});

const signal = new AbortController().signal;
const { archive: _, ...draft } = manifestOf();
const key = scenarioKey(draft.scenario);

let root: string;
let clock: ManualClock;
let store: Store;
let cache: CaptureCache;
let point: PublishedPoint;
const logged: unknown[] = [];
const ignore = () => undefined;
const log = {
  debug: ignore,
  info: ignore,
  warn: (fields: unknown) => void logged.push(fields),
  error: ignore,
};

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'antipode-stored-'));
  clock = manualClock();
  store = directoryStore(root);
  const objects = [{ object: anObject('Secret', 'shop/db'), type: { resource: 'secrets', version: 'v1' } }];
  point = await publish({ draft, objects, key: TEST_KEY }, store, log, signal);
  const cached = { point, inputsKey: '', reads: [], forbidden: [], baselines: NO_BASELINES };
  cache = new Map([[key, { ...cached, verifiedAt: undefined }]]);
  markVerified(cache, point, clock.tick());
  logged.length = 0;
});
afterEach(() => rm(root, { recursive: true, force: true }));

const loadLast = () => loadLastCapture({ store, cache, clock, log }, draft.scenario, signal);

/** A manifest must stay valid base64, which a flipped bit of its random ciphertext need not. */
async function changeAByte(file: string): Promise<void> {
  const path = join(root, file);
  const body = await readFile(path);
  const middle = body.length >> 1;
  body[middle] = body[middle] === 0x41 ? 0x42 : 0x41;
  await writeFile(path, body);
}

test.each(['archive', 'manifest'] as const)(
  'a point with a corrupt %s passes the existence check, and is evicted when it is next read back',
  async (part) => {
    const { name } = point.manifest;
    await changeAByte(part === 'archive' ? encryptedArchiveKey(name) : manifestKey(name));
    expect(await isStored(store, point, signal)).toBe(true);
    await clock.advance(millis(REVERIFY_INTERVAL - 1));
    expect(await loadLast()).toMatchObject({ last: { point }, warnings: [] });

    await clock.advance(millis(1));
    const { last, warnings } = await loadLast();
    expect(last).toBeUndefined();
    expect(warnings.join()).toContain(
      `recovery point ${name} in ${store.location}: its ${part === 'archive' ? part : 'signature'}`,
    );
    expect(cache.size).toBe(0);
    expect(logged).toEqual([{ point: name, store: store.location }]);
  },
);

test('an intact point is kept and is not read again until the next interval', async () => {
  await clock.advance(REVERIFY_INTERVAL);
  expect(await loadLast()).toMatchObject({ last: { point, verifiedAt: clock.tick() }, warnings: [] });
  await changeAByte(encryptedArchiveKey(point.manifest.name));
  expect(await loadLast()).toMatchObject({ last: { point } });
  await clock.advance(REVERIFY_INTERVAL);
  expect(await loadLast()).toMatchObject({ last: undefined });
});

test('a deleted point stays cached, and the reuse check detects that it is missing', async () => {
  await store.remove(encryptedArchiveKey(point.manifest.name), signal);
  await clock.advance(REVERIFY_INTERVAL);
  expect(await loadLast()).toMatchObject({ last: { point }, warnings: [] });
  expect(await isStored(store, point, signal)).toBe(false);
});
