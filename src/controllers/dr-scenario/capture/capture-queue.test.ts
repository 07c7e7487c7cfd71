import { expect, it } from 'vitest';
import { aScenarioInputs, shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { instant, type Millis, millis, minutes, tick } from '../../../domain/base/time.ts';
import type { Length } from '../../../domain/executions/protection/earliest-deadline.ts';
import { keyFromText } from '../../../system/kube/controller/reconciler.ts';
import { orAborted } from '../../../system/runtime/deadline.ts';
import { createCaptures, type DesiredCapture } from './capture-queue.ts';

const signal = new AbortController().signal;
const key = (name: string) => keyFromText(`dr/${name}`);

function running() {
  const gates = new Map<string, () => void>();
  const started: string[] = [];
  const woken: string[] = [];
  const queued: string[] = [];
  const clock = manualClock(instant(0));
  const captures = createCaptures({
    queue: { add: (name) => void queued.push(name) },
    callers: { add: (name) => void woken.push(name) },
    clock,
    run: async ({ spec }, stop) => {
      const name = spec.resources.namespaces[0] ?? '';
      started.push(name);
      await orAborted(new Promise<void>((resolve) => gates.set(name, resolve)), stop);
      const startedAt = tick(0);
      return {
        capture: { kind: 'failed', reason: 'CaptureFailed', message: name, startedAt, took: millis(1) },
        announcements: [],
      };
    },
  });
  return {
    captures,
    started,
    woken,
    queued,
    pass: (time: Millis) => clock.advance(time),
    request: (name: string, deadline: number, region = 'eu-west', length: Length = 'short') =>
      captures.request(key(name), { ...desired(name, deadline, region), length }),
    begin: (name: string) => captures.reconcile(key(name), signal),
    end: (name: string) => gates.get(name)?.(),
    acknowledge: (name: string, outcome = captures.outcome(key(name))) => {
      if (outcome !== undefined) captures.acknowledge(key(name), outcome);
    },
  };
}

function desired(name: string, deadline: number, region: string): DesiredCapture {
  const spec = { ...shopSpec, source: { region }, resources: { namespaces: [name] } };
  return { inputs: aScenarioInputs(), spec, generation: 2, deadline: tick(deadline), length: 'short' };
}

it('runs a requested capture and keeps its outcome until it is acknowledged', async () => {
  const { captures, request, begin, end, acknowledge, woken } = running();
  request('a', 1);
  expect(captures.state(key('a'))).toEqual({ kind: 'waiting', ahead: 0 });

  const run = begin('a');
  expect(captures.state(key('a'))).toEqual({ kind: 'running', since: 0 });
  end('a');
  await run;

  expect(woken).toEqual(['dr/a']);
  expect(captures.outcome(key('a'))).toMatchObject({ capture: { message: 'a' } });
  expect(captures.outcome(key('a'))).toMatchObject({ capture: { message: 'a' } });
  acknowledge('a');
  expect(captures.outcome(key('a'))).toBeUndefined();
  expect(captures.state(key('a'))).toEqual({ kind: 'idle' });
});

it('reports the start of a capture only once it is slow', async () => {
  const { request, begin, end, pass, woken } = running();
  request('a', 1);
  const run = begin('a');

  await pass(millis(1900));
  expect(woken).toEqual([]);
  await pass(millis(400));
  expect(woken).toEqual(['dr/a']);

  end('a');
  await run;
  expect(woken).toEqual(['dr/a', 'dr/a']);
});

it('keeps an outcome that came after the one that is acknowledged', async () => {
  const { captures, request, begin, end, acknowledge } = running();
  const captured = async () => {
    request('a', 1);
    const run = begin('a');
    end('a');
    await run;
    return captures.outcome(key('a'));
  };
  const [outcome, next] = [await captured(), await captured()];

  acknowledge('a', outcome);

  expect(next).not.toBe(outcome);
  expect(captures.outcome(key('a'))).toBe(next);
});

it('starts the earliest deadlines of a region first, and the others when a slot is free', async () => {
  const { captures, request, begin, end, started, queued } = running();
  const names = ['a', 'b', 'c', 'd', 'e', 'f'];
  names.forEach((name, index) => request(name, 10 - index));

  const runs = names.map(begin);
  expect(started).toEqual(['c', 'd', 'e', 'f']);
  expect(captures.state(key('b'))).toEqual({ kind: 'waiting', ahead: 4 });
  expect(captures.state(key('a'))).toEqual({ kind: 'waiting', ahead: 5 });

  queued.length = 0;
  end('f');
  await runs[5];
  expect(queued).toEqual(['dr/b']);
  const more = [begin('a'), begin('b')];
  expect(started).toEqual(['c', 'd', 'e', 'f', 'b']);

  end('b');
  await more[1];
});

it('never makes a region wait for another', () => {
  const { request, begin, started } = running();
  for (const name of ['a', 'b', 'c', 'd', 'e']) request(name, 1, 'dead');
  request('alive', 100, 'eu-west');

  for (const name of ['a', 'b', 'c', 'd', 'e', 'alive']) void begin(name);

  expect(started).toEqual(['a', 'b', 'c', 'd', 'alive']);
});

it('gives the slots of captures that turn out to be long to others in their region', async () => {
  const { request, begin, started, pass } = running();
  for (const name of ['a', 'b', 'c', 'd']) request(name, 1, 'eu-west', 'unknown');
  request('e', 2);
  for (const name of ['a', 'b', 'c', 'd', 'e']) void begin(name);
  expect(started).toEqual(['a', 'b', 'c', 'd']);

  await pass(minutes(2));
  void begin('e');

  expect(started).toEqual(['a', 'b', 'c', 'd', 'e']);
});

it('aborts a cancelled capture without an outcome, and accepts the next request', async () => {
  const { captures, request, begin, started } = running();
  request('a', 1);
  const run = begin('a');

  captures.cancel(key('a'));

  expect(await run).toEqual({ kind: 'done' });
  expect(captures.outcome(key('a'))).toBeUndefined();
  expect(captures.state(key('a'))).toEqual({ kind: 'idle' });
  request('a', 1);
  void begin('a');
  expect(started).toEqual(['a', 'a']);
});

it('drops a request that is cancelled before it starts', async () => {
  const { captures, request, begin, started } = running();
  request('a', 1);

  captures.cancel(key('a'));
  await begin('a');

  expect(started).toEqual([]);
});
