/**
 * Detects conflicts before anything is changed. A conflict blocks only the units that it
 * affects, and all others continue.
 */
import { counted } from '../../../domain/base/first-few.ts';
import { minutes } from '../../../domain/base/time.ts';
import {
  conflictsOf,
  isServiceOrWorkload,
  type PermanentConflict,
} from '../../../domain/records/journal/conflicts.ts';
import { hasTrait, isRestore } from '../../../domain/records/journal/plan-kind.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import type { RestoreContext } from './in-region.ts';
import { stopEarlierCopies } from './stop-earlier-copies.ts';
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
