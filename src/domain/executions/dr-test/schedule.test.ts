import { describe, expect, it } from 'vitest';
import { aScenario } from '../../../../test/support/overview/fixtures.ts';
import { drExecutionStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { type Instant, instant, minutes, toRfc3339 } from '../../base/time.ts';
import type { TestView } from './results.ts';
import { dueTest, expectedInterval, type ScheduleFacts, testScheduleOf } from './schedule.ts';

const WEEK = 168;
const at = (hours: number): Instant => instant(Date.parse('2026-03-01T00:00:00Z') + minutes(hours * 60));
const specWith = (fields: object = {}) => drScenarioSpec.parse({ ...aScenario().spec, ...fields });

function aTest(hours: number, scenarioUid = 'uid', reason = 'Proven'): TestView {
  const time = toRfc3339(at(hours));
  const plan = {
    scenarioUid,
    sourceRegion: 'a',
    recoveryRegion: 'b',
    recoveryPoint: 'p',
    pointDigest: 'sha256:p',
    pointCapturedAt: time,
    stepTimeout: '5m',
    dnsTimeout: '2m',
  };
  const conditions = [
    { type: 'Complete', status: 'True' as const, reason, message: '', lastTransitionTime: time },
  ];
  const status = {
    ...drExecutionStatus.parse({}),
    phase: 'Succeeded' as const,
    startedAt: time,
    finishedAt: time,
    plan,
    conditions,
  };
  return { name: `test-${hours}`, spec: { kind: 'Test' }, status };
}

const protectedSince = (hours: number) => ({ rpoHistory: { since: toRfc3339(at(hours)), breaches: [] } });

/** Returns the hours at which tests start. */
function startsWithin(
  hours: number,
  changes: Partial<ScheduleFacts> = {},
  spec = specWith(),
): readonly number[] {
  const { scenarioUid = 'uid', status = protectedSince(0) } = changes;
  const schedule = testScheduleOf(spec, status, scenarioUid);
  const executions = [...(changes.executions ?? [])];
  const starts: number[] = [];
  for (let hour = 0; hour < hours; hour += 0.25) {
    const facts = {
      scenarioName: 'shop',
      scenarioUid,
      schedule,
      status,
      isReady: true,
      isCalm: true,
      ...changes,
    };
    const due = dueTest({ ...facts, executions, now: at(hour) });
    if (due === undefined) continue;
    executions.push({ ...aTest(hour, scenarioUid), name: due.name });
    starts.push(hour);
  }
  return starts;
}

describe('by default', () => {
  const fleet = Array.from({ length: 100 }, (_, index) => `uid-${index}`);

  it('tests between one and 26 hours after the first point, and then weekly', () => {
    for (const scenarioUid of fleet.slice(0, 20)) {
      const [first = 0, second = 0, third = 0, ...rest] = startsWithin(3 * WEEK - 24, { scenarioUid });
      expect(first).toBeGreaterThanOrEqual(1);
      expect(first).toBeLessThanOrEqual(26);
      expect([Math.ceil((second - first) / 24), third - second, rest]).toEqual([7, WEEK, []]);
    }
  });

  it('spreads an upgraded fleet over a day', () => {
    const starts = fleet.flatMap((scenarioUid) =>
      startsWithin(24, { scenarioUid, status: protectedSince(-9000) }),
    );
    const busiest = Math.max(
      ...Map.groupBy(starts, Math.floor)
        .values()
        .map(({ length }) => length),
    );

    expect(starts).toHaveLength(100);
    expect(busiest).toBeLessThanOrEqual(15);
  });

  it('counts a manual test, also after its execution was deleted', () => {
    const proven = { at: toRfc3339(at(0)), execution: 'manual', recoveryPoint: 'p' };

    expect(startsWithin(6 * 24, { executions: [aTest(0)] })).toEqual([]);
    expect(startsWithin(6 * 24, { status: { ...protectedSince(0), proven } })).toEqual([]);
  });

  it('repeats a postponed test within a day, and expects no result from it', () => {
    const executions = [{ ...aTest(0, 'uid', 'TestPostponed'), isScheduled: true }];

    expect(startsWithin(26, { executions })).toHaveLength(1);
    expect(expectedInterval(testScheduleOf(specWith(), {}), executions)).toBeUndefined();
  });

  const calls = [{ namespace: 'auth', evidence: 'AUTH_URL' }];
  const vault = {
    claim: 'PersistentVolumeClaim/shop/vault',
    strategy: 'Mover' as const,
    reason: 'the default',
    database: { profile: 'vault' },
  };
  it.each<[string, object, Partial<ScheduleFacts>]>([
    ['when it is turned off', { verification: { scheduled: false } }, {}],
    ['without isolation', { verification: { withoutIsolation: true } }, {}],
    [
      'with access to an outside service',
      { verification: { allowEgress: [{ host: 'a.example', port: 443 }] } },
      {},
    ],
    ['with an operator', { verification: { customResources: ['Kafka.kafka.strimzi.io'] } }, {}],
    ['without a recovery cluster', {}, { status: { ...protectedSince(0), noStandby: true } }],
    [
      'in a region that does not allow DR tests',
      {},
      { status: { ...protectedSince(0), gates: [{ region: 'north', lacks: ['recovery.tests'] }] } },
    ],
    ['if the application calls another', {}, { status: { ...protectedSince(0), calls } }],
    ['if it declares a dependency', { dependencies: { after: ['auth'] } }, {}],
    ['if a database waits for a manual step', {}, { status: { ...protectedSince(0), volumes: [vault] } }],
    ['during an outage', {}, { isCalm: false }],
    ['before the RPO was ever met', {}, { status: {} }],
  ])('does not test %s', (_, fields, changes) => {
    expect(startsWithin(WEEK, changes, specWith(fields))).toEqual([]);
  });

  it('tests although the source does not allow DR tests', () => {
    const schedule = testScheduleOf(specWith(), { gates: [{ region: 'west', lacks: ['recovery.tests'] }] });

    expect(schedule.kind).toBe('default');
  });

  it('tests a database whose manual step a hook can take', () => {
    const hook = { name: 'unseal', namespace: 'shop', podSelector: { app: 'vault' }, command: ['unseal'] };
    const spec = specWith({ replication: { hooks: [{ ...hook, when: 'AfterStart' }] } });

    expect(testScheduleOf(spec, { volumes: [vault] }).kind).toBe('default');
  });

  it('is overdue only after a scheduled test has had something to test', () => {
    const after = (...executions: TestView[]) => expectedInterval(testScheduleOf(specWith(), {}), executions);

    expect(after(aTest(-9000))).toBeUndefined();
    expect(after({ ...aTest(0, 'uid', 'NothingRan'), isScheduled: true })).toBeUndefined();
    expect(after({ ...aTest(0), isScheduled: true })).toBe(minutes(WEEK * 60));
  });
});

describe('verification.every', () => {
  const spec = specWith({ verification: { every: '6h', withoutIsolation: true } });

  it('tests once the scenario is ready, then one interval after the last test of any origin', () => {
    expect(startsWithin(13, {}, spec)).toEqual([0, 6, 12]);
    expect(startsWithin(13, { isReady: false }, spec)).toEqual([]);
    expect(startsWithin(12, { executions: [aTest(-1)] }, spec)).toEqual([5, 11]);
  });

  it('waits for running executions', () => {
    const { status, ...test } = aTest(-20);

    expect(
      startsWithin(13, { executions: [{ ...test, status: { ...status, phase: 'Running' } }] }, spec),
    ).toEqual([]);
  });
});
