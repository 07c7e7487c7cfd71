import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { TEST_KEY } from '../../../hack/harness/test-key.ts';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { type ManualClock, manualClock } from '../../../test/support/manual-clock.ts';
import { anObject } from '../../../test/support/objects.ts';
import { directoryStore } from '../../../test/support/store/directory-store.ts';
import { millis } from '../../domain/base/time.ts';
import type { Store } from '../../system/store/store.ts';
import type { PublishedPoint } from '../engine.ts';
import { encryptedArchiveKey, manifestKey } from '../points/layout.ts';
import { publish } from '../points/publish.ts';
import { NO_BASELINES } from './baselines.ts';
import { type CaptureCache, markVerified, scenarioKey } from './capture-cache.ts';
import { isStored, loadLastCapture, REVERIFY_INTERVAL } from './check-stored-point.ts';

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

async function flipAByte(file: string): Promise<void> {
  const path = join(root, file);
  const body = await readFile(path);
  const middle = body.length >> 1;
  body[middle] = (body[middle] ?? 0) ^ 1;
  await writeFile(path, body);
}

test.each(['archive', 'manifest'] as const)(
  'a point with a corrupt %s passes the existence check, and is evicted when it is next read back',
  async (part) => {
    const { name } = point.manifest;
    await flipAByte(part === 'archive' ? encryptedArchiveKey(name) : manifestKey(name));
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
  await flipAByte(encryptedArchiveKey(point.manifest.name));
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
