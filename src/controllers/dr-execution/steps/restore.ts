/** The effects of restore steps on the recovery cluster, each turned into what the reducer understands. */
import { at } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import type { Observation } from '../../../domain/execution/reducer.ts';
import { subjectOf } from '../../../domain/execution/step-kinds.ts';
import { readinessOf } from '../../../domain/graph/readiness.ts';
import type { Readiness, ReadinessContext } from '../../../domain/graph/types.ts';
import { isUnattended } from '../../../domain/operated.ts';
import { heldAgainst } from '../../../domain/readiness-baseline/held.ts';
import type { Evidence } from '../../../domain/volumes/evidence.ts';
import { isParked, unpark } from '../../../fencing/pods.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import { restOfUnit, unitFailure } from '../../../replication/points/transformed-point.ts';
import type { Cache } from '../deps.ts';
import { afterRestore } from './after-restore.ts';
import { hooksOf } from './hooks-of.ts';
import { inRegion, type RestoreContext } from './in-region.ts';
import { awaiting, describe, isObstacle, named, type Obstacle } from './obstacle.ts';
import { inPoint, readinessContext } from './readiness-context.ts';
import { restoredClaims } from './restored-claims.ts';
import type { StepActions } from './step.ts';

export const restore: StepActions = {
  act: (context, signal) => inRegion(context, signal, (restoring) => apply(restoring, signal)),
  observe: (context, signal) =>
    inRegion(context, signal, async (restoring) => {
      const unit = subjectOf(context.step);
      return afterRestore(unit, await awaitReady(unit, restoring, signal), hooksOf(restoring));
    }),
  where: ({ recoveryRegion }) => recoveryRegion,
};

async function apply(context: RestoreContext, signal: AbortSignal): Promise<Observation> {
  const { point } = context;
  const unit = subjectOf(context.step);
  const message = unitFailure(point, unit);
  if (message === undefined)
    return afterRestore(unit, await applyUnit(unit, point, context, signal), hooksOf(context));
  // Objects that have nothing to do with each other share a unit: one that a transform does not fit is no reason to lose the others.
  const rest = restOfUnit(point, unit);
  const applied = rest === undefined ? undefined : await applyUnit(unit, rest, context, signal);
  return applied?.kind === 'blocked' ? applied : { kind: 'failed', message };
}

async function applyUnit(
  unit: string,
  point: OpenPoint,
  context: RestoreContext,
  signal: AbortSignal,
): Promise<Observation> {
  const { engine, identity, target, cache } = context;
  const keys = keysOf(unit, point);
  if (keys === undefined) return { kind: 'failed', message: 'the recovery point holds no such unit' };
  const outcomes = await engine.restore(point, keys, identity, target, context.options, signal);
  const obstacles = outcomes.filter(isObstacle);
  if (obstacles.length > 0) return inTheWay(obstacles);
  const applied = outcomes.flatMap((outcome) => (outcome.kind === 'applied' ? [outcome] : []));
  // The last copy of a planned move has Jobs and Pods as closing left them.
  const started = await Promise.all(
    applied.map(async ({ object }) => (isParked(object) ? unpark(target, object, signal) : object)),
  );
  const readiness = await readinessContext(
    started,
    { target: context.seen.cluster, rules: context.rules, manifest: point.manifest },
    signal,
  );
  const notes = applied.flatMap(({ object, note }) =>
    note === undefined ? [] : [`${objectKey(object)}: ${note}`],
  );
  const states = await withData(
    started.map((object, index) =>
      seenAs(
        (object.kind === 'Pod' ? undefined : keys[index]) ?? objectKey(object),
        object,
        readiness,
        context,
      ),
    ),
    context,
    signal,
  );
  const seen = conclude(unit, states, cache);
  if (seen.kind === 'failed') return seen;
  const said = notes.length === 0 ? {} : { notes };
  return { kind: seen.kind === 'waiting' ? 'applied' : 'done', message: seen.message, ...said };
}

/** Looks again at those objects of an applied unit that were not ready when last seen. */
async function awaitReady(unit: string, context: RestoreContext, signal: AbortSignal): Promise<Observation> {
  const { seen: look, point, cache } = context;
  const keys = cache.unready.get(unit) ?? keysOf(unit, point) ?? [];
  const live = await Promise.all(keys.map(async (key) => ({ key, object: await look.object(key, signal) })));
  const present = live.map(({ object }) => object).filter((object) => object !== undefined);
  const source = { target: look.cluster, rules: context.rules, manifest: point.manifest };
  const readiness = await readinessContext(present, source, signal);
  const states = await withData(
    live.map(({ key, object }) =>
      object === undefined
        ? { key, state: whenAbsent(point.object(key)) }
        : seenAs(key, object, readiness, context),
    ),
    context,
    signal,
  );
  return conclude(unit, states, cache);
}

/** A claim of which the point has the data is ready when it has that, or a pod alone is missing for it. */
async function withData(
  states: readonly Seen[],
  context: RestoreContext,
  signal: AbortSignal,
): Promise<readonly Seen[]> {
  const { engine, point, target, cache } = context;
  const keys = states.map(({ key }) => key).filter((key) => key.startsWith('PersistentVolumeClaim/'));
  const claims = await restoredClaims(keys, { ...context, plan: context.world.plan }, signal);
  if (claims.length === 0) return states;
  const evidence = await engine.prove(point, claims, target, signal);
  for (const [claim, found] of evidence) cache.claims.set(claim, found);
  return states.map((seen) => {
    const state = dataState(evidence.get(seen.key));
    return state === undefined ? seen : { key: seen.key, state };
  });
}

function dataState(evidence: Evidence | undefined): Readiness | undefined {
  switch (evidence?.kind) {
    case undefined:
    case 'kept':
    case 'empty':
      return undefined;
    case 'proven':
    case 'waits-for-pod':
      return { kind: 'ready' };
    case 'pending':
      return { kind: 'progressing', message: evidence.message };
    case 'refuted':
      break;
  }
  return { kind: 'failed', message: evidence.message };
}

/** What waiting cannot help with comes first, and decides; what a controller is still to make is looked for at the pace of looks. */
function inTheWay(obstacles: readonly Obstacle[]): Observation {
  if (obstacles.every(({ kind }) => kind === 'awaited')) return awaiting(obstacles);
  const hopeless = obstacles.filter(({ kind }) => kind !== 'blocked' && kind !== 'awaited');
  const message = named((hopeless.length > 0 ? hopeless : obstacles).map(describe));
  return { kind: hopeless.length > 0 ? 'failed' : 'blocked', message };
}

const keysOf = (unit: string, point: OpenPoint): readonly string[] | undefined =>
  point.manifest.units.find(({ id }) => id === unit)?.objects;

/** A finished Job may be removed by its own time to live before it is looked at. */
function whenAbsent(captured: KubeObject | undefined): Readiness {
  return captured?.kind === 'Job' && at(captured, 'spec', 'ttlSecondsAfterFinished') !== undefined
    ? { kind: 'ready' }
    : { kind: 'progressing', message: 'was applied and is gone: something deletes it' };
}

interface Seen {
  readonly key: string;
  readonly state: Readiness;
  /** What is to be told, after its name, of one that is as good as in the source and yet not what its spec says. */
  readonly remark?: string;
}

function seenAs(
  key: string,
  object: KubeObject,
  readiness: ReadinessContext,
  { point, age }: RestoreContext,
): Seen {
  const { stood, ran } = inPoint(point.manifest, key) ?? {};
  const { state, remark } = heldAgainst(stood, readinessOf(object, readiness), object);
  if (state.kind === 'progressing' && isUnattended(object, age, point))
    return { key, state: { kind: 'ready' }, remark: UNATTENDED };
  const remarks = [remark, ran?.note].filter((text) => text !== undefined);
  return { key, state, ...(remarks.length === 0 ? {} : { remark: remarks.join('; ') }) };
}

const UNATTENDED =
  'has no operator at work there, so what it made in the source is restored: install the operator, which then looks after it again';

function conclude(
  unit: string,
  states: readonly Seen[],
  cache: Cache,
): Extract<Observation, { kind: 'done' | 'waiting' | 'failed' }> {
  const open = states.filter(({ state }) => state.kind !== 'ready');
  cache.unready.set(
    unit,
    states
      .filter(({ state, remark }) => state.kind !== 'ready' || remark !== undefined)
      .map(({ key }) => key),
  );
  if (open.length === 0) {
    const remarks = states.flatMap(({ key, remark }) => (remark === undefined ? [] : [`${key} ${remark}`]));
    return { kind: 'done', message: remarks.length === 0 ? 'ready' : named(remarks) };
  }
  const hopeless = open.filter(({ state }) => state.kind === 'failed');
  const shown = (hopeless.length > 0 ? hopeless : open).map(
    ({ key, state }) => `${key}: ${state.kind === 'ready' ? '' : state.message}`,
  );
  return { kind: hopeless.length > 0 ? 'failed' : 'waiting', message: named(shown) };
}
