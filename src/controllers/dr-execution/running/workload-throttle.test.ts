import { expect, test } from 'vitest';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { millis } from '../../../domain/base/time.ts';
import { FIRST_FAILOVERS } from '../../../domain/executions/failover-queue/order.ts';
import {
  BACKLOG_TIMEOUT,
  type BacklogEntry,
  createWorkloadThrottle,
  MAX_BACKLOG,
  MAX_WAIT,
} from './workload-throttle.ts';

const signal = new AbortController().signal;

/** Starts with a full backlog in eu-north. */
async function setUp() {
  const clock = manualClock();
  const throttle = createWorkloadThrottle(clock);
  for (const [name, priority] of Object.entries({ high: 100, equal: 100, middle: 10, low: 0 }))
    throttle.join(name, { region: 'eu-north', priority });
  throttle.join('elsewhere', { region: 'us-east', priority: 0 });
  const fill = () => Promise.all(Array.from({ length: MAX_BACKLOG }, () => throttle.admit('high', signal)));
  const backlog = await fill();
  const results = new Map<string, BacklogEntry | undefined>();
  const request = async (...names: string[]) => {
    for (const name of names) void throttle.admit(name, signal).then((entry) => results.set(name, entry));
    await clock.advance(millis(0));
  };
  const admitted = async (after = millis(0)) => {
    await clock.advance(after);
    return [...results].flatMap(([name, entry]) => (entry === undefined ? [] : name));
  };
  return { clock, throttle, fill, backlog, results, request, admitted };
}

test('only failovers with a higher priority in the same region make another one wait', async () => {
  const { request, admitted } = await setUp();
  await request('low', 'middle', 'high', 'equal', 'elsewhere', 'manual');
  expect((await admitted()).toSorted()).toEqual(['elsewhere', 'equal', 'high', 'manual']);
});

test('each observed workload admits one more, by priority', async () => {
  const { backlog, request, admitted } = await setUp();
  await request('low', 'middle');

  backlog[0]?.remove();
  backlog[0]?.remove();
  expect(await admitted()).toEqual(['middle']);
  backlog[1]?.remove();
  expect(await admitted()).toEqual(['middle', 'low']);
});

test('workloads that are never observed do not block the others', async () => {
  const { request, admitted } = await setUp();
  await request('low');
  expect(await admitted(BACKLOG_TIMEOUT)).toEqual(['low']);
});

test('a failover stops waiting when those above it have ended', async () => {
  const { throttle, request, admitted } = await setUp();
  await request('low', 'middle');

  throttle.leave('high');
  throttle.leave('equal');

  expect(await admitted()).toEqual(['middle']);
});

test('a request gives up after a while, and takes no place afterwards', async () => {
  const { clock, fill, results, request, admitted } = await setUp();
  await request('low');
  for (let waited = 0; waited < MAX_WAIT; waited += 1000) {
    await fill();
    await clock.advance(millis(1000));
  }

  expect([...results]).toEqual([['low', undefined]]);
  expect(await admitted(BACKLOG_TIMEOUT)).toEqual([]);
});

test('the queue is long once the first failovers have ended, and short again in the next outage', async () => {
  const { throttle, request, admitted, results } = await setUp();
  const join = (name: string, priority: number) => throttle.join(name, { region: 'eu-north', priority });
  await request('low');
  for (let ended = 0; ended < FIRST_FAILOVERS; ended += 1) {
    expect(await admitted()).toEqual([]);
    join('first', 200);
    throttle.leave('first');
  }
  expect(await admitted()).toEqual(['low']);

  for (const name of ['high', 'equal', 'middle', 'low']) throttle.leave(name);
  results.clear();
  join('high', 100);
  join('low', 0);
  await request('low');
  expect(await admitted()).toEqual([]);
});
