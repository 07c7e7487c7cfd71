/**
 * The effect of the prepare step: what is in the way is found before anything is
 * touched. It stops what it is in the way of, and all else goes on.
 */

import { counted } from '../../../domain/counted.ts';
import { conflictsOf, type InTheWay, isAtWork } from '../../../domain/execution/conflicts.ts';
import { isPutBack } from '../../../domain/execution/plan-kind.ts';
import type { Observation } from '../../../domain/execution/reducer.ts';
import { minutes } from '../../../domain/time.ts';
import { inRegion, type RestoreContext } from './in-region.ts';
import { describe, isObstacle, named, type Obstacle } from './obstacle.ts';
import { prepareDrill } from './prepare-dr-test.ts';
import type { StepActions } from './step.ts';
import { stopElsewhere } from './stop-elsewhere.ts';

/** What was told to stop is waited for, but holds up no recovery for good: its node may be gone. */
const LONGEST_END = minutes(1);

export const prepare: StepActions = {
  act: (context, signal) =>
    inRegion(context, signal, (restoring) =>
      context.world.plan.drill === undefined ? lookFor(restoring, signal) : prepareDrill(restoring, signal),
    ),
  where: ({ recoveryRegion }) => recoveryRegion,
};

/** @throws KubeError */
async function lookFor(context: RestoreContext, signal: AbortSignal): Promise<Observation> {
  const { engine, identity, target, point, age } = context;
  const { plan } = context.world;
  const { moved = [] } = plan;
  const found = (await engine.preflight(point, identity, target, signal)).filter(isObstacle);
  // Where the application runs, what is there is its own.
  const obstacles = isPutBack(plan) ? found.filter(({ kind }) => kind !== 'foreign') : found;
  const units = new Set(point.manifest.units.flatMap(({ objects }) => objects));
  const general = obstacles.filter(({ key }) => !units.has(key));
  const hopeless = general.filter(isLasting).map(describe);
  if (hopeless.length > 0)
    return {
      kind: 'failed',
      message: `nothing was touched, as ${target.name} is not ready: ${named(hopeless)}`,
    };
  // Whose the Services and workloads there are decides what may start at all.
  const isBlind = (obstacle: Obstacle) =>
    obstacle.kind === 'blocked' && obstacle.isUnseen === true && isAtWork(point.object(obstacle.key));
  const blocking = [...general, ...obstacles.filter(isBlind)].map(describe);
  if (blocking.length > 0)
    return { kind: 'blocked', message: `${target.name} is not ready: ${named(blocking)}` };
  const lasting = obstacles
    .filter(isLasting)
    .map((obstacle) => ({ ...obstacle, message: describe(obstacle) }));
  const conflicts = conflictsOf(lasting, point, target.name);
  const isStarted = (unit: string) => !conflicts.failed.has(unit) && !conflicts.held.has(unit);
  const { running, unstoppable } = await stopElsewhere(moved, isStarted, context, signal);
  if (running.length > 0 && age < LONGEST_END)
    return {
      kind: 'waiting',
      message: `waiting for what an earlier execution started to end: ${named(running)}`,
    };
  const notes = unstoppable.map(
    (key) => `${key} was started by an earlier execution and cannot be stopped: stop it`,
  );
  if (lasting.length === 0)
    return { kind: 'done', message: `nothing in ${target.name} stands in the way`, notes };
  const message = `${counted(lasting.length, 'object')} cannot be restored in ${target.name}, and what needs them waits; all else goes on: ${named(lasting.map((obstacle) => obstacle.message))}`;
  return { kind: 'done', message, notes, conflicts };
}

/** Waiting does not help. What may pass is left to the step of its unit, which tries again. */
const isLasting = (obstacle: Obstacle): obstacle is Obstacle & InTheWay =>
  obstacle.kind === 'foreign' || obstacle.kind === 'refused';
