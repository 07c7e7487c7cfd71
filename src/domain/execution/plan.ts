/**
 * From a recovery point to the steps of an execution. Decides only what there
 * is to do and what must come first; when a step starts is the reducer's
 * business. The same point and records always give the same steps with the
 * same ids, so a plan made again after a crash is the plan made before.
 */
import type { StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import { type Instant, instant, toRfc3339 } from '../time.ts';
import { fitsPlanned } from './journal-size.ts';
import type { NameNeeds } from './name-needs.ts';
import { CLEANUP, checkStepId, dnsStepId, PREPARE, REPORT, restoreStepId, subjectOf } from './step-kinds.ts';

/** Sizes the schema of DRExecution's status allows; a plan beyond them cannot be recorded, so it must not start. */
export const MAX_STEPS = 2048;
const MAX_ID_LENGTH = 600;

/** Why a point has no plan, and what a person can do. */
export interface PlanProblem {
  /** The unit it is about, or the field of the scenario's spec. */
  readonly object: string;
  readonly cause: string;
  readonly remedy: string;
}

export type PlanResult =
  | { readonly kind: 'planned'; readonly steps: readonly StepStatus[] }
  | ({ readonly kind: 'unplannable'; readonly message: string } & PlanProblem);

/** What became of a unit that ends by itself: it has done its work, or was still at it when nobody waited any more. */
export type Ran = 'ended' | 'begun';

/** What is to be planned: of a point, or of the source as it would be captured. */
export interface PlanInput {
  /** For messages: `recovery point dr-shop-20260301120000`. */
  readonly name: string;
  readonly units: readonly { readonly id: string; readonly objects: readonly string[] }[];
  readonly edges: readonly { readonly from: string; readonly to: string }[];
  /** What an earlier execution has run, by unit id. Default: nothing. */
  readonly ran?: ReadonlyMap<string, Ran>;
  /** Of a test, names of its checks. Default: it is none, and nothing is removed in the end. */
  readonly checks?: readonly string[];
}

/**
 * `prepare`, one `restore/<unit>` per unit of the point, one `dns/<hostname>`
 * per record, of a test one `check/<name>` per check and `cleanup`, `report`; all Pending. Steps name what they need. A name of which
 * it is not known where it leads waits for all units that are not aside, and
 * `report` for everything, by their kind, since a list of all steps in each
 * would outgrow the status of a large execution.
 * @param names what the names wait for. Default: each for everything
 */
export function planSteps(
  input: PlanInput,
  hostnames: readonly string[],
  { units, aside }: NameNeeds = ANY,
  now: Instant = instant(0),
): PlanResult {
  const needs = new Map(input.units.map((unit) => [unit.id, new Set<string>()]));
  for (const { from, to } of input.edges) {
    const known = needs.get(from);
    if (known === undefined || !needs.has(to)) {
      return unplannable({
        object: from,
        cause: `${input.name} orders ${from} after ${to}, but does not hold both`,
        remedy: 'choose another recovery point',
      });
    }
    known.add(to);
  }
  const restores = input.units.map(
    (unit): StepStatus => ({
      id: restoreStepId(unit.id),
      kind: 'Restore',
      phase: 'Pending',
      needs: stepsFor(needs.get(unit.id) ?? []),
      ...(aside.has(unit.id) ? { aside: true } : {}),
      objects: unit.objects.length,
      ...stateAfter(input.ran?.get(unit.id), now),
    }),
  );
  const stepsWith = (known: NameNeeds['units']): readonly StepStatus[] => [
    { id: PREPARE, kind: 'Prepare', phase: 'Pending' },
    ...restores,
    ...hostnames.map((hostname): StepStatus => {
      const behind = known.get(hostname);
      const waits = behind === undefined ? {} : { needs: stepsFor(behind) };
      return { id: dnsStepId(hostname), kind: 'DNS', phase: 'Pending', ...waits };
    }),
    ...(input.checks === undefined ? [] : testSteps(input.checks)),
    { id: REPORT, kind: 'Report', phase: 'Pending' },
  ];
  const precise = stepsWith(units);
  // That names wait for more than they need is better than no failover.
  const steps = units.size === 0 || fitsPlanned(precise) ? precise : stepsWith(ANY.units);
  const problem = sizeProblem(steps) ?? cycleProblem(steps);
  return problem === undefined ? { kind: 'planned', steps } : unplannable(problem);
}

const testSteps = (checks: readonly string[]): readonly StepStatus[] => [
  ...checks.map((name): StepStatus => ({ id: checkStepId(name), kind: 'Check', phase: 'Pending' })),
  { id: CLEANUP, kind: 'Cleanup', phase: 'Pending' },
];

/** One that has ended is not begun again, also when its time to live has removed it; one that had begun is looked at. */
function stateAfter(ran: Ran | undefined, now: Instant): Partial<StepStatus> {
  if (ran === undefined) return {};
  const message = 'was run by an earlier execution, and is not run again';
  return ran === 'ended' ? { phase: 'Succeeded', message } : { appliedAt: toRfc3339(now), message };
}

const ANY: NameNeeds = { units: new Map(), aside: new Set() };

const stepsFor = (units: Iterable<string>): string[] => [
  PREPARE,
  ...[...units].toSorted().map(restoreStepId),
];

const unplannable = (problem: PlanProblem): PlanResult => ({
  kind: 'unplannable',
  message: `${problem.cause}: ${problem.remedy}`,
  ...problem,
});

function sizeProblem(steps: readonly StepStatus[]): PlanProblem | undefined {
  const about = {
    object: 'spec.resources',
    remedy: 'split the scenario into several, by namespaces or labels',
  };
  if (steps.length > MAX_STEPS) {
    const cause = `an execution would have ${steps.length} steps, more than the ${MAX_STEPS} that one can hold`;
    return { ...about, cause };
  }
  const long = steps.find((step) => step.id.length > MAX_ID_LENGTH);
  if (long !== undefined) {
    const object = subjectOf(long);
    const remedy = 'give it a shorter name, or leave it out with resources.exclude';
    return { object, cause: 'its name is too long for a step of an execution', remedy };
  }
  if (fitsPlanned(steps)) return undefined;
  const cause = `the record of an execution with ${steps.length} steps and what each waits for would be larger than the 1.5 MiB that an object can be`;
  return { ...about, cause };
}

/** Units that wait for one another would never start. Kahn's algorithm: whatever is left over is in or behind a cycle. */
function cycleProblem(steps: readonly StepStatus[]): PlanProblem | undefined {
  const open = new Map(steps.map((step) => [step.id, (step.needs ?? []).length]));
  const dependants = new Map<string, string[]>();
  for (const step of steps)
    for (const need of step.needs ?? []) dependants.set(need, [...(dependants.get(need) ?? []), step.id]);
  const free = [...open].filter(([, count]) => count === 0).map(([id]) => id);
  for (let id = free.pop(); id !== undefined; id = free.pop()) {
    open.delete(id);
    for (const dependant of dependants.get(id) ?? []) {
      const left = (open.get(dependant) ?? 0) - 1;
      open.set(dependant, left);
      if (left === 0) free.push(dependant);
    }
  }
  if (open.size === 0) return undefined;
  const units = steps.filter(({ id }) => open.has(id)).map(subjectOf);
  const cause = `units wait for one another: ${units.slice(0, 5).join(', ')}`;
  return { object: units[0] ?? '', cause, remedy: 'choose another recovery point' };
}
