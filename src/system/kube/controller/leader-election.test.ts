import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { recordingLog } from '../../../../test/support/kube/recording-log.ts';
import { type ManualClock, manualClock } from '../../../../test/support/manual-clock.ts';
import { instant, type Millis, millis, seconds } from '../../../domain/base/time.ts';
import { orAborted } from '../../runtime/deadline.ts';
import {
  DEFAULT_ELECTION_TIMING,
  type ElectionDeps,
  type ElectionEnd,
  type Leadership,
  runAsLeader,
} from './leader-election.ts';
import type { LeaseLock, LeaseRecord, ObservedLease } from './lease-lock.ts';

type Link = 'up' | 'refusing' | 'hanging' | 'losing-answers';

/** The record all candidates share; each reaches it over a link of its own. */
function sharedLease() {
  let stored: ObservedLease | undefined;
  let version = 0;
  const links = new Map<string, Link>();
  const over = async <T>(identity: string, signal: AbortSignal, work: () => T): Promise<T> => {
    const link = links.get(identity) ?? 'up';
    if (link === 'refusing') throw new Error('refused');
    if (link === 'hanging') return orAborted(new Promise<never>(() => undefined), signal);
    const answer = work();
    if (link === 'losing-answers') throw new Error('connection reset');
    return answer;
  };
  const write = (record: LeaseRecord, expected: string | undefined): ObservedLease | undefined => {
    if (stored?.version !== expected) return undefined;
    version += 1;
    stored = { record, version: String(version) };
    return stored;
  };
  const lockFor = (identity: string): LeaseLock => ({
    name: 'test/lease',
    read: (signal) => over(identity, signal, () => stored),
    write: (record, expected, signal) => over(identity, signal, () => write(record, expected)),
  });
  return {
    lockFor,
    links,
    current: () => stored?.record,
    remove: () => {
      stored = undefined;
    },
  };
}

interface Candidate {
  readonly identity: string;
  readonly stop: AbortController;
  readonly ended: Promise<ElectionEnd>;
  leadership: Leadership | undefined;
}

/** `stopsIn` is how long its work continues after its signal aborts. */
function candidate(
  identity: string,
  lease: ReturnType<typeof sharedLease>,
  clock: ManualClock,
  stopsIn: Millis = millis(0),
  more: Partial<ElectionDeps> = {},
): Candidate {
  const stop = new AbortController();
  const lead = async (leadership: Leadership): Promise<void> => {
    self.leadership = leadership;
    await orAborted(new Promise<never>(() => undefined), leadership.signal).catch(() => undefined);
    await clock.sleep(stopsIn, new AbortController().signal);
    self.leadership = undefined;
  };
  const deps = {
    lock: lease.lockFor(identity),
    identity,
    clock,
    random: () => 0.5,
    log: recordingLog(),
    timing: DEFAULT_ELECTION_TIMING,
    ...more,
  };
  const self: Candidate = {
    identity,
    stop,
    leadership: undefined,
    ended: Promise.resolve().then(() => runAsLeader(deps, lead, stop.signal)),
  };
  return self;
}
const leads = ({ leadership }: Candidate): boolean => leadership?.signal.aborted === false;

test('of two candidates one leads, and the other takes over at once when it stops', async () => {
  const [clock, lease] = [manualClock(), sharedLease()];
  const a = candidate('a', lease, clock);
  await clock.advance(seconds(1));
  const b = candidate('b', lease, clock);
  await clock.advance(seconds(60));
  expect([leads(a), leads(b)]).toEqual([true, false]);
  a.stop.abort();
  await clock.advance(seconds(3));
  expect(await a.ended).toBe('stopped');
  expect([leads(a), leads(b)]).toEqual([false, true]);
  expect(lease.current()?.transitions).toBe(1);
});

test('a leader whose link hangs stops before the other may take over', async () => {
  const [clock, lease] = [manualClock(), sharedLease()];
  const a = candidate('a', lease, clock);
  await clock.advance(seconds(5));
  const b = candidate('b', lease, clock);
  await clock.advance(seconds(5));
  lease.links.set('a', 'hanging');
  await clock.advance(seconds(10));
  expect([leads(a), leads(b)]).toEqual([false, false]);
  expect(await a.ended).toBe('lost');
  await clock.advance(seconds(10));
  expect(leads(b)).toBe(true);
});

test.for([
  { name: 'us', isHeld: true, takes: true },
  { name: 'us', isHeld: false, takes: false },
  { name: 'asia', isHeld: true, takes: false },
])('a lease is taken at once only by the new holder of its parent: %o', async ({ name, isHeld, takes }) => {
  const [clock, lease] = [manualClock(), sharedLease()];
  candidate('a', lease, clock, millis(0), { parent: { name: 'us', assertLeaseHeld: () => undefined } });
  await clock.advance(seconds(5));
  lease.links.set('a', 'hanging');
  const assertLeaseHeld = () => {
    if (!isHeld) throw new Error('not leading');
  };
  const b = candidate('b', lease, clock, millis(0), { parent: { name, assertLeaseHeld } });
  await clock.advance(seconds(5));
  expect(leads(b)).toBe(takes);
});

test('a lost renewal response does not end leadership', async () => {
  const [clock, lease] = [manualClock(), sharedLease()];
  const a = candidate('a', lease, clock);
  await clock.advance(seconds(5));
  lease.links.set('a', 'losing-answers');
  await clock.advance(seconds(4));
  lease.links.set('a', 'up');
  await clock.advance(seconds(120));
  expect(leads(a)).toBe(true);
});

test('the lease is released only after the work has stopped', async () => {
  const [clock, lease] = [manualClock(), sharedLease()];
  const a = candidate('a', lease, clock, seconds(40));
  await clock.advance(seconds(5));
  a.stop.abort();
  await clock.advance(seconds(30));
  expect(lease.current()?.holder).toBe('a');
  await clock.advance(seconds(11));
  expect(await a.ended).toBe('stopped');
  expect(lease.current()?.holder).toBe('');
});

test('effects are refused when the machine was suspended, although the monotonic clock stood still', async () => {
  const [clock, lease] = [manualClock(), sharedLease()];
  const a = candidate('a', lease, clock);
  await clock.advance(seconds(5));
  a.leadership?.assertLeaseHeld();
  clock.setWall(instant(clock.now() + 60_000));
  expect(() => a.leadership?.assertLeaseHeld()).toThrow(expect.objectContaining({ code: 'NotLeading' }));
  expect(a.leadership?.signal.aborted).toBe(true);
});

test('a leader that shuts down may clean up until it releases the lease', async () => {
  const [clock, lease] = [manualClock(), sharedLease()];
  const a = candidate('a', lease, clock, seconds(20));
  await clock.advance(seconds(5));
  const { leadership } = a;
  a.stop.abort();
  await clock.advance(seconds(19));
  expect(() => leadership?.assertLeaseHeld()).not.toThrow();
  await clock.advance(seconds(1));
  expect(() => leadership?.assertLeaseHeld()).toThrow(expect.objectContaining({ code: 'NotLeading' }));
});

test('a lease deleted under its leader is not taken before the leader had time to stop', async () => {
  const [clock, lease] = [manualClock(), sharedLease()];
  const a = candidate('a', lease, clock);
  await clock.advance(seconds(5));
  const b = candidate('b', lease, clock);
  await clock.advance(seconds(5));
  lease.links.set('a', 'hanging');
  lease.remove();
  await clock.advance(seconds(9));
  expect([leads(a), leads(b)].filter(Boolean).length).toBeLessThan(2);
  await clock.advance(seconds(10));
  expect([leads(a), leads(b)]).toEqual([false, true]);
});

const FAILED_WHILE_STOPPING = "the leader's work failed while stopping";

/** Starts a candidate that runs `lead`, and exposes the result. */
function aTermOf(lead: (leadership: Leadership) => Promise<void>) {
  const [clock, lease, log, stop] = [manualClock(), sharedLease(), recordingLog(), new AbortController()];
  const deps = { lock: lease.lockFor('a'), identity: 'a', clock, random: () => 0.5, log };
  let end: unknown;
  runAsLeader({ ...deps, timing: DEFAULT_ELECTION_TIMING }, lead, stop.signal).then(
    (how) => {
      end = how;
    },
    (error: unknown) => {
      end = error;
    },
  );
  return { clock, lease, log, stop, end: () => end };
}

test('stuck work is awaited for one lease duration after the lease is lost', async () => {
  const { clock, lease, end } = aTermOf(() => new Promise(() => undefined));
  await clock.advance(seconds(5));
  lease.links.set('a', 'hanging');
  await clock.advance(seconds(10 + 13));
  expect(end()).toBeUndefined();
  await clock.advance(seconds(2));
  expect(end()).toMatchObject({
    code: 'WorkNotEnded',
    message: "the leader's work is still running 15s after the lease was lost",
  });
  expect(clock.sleeping()).toBe(0);
});

test.each([
  ['stops', 'stopped'],
  ['loses the lease', 'lost'],
])('work that throws because its leader %s does not count as failed', async (what, expected) => {
  const waiting = (signal: AbortSignal) => orAborted(new Promise<never>(() => undefined), signal);
  const { clock, lease, log, stop, end } = aTermOf(({ signal }) => waiting(signal));
  await clock.advance(seconds(5));
  if (what === 'stops') stop.abort();
  else lease.links.set('a', 'hanging');
  await clock.advance(seconds(20));
  expect(end()).toBe(expected);
  expect(log.lines.map(({ message }) => message)).not.toContain(FAILED_WHILE_STOPPING);
});

test('an error is logged if the work was stopping, and thrown otherwise', async () => {
  const stopping = aTermOf(({ signal }) =>
    orAborted(new Promise<never>(() => undefined), signal).catch(() => {
      throw new TypeError('no such thing');
    }),
  );
  await stopping.clock.advance(seconds(5));
  stopping.stop.abort();
  await stopping.clock.advance(seconds(5));
  expect(stopping.end()).toBe('stopped');
  expect(stopping.log.lines).toContainEqual({
    level: 'warn',
    fields: { error: 'TypeError: no such thing' },
    message: FAILED_WHILE_STOPPING,
  });
  const failing = aTermOf(() => Promise.reject(new TypeError('no such thing')));
  await failing.clock.advance(seconds(5));
  expect(failing.end()).toBeInstanceOf(TypeError);
});

test('whatever the links do and whenever candidates stop, two never lead at a time', async () => {
  const links: Link[] = ['up', 'up', 'refusing', 'hanging', 'losing-answers'];
  const step = fc.record({
    who: fc.constantFrom('a', 'b', 'c'),
    link: fc.constantFrom(...links),
    wait: fc.integer({ min: 100, max: 20_000 }),
    stop: fc.integer({ min: 0, max: 9 }).map((draw) => draw === 0),
  });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 5, maxLength: 25 }), async (steps) => {
      const [clock, lease] = [manualClock(), sharedLease()];
      // Work continues for up to the five seconds between renewDeadline and leaseDuration.
      const candidates = new Map(
        ['a', 'b', 'c'].map((id) => [id, candidate(id, lease, clock, millis(4900))]),
      );
      let generation = 0;
      for (const { who, link, wait, stop } of steps) {
        lease.links.set(who, link);
        if (stop) {
          candidates.get(who)?.stop.abort();
          generation += 1;
          const id = `${who}${generation}`;
          candidates.set(id, candidate(id, lease, clock, millis(4900)));
        }
        for (let passed = 0; passed < wait; passed += 1000) {
          await clock.advance(seconds(1));
          const working = [...candidates.values()].filter(({ leadership }) => leadership !== undefined);
          expect(working.length).toBeLessThan(2);
        }
      }
      for (const { stop } of candidates.values()) stop.abort();
      await clock.advance(seconds(60));
    }),
    { numRuns: 15 },
  );
});

test("a term ends even if its remainder is below the clock's resolution", async () => {
  const [clock, lease] = [manualClock(), sharedLease()];
  // Ten seconds later, the difference is rounded to a little less than ten seconds.
  await clock.advance(millis(26_000 / 3));
  const a = candidate('a', lease, clock);
  await clock.advance(millis(0));
  lease.links.set('a', 'refusing');
  clock.setWall(instant(0));
  await clock.advance(seconds(11));
  expect(await a.ended).toBe('lost');
});
