/** The Deployment and ReplicaSet controllers, with rolling and recreating rollouts. */
import { mergePatch } from '../json.ts';
import {
  type Condition,
  type Deployment,
  hasEnded,
  isReady,
  isTerminating,
  namespaceOf,
  type ReplicaSet,
} from '../objects.ts';
import { type Manager, refusalOf, truth } from './manager.ts';
import { claimOwned, createPod, isActive, isOwnedBy, referenceTo, templateHash } from './owned-objects.ts';

const HASH = 'pod-template-hash';
const REVISION = 'deployment.kubernetes.io/revision';

const sum = (sets: readonly ReplicaSet[], count: (set: ReplicaSet) => number | undefined): number =>
  sets.reduce((total, set) => total + (count(set) ?? 0), 0);
const revisionOf = ({ metadata }: ReplicaSet): number => Number(metadata.annotations?.[REVISION] ?? 0);

export function runDeployments(manager: Manager): void {
  /** When each unfinished rollout last advanced, by the Deployment's UID. */
  const progress = new Map<string, { state: string; at: number }>();

  const progressing = (
    deployment: Deployment,
    current: ReplicaSet | undefined,
    total: number,
    ready: number,
  ): Condition => {
    const {
      metadata: { uid },
      spec,
      status,
    } = deployment;
    const condition = (value: string, reason: string): Condition => ({
      type: 'Progressing',
      status: value,
      reason,
    });
    if (spec.paused) return condition('Unknown', 'DeploymentPaused');
    const updated = current?.status.replicas ?? 0;
    // Losing Pods after a complete rollout does not start the deadline again.
    const wasComplete = status.conditions?.some(({ reason }) => reason === 'NewReplicaSetAvailable');
    if (updated === total && (wasComplete || (total === spec.replicas && ready === total))) {
      progress.delete(uid);
      return condition('True', 'NewReplicaSetAvailable');
    }
    const [state, last, { now }] = [
      `${current?.metadata.name} ${total} ${updated} ${ready}`,
      progress.get(uid),
      manager.scheduler,
    ];
    const at = last?.state === state ? last.at : now;
    progress.set(uid, { state, at });
    const remaining = at + spec.progressDeadlineSeconds * 1000 - now;
    if (remaining <= 0) return condition('False', 'ProgressDeadlineExceeded');
    enqueue(deployment, remaining);
    return condition('True', 'ReplicaSetUpdated');
  };

  const reconcile = (deployment: Deployment): void => {
    const { metadata, spec, status } = deployment;
    const sets = claimOwned(manager, deployment, 'ReplicaSet').toSorted(
      (a, b) => revisionOf(a) - revisionOf(b),
    );
    const hash = templateHash(spec.template);
    const current = sets.find((set) => set.metadata.labels?.[HASH] === hash);
    const older = sets.filter((set) => set !== current);
    if (spec.paused) scale(manager, sets.at(-1), spec.replicas);
    else if (!isTerminating(deployment))
      roll(manager, deployment, current ?? createReplicaSet(manager, deployment, hash), older);
    const [total, ready] = [
      sum(sets, (set) => set.status.replicas),
      sum(sets, (set) => set.status.readyReplicas),
    ];
    const isAvailable = ready >= spec.replicas - limitsOf(deployment).unavailable;
    manager.setStatus(deployment, {
      observedGeneration: metadata.generation,
      replicas: total || null,
      updatedReplicas: current?.status.replicas || null,
      readyReplicas: ready || null,
      availableReplicas: ready || null,
      unavailableReplicas: Math.max(0, spec.replicas - ready) || null,
      conditions: manager.conditions(status.conditions, [
        {
          type: 'Available',
          status: truth(isAvailable),
          reason: isAvailable ? 'MinimumReplicasAvailable' : 'MinimumReplicasUnavailable',
        },
        progressing(deployment, current, total, ready),
        ...(current?.status.conditions ?? []),
      ]),
    });
  };
  const enqueue = manager.control('Deployment', reconcile, 'ReplicaSet');
  manager.control('ReplicaSet', (set) => reconcileReplicaSet(manager, set), 'Pod');
  manager.on('Pod', ({ object, isGone }) => {
    if (isGone || hasEnded(object))
      for (const deployment of manager.api.all('Deployment', namespaceOf(object)))
        if (deployment.spec.strategy.type === 'Recreate') enqueue(deployment);
  });
}

function limitsOf({ spec: { replicas, strategy } }: Deployment): { surge: number; unavailable: number } {
  if (strategy.type === 'Recreate') return { surge: 0, unavailable: 0 };
  const count = (limit: number | string = 0): number =>
    typeof limit === 'number' ? limit : (Number.parseInt(limit, 10) * replicas) / 100;
  const surge = Math.ceil(count(strategy.rollingUpdate?.maxSurge));
  return {
    surge,
    unavailable: Math.max(Math.floor(count(strategy.rollingUpdate?.maxUnavailable)), surge === 0 ? 1 : 0),
  };
}

function createReplicaSet(manager: Manager, deployment: Deployment, hash: string): ReplicaSet {
  const {
    metadata: { namespace, name },
    spec,
  } = deployment;
  const template = mergePatch(spec.template, { metadata: { labels: { [HASH]: hash } } });
  return manager.create({
    kind: 'ReplicaSet',
    metadata: {
      namespace,
      name: `${name}-${hash}`,
      labels: template.metadata?.labels,
      ownerReferences: [referenceTo(deployment)],
    },
    spec: { replicas: 0, selector: mergePatch(spec.selector, { matchLabels: { [HASH]: hash } }), template },
  });
}

function scale(manager: Manager, set: ReplicaSet | undefined, replicas: number): void {
  if (set !== undefined && set.spec.replicas !== replicas) manager.patch(set, { spec: { replicas } });
}

function roll(
  manager: Manager,
  deployment: Deployment,
  current: ReplicaSet,
  older: readonly ReplicaSet[],
): void {
  const { replicas, strategy, revisionHistoryLimit } = deployment.spec;
  const revision = String(Math.max(1, revisionOf(current), ...older.map((set) => revisionOf(set) + 1)));
  for (const object of [current, deployment])
    if (object.metadata.annotations?.[REVISION] !== revision)
      manager.api.patchSubresource(object, { metadata: { annotations: { [REVISION]: revision } } });
  if (strategy.type === 'Recreate') {
    for (const set of older) scale(manager, set, 0);
    const pods = manager.api.all('Pod', namespaceOf(deployment));
    if (!pods.some((pod) => !hasEnded(pod) && older.some((set) => isOwnedBy(pod, set))))
      scale(manager, current, replicas);
  } else {
    const { surge, unavailable } = limitsOf(deployment);
    const oldReplicas = sum(older, (set) => set.spec.replicas);
    scale(
      manager,
      current,
      Math.min(replicas, Math.max(current.spec.replicas, replicas + surge - oldReplicas)),
    );
    let spare = Math.max(0, oldReplicas + (current.status.readyReplicas ?? 0) - (replicas - unavailable));
    for (const set of older.toSorted(
      (a, b) => (a.status.readyReplicas ?? 0) - (b.status.readyReplicas ?? 0),
    )) {
      const removed = Math.min(spare, set.spec.replicas);
      scale(manager, set, set.spec.replicas - removed);
      spare -= removed;
    }
  }
  for (const set of older.toReversed().slice(revisionHistoryLimit))
    if (set.spec.replicas === 0 && !set.status.replicas) manager.api.remove(set);
}

function reconcileReplicaSet(manager: Manager, set: ReplicaSet): void {
  const pods = claimOwned(manager, set, 'Pod')
    .filter(isActive)
    .toSorted((a, b) => Number(isReady(b)) - Number(isReady(a)));
  const refusal = refusalOf(() => {
    if (isTerminating(set)) return;
    for (const pod of pods.splice(set.spec.replicas)) manager.api.remove(pod);
    while (pods.length < set.spec.replicas) pods.push(createPod(manager, set));
  });
  const ready = pods.filter(isReady).length || null;
  // The first message is kept. Each names another Pod, and a changed status would bypass the backoff.
  const failure =
    refusal &&
    (set.status.conditions ??
      manager.conditions(
        [],
        [{ type: 'ReplicaFailure', status: 'True', reason: 'FailedCreate', message: refusal.message }],
      ));
  manager.setStatus(set, {
    observedGeneration: set.metadata.generation,
    replicas: pods.length,
    readyReplicas: ready,
    availableReplicas: ready,
    conditions: failure ?? null,
  });
  if (refusal === undefined) return;
  manager.warn(set, 'FailedCreate', `Error creating: ${refusal.message}`);
  throw refusal;
}
