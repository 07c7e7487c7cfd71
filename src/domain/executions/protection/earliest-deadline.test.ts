import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type Millis, millis, minutes, seconds, tick } from '../../base/time.ts';
import {
  type CaptureRequest,
  captureDeadline,
  chooseCaptures,
  type Length,
  lengthOf,
  type RunningCapture,
} from './earliest-deadline.ts';
import { NO_PAST_CAPTURES } from './past-captures.ts';

const request = (
  key: string,
  region: string,
  deadline: number,
  length: Length = 'short',
): CaptureRequest => ({
  key,
  region,
  deadline: tick(deadline),
  length,
});
const runningIn = (...regions: readonly string[]): readonly RunningCapture[] =>
  regions.map((region) => ({ region, length: 'short', lasted: millis(0) }));

describe('the choice of captures to start', () => {
  it('starts the one whose point expires first', () => {
    const choice = chooseCaptures([request('late', 'west', 200), request('soon', 'west', 100)], [], 1);

    expect(choice).toEqual({ start: ['soon'], ahead: new Map([['late', 1]]) });
  });

  it('counts running captures', () => {
    const choice = chooseCaptures([request('a', 'west', 1)], runningIn('west', 'west', 'north'), 2);

    expect(choice).toEqual({ start: [], ahead: new Map([['a', 2]]) });
  });

  it('lets no region wait for another that is full', () => {
    const stuck = Array.from({ length: 50 }, (_, index) => request(`dead-${index}`, 'dead', index));
    const choice = chooseCaptures([...stuck, request('alive', 'west', 1000)], runningIn('dead', 'dead'), 2);

    expect(choice.start).toEqual(['alive']);
  });

  it('has separate slots for long captures, and frees the short slot of one that turns out to be long', () => {
    const waiting = [
      request('long', 'west', 1, 'long'),
      request('new', 'west', 2, 'unknown'),
      request('short', 'west', 3),
    ];
    const lasting = (lasted: Millis, length: Length): RunningCapture => ({ region: 'west', length, lasted });
    const chosen = (...running: readonly RunningCapture[]) => chooseCaptures(waiting, running, 1).start;

    expect(chosen()).toEqual(['long', 'new']);
    expect(chosen(lasting(seconds(1), 'long'))).toEqual(['new']);
    expect(chosen(lasting(seconds(1), 'unknown'))).toEqual(['long']);
    expect(chosen(lasting(minutes(2), 'unknown'))).toEqual(['new']);
    // However many turn out to last, there is room for what is known to be short.
    expect(chosen(lasting(minutes(2), 'unknown'), lasting(minutes(2), 'unknown'))).toEqual(['short']);
  });

  const anyRequests = fc
    .uniqueArray(
      fc.record({ key: fc.string(), region: fc.constantFrom('a', 'b', 'c'), deadline: fc.nat(20) }),
      { selector: ({ key }) => key },
    )
    .map((all) => all.map(({ key, region, deadline }) => request(key, region, deadline)));

  it('keeps each region within its limit, leaves no slot idle, and starts captures in deadline order', async () => {
    await fc.assert(
      fc.property(
        anyRequests,
        fc.array(fc.constantFrom('a', 'b', 'c')),
        fc.integer({ min: 1, max: 4 }),
        (requests, running, limit) => {
          const { start, ahead } = chooseCaptures(requests, runningIn(...running), limit);
          expect([...start, ...ahead.keys()].toSorted()).toEqual(requests.map(({ key }) => key).toSorted());
          for (const region of ['a', 'b', 'c']) {
            const mine = requests.filter((one) => one.region === region);
            const started = mine.filter(({ key }) => start.includes(key));
            const waiting = mine.filter(({ key }) => ahead.has(key));
            const under = running.filter((one) => one === region).length + started.length;
            const latest = Math.max(...started.map(({ deadline }) => deadline));
            const law = {
              withinLimit: started.length === 0 || under <= limit,
              busy: waiting.length === 0 || under >= limit,
              inOrder: waiting.every(({ deadline }) => deadline >= latest),
            };
            expect(law).toEqual({ withinLimit: true, busy: true, inOrder: true });
          }
        },
      ),
    );
  });
});

describe('the length of a capture', () => {
  it.each([
    ['is not known before anything was measured', undefined, [], 'unknown'],
    ['is that of the last attempt, even of one that failed', minutes(5), [], 'long'],
    [
      'is that of earlier captures, even if the last one quickly found no changes',
      millis(18),
      [minutes(60)],
      'long',
    ],
    ['is short when both were', seconds(5), [seconds(5)], 'short'],
  ] as const)('%s', (_, took, durations, expected) => {
    expect(lengthOf(took, durations)).toBe(expected);
  });
});

describe('the deadline of a capture', () => {
  const last = { startedAt: tick(0), endedAt: tick(minutes(5)), took: minutes(5) };
  const claim = (consecutiveFailures: number, expires = minutes(-30)) =>
    captureDeadline({ ...NO_PAST_CAPTURES, last, consecutiveFailures }, minutes(1), tick(expires));

  it('is the end of the RPO, also for the planned retry', () => {
    expect(claim(0)).toBe(minutes(-30));
    expect(claim(1, minutes(6))).toBe(minutes(6));
  });

  it('is postponed with each failure, and is fixed while the capture waits', () => {
    expect(claim(1)).toBe(minutes(5));
    expect(claim(2)).toBe(minutes(6));
    expect(claim(3)).toBe(minutes(8));
    expect(claim(30)).toBe(minutes(36));
  });
});

describe('first captures', () => {
  const anyCaptures = fc.uniqueArray(
    fc.record({
      key: fc.string(),
      region: fc.constant('west'),
      deadline: fc.nat(20).map(tick),
      lasted: fc.nat(3).map(minutes),
      length: fc.constantFrom<Length>('short', 'long', 'unknown'),
      isFirst: fc.boolean(),
    }),
    { selector: ({ key }) => key },
  );

  it('have one slot in a region whose slots are all taken by renewals', () => {
    const firsts = ['a', 'b'].map((key) => ({ ...request(key, 'west', 0), isFirst: true }));

    expect(chooseCaptures(firsts, runningIn('west', 'west'), 2).start).toEqual(['a']);
  });

  it('never change which renewals start, and one of them always runs', async () => {
    await fc.assert(
      fc.property(anyCaptures, anyCaptures, fc.integer({ min: 1, max: 4 }), (waiting, running, limit) => {
        const renewals = (all: typeof waiting) => all.filter(({ isFirst }) => !isFirst);
        const firsts = waiting.filter(({ isFirst }) => isFirst).map(({ key }) => key);

        const { start } = chooseCaptures(waiting, running, limit);

        const alone = chooseCaptures(renewals(waiting), renewals(running), limit).start;
        expect(start.filter((key) => !firsts.includes(key))).toEqual(alone);
        const hasFirst = start.length > alone.length || running.some(({ isFirst }) => isFirst);
        expect(hasFirst || firsts.length === 0).toBe(true);
      }),
    );
  });
});
