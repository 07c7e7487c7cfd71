/**
 * Keeps a planned move of a group from separating an application from its dependencies. Scenarios are connected if a
 * chain of dependencies, in either direction, links them. One Check step admits all of them before the first stops.
 * If one still fails, nothing moves back, which would be a second downtime that nobody has requested. Pure.
 */
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { firstFew } from '../../base/first-few.ts';
import { stronglyConnectedComponents } from '../../graph/ordering/topology.ts';
import { isOpen, isWaived } from '../../records/journal/control.ts';
import { pendingStep, type Steps, subjectOf } from '../../records/journal/step-kinds.ts';
import type { Ordered } from '../../records/scenario/order.ts';

type Order = ReadonlyMap<string, Ordered>;

/** @returns the keys of each set of at least two */
function connectedSets(members: readonly Ordered[]): readonly (readonly string[])[] {
  const neighbours = new Map(members.map(({ key }): [string, string[]] => [key, []]));
  for (const { key, dependencies } of members)
    for (const other of dependencies.filter(({ isPlatform }) => isPlatform !== true)) {
      neighbours.get(key)?.push(other.key);
      neighbours.get(other.key)?.push(key);
    }
  return stronglyConnectedComponents([...neighbours.keys()], neighbours).filter(({ length }) => length > 1);
}

/** For the preview. @returns why each scenario stays that is connected to a refused one, by key */
export function heldByRefusals(
  members: readonly Ordered[],
  refused: ReadonlySet<string>,
): ReadonlyMap<string, string> {
  return new Map(
    connectedSets(members).flatMap((keys) => {
      const causes = firstFew([...new Set(keys).intersection(refused)], 3);
      const text = `it stays with ${causes}, to which dependencies connect it. To separate them, use --except`;
      return causes === '' ? [] : keys.map((key) => [key, text] as const);
    }),
  );
}

/** Puts a Check step before the first scenario of each connected set. */
export function withAdmissionChecks(steps: Steps, members: readonly Ordered[]): Steps {
  const sets = new Map(connectedSets(members).flatMap((keys) => keys.map((key) => [key, keys] as const)));
  const checks = new Map<readonly string[], StepStatus>();
  return steps.flatMap((step) => {
    const set = sets.get(subjectOf(step));
    if (set === undefined) return step;
    const earlier = checks.get(set);
    const check = earlier ?? pendingStep('Check', `${subjectOf(step)}-and-connected-can-move`);
    checks.set(set, check);
    const checked = { ...step, needs: [...(step.needs ?? []), check.id] };
    return earlier === undefined ? [check, checked] : checked;
  });
}

/** The scenarios that a Check step admits, without those that the user has skipped. */
export const checkedBy = (check: StepStatus, steps: Steps): Steps =>
  steps.filter((step) => isOpen(step) && step.needs?.includes(check.id) === true);

/** A check waits until its scenarios are next, so that its result is recent when they start. */
export const dueChecks = (steps: Steps, atOnce: number): Steps =>
  steps
    .filter(({ phase }) => phase === 'Running')
    .slice(0, atOnce)
    .filter(({ kind }) => kind === 'Check');

const keysOf = (steps: Steps, isWanted: (step: StepStatus) => boolean): ReadonlySet<string> =>
  new Set(steps.filter((step) => step.kind === 'Scenario' && isWanted(step)).map(subjectOf));

const hasMoved = ({ phase }: StepStatus): boolean => phase === 'Succeeded';
const stays = (step: StepStatus): boolean => !isOpen(step) && !hasMoved(step) && !isWaived(step);

/** The application of a deleted scenario still runs, and only the journal has its dependencies and dependents. */
function needsIn(steps: Steps, order: Order): (key: string) => readonly string[] {
  const members = steps.filter(({ kind }) => kind === 'Scenario');
  const keys = new Map(members.map((step) => [step.id, subjectOf(step)]));
  const planned = new Map(members.map((step) => [subjectOf(step), step.needs ?? []]));
  return (key) => [
    ...(order.get(key)?.dependencies.flatMap((one) => (one.isPlatform === true ? [] : one.key)) ?? []),
    ...(planned.get(key) ?? [])
      .flatMap((id) => keys.get(id) ?? [])
      .filter((other) => !order.has(key) || !order.has(other)),
  ];
}

/**
 * A scenario that stays behind keeps its dependencies, unless it has already lost one. All others follow those that
 * have moved.
 * @returns for each scenario that must not start, the one that needs it
 */
export function neededInSource(steps: Steps, order: Order): ReadonlyMap<string, string> {
  const needsOf = needsIn(steps, order);
  const moved = keysOf(steps, hasMoved);
  const open = keysOf(steps, isOpen);
  const needed = new Map<string, string>();
  const isWhole = (key: string): boolean => !needsOf(key).some((other) => moved.has(other));
  const staying = [...keysOf(steps, stays)].filter(isWhole);
  for (const key of staying)
    for (const other of needsOf(key)) {
      if (needed.has(other) || !open.has(other) || !isWhole(other)) continue;
      needed.set(other, key);
      staying.push(other);
    }
  return needed;
}

/** Names the scenarios that an ended move has left in another region than a dependency. */
export function describeSeparated(steps: Steps, order: Order): string | undefined {
  const needsOf = needsIn(steps, order);
  const [moved, staying] = [keysOf(steps, hasMoved), keysOf(steps, stays)];
  const apart = (from: ReadonlySet<string>, others: ReadonlySet<string>, verb: string): readonly string[] =>
    [...from].flatMap((key) => {
      const lacking = needsOf(key).filter((other) => others.has(other));
      return lacking.length === 0 ? [] : `${key} ${verb} without its dependency ${firstFew(lacking, 3)}`;
    });
  const all = [...apart(staying, moved, 'stayed behind'), ...apart(moved, staying, 'has moved')];
  return all.length === 0
    ? undefined
    : `${firstFew(all, 5, '; ')}. Nothing is moved back automatically: move the remaining scenarios, or move the others back`;
}
