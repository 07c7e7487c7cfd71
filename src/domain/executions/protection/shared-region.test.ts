/** Simulates hours of scenarios that share a source region, scheduled as the operator would. */
import { describe, expect, it } from 'vitest';
import { between, type Millis, minutes, seconds, type Tick, tick } from '../../base/time.ts';
import { nextCapture } from './capture-schedule.ts';
import { captureDeadline, chooseCaptures, lengthOf } from './earliest-deadline.ts';
import { afterAttempt, NO_PAST_CAPTURES, type PastCaptures } from './past-captures.ts';

interface Scenario {
  readonly key: string;
  readonly rpo: Millis;
  readonly takes: Millis;
  readonly fails: boolean;
}

interface State {
  readonly scenario: Scenario;
  past: PastCaptures;
  startedAt: Tick | undefined;
  /** The capture time of the newest point. */
  pointOf: Tick | undefined;
  points: number;
  /** The highest age that the newest point has reached. */
  oldest: number;
}

const PER_REGION = 4;
const STEP = seconds(5);

/** Advances in steps as long as the shortest capture. */
function simulate(scenarios: readonly Scenario[], lasting: Millis): ReadonlyMap<string, State> {
  const states = scenarios.map(
    (scenario): State => ({
      scenario,
      past: NO_PAST_CAPTURES,
      startedAt: undefined,
      pointOf: undefined,
      points: 0,
      oldest: 0,
    }),
  );
  for (let now = tick(0); now <= lasting; now = tick(now + STEP)) {
    for (const state of states) end(state, now);
    start(states, now);
  }
  return new Map(states.map((state) => [state.scenario.key, state]));
}

function end(state: State, now: Tick): void {
  const { scenario, startedAt } = state;
  if (state.pointOf !== undefined) state.oldest = Math.max(state.oldest, between(state.pointOf, now));
  if (startedAt === undefined || between(startedAt, now) < scenario.takes) return;
  const kind = scenario.fails ? 'failed' : 'succeeded';
  state.past = afterAttempt(state.past, { kind, startedAt, took: between(startedAt, now) }, now);
  state.startedAt = undefined;
  if (scenario.fails) return;
  state.pointOf = startedAt;
  state.points += 1;
}

function start(states: readonly State[], now: Tick): void {
  const due = states.filter(
    ({ scenario, past, startedAt }) =>
      startedAt === undefined && nextCapture({ ...past, rpo: scenario.rpo, spread: 0, now }).delay === 0,
  );
  const requests = due.map(({ scenario: { key, rpo }, past, pointOf }) => ({
    key,
    region: 'west',
    deadline: captureDeadline(past, rpo, pointOf === undefined ? tick(0) : tick(pointOf + rpo)),
    length: lengthOf(past.last?.took, past.durations),
  }));
  const running = states.flatMap(({ past, startedAt }) =>
    startedAt === undefined
      ? []
      : {
          region: 'west',
          length: lengthOf(past.last?.took, past.durations),
          lasted: between(startedAt, now),
        },
  );
  const chosen = new Set(chooseCaptures(requests, running, PER_REGION).start);
  for (const state of due) if (chosen.has(state.scenario.key)) state.startedAt = now;
}

const several = (count: number, name: string, scenario: Omit<Scenario, 'key'>): readonly Scenario[] =>
  Array.from({ length: count }, (_, index) => ({ ...scenario, key: `${name}-${index}` }));

const healthy = several(5, 'healthy', { rpo: minutes(5), takes: seconds(5), fails: false });

describe('healthy scenarios keep their RPO', () => {
  it.each([
    [
      'others that never get a point',
      several(5, 'broken', { rpo: minutes(1), takes: minutes(5), fails: true }),
    ],
    [
      'others that fail within a minute',
      several(8, 'broken', { rpo: minutes(1), takes: seconds(50), fails: true }),
    ],
    [
      'others that move data for an hour',
      several(4, 'mover', { rpo: minutes(240), takes: minutes(60), fails: false }),
    ],
    [
      'many that move data for an hour',
      several(15, 'mover', { rpo: minutes(240), takes: minutes(60), fails: false }),
    ],
  ])('beside %s in the same region', (_, others) => {
    const states = simulate([...others, ...healthy], minutes(6 * 60));

    for (const { key, rpo } of healthy) {
      expect(states.get(key)?.oldest).toBeLessThanOrEqual(rpo);
      expect(states.get(key)?.points).toBeGreaterThanOrEqual(70);
    }
  });
});

it('failing scenarios are all still retried', () => {
  const broken = several(10, 'broken', { rpo: minutes(1), takes: minutes(5), fails: true });
  const states = simulate([...broken, ...healthy], minutes(6 * 60));

  for (const { key } of broken) expect(states.get(key)?.past.consecutiveFailures).toBeGreaterThanOrEqual(15);
});

it('long captures run as often as their slots allow', () => {
  const movers = several(8, 'mover', { rpo: minutes(240), takes: minutes(60), fails: false });
  const states = simulate([...movers, ...healthy], minutes(12 * 60));

  for (const { key } of movers) expect(states.get(key)?.points).toBeGreaterThanOrEqual(3);
});
