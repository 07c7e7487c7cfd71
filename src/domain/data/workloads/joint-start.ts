/**
 * Decides which Pods of a restored StatefulSet start ahead of their turn, and builds them. Pure.
 *
 * Members of a cluster such as RabbitMQ wait for the peers in their data, while `OrderedReady` creates no peer until
 * the first member is ready. That policy is immutable, so Antipode leaves the StatefulSet unchanged and creates the
 * Pods that its controller would create later. There is nothing to undo, however the execution ends.
 */
import { arrayAt, type Fields, fieldsAt, numberAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { DatabaseProfile } from '../../../api/v1alpha1/dr-scenario-databases.ts';
import { elapsed, fromRfc3339, type Instant, parseDuration } from '../../base/time.ts';
import { hasOrdinal, ordinalsOf, parsePvcName, pvcPrefixes } from '../../graph/infer/storage.ts';
import { awaitObservedGeneration } from '../../graph/readiness/verdict.ts';
import { labelsAt } from '../../objects/labels.ts';
import { matchesSpec } from '../databases/recognise.ts';

export const IN_ORDER_ANNOTATION = 'antipode.dev/start-in-order';

export const startsInOrder = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[IN_ORDER_ANNOTATION] === 'true';

/** Whether this is a StatefulSet with PVCs whose controller creates its missing Pods one by one. */
export const holdsBackPods = (set: KubeObject): boolean =>
  pvcPrefixes(set).length > 0 &&
  textAt(set, 'spec', 'podManagementPolicy') !== 'Parallel' &&
  !startsInOrder(set) &&
  set.metadata.deletionTimestamp === undefined &&
  awaitObservedGeneration(set) === undefined &&
  Math.max(1, numberAt(set, 'status', 'replicas') ?? 0) < (numberAt(set, 'spec', 'replicas') ?? 1);

/** Whether the existing members have had the time that their profile gives them to start without their peers. */
export function arePeersDue(
  members: readonly KubeObject[],
  profiles: readonly DatabaseProfile[],
  now: Instant,
): boolean {
  return members.every((pod) => {
    const profile = profiles.find((one) =>
      arrayAt(pod, 'spec', 'containers').some((spec) => matchesSpec(one, { spec })),
    );
    const delay = parseDuration(profile?.startPeersAfter);
    const startedAt = fromRfc3339(textAt(pod, 'status', 'startTime'));
    return delay === undefined || (startedAt !== undefined && elapsed(startedAt, now) >= delay);
  });
}

export interface Members {
  /** The Pods and PVCs in the StatefulSet's namespace. */
  readonly pods: readonly KubeObject[];
  readonly pvcs: readonly KubeObject[];
  readonly hasData: (pvc: KubeObject) => boolean;
}

/** A member without data keeps its turn, because new members that start together may each found a cluster. */
export function ordinalsToStart(set: KubeObject, { pods, pvcs, hasData }: Members): readonly number[] {
  const prefixes = pvcPrefixes(set);
  const existing = new Set(pods.map(({ metadata }) => metadata.name));
  const own = pvcs
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .map((pvc) => ({ pvc, ...parsePvcName(pvc) }))
    .filter(({ place, ordinal }) => prefixes.includes(place) && hasOrdinal(set, ordinal));
  return [...new Set(own.filter(({ pvc }) => hasData(pvc)).map(({ ordinal }) => ordinal))]
    .filter((ordinal) => own.filter((claim) => claim.ordinal === ordinal).length === prefixes.length)
    .filter((ordinal) => !existing.has(`${set.metadata.name}-${ordinal}`));
}

/** Names the ControllerRevision of a Pod. With any other, the controller would replace the Pod. */
export function revisionFor(set: KubeObject, ordinal: number): string | undefined {
  const partition = numberAt(set, 'spec', 'updateStrategy', 'rollingUpdate', 'partition') ?? 0;
  const isHeldBack = ordinal < ordinalsOf(set).first + partition;
  return textAt(set, 'status', isHeldBack ? 'currentRevision' : 'updateRevision');
}

/** Whether the controller is about to replace Pods that have an earlier template. */
export const isRollingOut = (set: KubeObject): boolean =>
  textAt(set, 'spec', 'updateStrategy', 'type') !== 'OnDelete' &&
  (numberAt(set, 'spec', 'updateStrategy', 'rollingUpdate', 'partition') ?? 0) === 0 &&
  textAt(set, 'status', 'updateRevision') !== textAt(set, 'status', 'currentRevision') &&
  (numberAt(set, 'status', 'updatedReplicas') ?? 0) < (numberAt(set, 'status', 'replicas') ?? 0);

/** @param sibling a Pod that the controller has created */
export function memberPod(
  set: KubeObject,
  ordinal: number,
  revision: KubeObject,
  sibling: KubeObject,
): KubeObject {
  const { apiVersion, kind, metadata } = set;
  const { namespace = '', uid = '' } = metadata;
  const name = `${metadata.name}-${ordinal}`;
  const template = fieldsAt(revision, 'data', 'spec', 'template');
  const spec = fieldsAt(template, 'spec');
  // OpenShift also considers the constraints that a Pod's creator may use, which could change its user ID.
  const constraints = sibling.metadata.annotations?.['openshift.io/scc'];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      namespace,
      name,
      generateName: `${metadata.name}-`,
      labels: {
        ...labelsAt(template, 'metadata', 'labels'),
        'apps.kubernetes.io/pod-index': String(ordinal),
        'controller-revision-hash': revision.metadata.name,
        'statefulset.kubernetes.io/pod-name': name,
      },
      annotations: {
        ...labelsAt(template, 'metadata', 'annotations'),
        ...(constraints !== undefined && { 'openshift.io/required-scc': constraints }),
      },
      finalizers: arrayAt(template, 'metadata', 'finalizers').map(String),
      ownerReferences: [
        { apiVersion, kind, name: metadata.name, uid, controller: true, blockOwnerDeletion: true },
      ],
    },
    spec: {
      ...spec,
      ...memberVolumes(set, spec, ordinal),
      hostname: name,
      subdomain: textAt(set, 'spec', 'serviceName'),
    },
  };
}

/** A StatefulSet adds a PVC volume for each volume claim template, replacing any volume of the same name. */
export function memberVolumes(set: KubeObject, podSpec: unknown, ordinal: number): Fields {
  const names = arrayAt(set, 'spec', 'volumeClaimTemplates').flatMap(
    (claim) => textAt(claim, 'metadata', 'name') ?? [],
  );
  if (names.length === 0) return {};
  const own = arrayAt(podSpec, 'volumes').filter((volume) => !names.includes(textAt(volume, 'name') ?? ''));
  const pvcVolumes = names.map((name) => ({
    name,
    persistentVolumeClaim: { claimName: `${name}-${set.metadata.name}-${ordinal}` },
  }));
  return { volumes: [...own, ...pvcVolumes] };
}
