/**
 * Models the events during a move. The journal, epochs and placement use production code. Admission, the choice of
 * steps and the fence that each step writes are duplicated here from src/controllers/dr-execution/{move,steps}.
 */
import type { DRExecutionStatus, StepStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import type { MovePlan } from '../../../src/api/v1alpha1/placement.ts';
import { instant, minutes } from '../../../src/domain/base/time.ts';
import {
  isOpenIn,
  nextEpoch,
  placementAt,
  type Stage,
} from '../../../src/domain/executions/fencing/epochs.ts';
import {
  intendedPlacement,
  newestOf,
  placementBy,
} from '../../../src/domain/executions/fencing/placement.ts';
import { isWaived, maySkip } from '../../../src/domain/records/journal/control.ts';
import { type Observation, outcomeOf, runningSteps } from '../../../src/domain/records/journal/reducer.ts';
import { servingOf } from '../../../src/domain/records/journal/serving.ts';
import { pendingStep, type StepKind } from '../../../src/domain/records/journal/step-kinds.ts';
import { executed, journalOf } from './executed.ts';
import {
  changed,
  delayed,
  type FenceWrite,
  isRegionFenced,
  type Rules,
  type Run,
  regionIn,
  STARTED_AT,
  type Transition,
  type World,
  withFault,
  written,
} from './world.ts';

const FENCE_WRITES: Partial<Record<StepKind, readonly ['from' | 'to', Stage]>> = {
  Close: ['from', 'over'],
  Clear: ['to', 'before'],
  Open: ['to', 'over'],
  Withdraw: ['to', 'back'],
  Reopen: ['from', 'back'],
};
const LIMIT = minutes(1);

export function beginnings(world: World, rules: Rules): readonly Transition[] {
  const { placement, gone } = world;
  const [from, to] = placement?.reversed === undefined ? ['home', 'away'] : ['away', 'home'];
  const isThere = placement?.active.region === to;
  if (world.movesLeft === 0 || (isThere && placement.state === 'Whole')) return [];
  const isClosed = isRegionFenced(regionIn(world, to), to);
  const begin = (isPlanned: boolean): Transition => {
    const clears =
      placement?.left?.region === to ||
      (isClosed && !isThere) ||
      (isPlanned && regionIn(world, to).wantsPods);
    const move: MovePlan = {
      epoch: nextEpoch([placement, world.aim]),
      from: { region: from, namespaces: [] },
      to: { region: to, namespaces: [] },
      ...(isPlanned && { planned: true }),
      ...(clears && { returns: true }),
      ...(placement?.reversed && { reversed: placement.reversed }),
    };
    const fences = [
      ...(isPlanned ? [pendingStep('Close'), pendingStep('Capture')] : []),
      ...(clears ? [pendingStep('Clear')] : []),
      ...(isPlanned || clears || isClosed ? [pendingStep('Open')] : []),
    ];
    const begun = {
      ...world,
      run: { move, isSourceLost: gone === from },
      steps: journalOf(fences, Object.keys(world.names)),
      movesLeft: world.movesLeft - 1,
      mayOverlap: world.mayOverlap || !isPlanned,
    };
    return [`a ${isPlanned ? 'planned move' : 'failover'} to ${to} begins`, passed(begun, rules)];
  };
  return world.isFenced && !isThere && gone !== from ? [begin(true), begin(false)] : [begin(false)];
}

export function duringMove(world: World, run: Run, rules: Rules): readonly Transition[] {
  const request = (what: string, change: World['control']): Transition => [
    what,
    passed({ ...world, control: { ...world.control, ...change } }, rules),
  ];
  // Skipping the only unit would move nothing, so restore steps are never skipped.
  const skips = () =>
    world.steps
      .filter((step) => maySkip(step) && step.phase !== 'Succeeded' && step.kind !== 'Restore')
      .map(({ id }) => request(`${id} is skipped`, { skip: [{ step: id, comment: '' }] }));
  return [
    ...runningSteps(world.steps).flatMap((step) => transitionsOf(step, world, run, rules)),
    request('it is resumed', { paused: false }),
    ...withFault(world, () => [
      request('it is cancelled', { cancelled: true }),
      request('it is paused', { paused: true }),
      request('it is retried', { isRetry: true }),
      ...skips(),
    ]),
  ];
}

function transitionsOf(step: StepStatus, world: World, { move }: Run, rules: Rules): readonly Transition[] {
  const { id, kind } = step;
  const transition = (what: string, next: World, seen: Observation['kind']): Transition => [
    `${id} ${what}`,
    passed(next, rules, [id, { kind: seen, message: '' }]),
  ];
  const write = writeOf(kind, move);
  const after = write === undefined ? effectOf(step, world, move) : written(world, write, rules);
  if (after === undefined)
    return kind === 'Withdraw' && world.gone === move.to.region
      ? [transition('does not wait for a lost region', { ...world, mayOverlap: true }, 'done')]
      : [transition('cannot be done', world, 'failed')];
  const done =
    write === undefined || isOpenIn(write.fence, write.region)
      ? after
      : changed(after, write.region, { hasPods: false, ...(kind === 'Clear' && { wantsPods: false }) });
  return [
    transition('succeeds', done, 'done'),
    ...withFault(world, () => [
      // A DNS step checks where its record points before it fails.
      transition('fails', world, world.names[id] === move.to.region ? 'applied' : 'failed'),
      [`${id} has its effect, and the operator dies`, after],
      ...delayed(world, id, write),
    ]),
  ];
}

function writeOf(kind: StepKind, move: MovePlan): FenceWrite | undefined {
  const [side, stage] = FENCE_WRITES[kind] ?? [];
  if (side === undefined || stage === undefined) return undefined;
  return {
    region: move[side].region,
    fence: placementAt(stage, { move, execution: 'move', startedAt: STARTED_AT }),
  };
}

/** Returns undefined if the step cannot succeed. */
function effectOf({ id, kind }: StepStatus, world: World, { from, to }: MovePlan): World | undefined {
  if (kind === 'DNS') return { ...world, names: { ...world.names, [id]: to.region } };
  if (kind === 'Report') return world;
  if (world.gone === (kind === 'Capture' ? from : to).region) return undefined;
  if (kind !== 'Restore') return world;
  return isRegionFenced(regionIn(world, to.region), to.region)
    ? undefined
    : changed(world, to.region, { wantsPods: true });
}

/** Runs one controller pass in which the observed step has reached its timeout. */
function passed(world: World, rules: Rules, ...seen: (readonly [string, Observation])[]): World {
  const steps = rules.reduce(world.steps, {
    observations: new Map(seen),
    ages: new Map(seen.map(([id]) => [id, LIMIT])),
    limits: { step: LIMIT, dns: LIMIT, check: LIMIT },
    request: world.control,
    now: instant(0),
  });
  const { paused = false, cancelled = false } = world.control;
  const mayOverlap = world.mayOverlap || steps.some((step) => step.kind === 'Withdraw' && isWaived(step));
  const next = { ...world, steps, control: { paused, cancelled }, mayOverlap };
  const continues = outcomeOf(steps).kind === 'unfinished' || (paused && !cancelled);
  return continues || world.run === undefined ? next : ended(next, world.run);
}

function ended(world: World, { move, isSourceLost }: Run): World {
  const { steps } = world;
  const phase: DRExecutionStatus['phase'] = outcomeOf(steps).kind === 'succeeded' ? 'Succeeded' : 'Failed';
  const execution = executed(move, steps, { phase, isSourceLost, serves: servingOf(steps) !== undefined });
  const reached = placementBy(execution);
  const hasGoneBack = move.planned === true && reached?.active.region !== move.to.region;
  return {
    ...world,
    run: undefined,
    steps: [],
    control: {},
    placement: newestOf([world.placement, reached]),
    aim: intendedPlacement(execution),
    isFenced: world.isFenced && reached === undefined,
    ...(!hasGoneBack && {
      isFailoverUnfinished: move.planned !== true && steps.some((step) => step.phase !== 'Succeeded'),
      areNamesLeftToPeople:
        steps.some((step) => step.kind === 'DNS' && step.phase !== 'Succeeded') &&
        Object.values(world.names).some(
          (region) => region !== ((reached ?? world.placement)?.active.region ?? 'home'),
        ),
    }),
  };
}
