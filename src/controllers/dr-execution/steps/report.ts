/** The last step of an execution: hooks that are for no unit in particular, and what its report needs to know. */
import { isMove } from '../../../domain/execution/plan-kind.ts';
import type { Observation } from '../../../domain/execution/reducer.ts';
import { describeLack } from '../../../domain/feasibility/missing-dependencies/lack.ts';
import { PointDamagedError } from '../../../replication/engine.ts';
import type { TransformedPoint } from '../../../replication/points/transformed-point.ts';
import { StoreError } from '../../../store/store.ts';
import { ReadTimeoutError } from '../../background-read.ts';
import { standingLacks } from '../../standing-lacks.ts';
import type { ExecutionDeps } from '../deps.ts';
import type { ActWorld } from '../gather.ts';
import { engineFor, type Opened, openPoint } from '../open-point.ts';
import { afterAll } from './after-restore.ts';
import { hooksOf } from './hooks-of.ts';
import { restoredClaims } from './restored-claims.ts';
import type { StepActions, StepContext } from './step.ts';

export const report: StepActions = {
  act: finish,
  where: ({ recoveryRegion }) => recoveryRegion,
};

/** @throws KubeError */
async function finish(context: StepContext, signal: AbortSignal): Promise<Observation> {
  const { step, world, cache, deps } = context;
  const opened = await openPoint(step.id, world, cache, deps, signal).catch(unreadable);
  if (opened.kind === 'reading') return { kind: 'waiting', message: opened.message };
  // The Pods of a test are gone by now.
  if (world.plan.hooks === undefined || world.plan.drill !== undefined) return noted(opened, context, signal);
  const hooked = lastHooks(opened, context);
  if (hooked.kind !== 'done') return hooked;
  const { kind, message } = await noted(opened, context, signal);
  return { kind, message: `${hooked.message}; ${message}` };
}

interface Unreadable {
  readonly kind: 'unreadable';
  readonly message: string;
}
type Known = Extract<Opened, { kind: 'open' }> | Unreadable;

/** A recovery that succeeded does not fail because its point cannot be read again. */
function unreadable(error: unknown): Unreadable {
  const isExpected =
    error instanceof StoreError || error instanceof PointDamagedError || error instanceof ReadTimeoutError;
  if (!isExpected) throw error;
  return { kind: 'unreadable', message: error.message };
}

function lastHooks(opened: Known, context: StepContext): Observation {
  const { world, deps } = context;
  const access = deps.clusters.region(world.plan.recoveryRegion);
  if (access.kind === 'unavailable') return { kind: 'blocked', message: access.message };
  if (opened.kind === 'unreadable')
    return { kind: 'done', message: `hooks for the Pods of no unit were not run: ${opened.message}` };
  return afterAll(hooksOf({ ...context, point: opened.point, target: access.cluster }));
}

/** The report names what the point did not hold. */
async function noted(opened: Known, context: StepContext, signal: AbortSignal): Promise<Observation> {
  const { world, cache, deps } = context;
  if (opened.kind === 'unreadable')
    return { kind: 'done', message: `written without what the point did not hold: ${opened.message}` };
  if (world.plan.drill === undefined) await lookAtClaims(opened.point, context, signal);
  if (isMove(world.plan)) cache.dataNotes = await lackNotes(opened.point, world, deps, signal);
  return { kind: 'done', message: 'written' };
}

/** The report tells what became of the data of each claim, at the end. */
async function lookAtClaims(
  point: TransformedPoint,
  { world, cache, deps }: StepContext,
  signal: AbortSignal,
): Promise<void> {
  const { plan } = world;
  const keys = (point.manifest.volumes ?? []).map(({ claim }) => claim);
  const access = deps.clusters.region(plan.recoveryRegion);
  if (keys.length === 0 || access.kind === 'unavailable') return;
  const claims = await restoredClaims(keys, { plan, point, target: access.cluster }, signal);
  if (claims.length === 0) return;
  const engine = engineFor(world, deps);
  const evidence = await engine.prove(point, claims, access.cluster, signal);
  for (const [claim, found] of evidence) cache.claims.set(claim, found);
}

/** What the application does without in the region where it is now. */
async function lackNotes(
  point: TransformedPoint,
  { plan: { sourceRegion: source, recoveryRegion: recovery } }: ActWorld,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const access = deps.clusters.region(recovery);
  const cluster = access.kind === 'available' ? access.cluster : undefined;
  const lacks = await standingLacks(point, { source, recovery }, cluster, signal);
  return lacks.map((lack) => `Missing: ${describeLack(lack)}.`);
}
