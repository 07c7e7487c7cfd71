/** Carries out the plan of a refill. An old volume stays until its PVC is bound to a complete successor. */

import { arrayAt, fieldsAt, textAt } from '../../api/fields.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import { SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import { elapsed, fromRfc3339, minutes } from '../../domain/base/time.ts';
import { SUPPLY_ANNOTATION } from '../../domain/data/mover/fill-journal.ts';
import { claimRef } from '../../domain/data/mover/staging-state.ts';
import {
  claimsOfPod,
  isUnused,
  nodeOf,
  pvcIn,
  type Scene,
  supplyOf,
  volumeIn,
} from '../../domain/data/startup/misplaced.ts';
import { DATA_ANNOTATION } from '../../domain/data/volumes/pvc-data-state.ts';
import { snapshotTimeoutOf } from '../../domain/data/volumes/snapshots.ts';
import { namesPvc } from '../../domain/data/volumes/surviving-volume.ts';
import { mayDelete } from '../../domain/executions/deletion/may-delete.ts';
import type { FillRequest } from '../../replication/engine.ts';
import { deleteRetained, retirePvc } from '../../replication/volumes/kept-volumes.ts';
import { boundTo } from '../../replication/volumes/place/pre-bind.ts';
import { listOf, patchOne, removeOne } from '../../system/kube/requests.ts';
import { PERSISTENT_VOLUMES, PVCS } from '../../system/kube/resource-types.ts';
import {
  PLAN_KEY,
  type Plan,
  planOf,
  type RefillContext,
  type RefillState,
  readScene,
  savePlan,
} from './plan.ts';
import { removeProbe, renewProofs } from './survey.ts';

/** While a reserved volume has this label, the chart's admission policy denies any other PVC of that name. */
const SUCCESSOR_LABEL = 'antipode.dev/successor';
/** After these, a refill no longer extends the step's timeout, which then ends it. */
const MAX_FAILURES = 3;

/** Does the next step of the namespace's refill. @returns undefined if it has none. @throws KubeError, StoreError */
export async function continueRefill(
  context: RefillContext,
  signal: AbortSignal,
): Promise<RefillState | undefined> {
  const { region, scenario, namespace } = context;
  const labelSelector = `${PLAN_KEY}=${scenarioLabel(scenario)}`;
  const anchors = await listOf(region, PERSISTENT_VOLUMES, { labelSelector }, signal);
  const anchor = anchors.find((volume) => claimRef(volume, 'namespace') === namespace);
  if (anchor === undefined) return undefined;
  const plan = planOf(anchor);
  if (plan !== undefined && plan.place === undefined) await removeProbe(plan.probe, context, signal);
  const state = plan?.place && (await advance(plan, plan.place.node, context, signal));
  if (state === undefined || state.kind === 'failed') await savePlan(anchor, undefined, context, signal);
  return state;
}

async function advance(
  plan: Plan,
  node: string,
  context: RefillContext,
  signal: AbortSignal,
): Promise<RefillState | undefined> {
  const { region, scenario, memory } = context;
  const scene = await readScene(context, signal);
  const names = plan.pvcs.map(({ metadata }) => metadata.name).join(', ');
  const subject = `Pod ${plan.pod} cannot be scheduled with its volumes, so PVC ${names} moves to node ${node}`;
  const unswapped = (pvc: KubeObject): KubeObject | undefined => {
    const live = pvcIn(scene, pvc.metadata.name);
    return live?.metadata.uid === pvc.metadata.uid && !live?.metadata.deletionTimestamp ? live : undefined;
  };
  const waiting = plan.pvcs.flatMap((pvc) => unswapped(pvc) ?? []);
  const swapped = plan.pvcs.filter((pvc) => unswapped(pvc) === undefined);
  const open: RefillState[] = [];
  for (const pvc of swapped)
    open.push(...[(await finishSwap(pvc, plan, scene, context, signal)) ?? []].flat());
  // A failure ends the plan, so the other PVCs are recreated first.
  const unfinished = open.filter(({ kind }) => kind !== 'failed');
  if (unfinished.length > 0) return describe(subject, unfinished);
  if (open.length > 0) {
    await discard(plan.pvcs, plan, context, signal);
    return describe(subject, open);
  }
  await renewProofs(scene, context, signal);
  // A Pod that has got a node after all ends the refill.
  const states: RefillState[] = [];
  const isWanted = waiting.every((pvc) => isUnused(pvc, scene));
  for (const pvc of isWanted ? waiting : [])
    if (successorIn(scene, pvc) === undefined) states.push(await fill(pvc, plan, scene, context, signal));
  if (isWanted && waiting.length > 0 && !memory.avoided.has(node)) {
    if (states.length > 0) return describe(subject, states);
    for (const pvc of waiting)
      await retirePvc({ cluster: region, scenario }, pvc, signal, context.execution.name);
    return { kind: 'swapping', message: `${subject}: deleting the old PVC`, isProgressing: true };
  }
  await discard(waiting, plan, context, signal);
  for (const { metadata } of swapped)
    context.warn(
      `Pod ${context.namespace}/${plan.pod} could not be scheduled with the volume of PVC ${metadata.name}, so another was filled from the bucket on node ${node}. The download delayed the recovery`,
    );
  for (const pvc of swapped) await releaseOld(pvc, scene, context, signal);
  return undefined;
}

function describe(subject: string, states: readonly RefillState[]): RefillState {
  const state = states.find(({ isProgressing }) => isProgressing) ?? states[0];
  return { kind: 'filling', ...state, message: `${subject}: ${state?.message}` };
}

async function discard(
  pvcs: readonly KubeObject[],
  plan: Plan,
  context: RefillContext,
  signal: AbortSignal,
): Promise<void> {
  for (const request of pvcs.flatMap((pvc) => requestFor(pvc, plan, context) ?? []))
    await context.mover.discardVolume?.(request, context.scenario, signal);
}

const successorIn = ({ volumes }: Scene, pvc: KubeObject): KubeObject | undefined =>
  volumes.find(
    (volume) =>
      volume.metadata.labels?.[SUCCESSOR_LABEL] !== undefined &&
      namesPvc(volume, pvc) &&
      claimRef(volume, 'uid') === undefined,
  );

function requestFor(
  pvc: KubeObject,
  { place }: Plan,
  { region, point, volumes }: RefillContext,
): FillRequest | undefined {
  const restic = point.manifest.volumes?.find(({ claim }) => claim === objectKey(pvc))?.restic;
  return restic && { region, point, volumes, claim: pvc, restic, place };
}

async function fill(
  pvc: KubeObject,
  plan: Plan,
  scene: Scene,
  context: RefillContext,
  signal: AbortSignal,
): Promise<RefillState> {
  const { region, mover, scenario, memory } = context;
  const request = requestFor(pvc, plan, context);
  const state = request && (await mover.fillVolume?.(request, scenario, signal));
  if (state === undefined) return { kind: 'filling', message: 'the bucket has no copy of it' };
  if (state.kind === 'reserved') {
    memory.failures = 0;
    const moves = (supplyOf(volumeIn(scene, pvc))?.moves ?? 0) + 1;
    const annotations = { [SUPPLY_ANNOTATION]: JSON.stringify({ execution: scene.execution, moves }) };
    const labels = { [SUCCESSOR_LABEL]: 'true' };
    await patchOne(region, state.volume, { metadata: { labels, annotations } }, signal);
    return { kind: 'filling', message: 'its new volume is filled', isProgressing: true };
  }
  const pod =
    state.kind === 'waiting' && nodeOf(state.awaitedPod) === undefined ? state.awaitedPod : undefined;
  const waited = elapsed(fromRfc3339(pod?.metadata.creationTimestamp ?? '') ?? scene.now, scene.now);
  // The node's storage is full, or the node is gone.
  const isUnfit = waited > Math.min(minutes(3), 0.75 * snapshotTimeoutOf(context.volumes));
  if (isUnfit && plan.place !== undefined) memory.avoided.add(plan.place.node);
  if (isUnfit || state.kind === 'failed') memory.failures += 1;
  const isLimited = state.kind === 'waiting' && (state.isProgressing ?? state.awaitedPod !== undefined);
  return {
    kind: 'filling',
    message: state.message,
    isProgressing: isLimited && memory.failures < MAX_FAILURES,
  };
}

/** The volume controller and the scheduler write these. The data annotation is written when the data is verified. */
const isOfBinding = (key: string): boolean =>
  /^(pv|volume)\.kubernetes\.io\/|\/storage-provisioner$/.test(key) || key === DATA_ANNOTATION;

/** @param pvc as it was before its deletion. @returns undefined once it is bound to its successor */
async function finishSwap(
  pvc: KubeObject,
  plan: Plan,
  scene: Scene,
  context: RefillContext,
  signal: AbortSignal,
): Promise<RefillState | undefined> {
  const { region, restorer, point, namespace } = context;
  const { name, uid, labels = {}, ownerReferences = [], annotations: all = {} } = pvc.metadata;
  const annotations = Object.fromEntries(Object.entries(all).filter(([key]) => !isOfBinding(key)));
  const [live, old] = [pvcIn(scene, name), textAt(pvc, 'spec', 'volumeName')];
  const swapping = (message: string): RefillState => ({ kind: 'swapping', message });
  if (live === undefined) {
    const volume = successorIn(scene, pvc);
    if (volume === undefined) return fill(pvc, plan, scene, context, signal);
    const metadata = { namespace, name, labels, annotations, ownerReferences };
    const successor = boundTo({ apiVersion: 'v1', kind: pvc.kind, metadata, spec: pvc['spec'] }, volume);
    await region.create(successor, signal);
    return swapping('recreating the PVC');
  }
  if (live.metadata.uid === uid) {
    // A Pod can get a node between the last check and the deletion. A kubelet does not mount a terminating PVC.
    const users = scene.pods.filter((pod) => nodeOf(pod) !== undefined && claimsOfPod(pod).includes(name));
    if (users.some(hasStarted))
      return {
        kind: 'failed',
        message: `a Pod started on PersistentVolume ${old} while its PVC was deleted. That volume is retained: stop the Pod, and bind a new PVC ${name} to it`,
      };
    for (const pod of users) await removeOne(region, pod, signal);
    return swapping(
      `waiting for the deletion of the old PVC, which has the finalizers ${live.metadata.finalizers?.join(', ')}`,
    );
  }
  if (textAt(live, 'status', 'phase') === 'Pending') return swapping('waiting for the PVC to be bound');
  const proof = (await restorer.verifyVolumes(point, [objectKey(pvc)], region, signal)).get(objectKey(pvc));
  if (proof?.kind === 'pending') return swapping(proof.message);
  if (proof?.kind === 'refuted' && plan.execution === scene.execution)
    return { kind: 'failed', message: proof.message };
  // Without the chart's policy, another controller may have created it. The reservation has bound it all the same.
  if (proof?.kind === 'proven' && live.metadata.labels?.[SCENARIO_LABEL] === undefined)
    await region.mergePatch(PVCS, live.metadata, { metadata: { labels, annotations } }, signal);
  return undefined;
}

const hasStarted = (pod: KubeObject): boolean =>
  [...arrayAt(pod, 'status', 'initContainerStatuses'), ...arrayAt(pod, 'status', 'containerStatuses')].some(
    (status) =>
      (fieldsAt(status, 'state', 'running') ??
        fieldsAt(status, 'state', 'terminated') ??
        fieldsAt(status, 'lastState', 'terminated')) !== undefined,
  );

/** The old volume is deleted only if its PVC has the successor, and no Pod can have used it. */
async function releaseOld(
  pvc: KubeObject,
  scene: Scene,
  { region }: RefillContext,
  signal: AbortSignal,
): Promise<void> {
  const [old, current] = [volumeIn(scene, pvc), volumeIn(scene, pvcIn(scene, pvc.metadata.name))];
  if (current === undefined || supplyOf(current)?.execution !== scene.execution) return;
  const labels = { [SUCCESSOR_LABEL]: null };
  await region.mergePatch(PERSISTENT_VOLUMES, current.metadata, { metadata: { labels } }, signal);
  if (old === undefined || supplyOf(old)?.execution !== scene.execution) return;
  if (claimRef(old, 'uid') === pvc.metadata.uid)
    await deleteRetained(mayDelete(old, { kind: 'Scratch' }), region, signal);
}
