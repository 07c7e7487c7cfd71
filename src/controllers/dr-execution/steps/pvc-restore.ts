/**
 * The steps that restore the data of existing PVCs. A copy beside the original ends after `fill`. Files need only `put-back`.
 *
 *   prepare ─► fill/<PVC> … ─► stop ─► swap ─► start (always runs, and rolls back an incomplete swap) ─► recapture
 */

import { textAt } from '../../../api/fields.ts';
import { controllerOf, type KubeObject, objectKey, parseRefKey } from '../../../api/object.ts';
import { COPY_LABEL } from '../../../api/ownership.ts';
import { counted, firstFew } from '../../../domain/base/first-few.ts';
import { CLUSTER_LABEL } from '../../../domain/data/cloudnative-pg/cluster.ts';
import { handOverWarnings } from '../../../domain/data/mover/fill-journal.ts';
import { notEnabledIn } from '../../../domain/data/mover/settings.ts';
import { memberCopies } from '../../../domain/data/startup/members.ts';
import { isPlaceholder } from '../../../domain/data/startup/placeholder.ts';
import { drTestId, drTestIdentity } from '../../../domain/data/transforms/test-namespaces.ts';
import { podsUsingPvc } from '../../../domain/data/volumes/pvc-users.ts';
import { holdsBackPods } from '../../../domain/data/workloads/joint-start.ts';
import { belongsTo } from '../../../domain/executions/fencing/pod-membership.ts';
import { describeLacking } from '../../../domain/executions/protection/permissions.ts';
import { mayUndo, whyNotPutBack } from '../../../domain/executions/put-back.ts';
import { excludedPathWarnings, restoredPvcKeys } from '../../../domain/executions/pvc-restore.ts';
import { MOVER_NAMESPACE } from '../../../domain/objects/own-names.ts';
import { onlySnapshots } from '../../../domain/objects/point-format/copy-records.ts';
import { conditionOf } from '../../../domain/objects/status.ts';
import { stepTimeoutOf } from '../../../domain/records/journal/pacing.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { hasBegun, hasSucceeded } from '../../../domain/records/journal/rollback.ts';
import { subjectOf } from '../../../domain/records/journal/step-kinds.ts';
import type { FenceTarget } from '../../../recovery/fencing/fence.ts';
import { mayFence } from '../../../recovery/fencing/rbac.ts';
import { hasHold, holdPvcs, memberOf, podsOf, stoppedSide } from '../../../recovery/pvc-restore/hold.ts';
import {
  createRestoreRecord,
  type RestoreRecord,
  readRestoreRecord,
  recordName,
  updateRestoreRecord,
} from '../../../recovery/pvc-restore/record.ts';
import {
  bindPvc,
  reclaimPoliciesOf,
  releasePvcs,
  stagingOf,
  unbound,
} from '../../../recovery/pvc-restore/swap.ts';
import { describeDamagedRecord } from '../../../recovery/pvc-restore/unsettled.ts';
import { needsFinishing, releaseMembers } from '../../../recovery/startup/after-start.ts';
import { holdClients } from '../../../recovery/startup/hold-clients.ts';
import { keepPrimaries } from '../../../recovery/startup/keep-primaries.ts';
import { resetElection } from '../../../recovery/startup/reset-election.ts';
import { startMembersTogether } from '../../../replication/restore/joint-start.ts';
import type { HandOverState, PutBackRequest } from '../../../replication/volume-requests.ts';
import { replacedInstances, replacedVolume } from '../../../replication/volumes/kept-volumes.ts';
import { hasVolume, REPOSITORY_ANNOTATION, volumeNameOf } from '../../../replication/volumes/kinds.ts';
import { settingsIn } from '../../../replication/volumes/mover/access.ts';
import { removeStaging } from '../../../replication/volumes/mover/cleanup.ts';
import { boundTo } from '../../../replication/volumes/place/pre-bind.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { listIn, listOf, patchOne } from '../../../system/kube/requests.ts';
import {
  EXECUTIONS,
  PERSISTENT_VOLUMES,
  PODS,
  PVCS,
  STATEFUL_SETS,
} from '../../../system/kube/resource-types.ts';
import { executionView } from '../../executions.ts';
import { inRegion, type RestoreContext } from './in-region.ts';
import { checkSwap } from './restore-preflight.ts';
import { finishAll, prepareAll, startContext, warnUnfinished, withUnfinished } from './startup.ts';
import type { StepActions, StepContext } from './step.ts';
import { explainWait } from './unready-workload.ts';

const NO_LONGER_ALLOWED = 'the access rules or the store no longer allow restoring this PVC';

const idOf = ({ world }: StepContext): string => drTestId(world.execution.object.metadata.uid ?? '');
const failed = (message: string): Observation => ({ kind: 'failed', message });
const waiting = (message: string): Observation => ({ kind: 'waiting', message });

const placeIn = (cluster: Cluster, { world: { execution } }: StepContext): FenceTarget => ({
  cluster,
  scenario: { namespace: execution.namespace, name: execution.spec.scenario },
});

/** @returns the PVCs as they are now, or why one cannot be replaced. @throws KubeError */
async function livePvcs(
  { world }: StepContext,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<KubeObject[] | string> {
  const pvcs: KubeObject[] = [];
  const flag = world.execution.spec.path === undefined ? '--in-place' : '--path';
  for (const ref of restoredPvcKeys(world.steps).flatMap((key) => parseRefKey(key) ?? [])) {
    const pvc = await cluster.get(PVCS, ref, signal);
    if (pvc === undefined)
      return `PVC ${keyText(ref)} does not exist in ${cluster.name}: restore it without ${flag}`;
    if (textAt(pvc, 'status', 'phase') !== 'Bound' || pvc.metadata.deletionTimestamp !== undefined)
      return `PVC ${keyText(ref)} has no volume or is being deleted: once it is deleted, restore it without ${flag}`;
    pvcs.push(pvc);
  }
  return pvcs;
}

/** @throws KubeError */
export async function preparePvcRestore(context: RestoreContext, signal: AbortSignal): Promise<Observation> {
  const { target, world, deps } = context;
  const { namespace, name, spec, object } = world.execution;
  const unable =
    (await settingsIn(target, signal)) === undefined
      ? notEnabledIn(target.name)
      : (await mayFence(target, signal))
        ? undefined
        : describeLacking(target.name, ['bothWays']);
  const pvcs = unable ?? (spec.inPlace === true ? await livePvcs(context, target, signal) : []);
  if (typeof pvcs === 'string') return failed(pvcs);
  const request = spec.path === undefined ? undefined : await putBackRequest(context, signal);
  if (typeof request === 'string') return failed(request);
  const checked = await checkSwap(pvcs, target, context, signal);
  if (checked.kind !== 'done') return checked;
  const [place, id] = [placeIn(target, context), idOf(context)];
  const owner = { namespace, name, uid: object.metadata.uid ?? '', objective: deps.objectiveUid };
  const copies = memberCopies(context.point.manifest.volumes)
    .filter(({ claim }) => pvcs.some((pvc) => objectKey(pvc) === claim))
    .map((copy) => ({ ...copy, isLive: copy.isLive && spec.undo === undefined }));
  const isInstance = ({ metadata }: KubeObject): boolean => metadata.labels?.[CLUSTER_LABEL] !== undefined;
  const instances = (
    spec.undo === undefined
      ? pvcs.flatMap((pvc) => context.point.object(objectKey(pvc)) ?? []).filter(isInstance)
      : await replacedInstances(place, pvcs.filter(isInstance), spec.undo, signal)
  ).map(unbound);
  const record = { id, execution: name, scenario: place.scenario, pvcs, instances, members: [], copies };
  await createRestoreRecord(target, { ...record, state: 'Filling' }, owner, signal);
  return (await readRestoreRecord(place, signal))?.id === id
    ? { ...checked, message: `the restore is recorded in ${target.name}` }
    : waiting(
        `waiting for the cleanup of an earlier restore, which ConfigMap ${MOVER_NAMESPACE}/${recordName(place.scenario)} records`,
      );
}

type Work = (
  place: FenceTarget,
  record: RestoreRecord,
  context: StepContext,
  signal: AbortSignal,
) => Promise<Observation>;

/** Only `fill` needs the store, so an outage of it cannot keep the Pods down. */
const recordedStep = (work: Work): StepActions => ({
  act: async (context, signal) => {
    const { step, world, deps } = context;
    // The region's cleanup removes what was filled.
    if (step.kind === 'Start' && !hasBegun(world.steps, 'Stop'))
      return { kind: 'done', message: 'no Pod was stopped' };
    const access = deps.clusters.region(world.plan.recoveryRegion);
    if (access.kind === 'unavailable') return { kind: 'blocked', message: access.message };
    const place = placeIn(access.cluster, context);
    const record = await readRestoreRecord(place, signal);
    if (record?.id === idOf(context)) return work(place, record, context, signal);
    return failed(describeDamagedRecord(place));
  },
});

export const fill = recordedStep(async (place, record, context, signal) => {
  const key = subjectOf(context.step);
  const { undo, copyTo = '' } = context.world.execution.spec;
  const pvc = record.pvcs.find((one) => objectKey(one) === key);
  if (pvc === undefined)
    return inRegion(context, signal, (restoring) => copyPvc(copyTo, record, restoring, signal));
  if (undo !== undefined) {
    const kept = await replacedVolume(place, pvc, undo, signal);
    return kept === undefined
      ? failed(
          `${place.cluster.name} has no volume that ${undo} replaced: it was undone already, has expired, or is in another region. Restore a recovery point instead`,
        )
      : {
          kind: 'done',
          message: `PersistentVolume ${kept.metadata.name} is retained`,
          token: kept.metadata.name,
        };
  }
  return inRegion(context, signal, async (restoring) => {
    const replaces = textAt(pvc, 'spec', 'volumeName');
    const state = await fillVolume({ claim: unbound(pvc), replaces }, restoring, signal);
    if (state.kind !== 'reserved') return state;
    const { name, annotations } = state.volume.metadata;
    const notes = [...handOverWarnings(annotations), ...excludedFrom(restoring)];
    return { kind: 'done', message: `PersistentVolume ${name} is filled`, token: name, notes };
  });
});

function excludedFrom({ step, point }: RestoreContext): readonly string[] {
  const volume = point.manifest.volumes?.find(({ claim }) => claim === subjectOf(step));
  return excludedPathWarnings(subjectOf(step), volume?.restic?.excludedPaths);
}

/** No Pod is started on a copy beside the original, so nothing prepares it. */
const peerWarnings = ({ step, point }: RestoreContext): readonly string[] =>
  memberCopies(point.manifest.volumes)
    .filter(
      ({ claim, cluster }, _, all) =>
        claim === subjectOf(step) &&
        cluster !== undefined &&
        all.some((other) => other.claim !== claim && other.cluster === cluster),
    )
    .map(
      ({ profile }) =>
        `the copy has the identity of a ${profile} member, so a server on it could join production. Start one only under a NetworkPolicy that denies all traffic`,
    );

async function fillVolume(
  request: { readonly claim: KubeObject; readonly replaces?: string | undefined },
  context: RestoreContext,
  signal: AbortSignal,
): Promise<Observation | Extract<HandOverState, { kind: 'reserved' }>> {
  const { step, mover, point, target, options } = context;
  const restic = point.manifest.volumes?.find((volume) => volume.claim === subjectOf(step))?.restic;
  const filling = restic && { ...request, point, restic, region: target, volumes: options.volumes };
  const state = filling && (await mover.fillVolume?.(filling, drTestIdentity(idOf(context)), signal));
  if (state === undefined) return failed(NO_LONGER_ALLOWED);
  return state.kind === 'failed' && state.isDamaged !== true
    ? { kind: 'blocked', message: state.message }
    : state;
}

async function copyPvc(
  name: string,
  record: RestoreRecord,
  context: RestoreContext,
  signal: AbortSignal,
): Promise<Observation> {
  const { step, point, target } = context;
  const original = point.object(subjectOf(step));
  if (original === undefined) return failed(NO_LONGER_ALLOWED);
  const { namespace = '' } = original.metadata;
  // With the original's labels or owners, a deployer or an operator would prune or use the copy.
  const metadata = { namespace, name, labels: { [COPY_LABEL]: record.id } };
  const live = await target.get(PVCS, metadata, signal);
  if (live !== undefined && live.metadata.labels?.[COPY_LABEL] !== record.id)
    return failed(`PVC ${keyText(metadata)} already exists: choose another name`);
  if (textAt(live, 'status', 'phase') === 'Bound') {
    await removeStaging(target, stagingOf(record), signal);
    const notes = [...excludedFrom(context), ...peerWarnings(context)];
    return { kind: 'done', message: `PVC ${keyText(metadata)} has the data`, notes };
  }
  if (live === undefined) {
    const copy = { ...unbound(original), metadata };
    // A user may mount the copy instead of the original, or both in one Pod.
    const replaces = textAt(await target.get(PVCS, original.metadata, signal), 'spec', 'volumeName');
    const state = await fillVolume({ claim: copy, replaces }, context, signal);
    if (state.kind !== 'reserved') return state;
    // If the copy is protected later, it gets a repository of its own.
    const patch = { metadata: { annotations: { [REPOSITORY_ANNOTATION]: null } } };
    await patchOne(target, state.volume, patch, signal);
    await target.create(boundTo(copy, state.volume), signal);
  }
  return waiting(`waiting for PVC ${keyText(metadata)} to be bound`);
}

export const putBack = recordedStep((_place, { id }, context, signal) =>
  inRegion(context, signal, async (restoring) => {
    const request = await putBackRequest(restoring, signal);
    if (typeof request === 'string') return failed(request);
    return (
      (await restoring.mover.putBack?.(request, drTestIdentity(id), signal)) ?? failed(NO_LONGER_ALLOWED)
    );
  }),
);

/** @returns why the files must not be put back now. @throws KubeError */
async function putBackRequest(
  context: RestoreContext,
  signal: AbortSignal,
): Promise<PutBackRequest | string> {
  const { world, point, target: region, deps } = context;
  const { namespace, spec } = world.execution;
  const { path = '/', undo } = spec;
  const { databases, volumes } = world.acceptedSpec.replication;
  const pvcs = await livePvcs(context, region, signal);
  if (typeof pvcs === 'string') return pvcs;
  const [claim] = pvcs.filter((pvc) => point.object(objectKey(pvc)) !== undefined);
  const copy = claim && point.manifest.volumes?.find((volume) => volume.claim === objectKey(claim));
  if (claim === undefined || copy?.restic === undefined) return NO_LONGER_ALLOWED;
  const pods = await listOf(region, PODS, { namespace: claim.metadata.namespace ?? '' }, signal);
  const found = { claim, users: podsUsingPvc(claim.metadata.name, pods), point: point.manifest.name };
  const scenario = `${spec.scenario} -n ${namespace}`;
  const problem = whyNotPutBack({ ...found, path, copy, databases, scenario });
  if (problem !== undefined) return problem;
  const { restic } = copy;
  const request = { ...found, region, volumes, restic, scenario: context.identity };
  const operation = { id: idOf(context), path };
  if (undo === undefined) return { ...request, operation: { ...operation, source: onlySnapshots(restic) } };
  const object = await deps.objective.get(EXECUTIONS, { namespace, name: undo }, signal);
  const [earlier] = object === undefined ? [] : executionView(object);
  if (earlier === undefined || !mayUndo(spec, objectKey(claim), earlier))
    return `spec.undo must name a DRExecution of ${spec.scenario} that has put ${path} back into this PVC`;
  const source = { undo: drTestId(object?.metadata.uid ?? '') };
  return { ...request, operation: { ...operation, source } };
}

export const stop = recordedStep(async (place, record, context, signal) => {
  // Filling can take hours, in which the PVCs may have been edited.
  const pvcs = await livePvcs(context, place.cluster, signal);
  if (typeof pvcs === 'string') return failed(pvcs);
  if (!(await hasHold(place, signal))) {
    const checked = await checkSwap(pvcs, place.cluster, context, signal);
    if (checked.kind !== 'done') return checked;
  }
  const held = await holdPvcs({ ...place, stepTimeout: stepTimeoutOf(context.world.plan) }, record, signal);
  if (held !== undefined) return waiting(held);
  const isUndo = context.world.execution.spec.undo !== undefined;
  const reclaimPolicies = await reclaimPoliciesOf(place, pvcs, isUndo, signal);
  await updateRestoreRecord(place, record, { state: 'Stopped', pvcs, reclaimPolicies }, signal);
  return {
    kind: 'done',
    message: `stopped ${firstFew(record.members, 5) || 'nothing, because no Pod uses the PVCs'}`,
  };
});

export const swap = recordedStep(async (place, record, { world }, signal) => {
  const result = {
    kind: 'done',
    message: 'the replaced volumes are kept until you release them',
  } as const;
  if (record.state !== 'Stopped') return result;
  const held = await holdPvcs(place, record, signal);
  if (held !== undefined) return waiting(held);
  const open: string[] = [];
  for (const pvc of record.pvcs) {
    const name = world.steps.find(
      (step) => step.kind === 'Fill' && subjectOf(step) === objectKey(pvc),
    )?.token;
    const volume =
      name === undefined ? undefined : await place.cluster.get(PERSISTENT_VOLUMES, { name }, signal);
    if (volume === undefined || volume.metadata.deletionTimestamp !== undefined)
      return failed(`PersistentVolume ${name} was deleted: restore again`);
    const awaited = await bindPvc(place, record, pvc, volume, signal);
    if (awaited !== undefined) open.push(awaited);
  }
  return open.length === 0 ? result : waiting(firstFew(open, 3, '; '));
});

export const start = recordedStep(async (place, found, context, signal) => {
  const { world, deps, age } = context;
  const { cluster } = place;
  // The journal decides, so that a cancelled swap is rolled back even if it was complete.
  const isSwapped = found.state === 'Stopped' && hasSucceeded(world.steps, 'Swap');
  const record = isSwapped ? await updateRestoreRecord(place, found, { state: 'Settled' }, signal) : found;
  const side = stoppedSide(record, cluster);
  const sets = (await listIn(cluster, STATEFUL_SETS, side, signal)).filter(belongsTo(side));
  const isCancelled = world.execution.spec.control?.cancelled === true;
  const copies = (record.copies ?? []).map((copy) => ({
    ...copy,
    isLive: copy.isLive && hasSucceeded(world.steps, 'Swap'),
  }));
  const startup = startContext(context, cluster, copies);
  const releasing = await releasePvcs(place, record, deps.clock.now(), signal, async () => {
    // Not even requests that keep failing may keep the Pods down.
    if (age >= startup.stepTimeout * 0.75) return undefined;
    const isRestored = (pvc: KubeObject): boolean =>
      record.pvcs.some((old) => objectKey(old) === objectKey(pvc) && volumeNameOf(old) !== volumeNameOf(pvc));
    for (const set of sets) await resetElection(set, isRestored, cluster, signal);
    const isOverdue = age >= startup.stepTimeout / 2;
    const restored = hasSucceeded(world.steps, 'Swap') ? record.instances : [];
    await keepPrimaries({ stopped: record.pvcs, restored }, { ...startup, isOverdue }, signal);
    for (const set of sets) await holdClients(set, startup, signal);
    return (await prepareAll(sets, { ...startup, isRestored, isOverdue }, signal))?.message;
  });
  if (releasing !== undefined) return waiting(releasing);
  const joint = { hasData: hasVolume, spec: world.acceptedSpec };
  for (const set of sets)
    await startMembersTogether(set, { ...joint, now: deps.clock.now() }, cluster, signal);
  const pods = (await podsOf(cluster, record, signal)).filter(
    (pod) => controllerOf(pod)?.kind !== 'Job' && !isPlaceholder(pod),
  );
  const workloads = [...sets, ...pods.filter((pod) => controllerOf(pod)?.kind !== 'StatefulSet')];
  const { unfinished, givenUp } = await finishAll(workloads, startup, signal);
  // A cancelled restore still brings a cluster back together, but does not wait for an administrator.
  const manual = unfinished.find(({ isManual }) => isManual);
  const isAttended =
    manual === undefined &&
    age < startup.stepTimeout / 2 &&
    workloads.some((one) => needsFinishing(one, startup));
  if (isCancelled && !isAttended && !sets.some(holdsBackPods)) {
    for (const set of sets) await releaseMembers(set, startup, signal);
    warnUnfinished([...givenUp, ...unfinished.map(({ message }) => message)], startup);
    return {
      kind: 'done',
      message: `the Pods can start again${manual === undefined ? '' : `; ${manual.message}`}`,
    };
  }
  const unready = pods.filter((pod) => conditionOf(pod, 'Ready')?.status !== 'True');
  const details = unready[0] === undefined ? [] : await explainWait(unready[0], cluster, context, signal);
  const message =
    unready.length > 0
      ? [`waiting for ${firstFew(unready.map(objectKey), 3)} to be ready`, ...details].join('; ')
      : missingPods(record, pods, sets);
  const readiness =
    message === undefined
      ? ({ kind: 'done', message: `${counted(pods.length, 'Pod')} ready` } as const)
      : ({ kind: 'waiting', message } as const);
  const progress = withUnfinished(readiness, unfinished, context, startup);
  if (progress.kind === 'done' && (isCancelled || !hasSucceeded(world.steps, 'Swap')))
    warnUnfinished(givenUp, startup);
  return progress;
});

function missingPods(
  record: RestoreRecord,
  pods: readonly KubeObject[],
  sets: readonly KubeObject[],
): string | undefined {
  // A rollout may have replaced a ReplicaSet, so the controllers are only counted.
  const expected = new Set(
    record.members
      .filter((member) => !/^(Job|Pod)\//.test(member))
      .map((member) => member.replace(/^(ReplicaSet\/.*)-[^-]+$/, '$1')),
  );
  return new Set(pods.map(memberOf)).size < expected.size || sets.some(holdsBackPods)
    ? `waiting for ${firstFew(record.members, 3)} to create Pods`
    : undefined;
}
