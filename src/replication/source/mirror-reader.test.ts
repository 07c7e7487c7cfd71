/** Tests, with scripted watches, when a mirror may answer from its cache and when it must query the API. */
import { describe, expect, test } from 'vitest';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { largeSecret } from '../../../test/support/memory.ts';
import { partialCluster } from '../../../test/support/region.ts';
import { silent } from '../../../test/support/silent-log.ts';
import type { KubeObject } from '../../api/object.ts';
import { type Millis, millis, minutes, seconds } from '../../domain/base/time.ts';
import type { Cluster, Informer, InformerOptions, ResourceType } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { createMirror } from './mirror.ts';
import { areUnchanged, mirrorReader, partKey } from './mirror-reader.ts';

const signal = new AbortController().signal;
const verbs = ['list', 'watch', 'get', 'create'];
const secrets: ResourceType = {
  group: '',
  version: 'v1',
  resource: 'secrets',
  kind: 'Secret',
  namespaced: true,
  verbs,
};
const part = { type: secrets, namespace: 'shop', name: undefined };
const secret = (name: string, resourceVersion: string, namespace = 'shop'): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name, namespace, uid: name, resourceVersion },
});

/** A source at a version, with its Secrets and a watch that receives only the events that the test sends. */
function source() {
  const clock = manualClock();
  const state = {
    version: 100,
    secrets: [secret('a', '90'), secret('b', '95')] as readonly KubeObject[],
    heard: { position: '100' as string | undefined, secrets: [] as readonly KubeObject[] },
    refusal: undefined as KubeError | undefined,
    asked: [] as string[],
    started: [] as InformerOptions[],
    stopped: 0,
    isUnreachable: false,
  };
  const informer: Informer = {
    list: () => state.heard.secrets,
    get: ({ name }) => state.heard.secrets.find(({ metadata }) => metadata.name === name),
    position: () => state.heard.position,
    lastError: () => state.refusal,
    isWatching: () => true,
    synced: async () => undefined,
    staleness: () => millis(0),
  };
  const answer = <T>(what: string, value: () => T): Promise<T> => {
    if (state.isUnreachable)
      return Promise.reject(new KubeError('Unreachable', 'no answer', { cluster: 'eu-west' }));
    state.asked.push(what);
    return Promise.resolve(value());
  };
  const cluster: Cluster = partialCluster('eu-west', {
    discover: () => Promise.resolve([secrets]),
    raw: (path) =>
      path === '/readyz'
        ? Promise.resolve('ok')
        : answer('mark', () => JSON.stringify({ metadata: { resourceVersion: String(state.version) } })),
    list: () => answer('list', () => ({ items: state.secrets, resourceVersion: String(state.version) })),
    informer: (_type, options, stop) => {
      state.started.push(options);
      stop.addEventListener('abort', () => (state.stopped += 1));
      return informer;
    },
  });
  const mirror = createMirror(cluster, { clock, log: silent, limit: { total: 100_000, inMemory: 100_000 } });
  const lease = (namespace = 'shop') => {
    const wanted = { ...part, namespace };
    mirror.lease(`dr/${namespace}`, new Map([[partKey(wanted), wanted]]), minutes(60));
  };
  const hear = (position: string | undefined): void => {
    state.heard = { position, secrets: position === undefined ? state.heard.secrets : state.secrets };
  };
  /** Returns what a read sees, its age in seconds, and the requests that it sent. */
  const look = async (freshness = seconds(60)) => {
    state.asked.length = 0;
    const began = clock.tick();
    const reader = await mirrorReader(mirror, { freshness, clock }, signal);
    const { items } = await reader.list(secrets, 'shop', signal);
    return { reader, items, age: (began - reader.asOf()) / 1000, asked: [...state.asked] };
  };
  /** A synced mirror with comparable versions and a fresh mark. */
  const filled = async (): Promise<void> => {
    lease();
    await mirror.maintain(signal);
    hear('100');
    await mirror.maintain(signal);
  };
  return { clock, state, mirror, lease, hear, look, filled };
}

describe('a read', () => {
  test('lists from the API before anything is watched', async () => {
    const { look, state } = source();
    const seen = await look();
    expect(seen).toMatchObject({ age: 0, asked: ['list'] });
    expect(seen.items).toBe(state.secrets);
  });

  test('sends no request while the watch has reached a recent mark', async () => {
    const { look, filled, state, clock } = source();
    await filled();
    await clock.advance(seconds(30));
    expect(await look()).toMatchObject({ age: 30, asked: [], items: state.secrets });
  });

  test('lists again when the watch has been quiet for too long, and finds missed changes', async () => {
    const { look, filled, state, clock, mirror } = source();
    await filled();
    state.secrets = [secret('a', '90'), secret('b', '120')];
    state.version = 120;
    await clock.advance(seconds(61));
    await mirror.maintain(signal);
    const seen = await look();
    expect(seen).toMatchObject({ age: 0, asked: ['list'] });
    expect(seen.items.map(({ metadata }) => metadata.resourceVersion)).toEqual(['90', '120']);
  });

  test('treats a matching list as confirming the cache until the next event arrives', async () => {
    const { look, filled, state, clock, mirror, hear } = source();
    await filled();
    state.version = 130;
    await clock.advance(seconds(61));
    await mirror.maintain(signal);
    expect((await look()).asked).toEqual(['list']);
    await clock.advance(seconds(20));
    expect(await look()).toMatchObject({ age: 20, asked: [] });
    // An event from before the list arrives late, so it may describe an older state.
    state.secrets = [...state.secrets, secret('c', '125')];
    hear('125');
    expect((await look()).asked).toEqual(['list']);
  });

  test('never treats an incoming event as showing that the cache is current', async () => {
    const { look, filled, state, clock, mirror, hear } = source();
    await filled();
    state.version = 200;
    await clock.advance(seconds(120));
    await mirror.maintain(signal);
    hear('150');
    expect((await look()).asked).toEqual(['list']);
    hear('200');
    expect(await look()).toMatchObject({ age: 0, asked: [] });
  });

  test('fails when the source is unreachable and the cache is stale', async () => {
    const { look, filled, state, clock, mirror } = source();
    await filled();
    state.isUnreachable = true;
    await clock.advance(seconds(61));
    await mirror.maintain(signal);
    await expect(look()).rejects.toThrow('no answer');
  });

  test('lists from the API while the watch position is unknown', async () => {
    const { look, filled, hear } = source();
    await filled();
    hear(undefined);
    expect((await look()).asked).toEqual(['list']);
  });

  test('reads everything from the API when the allowed age is zero', async () => {
    const { look, filled, clock } = source();
    await filled();
    await clock.advance(millis(1));
    expect(await look(millis(0))).toMatchObject({ age: 0, asked: ['list'] });
  });
});

describe('a kind', () => {
  test('of another server is never trusted to be current by its versions', async () => {
    const { look, lease, mirror, hear } = source();
    lease();
    await mirror.maintain(signal);
    hear('7');
    await mirror.maintain(signal);
    hear('900');
    await mirror.maintain(signal);
    expect((await look()).asked).toEqual(['list']);
  });

  const refusal = new KubeError('Forbidden', 'cannot watch', { cluster: 'eu-west', status: 403 });

  test('that cannot be watched is listed each time, and reported until the watch is allowed', async () => {
    const { look, filled, state, mirror, clock } = source();
    await filled();
    state.refusal = refusal;
    await mirror.maintain(signal);
    await clock.advance(seconds(20));
    await mirror.maintain(signal);
    expect(mirror.unwatched()).toEqual(['Secret']);
    expect((await look()).asked).toEqual(['list']);
    expect(state.stopped).toBe(1);

    state.refusal = undefined;
    for (const pause of [60, 10, 10]) {
      await clock.advance(seconds(pause));
      await mirror.maintain(signal);
    }
    expect(mirror.unwatched()).toEqual([]);
  });

  test('whose CRD was deleted is not reported as a permissions problem', async () => {
    const { filled, state, mirror, clock } = source();
    await filled();
    state.refusal = new KubeError('NotFound', 'cannot list Node', { cluster: 'eu-west', status: 404 });
    await mirror.maintain(signal);
    await clock.advance(seconds(20));
    await mirror.maintain(signal);
    expect([mirror.unwatched(), state.stopped]).toEqual([[], 1]);
  });

  test('is not reported as forbidden while a starting server denies everything', async () => {
    const { filled, state, mirror, clock } = source();
    await filled();
    state.refusal = refusal;
    await mirror.maintain(signal);
    await clock.advance(seconds(10));
    state.refusal = undefined;
    await mirror.maintain(signal);
    await clock.advance(seconds(10));
    state.refusal = refusal;
    await mirror.maintain(signal);
    expect([mirror.unwatched(), state.stopped]).toEqual([[], 0]);
  });

  test('needed in another namespace gets a wider watch, and the old watch serves until that has synced', async () => {
    const { look, filled, lease, mirror, state, hear } = source();
    await filled();
    lease('mail');
    hear(undefined);
    await mirror.maintain(signal);
    const [, both] = state.started;
    expect([both?.keep?.(secret('x', '1', 'mail')), both?.keep?.(secret('x', '1', 'other'))]).toEqual([
      true,
      false,
    ]);
    expect(state.stopped).toBe(0);
    hear('100');
    await mirror.maintain(signal);
    expect(state.stopped).toBe(1);
    expect((await look()).asked).toEqual([]);
  });

  test('stops being watched when no scenario reads it', async () => {
    const { filled, mirror, state, clock } = source();
    await filled();
    await clock.advance(minutes(61));
    await mirror.maintain(signal);
    expect(state.stopped).toBe(1);
    expect(mirror.isWanted()).toBe(false);
  });

  test('is reloaded when the resource version of the source decreases', async () => {
    const { filled, mirror, state } = source();
    await filled();
    state.version = 50;
    await mirror.maintain(signal);
    expect([state.stopped, state.started.length]).toEqual([1, 2]);
  });
});

describe('an earlier read', () => {
  test('is the same when every object has its version, in whatever order', async () => {
    const { look, state } = source();
    const { reader } = await look();
    state.secrets = state.secrets.toReversed();
    expect(await areUnchanged(reader.reads(), (await look()).reader, signal)).toBe(true);
  });

  test.each([
    ['changed', [secret('a', '90'), secret('b', '101')]],
    ['gone', [secret('a', '90')]],
    ['new', [secret('a', '90'), secret('b', '95'), secret('c', '101')]],
  ])('is not the same when an object is %s', async (_what, now) => {
    const { look, state } = source();
    const { reader } = await look();
    state.secrets = now;
    expect(await areUnchanged(reader.reads(), (await look()).reader, signal)).toBe(false);
  });
});

describe('a namespace that outgrows the size limit', () => {
  test('stops its watch at once, and the watch restarts for the other namespaces only', async () => {
    const { state, mirror, lease, filled, look } = source();
    lease('other');
    await filled();
    for (const name of ['x', 'y']) state.started[0]?.transform?.(largeSecret(name, 60));
    expect(state.stopped).toBe(1);
    expect(await look()).toMatchObject({ asked: ['list'] });

    await mirror.maintain(signal);
    const kept = ['shop', 'other'].map((namespace) => state.started[1]?.keep?.(secret('a', '1', namespace)));
    expect(kept).toEqual([false, true]);
  });

  test('does not count deleted objects', async () => {
    const { state, filled } = source();
    await filled();
    for (const name of ['x', 'y']) {
      state.started[0]?.transform?.(largeSecret(name, 60));
      state.started[0]?.onChange?.({ group: '', kind: 'Secret', namespace: 'shop', name });
    }
    expect(state.stopped).toBe(0);
  });
});

test('watches are renewed every ten seconds only while many scenarios read from the mirror', async () => {
  const { state, clock, mirror } = source();
  // They all read the same part, as with a cluster-scoped kind, so the coverage never changes.
  const lease = (name: string, hold: Millis) => mirror.lease(name, new Map([[partKey(part), part]]), hold);
  const timeoutsAfterRound = async () => {
    await mirror.maintain(signal);
    return state.started.map(({ watchTimeout }) => watchTimeout);
  };
  for (let index = 1; index < 50; index += 1) lease(`dr/shop-${index}`, minutes(60));
  expect(await timeoutsAfterRound()).toEqual([undefined]);

  lease('dr/shop-50', minutes(1));
  expect(await timeoutsAfterRound()).toEqual([undefined, seconds(10)]);
  expect(await timeoutsAfterRound()).toEqual([undefined, seconds(10)]);
  expect(state.stopped).toBe(1);

  await clock.advance(minutes(2));
  expect(await timeoutsAfterRound()).toEqual([undefined, seconds(10), undefined]);
});

test('many scenarios keep reading from the cache while it is widened for a new one', async () => {
  const { state, clock, mirror, lease, look, filled } = source();
  for (let index = 0; index < 50; index += 1) lease(`shop-${index}`);
  await filled();
  await clock.advance(minutes(1));
  lease('new');

  await mirror.maintain(signal);
  expect(state.started).toHaveLength(2);
  expect((await look()).asked).toEqual([]);

  await mirror.maintain(signal);
  expect(mirror.kind({ ...part, namespace: 'new' })).toBeDefined();
  expect([state.stopped, (await look()).asked]).toEqual([1, []]);
});

test('many scenarios share a recent API discovery, and their views are dated by it', async () => {
  const { clock, lease, look } = source();
  const ageAfter = async (pause: number, freshness?: Millis) => {
    await clock.advance(seconds(pause));
    return (await look(freshness)).age;
  };
  await look();
  expect(await ageAfter(3)).toBe(0);

  for (let index = 0; index < 50; index += 1) lease(`shop-${index}`);

  expect(await ageAfter(3)).toBe(3);
  expect(await ageAfter(3)).toBe(0);
  expect(await ageAfter(1, millis(0))).toBe(0);
});

test('announced reads share the first watch, so that their first capture lists nothing', async () => {
  const { mirror, lease, look, hear, state, clock } = source();
  mirror.expect('dr/shop', () => new Map([[partKey(part), part]]), minutes(10));
  await mirror.servedKinds(millis(0), signal);
  lease('blog');
  await mirror.maintain(signal);
  hear('100');
  await mirror.maintain(signal);

  expect(await look()).toMatchObject({ asked: [], items: state.secrets });
  lease('shop');
  await mirror.maintain(signal);
  expect([state.started.length, mirror.isWarmingUp()]).toEqual([1, true]);
  await clock.advance(minutes(1));
  expect(mirror.isWarmingUp()).toBe(false);
});

test('a PVC is unused from its last Pod or the last list, until the mark that the watch has reached', async () => {
  const { mirror, state, clock, hear } = source();
  const pods = { ...part, type: { ...secrets, resource: 'pods', kind: 'Pod' } };
  const unused = (name: string, namespace = 'shop') => mirror.unusedPeriod({ namespace, name });
  mirror.lease('dr/shop', new Map([[partKey(pods), pods]]), minutes(60));
  await mirror.maintain(signal);
  const [watch, listedAt] = [state.started[0], clock.now()];
  watch?.onList?.();
  hear('100');
  await clock.advance(seconds(5));
  const spec = { nodeName: 'a', volumes: [{ persistentVolumeClaim: { claimName: 'used' } }] };
  const pod = { ...secret('job', '100'), kind: 'Pod', spec };
  watch?.transform?.(pod);
  await clock.advance(seconds(5));
  await mirror.maintain(signal);
  const until = clock.now();
  await clock.advance(seconds(10));
  state.version = 200;
  await mirror.maintain(signal);

  expect(unused('other')).toEqual({ from: listedAt, until });
  expect(unused('used')).toEqual({ from: listedAt + 5000, until });
  mirror.noteUse({ namespace: 'shop', name: 'restored' });
  expect(unused('restored')?.from).toBe(clock.now());
  expect(unused('other', 'unwatched')).toBeUndefined();
  hear(undefined);
  expect(unused('other')).toBeUndefined();
  state.secrets = [pod];
  hear('200');
  watch?.onList?.();
  expect(unused('other')?.from).toBe(clock.now());
  expect(unused('used')).toBeUndefined();
});

test.each([
  [
    'needs no request if the watch has shown it to be empty since',
    { seenIn: 'other', after: 0, wait: 0 },
    [],
  ],
  ['is listed if the watch has seen an object there', { seenIn: 'new', after: 0, wait: 0 }, ['list']],
  ['is listed if the watch is behind', { seenIn: 'other', after: 1, wait: 1 }, ['list']],
  ['is listed if the watch has stalled', { seenIn: 'other', after: 0, wait: 61 }, ['list']],
])('a kind in a new namespace %s', async (_, { seenIn, after, wait }, requests) => {
  const { clock, state, mirror, filled } = source();
  await filled();
  state.started[0]?.keep?.(secret('c', '99', seenIn));
  await clock.advance(seconds(after));
  const options = { freshness: seconds(60), notBefore: clock.tick(), clock };
  await clock.advance(seconds(wait));
  state.asked.length = 0;

  await (await mirrorReader(mirror, options, signal)).list(secrets, 'new', signal);

  expect(state.asked).toEqual(requests);
});
