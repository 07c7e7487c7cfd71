/** Decides which volumes of an unschedulable Pod may be replaced by new ones on another node. Pure. */
import { z } from 'zod';
import { at, parseJson, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { elapsed, fromRfc3339, type Instant, instant, type Millis, minutes } from '../../base/time.ts';
import { kindOf } from '../../objects/kinds.ts';
import { claimNamesOf, podTemplatesOf, WORKLOAD_KINDS } from '../../objects/pod-template.ts';
import { conditionOf, eventsFor, hasTerminated } from '../../objects/status.ts';
import { OLDER_DATA_ANNOTATION, SUPPLY_ANNOTATION } from '../mover/fill-journal.ts';
import { nodesAllowedBy, waitsForConsumer } from '../volumes/provisioning.ts';
import { isTiedToNodes, nodeConstraints, nodesFor, nodesReaching } from '../volumes/scheduling.ts';
import { PROBE_PREFIX } from './probe.ts';

/** One namespace of the recovery region, as an execution sees it. */
export interface Scene {
  readonly execution: string;
  readonly now: Instant;
  readonly pods: readonly KubeObject[];
  readonly events: readonly KubeObject[];
  readonly pvcs: readonly KubeObject[];
  readonly volumes: readonly KubeObject[];
  /** The recovery point's objects that have Pod templates. */
  readonly workloads: readonly KubeObject[];
}

const supply = z.object({
  execution: z.string(),
  /** How many volumes the PVC had before this one. */
  moves: z.int().default(0),
  /** When it was last proven that no Pod had used the volume. */
  unusedAt: z.string().optional(),
});

export const supplyOf = (volume: KubeObject | undefined): z.infer<typeof supply> | undefined =>
  supply.safeParse(parseJson(volume?.metadata.annotations?.[SUPPLY_ANNOTATION] ?? '')).data;

export const volumeIn = ({ volumes }: Scene, pvc: KubeObject | undefined): KubeObject | undefined =>
  volumes.find(({ metadata }) => metadata.name === textAt(pvc, 'spec', 'volumeName'));

export const pvcIn = ({ pvcs }: Scene, name: string): KubeObject | undefined =>
  pvcs.find(({ metadata }) => metadata.name === name);

export const claimsOfPod = (pod: KubeObject): readonly string[] => claimNamesOf(at(pod, 'spec'));
export const nodeOf = (pod: KubeObject | undefined): string | undefined => textAt(pod, 'spec', 'nodeName');

/** A Pod with a nominated node waits for a preemption. */
export const isUnschedulable = (pod: KubeObject): boolean =>
  nodeOf(pod) === undefined &&
  !hasTerminated(pod) &&
  pod.metadata.deletionTimestamp === undefined &&
  textAt(pod, 'status', 'nominatedNodeName') === undefined &&
  conditionOf(pod, 'PodScheduled')?.reason === 'Unschedulable';

const hasEvent = (pod: KubeObject, { events }: Scene, ...reasons: readonly string[]): boolean =>
  eventsFor(pod, events).some((event) => reasons.includes(textAt(event, 'reason') ?? ''));

/** These are the Events of the Cluster Autoscaler and of Karpenter. */
export const awaitsNewNode = (pod: KubeObject, scene: Scene): boolean =>
  hasEvent(pod, scene, 'TriggeredScaleUp', 'Nominated');

/** Events expire after an hour by default, so an older proof must be renewed while they still exist. */
const PROOF_LIFETIME = minutes(30);
export const RENEW_PROOF_AFTER = minutes(5);
const MAX_MOVES = 2;

export function ageOfProof(pvc: KubeObject, scene: Scene): Millis {
  const since = supplyOf(volumeIn(scene, pvc))?.unusedAt ?? pvc.metadata.creationTimestamp ?? '';
  return elapsed(fromRfc3339(since) ?? instant(0), scene.now);
}

/** Whether this execution gave the PVC its volume, and no Pod with that volume has had a node since. */
export function isUnused(pvc: KubeObject, scene: Scene): boolean {
  const { name, creationTimestamp = '' } = pvc.metadata;
  const { pods, events, execution } = scene;
  if (supplyOf(volumeIn(scene, pvc))?.execution !== execution || ageOfProof(pvc, scene) > PROOF_LIFETIME)
    return false;
  if (pods.some((pod) => nodeOf(pod) !== undefined && claimsOfPod(pod).includes(name))) return false;
  return !events.some(
    (event) =>
      textAt(event, 'reason') === 'Scheduled' &&
      (event.metadata.creationTimestamp ?? creationTimestamp) >= creationTimestamp &&
      !pods.some(({ metadata }) => metadata.uid === textAt(event, 'involvedObject', 'uid')) &&
      mayHaveMounted(textAt(event, 'involvedObject', 'name') ?? '', name, scene),
  );
}

/** A deleted Pod leaves only its name. It counts as a user unless that belongs to a workload without the PVC. */
function mayHaveMounted(deleted: string, claim: string, { pods, workloads }: Scene): boolean {
  if (deleted.startsWith(PROBE_PREFIX) || deleted.startsWith('antipode-order-')) return false;
  // A preparing placeholder has the volumes of the member that it is named after.
  const podName = deleted.replace(/^antipode-prepare-(.*)-[^-]+$/, '$1');
  const namesake = pods.find(({ metadata }) => metadata.name === podName);
  if (namesake !== undefined) return claimsOfPod(namesake).includes(claim);
  const [owner] = workloads
    .filter(({ metadata }) => podName.startsWith(`${metadata.name}-`))
    .toSorted((a, b) => b.metadata.name.length - a.metadata.name.length);
  if (owner === undefined || owner.kind === 'Pod' || !WORKLOAD_KINDS.includes(kindOf(owner))) return true;
  if (owner.kind === 'StatefulSet' && (claim.endsWith(`-${podName}`) || !/-\d+$/.test(podName))) return true;
  return podTemplatesOf(owner).some(({ spec }) => claimNamesOf(spec).includes(claim));
}

/** The Pods that must be placed together, and their volumes that only some nodes reach. */
export interface Group {
  /** The unschedulable Pod comes first. */
  readonly pods: readonly [KubeObject, ...KubeObject[]];
  readonly movable: readonly KubeObject[];
  /** The PVCs that must keep their volumes. */
  readonly fixed: readonly KubeObject[];
}

/** @returns undefined if a new volume cannot help the Pod, or it may get none */
export function groupOf(pod: KubeObject, scene: Scene, classes: readonly KubeObject[]): Group | undefined {
  const isUsable = (pvc: KubeObject | undefined): boolean =>
    pvc !== undefined &&
    pvc.metadata.deletionTimestamp === undefined &&
    (textAt(pvc, 'status', 'phase') === 'Bound' ||
      (textAt(pvc, 'spec', 'volumeName') === undefined && waitsForConsumer(classOf(pvc, classes))));
  // The Event shows that this scheduler's Events are recorded, on which `isUnused` relies.
  if (!hasEvent(pod, scene, 'FailedScheduling')) return undefined;
  if (!claimsOfPod(pod).every((name) => isUsable(pvcIn(scene, name)))) return undefined;
  const [members, movable, fixed] = [new Set([pod]), new Set<KubeObject>(), new Set<KubeObject>()];
  for (const member of members)
    for (const pvc of claimsOfPod(member).flatMap((name) => pvcIn(scene, name) ?? [])) {
      const volume = volumeIn(scene, pvc);
      if (volume === undefined || !isTiedToNodes(volume)) continue;
      // A volume with older data stands in for a damaged copy, so the bucket cannot fill its successor.
      const mayMove =
        isUnused(pvc, scene) &&
        (supplyOf(volume)?.moves ?? MAX_MOVES) < MAX_MOVES &&
        volume.metadata.annotations?.[OLDER_DATA_ANNOTATION] === undefined;
      (mayMove ? movable : fixed).add(pvc);
      for (const other of mayMove ? scene.pods : [])
        if (!hasTerminated(other) && claimsOfPod(other).includes(pvc.metadata.name)) members.add(other);
    }
  return movable.size === 0
    ? undefined
    : { pods: [pod, ...[...members].slice(1)], movable: [...movable], fixed: [...fixed] };
}

const classOf = (pvc: KubeObject, classes: readonly KubeObject[]): KubeObject | undefined =>
  classes.find(({ metadata }) => metadata.name === textAt(pvc, 'spec', 'storageClassName'));

type Region = Readonly<Record<'nodes' | 'csiNodes' | 'classes', readonly KubeObject[]>>;

/** The nodes that the probe must avoid for reasons that it cannot express: storage, and the volumes' other users. */
export function unfitNodes(group: Group, scene: Scene, { nodes, csiNodes, classes }: Region): string[] {
  const names = group.movable.map(({ metadata }) => metadata.name);
  // These workloads may have no Pod yet.
  const templates = scene.workloads
    .flatMap(podTemplatesOf)
    .map(({ spec }) => spec)
    .filter((spec) => claimNamesOf(spec).some((name) => names.includes(name)));
  const limits = [
    ...group.pods.slice(1).map((pod) => nodesFor(nodeConstraints(at(pod, 'spec')), nodes)),
    ...group.fixed.map((pvc) => nodesReaching(volumeIn(scene, pvc) ?? pvc, nodes)),
    // A template lacks what admission adds, and a class may be unknown. Neither rules out all nodes.
    ...[
      ...templates.map((spec) =>
        nodesFor({ ...nodeConstraints(spec), tolerations: [{ operator: 'Exists' }] }, nodes),
      ),
      ...group.movable.map((pvc) => nodesAllowedBy(classOf(pvc, classes) ?? pvc, nodes, csiNodes)),
    ].filter((fit) => fit.length > 0),
  ];
  return nodes
    .filter((node) => limits.some((fit) => !fit.includes(node)))
    .map(({ metadata }) => metadata.name);
}
