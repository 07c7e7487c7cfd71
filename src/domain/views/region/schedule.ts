/** Predicts when each scenario of a group starts and is ready, for previews and for the group's journal. Pure. */
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { type Millis, millis } from '../../base/time.ts';
import { predictDowntime } from '../../executions/admission/move-downtime.ts';
import { isPlannedMove } from '../../records/journal/move-kinds.ts';
import { pendingStep } from '../../records/journal/step-kinds.ts';
import { type ScenarioObject, specOf } from '../../records/scenario/facts.ts';
import type { Ordered } from '../../records/scenario/order.ts';
import { DEFAULT_AT_ONCE, type GroupRequest, slotTimeOf } from './group.ts';

/** Since the start of the group. */
interface Times {
  readonly startMillis: Millis;
  readonly readyMillis: Millis;
}

/**
 * The operator's own work for one execution, as measured by `make bench NAME=cluster`: admission, fences, status and report.
 * It has one thread, so executions that start together delay each other.
 */
const OPERATOR_TIME = millis(500);

export function durationOf(
  scenario: ScenarioObject,
  kind: GroupRequest['kind'],
  figure: `predictedP${50 | 95}Millis` = 'predictedP50Millis',
): number {
  const downtime = isPlannedMove(kind) ? predictDowntime(scenario.status, specOf(scenario)) : undefined;
  return downtime === undefined ? (scenario.status.rto?.[figure] ?? 0) : downtime.capture + downtime.restore;
}

/** Simulates the group: each free slot goes to the first scenario whose dependencies are ready. */
export function predictSchedule(
  members: readonly Ordered[],
  { kind, group: { atOnce = DEFAULT_AT_ONCE } }: GroupRequest,
): ReadonlyMap<string, Times> {
  const schedule = new Map<string, Times>();
  const slots = Array.from({ length: atOnce }, () => 0);
  const waiting = [...members];
  const possibleAt = ({ after }: Ordered): number =>
    Math.max(0, ...after.map((key) => schedule.get(key)?.readyMillis ?? Infinity));
  while (waiting.length > 0) {
    const free = Math.min(...slots);
    const start = waiting.some((one) => possibleAt(one) <= free)
      ? free
      : Math.min(...waiting.map(possibleAt));
    const together =
      slots.filter((until) => until > start).length +
      waiting.filter((one) => possibleAt(one) <= start).length;
    for (const { key, scenario } of waiting.splice(
      waiting.findIndex((one) => possibleAt(one) <= start),
      1,
    )) {
      const duration = Math.round(durationOf(scenario, kind)) + Math.min(together, atOnce) * OPERATOR_TIME;
      schedule.set(key, { startMillis: millis(start), readyMillis: millis(start + duration) });
      slots[slots.indexOf(free)] = start + Math.min(duration, slotTimeOf(kind));
    }
  }
  return schedule;
}

const stepIdOf = (key: string): string => pendingStep('Scenario', key).id;

/** Records the prediction, which cannot be computed afterwards: each execution changes the forecast of its scenario. */
export function withPredictions(
  steps: readonly StepStatus[],
  members: readonly Ordered[],
  request: GroupRequest,
): readonly StepStatus[] {
  const schedule = predictSchedule(members, request);
  const byStep = new Map(members.map((member) => [stepIdOf(member.key), member]));
  return steps.map((step) => {
    const member = byStep.get(step.id);
    const times = member && schedule.get(member.key);
    if (member === undefined || times === undefined) return step;
    const alsoAfter = member.after.filter((key) => step.needs?.includes(stepIdOf(key)) !== true);
    return { ...step, predicted: { ...times, ...(alsoAfter.length > 0 && { alsoAfter }) } };
  });
}
