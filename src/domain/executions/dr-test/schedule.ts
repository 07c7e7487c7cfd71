/** Decides whether a scenario has scheduled DR tests, and when the next one is due. Pure. */
import type { DRExecutionSpec } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { firstFew } from '../../base/first-few.ts';
import { fnv1a } from '../../base/fnv1a.ts';
import {
  DAY,
  elapsed,
  formatDuration,
  fromRfc3339,
  type Instant,
  instant,
  type Millis,
  millis,
  minutes,
  toRfc3339,
} from '../../base/time.ts';
import { withManualStep } from '../../data/startup/manual-steps.ts';
import { hasEnded } from '../../records/journal/ended.ts';
import { testInterval } from '../../records/scenario/defaults.ts';
import { type TestView, testsOf } from './results.ts';

const HOUR = minutes(60);

export type TestSchedule =
  /** `why` is set unless the user has turned the schedule off. */
  | { readonly kind: 'none'; readonly why?: string }
  /** From `verification.every`. */
  | { readonly kind: 'requested'; readonly every: Millis }
  /** A test starts only in the hour after `timeOfDay` (UTC), which spreads the scenarios over the day. */
  | { readonly kind: 'default'; readonly every: Millis; readonly timeOfDay: Millis };

type Status = Pick<DRScenarioStatus, 'calls' | 'gates' | 'noStandby' | 'proven' | 'rpoHistory' | 'volumes'>;

export function testScheduleOf(spec: DRScenarioSpec, status: Status, scenarioUid = ''): TestSchedule {
  const every = testInterval(spec);
  if (every === undefined) return { kind: 'none' };
  if (spec.verification.every !== undefined) return { kind: 'requested', every };
  const why = whyNotByDefault(spec, status);
  return why === undefined
    ? { kind: 'default', every, timeOfDay: minutes(fnv1a(scenarioUid) % (24 * 60)) }
    : { kind: 'none', why };
}

/** A test that nobody asked for must not be able to reach production, or fail although a failover would work. */
function whyNotByDefault(spec: DRScenarioSpec, status: Status): string | undefined {
  const { calls = [], gates = [], noStandby, volumes } = status;
  const { verification, dependencies, recovery, resources, replication } = spec;
  const { infer, after = [], ignore = [] } = dependencies;
  if (noStandby === true) return `${recovery.region} has no cluster`;
  if (gates.some(({ region, lacks }) => region === recovery.region && lacks?.includes('recovery.tests')))
    return `the chart in ${recovery.region} does not have recovery.tests=true`;
  const { withoutIsolation, allowEgress = [], customResources } = verification;
  const loosened =
    (withoutIsolation && 'withoutIsolation') ||
    (allowEgress.length > 0 && 'allowEgress') ||
    (customResources.length > 0 && 'customResources');
  if (loosened)
    return `spec.verification.${loosened} lets a test act outside its namespaces. If that is safe unattended, set spec.verification.every`;
  const [manual] = withManualStep(spec, volumes);
  if (manual !== undefined && !replication.hooks.some(({ when }) => when === 'AfterStart'))
    return `${manual.name} needs a manual step after a restore. Add an AfterStart hook for it, or set spec.verification.every if it starts without one`;
  const called = calls.flatMap(({ namespace, isOptional }) =>
    infer && isOptional !== true && !ignore.includes(namespace) ? namespace : [],
  );
  const needed = [...new Set([...called, ...after])].filter((name) => !resources.namespaces.includes(name));
  return needed.length === 0
    ? undefined
    : `the application needs the namespace ${firstFew(needed, 3)}, which its own test does not restore. Run kubectl dr region test, or set spec.verification.every if it starts without that`;
}

const hadItsTurn = ({ status }: TestView): boolean =>
  status.conditions?.some(({ reason }) => reason === 'TestPostponed') !== true;

/** Explains the schedule while no test has passed. Undefined if the user has turned it off. */
export function describeSchedule(schedule: TestSchedule): string | undefined {
  const state = 'no DR test has passed yet';
  if (schedule.kind === 'none')
    return schedule.why && `${state}, and none is scheduled, because ${schedule.why}`;
  if (schedule.kind === 'requested') return state;
  const time = toRfc3339(instant(schedule.timeOfDay)).slice(11, 16);
  return `${state}. One runs weekly at about ${time} UTC, once the RPO has been met for an hour`;
}

/**
 * The interval by which a passed test becomes too old. The default one counts only once it has had its turn, so that
 * an old manual test raises no alert before that, and only if the scenario has Pods to test.
 */
export function expectedInterval(
  schedule: TestSchedule,
  executions: readonly TestView[],
): Millis | undefined {
  if (schedule.kind === 'none') return undefined;
  const counts = ({ isScheduled, status: { finishedAt, conditions = [] } }: TestView): boolean =>
    isScheduled === true &&
    finishedAt !== undefined &&
    !conditions.some(({ reason }) => reason === 'NothingRan' || reason === 'TestPostponed');
  return schedule.kind === 'requested' || executions.some(counts) ? schedule.every : undefined;
}

export interface ScheduleFacts {
  readonly scenarioName: string;
  readonly schedule: TestSchedule;
  readonly status: Status;
  readonly executions: readonly TestView[];
  readonly scenarioUid: string | undefined;
  /** Whether there is a verified point and the application runs in the source region. */
  readonly isReady: boolean;
  /** Whether both regions answer. During an outage, failovers need the capacity. */
  readonly isCalm: boolean;
  readonly now: Instant;
}

/** Returns the DR test that is due, if any. Its name derives from the time slot, so creating it is idempotent. */
export function dueTest(facts: ScheduleFacts): Readonly<{ name: string; spec: DRExecutionSpec }> | undefined {
  const { scenarioName, schedule, executions, isReady } = facts;
  if (schedule.kind === 'none' || !isReady || !executions.every(hasEnded)) return undefined;
  const slot = dueSlot(schedule, facts);
  if (slot === undefined) return undefined;
  const name = `${scenarioName}-test-${toRfc3339(instant(slot)).replaceAll(/\D/g, '').slice(0, 10)}`;
  if (executions.some((execution) => execution.name === name)) return undefined;
  const reason =
    schedule.kind === 'default'
      ? 'DR tests run weekly by default'
      : `verification.every is ${formatDuration(schedule.every)}`;
  return { name, spec: { scenario: scenarioName, kind: 'Test', recoveryPoint: 'latest', reason } };
}

function dueSlot(
  schedule: Exclude<TestSchedule, { kind: 'none' }>,
  { status, executions, scenarioUid, isCalm, now }: ScheduleFacts,
): number | undefined {
  const { every } = schedule;
  const ageOf = (time = ''): number => elapsed(fromRfc3339(time) ?? instant(-Infinity), now);
  const sinceLast = ageOf(testsOf(executions, scenarioUid).find(hadItsTurn)?.status.startedAt);
  if (schedule.kind === 'requested') return sinceLast < every ? undefined : Math.floor(now / every) * every;
  const intoSlot = millis((now - schedule.timeOfDay) % DAY);
  const isSettled = status.rpoHistory !== undefined && ageOf(status.rpoHistory.since) >= HOUR;
  // The margin keeps the test on its day of the week. `proven` outlasts a deleted execution.
  const isDue = Math.min(sinceLast, ageOf(status.proven?.at)) > every - DAY + HOUR;
  return intoSlot < HOUR && isCalm && isSettled && isDue ? now - intoSlot : undefined;
}
