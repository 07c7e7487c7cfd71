/** The StatefulSet controller: ordered Pods, their PVCs, and rolling updates. */
import { NotModelled } from '../../kernel/scheduler.ts';
import {
  hasEnded,
  isReady,
  isTerminating,
  namespaceOf,
  type PersistentVolumeClaim,
  type Pod,
  Refusal,
  type StatefulSet,
} from '../objects.ts';
import { type Manager, refusalOf } from './manager.ts';
import { claimOwned, createPod, referenceTo, setOwner, templateHash } from './owned-objects.ts';

const REVISION = 'controller-revision-hash';

const ordinalOf = ({ metadata }: Pod): number => Number(metadata.name.split('-').at(-1));
const isHealthy = (pod: Pod): boolean => isReady(pod) && !isTerminating(pod);
const claimName = (template: PersistentVolumeClaim, set: StatefulSet, ordinal: number): string =>
  `${template.metadata.name}-${set.metadata.name}-${ordinal}`;

export function runStatefulSets(manager: Manager): void {
  manager.control('StatefulSet', (set) => reconcile(manager, set), 'Pod');
}

function reconcile(manager: Manager, set: StatefulSet): void {
  if (set.spec.updateStrategy.rollingUpdate?.partition) throw new NotModelled('a partitioned StatefulSet');
  const pods = claimOwned(manager, set, 'Pod').toSorted((a, b) => ordinalOf(b) - ordinalOf(a));
  const revision = `${set.metadata.name}-${templateHash(set.spec.template)}`;
  const refusal = isTerminating(set)
    ? undefined
    : refusalOf(() => {
        recordRevision(manager, set, revision);
        advance(manager, set, pods, revision);
      });
  const count = (wanted: string): number =>
    pods.filter((pod) => !isTerminating(pod) && pod.metadata.labels?.[REVISION] === wanted).length;
  const ready = pods.filter(isReady).length;
  const currentRevision =
    count(revision) === set.spec.replicas && ready === pods.length
      ? revision
      : (set.status.currentRevision ?? revision);
  manager.setStatus(set, {
    observedGeneration: set.metadata.generation,
    replicas: pods.length,
    readyReplicas: ready || null,
    availableReplicas: ready,
    currentReplicas: count(currentRevision) || null,
    updatedReplicas: count(revision) || null,
    currentRevision,
    updateRevision: revision,
  });
  if (refusal === undefined) return;
  manager.warn(
    set,
    'FailedCreate',
    `create Pod in StatefulSet ${set.metadata.name} failed error: ${refusal.message}`,
  );
  throw refusal;
}

function recordRevision(manager: Manager, set: StatefulSet, name: string): void {
  const { template } = set.spec;
  const revisions = claimOwned(manager, set, 'ControllerRevision');
  if (revisions.some(({ metadata }) => metadata.name === name)) return;
  manager.create({
    kind: 'ControllerRevision',
    metadata: {
      namespace: namespaceOf(set),
      name,
      labels: template.metadata?.labels,
      ownerReferences: [referenceTo(set)],
    },
    revision: revisions.length + 1,
    data: { spec: { template: { ...template, $patch: 'replace' } } },
  });
}

/** @param pods the highest ordinal first */
function advance(manager: Manager, set: StatefulSet, pods: readonly Pod[], revision: string): void {
  const { replicas, podManagementPolicy, updateStrategy } = set.spec;
  const isOrdered = podManagementPolicy === 'OrderedReady';
  for (const pod of pods) applyRetention(manager, set, pod);
  for (let ordinal = 0; ordinal < replicas; ordinal += 1) {
    const pod = pods.find((one) => ordinalOf(one) === ordinal);
    if (pod === undefined || pod.status.phase === 'Pending') createClaims(manager, set, ordinal);
    if (pod === undefined) createMember(manager, set, ordinal, revision);
    else if (hasEnded(pod)) manager.api.remove(pod);
    if (isOrdered && (pod === undefined || !isHealthy(pod))) return;
  }
  for (const pod of pods.filter((one) => ordinalOf(one) >= replicas)) {
    manager.api.remove(pod);
    if (isOrdered) return;
  }
  if (updateStrategy.type === 'OnDelete' || pods.length !== replicas) return;
  const isOutdated = ({ metadata }: Pod): boolean => metadata.labels?.[REVISION] !== revision;
  const next = pods.find((pod) => isOutdated(pod) || !isHealthy(pod));
  if (next !== undefined && isOutdated(next)) manager.api.remove(next);
}

/** The garbage collector deletes a PVC with the StatefulSet or Pod that is made its owner. */
function applyRetention(manager: Manager, set: StatefulSet, pod: Pod): void {
  const { whenDeleted, whenScaled } = set.spec.persistentVolumeClaimRetentionPolicy;
  const goesWithPod = whenScaled === 'Delete' && ordinalOf(pod) >= set.spec.replicas;
  for (const template of set.spec.volumeClaimTemplates ?? [])
    for (const [owner, isOwner] of [
      [set, whenDeleted === 'Delete' && !goesWithPod],
      [pod, goesWithPod],
    ] as const) {
      const claim = manager.api.get(
        'PersistentVolumeClaim',
        namespaceOf(set),
        claimName(template, set, ordinalOf(pod)),
      );
      if (claim !== undefined) setOwner(manager, claim, owner, isOwner);
    }
}

function createClaims(manager: Manager, set: StatefulSet, ordinal: number): void {
  for (const template of set.spec.volumeClaimTemplates ?? []) {
    const [namespace, name] = [namespaceOf(set), claimName(template, set, ordinal)];
    const existing = manager.api.get('PersistentVolumeClaim', namespace, name);
    const labels = { ...template.metadata.labels, ...set.spec.selector.matchLabels };
    if (existing === undefined)
      manager.create({
        kind: 'PersistentVolumeClaim',
        metadata: { ...template.metadata, namespace, name, labels },
        spec: template.spec,
      });
    else if (isTerminating(existing)) throw new Refusal(409, 'Conflict', `pvc ${name} is being deleted`);
  }
}

function createMember(manager: Manager, set: StatefulSet, ordinal: number, revision: string): void {
  const { template, serviceName, volumeClaimTemplates = [] } = set.spec;
  const name = `${set.metadata.name}-${ordinal}`;
  const claims = volumeClaimTemplates.map((claim) => ({
    name: claim.metadata.name,
    persistentVolumeClaim: { claimName: claimName(claim, set, ordinal) },
  }));
  const others = (template.spec.volumes ?? []).filter(
    (volume) => !claims.some((claim) => claim.name === volume.name),
  );
  const labels = {
    [REVISION]: revision,
    'statefulset.kubernetes.io/pod-name': name,
    'apps.kubernetes.io/pod-index': String(ordinal),
  };
  createPod(manager, set, {
    metadata: { name, labels },
    spec: { hostname: name, subdomain: serviceName || null, volumes: [...claims, ...others] },
  });
}
