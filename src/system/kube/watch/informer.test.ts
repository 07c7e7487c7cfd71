import { expect, test } from 'vitest';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { type Millis, millis, minutes, seconds } from '../../../domain/base/time.ts';
import type { Transport } from '../client/transport.ts';
import type { ResourceType } from '../cluster.ts';
import { KubeError } from '../errors.ts';
import { unobservedClient } from '../observers.ts';
import { DEFAULT_INFORMER_TIMING, startInformer } from './informer.ts';

const never = new AbortController().signal;
const PODS: ResourceType = {
  group: '',
  version: 'v1',
  resource: 'pods',
  kind: 'Pod',
  namespaced: true,
  verbs: ['list', 'watch'],
};

const busy = (): KubeError => new KubeError('Unavailable', 'the server is busy', { cluster: 'west' });

/** Pauses between the end of one request and the start of the next, in milliseconds. */
async function pausesOf(server: {
  /** The time until a list fails. If undefined, lists succeed immediately. */
  readonly failingList?: Millis;
  /** Time until a watch is refused. */
  readonly refusingWatch?: Millis;
  /** Time until a watch that was opened breaks. */
  readonly breakingWatch?: Millis;
}): Promise<number[]> {
  const clock = manualClock();
  const pauses: number[] = [];
  let endedAt: number | undefined;
  const begin = (): void => {
    if (endedAt !== undefined) pauses.push(Math.round(clock.tick() - endedAt));
  };
  const failAfter = async (time: Millis, signal: AbortSignal): Promise<never> => {
    await clock.sleep(time, signal);
    endedAt = clock.tick();
    throw busy();
  };
  const list = async (signal: AbortSignal) => {
    begin();
    if (server.failingList !== undefined) return failAfter(server.failingList, signal);
    endedAt = undefined;
    return { items: [], resourceVersion: '1' };
  };
  const stream = async (_: unknown, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>> => {
    begin();
    if (server.refusingWatch !== undefined) return failAfter(server.refusingWatch, signal);
    return (async function* () {
      await failAfter(server.breakingWatch ?? minutes(60), signal);
      yield new Uint8Array();
    })();
  };
  const unexpected = (): never => {
    throw new Error('an informer lists and watches');
  };
  const transport: Transport = {
    cluster: 'west',
    call: unexpected,
    stream,
    pass: () => Promise.reject(new Error('not expected')),
    relay: () => Promise.reject(new Error('not expected')),
    throttledResponses: () => 0,
    webSocket: unexpected,
    renew: unexpected,
    close: unexpected,
  };
  const stop = new AbortController();
  const deps = { transport, clock, random: () => 1, log: silent, observer: unobservedClient, list };
  startInformer(
    { ...deps, timing: DEFAULT_INFORMER_TIMING },
    PODS,
    {},
    { signal: stop.signal, closed: never },
  );
  await clock.advance(minutes(5));
  stop.abort();
  return pauses.slice(0, 6);
}

const GROWING = [500, 1000, 2000, 4000, 8000, 15_000];

test.each([millis(1), seconds(1), seconds(12)])(
  'failing lists back off, even if each takes %i ms to fail',
  async (failingList) => {
    expect(await pausesOf({ failingList })).toEqual(GROWING);
  },
);

test.each([millis(1), seconds(12)])(
  'refused watches back off, even if each takes %i ms to be refused',
  async (refusingWatch) => {
    expect(await pausesOf({ refusingWatch })).toEqual(GROWING);
  },
);

test('a long-lived watch resets the backoff', async () => {
  expect(await pausesOf({ breakingWatch: seconds(12) })).toEqual([500, 500, 500, 500, 500, 500]);
  expect(await pausesOf({ breakingWatch: seconds(2) })).toEqual(GROWING);
});
