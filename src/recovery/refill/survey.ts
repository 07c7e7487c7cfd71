/** Looks for a Pod that only its volumes keep from being scheduled, and plans their refill. */
import { arrayAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { scenarioLabel } from '../../api/ownership.ts';
import { between, type Millis, millis, minutes, seconds, toRfc3339 } from '../../domain/base/time.ts';
import { SUPPLY_ANNOTATION } from '../../domain/data/mover/fill-journal.ts';
import {
  ageOfProof,
  awaitsNewNode,
  claimsOfPod,
  type Group,
  groupOf,
  isUnschedulable,
  isUnused,
  nodeOf,
  RENEW_PROOF_AFTER,
  type Scene,
  supplyOf,
  unfitNodes,
  volumeIn,
} from '../../domain/data/startup/misplaced.ts';
import { besideMovers, probePod } from '../../domain/data/startup/probe.ts';
import { nodesReaching } from '../../domain/data/volumes/scheduling.ts';
import { MOVER_NAMESPACE } from '../../domain/objects/own-names.ts';
import { CSI_NODE } from '../../replication/volumes/kinds.ts';
import { settingsIn } from '../../replication/volumes/mover/access.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { listOf, patchOne, unlessForbidden } from '../../system/kube/requests.ts';
import { NODES, PODS, PVCS, STORAGE_CLASSES } from '../../system/kube/resource-types.ts';
import { isRejection } from '../../system/request-outcome.ts';
import { type RefillContext, type RefillState, readScene, savePlan } from './plan.ts';

/** An autoscaler reacts within this time, and Pods that are being replaced make room. */
const PATIENCE = seconds(15);
const PROBE_INTERVAL = seconds(30);
const UNDECLARED_NODE_START = minutes(4);

/** @throws KubeError */
export async function survey(context: RefillContext, signal: AbortSignal): Promise<RefillState> {
  const { region, namespace, memory, clock } = context;
  const now = clock.tick();
  const memoryOf = (pod: KubeObject) =>
    memory.pods.getOrInsertComputed(claimsOfPod(pod).join(), () => ({ since: now }));
  const stuckIn = (pods: readonly KubeObject[]) =>
    pods
      .filter((pod) => isUnschedulable(pod) && claimsOfPod(pod).length > 0)
      .filter((pod) => between(memoryOf(pod).since, now) >= PATIENCE)
      .toSorted((a, b) => (memoryOf(a).probedAt ?? 0) - (memoryOf(b).probedAt ?? 0));
  const isAnyStuck = stuckIn(await listOf(region, PODS, { namespace }, signal)).length > 0;
  if (!isAnyStuck && between(memory.renewedAt, now) < RENEW_PROOF_AFTER) return { kind: 'idle' };
  const scene = await readScene(context, signal);
  await renewProofs(scene, context, signal);
  const classes = await listOf(region, STORAGE_CLASSES, {}, signal);
  const declared = await context.nodeStartTime(signal);
  let state: RefillState = { kind: 'idle' };
  for (const pod of stuckIn(scene.pods)) {
    const [group, seen] = [groupOf(pod, scene, classes), memoryOf(pod)];
    if (group === undefined) continue;
    const nodeStart = declared ?? (awaitsNewNode(pod, scene) ? UNDECLARED_NODE_START : undefined);
    if (nodeStart !== undefined && between(seen.since, now) < nodeStart + minutes(1)) {
      state = { kind: 'idle', message: `Pod ${pod.metadata.name} may get a new node`, isProgressing: true };
    } else if (seen.probedAt === undefined || between(seen.probedAt, now) >= PROBE_INTERVAL) {
      seen.probedAt = now;
      // A probe that stays for a while makes an autoscaler add a node, which a later probe gets.
      const linger = seconds(declared === undefined ? 0 : 15);
      const result = await planRefill({ group, scene, classes, linger }, context, signal);
      if (result.kind === 'idle') seen.remark = result.message ?? '';
      return result;
    } else state = { message: seen.remark || undefined, ...state };
  }
  return state;
}

/** @throws KubeError */
export async function renewProofs(scene: Scene, context: RefillContext, signal: AbortSignal): Promise<void> {
  for (const pvc of scene.pvcs) {
    const volume = volumeIn(scene, pvc);
    if (volume === undefined || ageOfProof(pvc, scene) < RENEW_PROOF_AFTER || !isUnused(pvc, scene)) continue;
    const supply = JSON.stringify({ ...supplyOf(volume), unusedAt: toRfc3339(scene.now) });
    const annotations = { [SUPPLY_ANNOTATION]: supply };
    await patchOne(context.region, volume, { metadata: { annotations } }, signal);
  }
  context.memory.renewedAt = context.clock.tick();
}

interface Question {
  readonly group: Group;
  readonly scene: Scene;
  readonly classes: readonly KubeObject[];
  readonly linger: Millis;
}

async function planRefill(
  { group, scene, classes, linger }: Question,
  context: RefillContext,
  signal: AbortSignal,
): Promise<RefillState> {
  const { region, memory, execution } = context;
  const { pods, movable } = group;
  const { name } = pods[0].metadata;
  const [owner, volumes] = [movable[0], movable.flatMap((pvc) => volumeIn(scene, pvc) ?? [])];
  if (owner === undefined || volumes[0] === undefined) return { kind: 'idle' };
  if ((await unlessForbidden(region.remove(PVCS, owner.metadata, signal, { dryRun: true }), 'no')) === 'no')
    return {
      kind: 'idle',
      message: `the volumes of Pod ${name} cannot be moved, because Antipode may not delete their PVCs: upgrade the chart in ${region.name}`,
    };
  const nodes = await listOf(region, NODES, {}, signal);
  const csiNodes = await listOf(region, CSI_NODE, {}, signal);
  const excludedNodes = [...memory.avoided, ...unfitNodes(group, scene, { nodes, csiNodes, classes })];
  const probe = probePod({ pods, owner, excludedNodes, volumes });
  const plan = { execution: execution.uid, pod: name, probe: probe.metadata.name, pvcs: [] };
  await savePlan(volumes[0], plan, context, signal);
  const node = await ask(probe, linger, context, signal);
  await removeProbe(plan.probe, context, signal);
  // It is read again, because an autoscaler may have added the node.
  const chosen = (await listOf(region, NODES, {}, signal)).filter(({ metadata }) => metadata.name === node);
  const misplaced = movable.filter((_, index) => nodesReaching(volumes[index] ?? owner, chosen).length === 0);
  if (node === undefined || misplaced.length === 0) {
    memory.avoided.clear();
    await savePlan(volumes[0], undefined, context, signal);
    return {
      kind: 'idle',
      message: node ? undefined : `Pod ${name} would get no node with new volumes either`,
    };
  }
  const place = { node, tolerations: [...arrayAt(pods[0], 'spec', 'tolerations')] };
  const pvcs = misplaced.map((pvc) => ({ ...pvc, metadata: { ...pvc.metadata, managedFields: [] } }));
  await savePlan(volumes[0], { ...plan, place, pvcs }, context, signal);
  return { kind: 'filling', message: `Pod ${name} gets new volumes on node ${node}`, isProgressing: true };
}

const ANSWER_TIME = seconds(10);

/** @returns the node that the scheduler gave the probe. @throws KubeError */
async function ask(
  probe: KubeObject,
  linger: Millis,
  { region, clock, scenario }: RefillContext,
  signal: AbortSignal,
): Promise<string | undefined> {
  // A quota or a policy may refuse the probe. Elsewhere, the spread and other Pods' anti-affinities do not apply.
  const { metadata } = await region.create(probe, signal).catch(async (error: unknown) => {
    const settings = error instanceof KubeError && isRejection(error) && (await settingsIn(region, signal));
    if (!settings) throw error;
    return region.create(besideMovers(probe, settings.image, scenarioLabel(scenario)), signal);
  });
  for (const start = clock.tick(); ;) {
    await clock.sleep(millis(250), signal);
    const [live, waited] = [await region.get(PODS, metadata, signal), between(start, clock.tick())];
    const limit = live !== undefined && isUnschedulable(live) ? linger : ANSWER_TIME + linger;
    if (nodeOf(live) !== undefined || waited >= limit) return nodeOf(live);
  }
}

/** @throws KubeError */
export async function removeProbe(name: string, context: RefillContext, signal: AbortSignal): Promise<void> {
  for (const namespace of [context.namespace, MOVER_NAMESPACE])
    await context.region.remove(PODS, { namespace, name }, signal);
}
