/**
 * Detects conflicts before anything is changed. A conflict blocks only the units that it
 * affects, and all others continue.
 */

import { numberAt } from '../../../api/fields.ts';
import { type KubeObject, parseRefKey, refKey } from '../../../api/object.ts';
import { isOurs } from '../../../api/ownership.ts';
import { counted } from '../../../domain/base/first-few.ts';
import { minutes } from '../../../domain/base/time.ts';
import { planStop } from '../../../domain/data/standby/inert.ts';
import { podTemplatesOf } from '../../../domain/objects/pod-template.ts';
import {
  conflictsOf,
  isServiceOrWorkload,
  type PermanentConflict,
} from '../../../domain/records/journal/conflicts.ts';
import { type ExecutionPlan, hasTrait, isRestore } from '../../../domain/records/journal/plan-kind.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import type { RestoreContext } from './in-region.ts';
import { describeUnapplied, isUnapplied, joinMessages, type Unapplied } from './unapplied.ts';

/** How long to wait for stopped workloads to terminate. Their node may be down, which must not block recovery. */
const STOP_TIMEOUT = minutes(1);

/** @throws KubeError */
export async function detectConflicts(context: RestoreContext, signal: AbortSignal): Promise<Observation> {
  const { engine, identity, target, point, age } = context;
  const { plan, execution } = context.world;
  const moved = context.world.isDryRun === true ? [] : (plan.moved ?? []);
  const found = (await engine.preflight(point, identity, target, signal)).filter(isUnapplied);
  // A Restore targets the region where the application runs, so existing objects are the application's own.
  const unapplied = isRestore(plan) ? found.filter(({ kind }) => kind !== 'foreign') : found;
  const units = new Set(point.manifest.units.flatMap(({ objects }) => objects));
  const general = unapplied.filter(({ key }) => !units.has(key));
  const fatal = general.filter(isPermanent).map(describeUnapplied);
  if (fatal.length > 0)
    return {
      kind: 'failed',
      message: `nothing was changed because ${target.name} is not ready: ${joinMessages(fatal)}`,
    };
  // Nothing may start until the owners of the existing Services and workloads are known.
  const hasUnknownOwner = (outcome: Unapplied) =>
    outcome.kind === 'blocked' &&
    outcome.isUnreadable === true &&
    isServiceOrWorkload(point.object(outcome.key));
  const blocking = [...general, ...unapplied.filter(hasUnknownOwner)].map(describeUnapplied);
  if (blocking.length > 0)
    return { kind: 'blocked', message: `${target.name} is not ready: ${joinMessages(blocking)}` };
  const permanent = unapplied
    .filter(isPermanent)
    .map((outcome) => ({ ...outcome, message: describeUnapplied(outcome) }));
  const conflicts = conflictsOf(permanent, point, target.name);
  const isStarted = (unit: string) => !conflicts.failed.has(unit) && !conflicts.held.has(unit);
  const { running, unstoppable } = await stopEarlierCopies(moved, isStarted, context, signal);
  if (running.length > 0 && age < STOP_TIMEOUT)
    return {
      kind: 'waiting',
      message: `waiting for the workloads of an earlier execution to stop: ${joinMessages(running)}`,
    };
  const notes = unstoppable.map(
    (key) =>
      `${key} was started by an earlier execution and cannot be stopped automatically: stop it manually`,
  );
  if (permanent.length === 0) return { kind: 'done', message: `no conflicts in ${target.name}`, notes };
  const problem = `${counted(permanent.length, 'object')} cannot be restored in ${target.name}`;
  const causes = joinMessages(permanent.map((outcome) => outcome.message));
  // A unit of unrelated objects fails only when it is restored, and a planned move has stopped the application by then.
  const wouldRollBack = hasTrait(plan, 'canRollBack') && execution.spec.control?.skip === undefined;
  if (wouldRollBack && conflicts.failed.size === 0)
    return { kind: 'failed', message: `${problem}: ${causes}` };
  return {
    kind: 'done',
    message: `${problem}; only dependent units are blocked: ${causes}`,
    notes,
    conflicts,
  };
}

/** Whether waiting cannot resolve the conflict. Transient ones are retried by the restore step of their unit. */
const isPermanent = (outcome: Unapplied): outcome is Unapplied & PermanentConflict =>
  outcome.kind === 'foreign' || outcome.kind === 'refused';

/**
 * Stops workloads that an earlier execution restored into other namespaces and that this one is about to start
 * again, because two copies would process the same work. Nothing is deleted. As for a standby, the change is
 * recorded on each object.
 * Idempotent.
 * @param isStarted whether a unit will start in its new namespace; if not, the old copy keeps running
 * @returns the keys of the workloads that still have Pods, and of those that must be stopped manually
 * @throws KubeError
 */
export async function stopEarlierCopies(
  moved: NonNullable<ExecutionPlan['moved']>,
  isStarted: (unit: string) => boolean,
  { point, target, identity }: Pick<RestoreContext, 'target' | 'identity'> & { readonly point: OpenPoint },
  signal: AbortSignal,
): Promise<Record<'running' | 'unstoppable', readonly string[]>> {
  const before = new Map(moved.map(({ from, to }) => [to, from]));
  const wanted = new Set(point.manifest.objects.map(({ key }) => key));
  const running: string[] = [];
  const unstoppable: string[] = [];
  const starting = point.manifest.units.flatMap(({ id, objects }) => (isStarted(id) ? objects : []));
  for (const key of starting) {
    const ref = parseRefKey(key);
    const namespace = before.get(ref?.namespace ?? '');
    const object = point.object(key);
    if (ref === undefined || namespace === undefined || object === undefined || !runsPods(object)) continue;
    const oldRef = { ...ref, namespace };
    if (wanted.has(refKey(oldRef))) continue;
    const type = await target.typeFor(ref, signal);
    const live = type === undefined ? undefined : await target.get(type, oldRef, signal);
    if (type === undefined || live === undefined || !isOurs(live, identity)) continue;
    const stopping = planStop(live);
    if (stopping.kind === 'patch') await target.mergePatch(type, oldRef, stopping.patch, signal);
    if (stopping.kind === 'unknown') unstoppable.push(refKey(oldRef));
    else if (podCount(live) > 0) running.push(refKey(oldRef));
  }
  return { running, unstoppable };
}

const runsPods = (object: KubeObject): boolean =>
  podTemplatesOf(object).length > 0 || numberAt(object, 'spec', 'replicas') !== undefined;

/** Each kind reports its Pod count in a different status field. */
const podCount = (live: KubeObject): number =>
  Math.max(
    ...['replicas', 'active', 'currentNumberScheduled'].map((field) => numberAt(live, 'status', field) ?? 0),
  );
