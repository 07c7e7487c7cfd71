/** The progress of an execution with many scenarios: a count at intervals, and each problem once. */
import type { StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import { alike } from '../../domain/base/alike.ts';
import { firstFew, withoutRepeatedCauses } from '../../domain/base/first-few.ts';
import { type Clock, seconds, toRfc3339 } from '../../domain/base/time.ts';
import { isOpen } from '../../domain/records/journal/control.ts';
import { subjectOf } from '../../domain/records/journal/step-kinds.ts';
import { isQueuedMember, SLOT_TIME } from '../../domain/views/region/group.ts';
import { line } from '../output/table.ts';

/** Up to this number, each scenario gets its own lines. */
const MAX_LISTED = 5;
const INTERVAL = seconds(10);
const STATES = ['done', 'FAILED', 'skipped', 'running', 'queued'] as const;

const STATE_OF = {
  Succeeded: 'done',
  Failed: 'FAILED',
  Skipped: 'skipped',
  Running: 'running',
  Pending: 'queued',
} as const;

const stateOf = (step: StepStatus) => (isQueuedMember(step) ? 'queued' : STATE_OF[step.phase]);

/** @returns a function that prints what is new about the scenarios, and returns the steps that it does not cover */
export function groupProgress(
  clock: Pick<Clock, 'now' | 'tick'>,
  print: (text: string) => void,
): (steps: readonly StepStatus[]) => readonly StepStatus[] {
  const explained = new Set<string>();
  const runningSince = new Map<string, number>();
  let last = { at: clock.tick(), tally: '' };
  const say = (text: string): void => print(`${toRfc3339(clock.now()).slice(11, 19)}  ${line(text)}\n`);
  return (steps) => {
    const members = steps.filter(({ kind }) => kind === 'Scenario');
    if (members.length <= MAX_LISTED) return steps;
    const others = steps.filter(({ kind }) => kind !== 'Scenario');
    const now = clock.tick();
    const having = (state: (typeof STATES)[number]) => members.filter((step) => stateOf(step) === state);
    for (const { id } of having('running')) if (!runningSince.has(id)) runningSince.set(id, now);
    if (now - last.at < INTERVAL && members.some(isOpen)) return others;
    const slow = having('running').filter(({ id }) => now - (runningSince.get(id) ?? now) > SLOT_TIME);
    // A wait has no cause yet, so a few are shown separately.
    const keyOf = (step: StepStatus): string =>
      `${step.phase} ${isOpen(step) && slow.length <= MAX_LISTED ? step.id : (step.cause ?? step.reason)}`;
    for (const same of alike([...having('FAILED'), ...having('skipped'), ...slow], (step) => [keyOf(step)])) {
      const [first] = same;
      if (explained.has(keyOf(first))) continue;
      explained.add(keyOf(first));
      say(
        `${firstFew(same.map(subjectOf), 1)}: ${isOpen(first) ? 'waiting' : stateOf(first)}: ${withoutRepeatedCauses(first.message ?? 'in progress')}`,
      );
    }
    const tally = STATES.filter((state) => having(state).length > 0)
      .map((state) => `${having(state).length} ${state}`)
      .join(', ');
    if (tally !== last.tally) say(`${members.length} scenarios: ${tally}`);
    last = { at: now, tally };
    return others;
  };
}
