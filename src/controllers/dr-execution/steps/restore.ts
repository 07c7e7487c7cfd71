/** The restore step. It applies one unit to the recovery cluster and waits until the unit is ready. */

import { at } from '../../../api/fields.ts';
import { groupOf, type KubeObject, objectKey } from '../../../api/object.ts';
import { between } from '../../../domain/base/time.ts';
import { describeUnknownPrimary } from '../../../domain/data/cloudnative-pg/restarts.ts';
import { hasNoRunningOperator } from '../../../domain/data/operators/operator-managed.ts';
import { mayUseCopiedSecrets } from '../../../domain/data/operators/secret-providers.ts';
import { describeLostIdentity } from '../../../domain/data/operators/status-identity.ts';
import { describeSilentController, objectsIn } from '../../../domain/data/platform/needs.ts';
import { compareWithBaseline } from '../../../domain/data/readiness-baseline/baseline.ts';
import type { PvcDataState } from '../../../domain/data/volumes/pvc-data-state.ts';
import { countPods, expectedPodsOf } from '../../../domain/executions/as-it-was.ts';
import { graceOf } from '../../../domain/executions/verify.ts';
import { isHelmRecord } from '../../../domain/graph/gitops/tracking.ts';
import { replicasOf } from '../../../domain/graph/readiness/replicas.ts';
import { isUnattached } from '../../../domain/graph/readiness/signals.ts';
import { readinessOf } from '../../../domain/graph/readiness.ts';
import type { Readiness, ReadinessContext } from '../../../domain/graph/types.ts';
import { readinessByRules } from '../../../domain/graph/user-rules/readiness.ts';
import { isCustom } from '../../../domain/objects/kinds.ts';
import { readyIn } from '../../../domain/objects/point-format/pod-record.ts';
import { objectsOfUnit } from '../../../domain/objects/point-format/point.ts';
import { routesOf } from '../../../domain/objects/routed-hostnames.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { subjectOf } from '../../../domain/records/journal/step-kinds.ts';
import { isPvcKey } from '../../../recovery/fencing/divergence/leftover-objects.ts';
import { revokedPermissions, staysRevoked } from '../../../recovery/fencing/divergence/unfenced-leftovers.ts';
import { chosenPodIn, isParked, unpark } from '../../../recovery/fencing/stop-pods.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import { droppedChoices } from '../../../replication/objects/choices.ts';
import { restOfUnit, unitFailure } from '../../../replication/points/transformed-point.ts';
import { isOptionalPermission } from '../../../replication/restore/blockers.ts';
import { restoreFinishedJobs } from '../../../replication/restore/run-once.ts';
import { stepState } from '../cache.ts';
import { afterRestore, hookContextOf } from './after-restore.ts';
import { inRegion, type RestoreContext } from './in-region.ts';
import { nudgePodSets, ownedPods, startOwnedWorkloads } from './owned-pods.ts';
import { manifestEntry, readinessContext } from './readiness-context.ts';
import { verifyPvcs } from './restored-pvcs.ts';
import { finishUnit, type Progress, prepareUnit } from './startup.ts';
import type { StepActions } from './step.ts';
import { applyInTurn } from './throttle-workloads.ts';
import { awaiting, describeUnapplied, isUnapplied, joinMessages, type Unapplied } from './unapplied.ts';
import { type Awaited, attendToWorkload, watchUnready } from './unready-workload.ts';
import { withRefill } from './with-refill.ts';

const forUnit: typeof inRegion = (context, signal, work) =>
  inRegion(context, signal, (restoring) => {
    const keys = objectsOfUnit(restoring.point.manifest, subjectOf(context.step)) ?? [];
    return withRefill(keys, restoring, signal, () => work(restoring));
  });

export const restore: StepActions = {
  act: (context, signal) => forUnit(context, signal, (restoring) => apply(restoring, signal)),
  observe: (context, signal) =>
    forUnit(context, signal, async (restoring) => {
      const unit = subjectOf(context.step);
      return afterRestore(unit, await awaitReady(unit, restoring, signal), hookContextOf(restoring));
    }),
};

async function apply(context: RestoreContext, signal: AbortSignal): Promise<Observation> {
  const { point } = context;
  const unit = subjectOf(context.step);
  const message = unitFailure(point, unit);
  if (message === undefined)
    return afterRestore(unit, await applyUnit(unit, point, context, signal), hookContextOf(context));
  // Unrelated objects can share a unit, so a transform that fails on one must not block the others.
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
  const { engine, identity, target } = context;
  const listed = objectsOfUnit(point.manifest, unit);
  if (listed === undefined)
    return { kind: 'failed', message: 'the recovery point does not contain this unit' };
  const revoked = await revokedAmong(listed, context, signal);
  const keys = listed.filter((key) => !revoked.includes(key));
  const unprepared = await prepareUnit(keys, point, context, signal);
  if (unprepared !== undefined) return Array.isArray(unprepared) ? observeUnapplied(unprepared) : unprepared;
  const write = () => engine.restore(point, keys, identity, target, context.options, signal);
  const outcomes = await applyInTurn(keys, write, context, signal);
  if (outcomes === undefined)
    return {
      kind: 'waiting',
      message: `the controllers in ${target.name} are busy with failovers of a higher priority`,
    };
  const unapplied = outcomes.filter(isUnapplied);
  if (unapplied.length > 0) return observeUnapplied(unapplied);
  const applied = outcomes.flatMap((outcome) => (outcome.kind === 'applied' ? [outcome] : []));
  // The final capture of a planned move contains Jobs and Pods that fencing has parked.
  const started = await Promise.all(
    applied.map(async ({ object }) => (isParked(object) ? unpark(target, object, signal) : object)),
  );
  const source = { target: context.reader.cluster, rules: context.rules, manifest: point.manifest };
  const readiness = await readinessContext(started, source, signal);
  const namespaces = applied.flatMap(({ object }) =>
    object.kind === 'Namespace' ? [object.metadata.name] : [],
  );
  const notes = [
    ...revoked.map(
      (key) => `${key} was revoked in ${target.name}, and is not restored. Grant it there if it is needed`,
    ),
    ...applied.flatMap(({ object, note }) => (note === undefined ? [] : [`${objectKey(object)}: ${note}`])),
    ...applied.flatMap(({ object }, index) => {
      const pod = started[index];
      const dropped =
        pod?.kind === 'Pod' && isParked(object) && droppedChoices(chosenPodIn(object), pod, true);
      return dropped ? `${objectKey(pod)}: ${dropped.message}: ${dropped.remedy}` : [];
    }),
    ...(await restoreFinishedJobs({ cluster: target, point, scenario: identity }, namespaces, signal)),
  ];
  const evaluated = started.map((object, index) => {
    const key = (object.kind === 'Pod' ? undefined : keys[index]) ?? objectKey(object);
    return evaluateObject(key, object, readiness, context);
  });
  const observation = await finishUnit(unit, await conclude(evaluated, context, signal), context, signal);
  if (observation.kind === 'failed') return observation;
  const owned = observation.kind === 'waiting' ? await startOwnedWorkloads(unit, context, signal) : [];
  if (owned.some(isUnapplied)) return observeUnapplied(owned.filter(isUnapplied));
  if (observation.kind === 'done') notes.push(...(observation.notes ?? []));
  const kind = observation.kind === 'waiting' ? 'applied' : 'done';
  return { kind, message: observation.message, ...(notes.length > 0 && { notes }) };
}

/** Finds the permissions that a failover must not grant again. A planned move is refused instead. @throws KubeError */
function revokedAmong(
  keys: readonly string[],
  { world: { plan }, point, cache, target }: RestoreContext,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { move } = plan;
  const departed = move?.planned === true ? undefined : cache.point.returning?.departed;
  const back = { point, departed, namespaces: move?.to.namespaces ?? [] };
  const candidates = departed ? keys.filter((key) => staysRevoked(key, back)) : [];
  return revokedPermissions(target, back, signal, candidates);
}

/** Rechecks the objects of an applied unit that were not ready at the last check. */
async function awaitReady(unit: string, context: RestoreContext, signal: AbortSignal): Promise<Observation> {
  const { reader, point, cache } = context;
  const keys = stepState(cache, context.step).unready ?? objectsOfUnit(point.manifest, unit) ?? [];
  const revoked = await revokedAmong(keys, context, signal);
  const live = await Promise.all(
    keys
      .filter((key) => !isOptionalPermission(key, point) && !revoked.includes(key))
      .map(async (key) => ({ key, object: await reader.object(key, signal) })),
  );
  const present = live.map(({ object }) => object).filter((object) => object !== undefined);
  const source = { target: reader.cluster, rules: context.rules, manifest: point.manifest };
  const readiness = await readinessContext(present, source, signal);
  const evaluated = live.map(({ key, object }) =>
    object === undefined
      ? { key, state: whenAbsent(point.object(key)) }
      : evaluateObject(key, object, readiness, context),
  );
  return finishUnit(unit, await conclude(evaluated, context, signal), context, signal);
}

/** A PVC with replicated data is ready once the data is verified, or when it is only waiting for a Pod. */
function withVolumeData(current: ObjectState, evidence: PvcDataState | undefined): ObjectState {
  const { key } = current;
  if (evidence === undefined || evidence.kind === 'kept' || evidence.kind === 'empty') return current;
  if (evidence.kind === 'proven' || evidence.kind === 'waits-for-pod')
    return { key, state: { kind: 'ready' } };
  return {
    key,
    state: { kind: evidence.kind === 'pending' ? 'progressing' : 'failed', message: evidence.message },
  };
}

/** Permanent failures take precedence. Objects that a controller has yet to create are polled without backoff. */
function observeUnapplied(unapplied: readonly Unapplied[]): Observation {
  if (unapplied.every(({ kind }) => kind === 'awaited')) return awaiting(unapplied);
  const permanent = unapplied.filter(({ kind }) => kind !== 'blocked' && kind !== 'awaited');
  const message = joinMessages((permanent.length > 0 ? permanent : unapplied).map(describeUnapplied));
  return { kind: permanent.length > 0 ? 'failed' : 'blocked', message };
}

/** A finished Job may be deleted by its TTL before it is checked, and a Helm record may be skipped or pruned. */
function whenAbsent(captured: KubeObject | undefined): Readiness {
  const hasTtl = captured?.kind === 'Job' && at(captured, 'spec', 'ttlSecondsAfterFinished') !== undefined;
  if (hasTtl || (captured !== undefined && isHelmRecord(captured))) return { kind: 'ready' };
  return {
    kind: 'progressing',
    message: 'was applied but no longer exists; another controller may be deleting it',
  };
}

interface ObjectState {
  readonly key: string;
  readonly state: Readiness;
  /** Shown after the name of an object that matches its readiness baseline but not its spec. */
  readonly remark?: string;
  /** Whether the remark also belongs in the report. */
  readonly needsAttention?: true;
  /** Set if the state depends only on the object itself. */
  readonly awaited?: Awaited;
}

function evaluateObject(
  key: string,
  seen: KubeObject,
  readiness: ReadinessContext,
  context: RestoreContext,
): ObjectState {
  const stateOf = (object: KubeObject) => objectState(key, object, readiness, context);
  const isSettled = (object: KubeObject) => stateOf(object).state.kind !== 'progressing';
  return { ...stateOf(seen), awaited: { seen, isSettled } };
}

function objectState(
  key: string,
  object: KubeObject,
  readiness: ReadinessContext,
  { point, age, world, step, cache, deps }: RestoreContext,
): ObjectState {
  // The step may have waited long before it could apply the object, which no controller could see until then.
  const now = deps.clock.tick();
  const waited = between((stepState(cache, step).appliedSince ??= now), now);
  const { stood, ran, pods } = manifestEntry(point.manifest, key) ?? {};
  const { state, remark } = compareWithBaseline(stood, readinessOf(object, readiness), object);
  const excused = (why: string): ObjectState => ({
    key,
    state: { kind: 'ready' },
    remark: why,
    needsAttention: true,
  });
  if (state.kind === 'progressing' && hasNoRunningOperator(object, waited, point))
    return excused(NO_OPERATOR_REMARK);
  if (state.kind !== 'ready' && mayUseCopiedSecrets(object, waited, point))
    return excused(
      `is not ready (${state.message}), so the application uses the Secrets from the recovery point`,
    );
  const servesRecord = () =>
    world.acceptedSpec.dns.records.some(({ hostname }) => routesOf(hostname, objectsIn(point)).includes(key));
  const isOverdue =
    state.kind === 'progressing' &&
    age >= graceOf(world.plan) &&
    readinessByRules(readiness.rules, object) === undefined;
  if (isOverdue && isUnattached(object, readiness.shown(key)) && !servesRecord())
    return excused(UNATTACHED_REMARK);
  if (object.kind === 'DaemonSet' && replicasOf(object)?.wanted === 0 && readyIn(pods) > 0)
    return { key, state, remark: NO_NODE_REMARK, needsAttention: true };
  const silence = state.kind === 'progressing' ? describeSilentController(object, waited) : undefined;
  if (state.kind === 'progressing' && silence !== undefined)
    return { key, state: { ...state, message: `${state.message}; ${silence}` } };
  const captured = isCustom(groupOf(object.apiVersion)) ? point.object(key) : undefined;
  const lost =
    captured && (describeLostIdentity(captured, object) ?? describeUnknownPrimary(captured, point));
  if (lost !== undefined && state.kind !== 'ready')
    return { key, state: { ...state, message: `${state.message}; it ${lost}` } };
  const remarks = [remark, ran?.note, lost].filter((text) => text !== undefined);
  return {
    key,
    state,
    ...(remarks.length > 0 && { remark: remarks.join('; ') }),
    ...(lost !== undefined && { needsAttention: true }),
  };
}

const NO_OPERATOR_REMARK =
  'has no running operator, so the objects it created in the source were restored: install the operator to manage it';

const UNATTACHED_REMARK =
  'is not in effect, because none of its parents has accepted it: check that they and their controller exist in this region';
const NO_NODE_REMARK =
  'had Pods in the source, and no node in this region is eligible: check its node selector and tolerations';

/**
 * A custom resource serves once one of its Pods is ready, whatever its status reports. The step `verify` compares their
 * number, and reports a resource for which no Pod appears. @throws KubeError
 */
async function withPods(
  current: ObjectState,
  context: RestoreContext,
  signal: AbortSignal,
): Promise<ObjectState> {
  const { key, state, awaited } = current;
  const entry = manifestEntry(context.point.manifest, key);
  if (awaited === undefined || entry === undefined) return current;
  const { seen } = awaited;
  const defined = await nudgePodSets(seen, context, signal);
  const expected = Math.max(defined, expectedPodsOf(entry, seen));
  if (state.kind !== 'ready' || expected === 0 || readinessByRules(context.rules, seen) !== undefined)
    return current;
  const { ready, problem, message } = countPods(expected, await ownedPods(seen, context, signal));
  const mayBeOnDemand = problem === undefined && defined === 0;
  if (ready > 0 || (mayBeOnDemand && context.age >= graceOf(context.world.plan))) return current;
  return { key, state: { kind: 'progressing', message }, awaited: { seen, isSettled: () => false } };
}

/** Records which objects the step still waits for. @throws KubeError */
async function conclude(
  own: readonly ObjectState[],
  context: RestoreContext,
  signal: AbortSignal,
): Promise<Progress> {
  const evidence = await verifyPvcs(own.map(({ key }) => key).filter(isPvcKey), context, signal);
  const verified = own.map((state) => withVolumeData(state, evidence.get(state.key)));
  const states = await Promise.all(verified.map((state) => withPods(state, context, signal)));
  const unready = states.filter(({ state }) => state.kind !== 'ready');
  stepState(context.cache, context.step).unready = states
    .filter(({ state, remark }) => state.kind !== 'ready' || remark !== undefined)
    .map(({ key }) => key);
  if (unready.length === 0) {
    const remarks = states.flatMap(({ key, remark }) => (remark === undefined ? [] : [`${key} ${remark}`]));
    const notes = states.flatMap(({ key, remark, needsAttention }) =>
      needsAttention ? [`${key} ${remark}`] : [],
    );
    const message = remarks.length === 0 ? 'ready' : joinMessages(remarks);
    return { kind: 'done', message, ...(notes.length > 0 && { notes }) };
  }
  const permanent = unready.filter(({ state }) => state.kind === 'failed');
  const watched = unready.map(({ awaited }) => awaited);
  if (permanent.length === 0) await watchUnready(watched, context, signal);
  const shown = await Promise.all(
    (permanent.length > 0 ? permanent : unready).map(async ({ key, state, awaited }) => {
      const details =
        awaited && state.kind === 'progressing' ? await attendToWorkload(awaited.seen, context, signal) : [];
      return [`${key}: ${state.kind === 'ready' ? '' : state.message}`, ...details].join('; ');
    }),
  );
  return { kind: permanent.length > 0 ? 'failed' : 'waiting', message: joinMessages(shown) };
}
