/** Connects the steps that start Pods to src/recovery/startup: a unit's restore, a restore in place, and a rollback. */

import { groupOf, type KubeObject, objectKey } from '../../../api/object.ts';
import { RECOVERY_POINT_ANNOTATION } from '../../../api/ownership.ts';
import { fromRfc3339, instant, minutes } from '../../../domain/base/time.ts';
import { profilesOf } from '../../../domain/data/databases/profiles.ts';
import {
  electsItself,
  selfElectingSetsOf,
  workloadsOwnedBy,
} from '../../../domain/data/operators/operator-managed.ts';
import { type MemberCopy, memberCopies } from '../../../domain/data/startup/members.ts';
import { isPlaceholder } from '../../../domain/data/startup/placeholder.ts';
import { pvcPrefixes } from '../../../domain/graph/infer/storage.ts';
import { isCustom } from '../../../domain/objects/kinds.ts';
import { podTemplatesOf, serviceAccountOf } from '../../../domain/objects/pod-template.ts';
import { objectsOfUnit } from '../../../domain/objects/point-format/point.ts';
import { stepTimeoutOf } from '../../../domain/records/journal/pacing.ts';
import { hasTrait, isRestore, kindOf } from '../../../domain/records/journal/plan-kind.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { hasSucceeded } from '../../../domain/records/journal/rollback.ts';
import { finishStart, runStartHooks, type Unfinished } from '../../../recovery/startup/after-start.ts';
import { clustersIn, type Preparation, prepareMembers } from '../../../recovery/startup/before-start.ts';
import { type StartContext, type StartMemory, timeSince } from '../../../recovery/startup/context.ts';
import { followPrimary } from '../../../recovery/startup/follow-primary.ts';
import { holdClients } from '../../../recovery/startup/hold-clients.ts';
import { resetElection } from '../../../recovery/startup/reset-election.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import { isDrTestPoint } from '../../../replication/points/dr-test-point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { listIn } from '../../../system/kube/requests.ts';
import { PODS } from '../../../system/kube/resource-types.ts';
import { endWatches, stepState } from '../cache.ts';
import { hooksIn, hooksWithoutUnit } from './after-restore.ts';
import type { RestoreContext } from './in-region.ts';
import { restoredBehind } from './replica-sets.ts';
import type { StepContext } from './step.ts';
import { isUnapplied, joinMessages, type Unapplied } from './unapplied.ts';
import { attendToWorkload } from './unready-workload.ts';

/** A scheduled DR test may be unattended, and a planned move is better rolled back than left down. */
const MAX_OPTIONAL_WAIT = minutes(30);
const MAX_CLOCK_SKEW = minutes(5);

export type StartingStep = Omit<StepContext, 'readerFor' | 'age'>;

export function startContext(
  { step, world, cache, deps, record }: StartingStep,
  cluster: Cluster,
  copies: readonly MemberCopy[],
): StartContext {
  const { plan, acceptedSpec, execution } = world;
  const { databases, engine } = acceptedSpec.replication;
  const memory: StartMemory = (stepState(cache, step).start ??= new Map());
  // A rollback starts the Pods in the source, whose namespaces are not mapped.
  const hooks = step.kind === 'Reopen' ? (plan.hooks ?? []) : hooksIn(plan);
  const startedAt = fromRfc3339(execution.status.startedAt);
  const isBesideProduction = step.kind === 'Reopen' || step.kind === 'Withdraw' || isRestore(plan);
  return {
    notBefore:
      isBesideProduction && startedAt !== undefined ? instant(startedAt - MAX_CLOCK_SKEW) : undefined,
    cluster,
    copies,
    memory,
    clock: deps.clock,
    profiles: engine === 'native' ? profilesOf(databases) : [],
    hooks: hooks.filter(({ when }) => when === 'AfterStart'),
    executionUid: execution.object.metadata.uid ?? '',
    stepTimeout: stepTimeoutOf(plan),
    warn: (warning) => record({ notes: [warning] }),
    // A DR test checks the data of each member, which following another would replace.
    onLostWrites:
      kindOf(plan) === 'Test' ? undefined : (warning) => record({ notes: [warning], mayLackWrites: true }),
  };
}

/** @returns undefined once the Pods of all may be created. @throws KubeError */
export async function prepareAll(
  sets: readonly KubeObject[],
  preparation: Preparation,
  signal: AbortSignal,
): Promise<Observation | undefined> {
  const waits = await Promise.all(sets.map((set) => prepareMembers(set, preparation, signal)));
  const messages = waits.flatMap((wait) => wait?.message ?? []);
  if (messages.length === 0) return undefined;
  return (
    waits.find((wait) => wait?.kind === 'failed') ?? { kind: 'waiting', message: joinMessages(messages) }
  );
}

/** @returns what is still awaited, and the unhealthy members that no longer are. @throws KubeError */
export async function finishAll(
  workloads: readonly KubeObject[],
  start: StartContext,
  signal: AbortSignal,
): Promise<{ readonly unfinished: readonly Unfinished[]; readonly givenUp: readonly string[] }> {
  const givenUp: string[] = [];
  const context = { ...start, onGiveUp: (problem: string) => givenUp.push(problem) };
  const joining = await Promise.all(workloads.map((workload) => followPrimary(workload, start, signal)));
  const unfinished = await Promise.all(workloads.map((workload) => finishStart(workload, context, signal)));
  return { unfinished: [...joining, ...unfinished].flat(), givenUp };
}

/** For a start that no verify step follows. */
export function warnUnfinished(problems: readonly string[], { cluster, warn }: StartContext): void {
  if (problems.length > 0)
    warn(
      `The application has not finished starting in ${cluster.name}, and may be down: ${joinMessages(problems)}. Check its Pods, and that the members of its databases have formed one cluster`,
    );
}

export type Progress = Extract<Observation, { kind: 'done' | 'waiting' | 'failed' }>;

/** Keeps a step waiting for what is unfinished. The wait for an administrator does not count against its timeout. */
export function withUnfinished(
  readiness: Progress,
  unfinished: readonly Unfinished[],
  { step, world: { plan }, cache, deps }: StepContext,
  start: StartContext,
): Progress {
  if (unfinished.length === 0 || readiness.kind === 'failed') return readiness;
  const messages = unfinished.map(({ message }) => message);
  if (!unfinished.some(({ isManual }) => isManual))
    return {
      kind: 'waiting',
      message: joinMessages(readiness.kind === 'done' ? messages : [...messages, readiness.message]),
    };
  if (!hasTrait(plan, 'isOptional') || timeSince('manual', start) < MAX_OPTIONAL_WAIT)
    stepState(cache, step).triedSince = deps.clock.tick();
  return { kind: 'waiting', message: joinMessages(messages), isManual: true };
}

export function unitStart(context: StartingStep & Pick<RestoreContext, 'point' | 'target'>): StartContext {
  const { point, world, target } = context;
  // A PVC whose copy was damaged has older data than the point records.
  const older = new Set(
    world.execution.status.findings?.pvcs?.flatMap(({ claim, asOf }) => (asOf === undefined ? [] : claim)),
  );
  const behind = restoredBehind(context);
  const copies = memberCopies(point.manifest.volumes).map((copy) => ({
    ...copy,
    ...(behind.includes(copy.claim) && { isBehind: true }),
    ...(older.has(copy.claim) && { isHealthy: false, isBehind: true }),
    ...(hasSucceeded(world.steps, 'Capture') && { isLive: false }),
  }));
  return startContext(context, target, copies);
}

/** @returns undefined once the unit may be applied, or the objects that its Pods need and lack. @throws KubeError */
export async function prepareUnit(
  keys: readonly string[],
  point: OpenPoint,
  context: RestoreContext,
  signal: AbortSignal,
): Promise<Observation | Unapplied[] | undefined> {
  const { engine, identity, target, options } = context;
  const { plan } = context.world;
  // In a failover, an operator starts most StatefulSets unprepared. A test must not do better than that.
  const operated = isDrTestPoint(context.point) ? context.point.withoutOperator.workloads : undefined;
  // An operator creates its StatefulSet as soon as the custom resource exists.
  const owned = selfElectingSetsOf(keys, point);
  const sets = keys
    .filter((key) => key.startsWith('StatefulSet.apps/'))
    .flatMap((key) => point.object(key) ?? [])
    .filter((set) => operated?.has(objectKey(set)) !== true || electsItself(set))
    .concat(owned)
    .filter((set) => pvcPrefixes(set).length > 0);
  const workloads = keys
    .flatMap((key) => [key, ...workloadsOwnedBy(key, point)])
    .flatMap((key) => (key.startsWith('StatefulSet.apps/') ? (point.object(key) ?? []) : []));
  if (workloads.length === 0) return undefined;
  const start = unitStart(context);
  const isRestored = ({ metadata }: KubeObject): boolean =>
    metadata.annotations?.[RECOVERY_POINT_ANNOTATION] === point.manifest.name;
  if (sets.some((set) => clustersIn(set, start).length > 0)) {
    const accounts = owned
      .flatMap((set) =>
        podTemplatesOf(set).map((one) => `ServiceAccount/${set.metadata.namespace}/${serviceAccountOf(one)}`),
      )
      .filter((key) => point.object(key) !== undefined);
    const inputs = [...new Set([...keys, ...accounts])].filter((key) =>
      /^(ConfigMap|Secret|ServiceAccount|PersistentVolumeClaim)\//.test(key),
    );
    const unapplied = (await engine.restore(point, inputs, identity, target, options, signal)).filter(
      isUnapplied,
    );
    if (unapplied.length > 0) return unapplied;
    // In a disaster, one member that cannot be scheduled must not keep the others down.
    const isOverdue =
      hasTrait(context.world.execution.spec, 'isUrgent') && context.age >= start.stepTimeout * 0.75;
    const isRequired = hasTrait(plan, 'isOptional');
    const waiting = await prepareAll(sets, { ...start, isRestored, isOverdue, isRequired }, signal);
    if (waiting !== undefined) return waiting;
  }
  if (plan.move?.returns === true || isRestore(plan))
    for (const set of sets) await resetElection(set, isRestored, target, signal);
  for (const set of workloads) await holdClients(set, start, signal);
  return undefined;
}

/** @throws KubeError */
export async function finishUnit(
  unit: string,
  readiness: Progress,
  context: RestoreContext,
  signal: AbortSignal,
): Promise<Progress> {
  const { point, target } = context;
  const { plan, acceptedSpec } = context.world;
  const hasScripts = acceptedSpec.replication.engine === 'native' || plan.hooks !== undefined;
  if (readiness.kind === 'failed' || !hasScripts) return readiness;
  const start = unitStart(context);
  const objects = (objectsOfUnit(point.manifest, unit) ?? []).flatMap((key) => point.object(key) ?? []);
  const unfinished = [...(await finishAll(objects, start, signal)).unfinished];
  // An operator starts the members before the step of their StatefulSet begins.
  for (const set of objects
    .flatMap((one) => workloadsOwnedBy(objectKey(one), point))
    .flatMap((key) => point.object(key) ?? []))
    unfinished.push(...(await followPrimary(set, start, signal)));
  // The custom resource is not ready while a member is held back, so the step of its StatefulSet would come too late.
  for (const set of selfElectingSetsOf(objects.map(objectKey), point)) {
    const live = await context.reader.object(objectKey(set), signal);
    if (live === undefined) continue;
    const details = await attendToWorkload(live, context, signal);
    for (const one of await finishStart(live, start, signal))
      unfinished.push({ ...one, message: [one.message, ...details].join('; ') });
  }
  // The custom resource of an operator may not become ready until a hook has run in the operator's Pods.
  const custom = objects.filter(({ apiVersion }) => isCustom(groupOf(apiVersion)));
  const namespaces = [...new Set(custom.flatMap(({ metadata }) => metadata.namespace ?? []))];
  const hooks = hooksWithoutUnit(
    start.hooks.filter(({ namespace }) => namespaces.includes(namespace)),
    point,
  );
  if (hooks.length > 0) {
    const pods = (await listIn(target, PODS, { namespaces }, signal)).filter((pod) => !isPlaceholder(pod));
    unfinished.push(...(await runStartHooks(pods, { ...start, hooks }, signal)));
  }
  // A watch would wake the step only when all Pods are ready.
  if (unfinished.length > 0) endWatches(stepState(context.cache, context.step));
  return withUnfinished(readiness, unfinished, context, start);
}
