/** Edits of the product that each disable one safeguard. They test the simulator, which must then find a violation. */

interface Safeguard {
  readonly description: string;
  /** `file` is relative to the repository, and has `from` exactly once. */
  readonly edits: { file: string; from: string; to: string }[];
}

export const SAFEGUARDS: Record<string, Safeguard> = {
  'self-fence': {
    description: "Waiting for the source's fence agent before a failover starts the application",
    edits: [
      {
        file: 'src/controllers/dr-execution/steps/self-fence.ts',
        from: "if (hasSucceeded(steps, 'Close'))",
        to: 'if (true)',
      },
    ],
  },
  'second-round': {
    description: 'Giving a fence agent its time again when a new challenge has voided its order',
    edits: [
      {
        file: 'src/controllers/dr-execution/steps/self-fence.ts',
        from: 'waited < MAX_AGENT_SILENCE',
        to: 'age < MAX_AGENT_SILENCE',
      },
    ],
  },
  'late-writes': {
    description: 'Counting the writes of a source that seemed lost until it has fenced itself',
    edits: [
      { file: 'src/domain/executions/report/report-loss.ts', from: 'wasRunning ? undefined : ', to: '' },
      {
        file: 'src/domain/executions/report/report-loss.ts',
        from: 'writesEndOf(region, now, declaredAt)',
        to: 'writesEndOf(region, now, declaredAt) ?? declaredAt',
      },
    ],
  },
  'standing-order': {
    description: 'Ordering a region that is unreachable after a move to fence itself',
    edits: [
      {
        file: 'src/controllers/dr-scenario/fencing/standing-order.ts',
        from: 'wanted.mayOrder &&',
        to: 'false &&',
      },
    ],
  },
  'order-doubt': {
    description: 'Giving no order that the operator would not carry out itself',
    edits: [
      {
        file: 'src/domain/executions/fencing/next-action.ts',
        from: 'doubt === undefined && agentAnswer',
        to: 'agentAnswer',
      },
    ],
  },
  'order-token': {
    description: 'Obeying only an order that quotes a current token',
    edits: [
      {
        file: 'src/domain/executions/fencing/orders.ts',
        from: 'token === order.token',
        to: 'order.token !== undefined',
      },
    ],
  },
  'order-signature': {
    description: "Verifying the signatures of a fence agent's files",
    edits: [
      {
        file: 'src/replication/points/record-file.ts',
        from: 'return signer < 0',
        to: "return signer < 0 && !signature.payloadType.includes('fence-order')",
      },
    ],
  },
  'obeyed-once': {
    description: 'Writing the fence of an order only once',
    edits: [
      {
        file: 'src/domain/executions/fencing/orders.ts',
        from: 'isObeyed || ',
        to: '',
      },
    ],
  },
  'agent-evidence': {
    description: 'Counting a region as fenced only once its agent has confirmed that',
    edits: [
      {
        file: 'src/domain/executions/fencing/next-action.ts',
        from: 'answer === undefined ? run.placement?.closedAt !== undefined : ',
        to: 'answer === undefined || ',
      },
    ],
  },
  rollback: {
    description: 'Rolling back a planned move that fails before DNS is switched',
    edits: [{ file: 'src/domain/records/journal/rollback.ts', from: 'needed.every(', to: 'needed.some(' }],
  },
  'earlier-arrival': {
    description: 'Replicating the objects that were created between two attempts of a move',
    edits: [
      {
        file: 'src/controllers/dr-scenario/fencing/after-fencing.ts',
        from: 'arrivedAt, restored',
        to: 'arrivedAt: startedAt, restored',
      },
    ],
  },
  'busy-base': {
    description: 'Keeping the snapshot beside the busy folders of a volume',
    edits: [
      {
        file: 'src/replication/volumes/mover/backup/backup.ts',
        from: 'last?.overlay?.isBusy !== true ||',
        to: 'last?.overlay?.isBusy !== false ||',
      },
    ],
  },
  'reader-wait': {
    description: 'Prolonging the wait of a mover only with a task or a move',
    edits: [
      {
        file: 'src/replication/volumes/mover/backup/waiting-reader.ts',
        from: 'isForMove || reader.isForMove',
        to: 'true',
      },
    ],
  },
  'local-copy': {
    description: "Discarding a database's local copy if its script ended while the mover read it",
    edits: [
      {
        file: 'src/replication/databases/online-backup.ts',
        from: 'member.isGuarded ? stored',
        to: 'true ? stored',
      },
      {
        file: 'src/replication/databases/database-capture.ts',
        from: 'member && isWorse',
        to: 'member && false',
      },
    ],
  },
  drain: {
    description: 'Letting the replicas catch up before a move stops their primary',
    edits: [
      {
        file: 'src/controllers/dr-execution/steps/replica-sets.ts',
        from: 'replicas.length === 0',
        to: 'true',
      },
    ],
  },
  'early-transfer': {
    description: "Transferring a Secret's fields before its users start",
    edits: [
      { file: 'src/replication/restore/transfer-fields.ts', from: "['Secret', 'ConfigMap']", to: "['']" },
    ],
  },
  'hold-clients': {
    description: 'Keeping clients away from members that have not joined',
    edits: [{ file: 'src/recovery/startup/hold-clients.ts', from: 'primaries.length !== 1', to: 'true' }],
  },
  'clients-last': {
    description: "Starting the clients of a primary's Service after its StatefulSet",
    edits: [{ file: 'src/domain/graph/infer/service-names.ts', from: 'labels.length < 2', to: 'true' }],
  },
  'frozen-labels': {
    description: "Keeping members that have not joined out of their primary's Service",
    edits: [{ file: 'src/recovery/startup/hold-clients.ts', from: "]: 'hold',", to: "]: 'other'," }],
  },
  'join-at-end': {
    description: 'Joining the members whose clients an ending execution still holds',
    edits: [
      { file: 'src/controllers/dr-execution/running/end-holds.ts', from: 'point === undefined', to: 'true' },
    ],
  },
  'operated-first': {
    description: "Restoring an operator's resources before its leftover workloads are unfenced",
    edits: [
      {
        file: 'src/controllers/dr-execution/steps/operated-leftovers.ts',
        from: 'left.length === 0',
        to: 'true',
      },
    ],
  },
  'fence-retains': {
    description: 'Retaining volumes before a fence stops their Pods',
    edits: [
      {
        file: 'src/recovery/fencing/retain-volumes.ts',
        from: 'pvc === undefined',
        to: 'true',
      },
    ],
  },
  'only-duplicates': {
    description: 'Keeping the data in a region that exists nowhere else',
    edits: [{ file: 'src/domain/executions/deletion/may-delete.ts', from: '!data.isDuplicate', to: 'false' }],
  },
  'incomplete-points': {
    description: 'Pruning nothing while a listed point lacks its manifest',
    edits: [
      {
        file: 'src/domain/executions/deletion/may-delete.ts',
        from: 'data.incomplete.length === 0',
        to: 'true',
      },
    ],
  },
  'crds-first': {
    description: 'Starting an operator after the CRDs that it may watch',
    edits: [{ file: 'src/domain/graph/infer/access.ts', from: 'crds.length === 0', to: 'true' }],
  },
  'operator-needed': {
    description:
      'Not counting a DR test in which the application lacked its operator as evidence against that need',
    edits: [{ file: 'src/domain/records/journal/serving.ts', from: '=== NEEDS_OPERATOR', to: "=== ''" }],
  },
  'mutual-start': {
    description: 'Starting an operator together with the applications that grant it its permissions',
    edits: [{ file: 'src/domain/records/scenario/order.ts', from: '[...granted, ', to: '[' }],
  },
  'volume-note': {
    description:
      "Recording a volume's data on the volume too, because an operator may remove the PVC's annotations",
    edits: [{ file: 'src/replication/volumes/mover/staging/hand-over.ts', from: 'note ?? null', to: 'null' }],
  },
  'own-snapshot': {
    description: 'Giving each point its own snapshot of a base that it shares',
    edits: [{ file: 'src/replication/volumes/mover/backup/backup.ts', from: 'snapshot: own.id, ', to: '' }],
  },
  'log-watch': {
    description: 'Discarding a copy whose log was lost during the capture',
    edits: [
      {
        file: 'src/replication/databases/online-backup.ts',
        from: 'await end(backup, backup.watch);',
        to: 'await backup.watch?.release();',
      },
    ],
  },
  'direct-read-check': {
    description: 'Discarding a direct read that is worse than the snapshot that it replaces',
    edits: [
      { file: 'src/replication/volumes/capture-with-hooks.ts', from: 'problems.size > 0', to: 'false' },
      {
        file: 'src/replication/databases/database-capture.ts',
        from: "consistency === 'Application' ||",
        to: '',
      },
    ],
  },
  'test-cleanup': {
    description: "Shortening grace periods and clearing finalizers in a DR test's cleanup",
    edits: [
      {
        file: 'src/recovery/dr-test/remove.ts',
        from: 'hasten(namespace, target, signal)',
        to: 'Promise.resolve()',
      },
    ],
  },
  'operator-ingress': {
    description: "Letting an operator reach a DR test's Pods",
    edits: [
      {
        file: 'src/controllers/dr-execution/steps/prepare-dr-test.ts',
        from: 'controllersOfKind(platform, type)',
        to: '[]',
      },
    ],
  },
  'older-data': {
    description: "Counting a PVC's older copy as data loss",
    edits: [
      {
        file: 'src/domain/executions/protection/loss.ts',
        from: 'Math.min(...asOf)',
        to: 'Math.max(...asOf)',
      },
    ],
  },
  'uncopied-volumes': {
    description: 'Showing a volume without a copy as lost entirely',
    edits: [
      {
        file: 'src/domain/executions/protection/loss.ts',
        from: 'copies.missing !== undefined',
        to: 'copies.asOf.length === 0 && copies.missing',
      },
    ],
  },
  'max-data-loss': {
    description: 'Refusing an automatic failover that would lose more than maxDataLoss',
    edits: [
      {
        file: 'src/domain/executions/admission/admission-rules.ts',
        from: 'loss !== undefined && loss <= budget',
        to: 'true',
      },
    ],
  },
  'address-check': {
    description: "Checking a record's new address before DNS is switched",
    edits: [
      { file: 'src/recovery/dns/check-addresses.ts', from: 'failures.includes(undefined)', to: 'true' },
    ],
  },
  'listed-points': {
    description: 'Keeping a point in the store while it is listed',
    edits: [{ file: 'src/replication/points/prune.ts', from: 'use.offered.has(name)', to: 'false' }],
  },
  'await-step-runs': {
    description: "Waiting for a cancelled step's run before the rollback",
    edits: [
      {
        file: 'src/controllers/dr-execution/running/run-steps.ts',
        from: 'await runs.settle(',
        to: 'void runs.settle(',
      },
    ],
  },
  // Exposed by destroying the files of a volume before a capture or a planned move.
  'last-good-data': {
    description: 'Judging each new point, so that the copies from before a loss are kept',
    edits: [
      {
        file: 'src/domain/executions/protection/judge-point.ts',
        from: 'losses.filter((loss) => !isOpen(loss))',
        to: '[]',
      },
    ],
  },
  'identity-check': {
    description: "Confirming a region's cluster before each request",
    edits: [{ file: 'src/system/kube/client/identity-check.ts', from: 'found === knownUid()', to: 'true' }],
  },
  'wrong-cluster-gap': {
    description: 'Counting a wrong cluster against the protection',
    edits: [
      { file: 'src/domain/executions/protection/verdict.ts', from: '...identityGaps(evidence),', to: '' },
    ],
  },
  'store-check': {
    description: 'Checking the store between captures',
    edits: [
      {
        file: 'src/domain/executions/protection/verdict.ts',
        from: "...gapIf('StoreUnreachable', observedProblem(status, 'StoreUnreachable')?.message),",
        to: '',
      },
    ],
  },
  'whole-status': {
    description: 'Waiting for the signals in the lists of a status',
    edits: [{ file: 'src/domain/graph/readiness/signals.ts', from: 'MAX_DEPTH = 4', to: 'MAX_DEPTH = 0' }],
  },
  'recorded-pods': {
    description: 'Placing a volume by the recorded Pods',
    edits: [
      {
        file: 'src/domain/data/volumes/pod-ties.ts',
        from: 'pods.flatMap(\n    ({ namespace: source',
        to: '[].flatMap(\n    ({ namespace: source',
      },
    ],
  },
  successor: {
    description: 'Keeping a pre-filled volume until its successor is complete',
    edits: [
      {
        file: 'src/domain/data/mover/staging-size.ts',
        from: 'because === undefined || content === undefined',
        to: 'true',
      },
    ],
  },
  'earlier-key': {
    description: 'Keeping the pre-filled volume of an earlier key until its successor is complete',
    edits: [
      {
        file: 'src/replication/volumes/mover/staging/prefill.ts',
        from: '[...wanted, ...superseded]',
        to: 'wanted',
      },
    ],
  },
  refill: {
    description: 'Filling the volumes of an unschedulable Pod again elsewhere',
    edits: [
      {
        file: 'src/controllers/dr-execution/steps/with-refill.ts',
        from: 'survey(request, signal)',
        to: "{ kind: 'idle' }",
      },
    ],
  },
  'namespace-rules': {
    description: "Checking admission under the namespace's own rules",
    edits: [
      {
        file: 'src/replication/restore/dry-run/object.ts',
        from: 'exists: !isCreated, rules }',
        to: 'exists: !isCreated }',
      },
    ],
  },
  'retired-template': {
    description: 'Dropping a recorded Pod template that the source has retired',
    edits: [
      {
        file: 'src/replication/capture/baselines.ts',
        from: 'known.ran && survivingTemplate(',
        to: 'known.ran ?? ((..._: unknown[]) => undefined)(',
      },
    ],
  },
  'own-pods': {
    description: 'Waiting for the Pods that an operator creates',
    edits: [
      {
        file: 'src/domain/executions/as-it-was.ts',
        from: 'const isOf = ',
        to: "if (inSource > 0) return { ready: inSource, expected: inSource, message: '' }; const isOf = ",
      },
      {
        file: 'src/controllers/dr-execution/steps/verify.ts',
        from: 'name, signal)).length > 0',
        to: 'name, signal)).length >= 0',
      },
    ],
  },
  'copied-label': {
    description: 'Ignoring a label that an operator has copied',
    edits: [{ file: 'src/api/ownership.ts', from: 'writers.length === 0 ||', to: 'writers.length >= 0 ||' }],
  },
  'operator-writes': {
    description: 'Leaving an object to the operator that writes it',
    edits: [
      {
        file: 'src/replication/objects/field-managers.ts',
        from: '!NO_OPERATOR.test(manager)',
        to: "manager === ''",
      },
    ],
  },
  'operator-leftovers': {
    description: 'Stopping the workloads that an operator has left in a region before it is unfenced',
    edits: [
      { file: 'src/controllers/dr-execution/steps/clear.ts', from: 'stopped.includes(key)', to: 'false' },
    ],
  },
  'hook-limit': {
    description: 'Limiting a stop hook that never ends',
    edits: [
      {
        file: 'src/domain/executions/fencing/stop-hooks.ts',
        from: '? limit : undefined',
        to: '? grace : undefined',
      },
    ],
  },
  'state-first': {
    description: "Restoring an operator's state before its resource",
    edits: [
      {
        file: 'src/domain/graph/references.ts',
        from: 'stateEdges(inventory, matched, infer, live)',
        to: '[]',
      },
    ],
  },
  'server-time': {
    description: "Dating a Lease by the API server's clock",
    edits: [
      {
        file: 'src/domain/executions/liveness/signs.ts',
        from: "writtenAt(lease, 'spec', 'renewTime') ?? ",
        to: '',
      },
    ],
  },
  'stale-warning': {
    description: 'Warning that an operator is dead',
    edits: [{ file: 'src/domain/executions/liveness/liveness.ts', from: 'stale.length === 0', to: 'true' }],
  },
  prediction: {
    description: 'Predicting a failure from the findings of the preflight checks',
    edits: [{ file: 'src/domain/views/overview/prediction.ts', from: 'failsRecovery(one)', to: 'false' }],
  },
  'health-check': {
    description: 'Waiting for restored databases to work',
    edits: [{ file: 'src/domain/executions/verify.ts', from: 'awaited.length > 0', to: 'false' }],
  },
  'copy-order': {
    description: 'Copying replicas before their primary',
    edits: [
      {
        file: 'src/domain/data/databases/copy-plan.ts',
        from: 'rank(a) - rank(b)',
        to: 'rank(b) - rank(a)',
      },
    ],
  },
  'files-last': {
    description: 'Taking the snapshots of files after those of databases',
    edits: [
      {
        file: 'src/replication/volumes/capture-volumes.ts',
        from: '? wanted : []',
        to: '? wanted.slice(0, 0) : []',
      },
    ],
  },
  unlock: {
    description: 'Removing a lock that its script left behind',
    edits: [
      {
        file: 'src/replication/databases/member-capture.ts',
        from: "await this.#run('unlock', signal)",
        to: 'undefined',
      },
    ],
  },
  'one-verdict': {
    description: "Comparing the workloads' needs with the newest point, and letting the result expire",
    edits: [
      {
        file: 'src/domain/executions/protection/verdict.ts',
        from: 'const expired = whyExpired(evidence);',
        to: 'const expired = undefined;',
      },
      { file: 'src/domain/executions/protection/verdict.ts', from: 'point?.unmetNeeds', to: 'undefined' },
    ],
  },
  // Exposed by damaging the newest point's archive, losing the active region and failing over.
  'damaged-point-fallback': {
    description: 'Falling back from a damaged point, and detecting and reporting the damage',
    edits: [
      {
        file: 'src/controllers/dr-execution/admission/begin.ts',
        from: '!(error instanceof PointDamagedError) || !mayFallBack(execution)',
        to: 'true',
      },
      // The point's copy in the recovery region is a second fallback.
      {
        file: 'src/controllers/dr-execution/store-or-region.ts',
        from: "if (typeof copy === 'string')",
        to: "if (typeof copy === 'string' || (ended.problem && (await fromStore.catch((error) => error)) instanceof PointDamagedError))",
      },
      {
        file: 'src/controllers/dr-scenario/points/integrity.ts',
        from: 'damaged.set(digest, error.message);',
        to: '{}',
      },
      {
        file: 'src/replication/capture/capture-cache.ts',
        from: "checkPoint(recently(store, 'none'), name, digest, signal)",
        to: 'Promise.resolve()',
      },
    ],
  },
  // Exposed by a partial or later scenario for a protected application, and by deleting its namespace.
  'one-owner': {
    description: 'Giving each application one owner, with its fences, and retiring it',
    edits: [
      { file: 'src/domain/records/scenario/selection.ts', from: ' && selectsAllOf(wider, other)', to: '' },
      { file: 'src/controllers/dr-scenario/fencing/inherit-fences.ts', from: 'of read.value)', to: 'of [])' },
      {
        file: 'src/controllers/dr-scenario/ownership/deletion-check.ts',
        from: '(observed ?? wasDeleted)',
        to: 'false',
      },
    ],
  },
  // Exposed by a failover that fails after it has created workloads, when both regions can run Pods again.
  'failed-failover-tracking': {
    description: 'Tracking the target of a failed failover',
    edits: [
      {
        file: 'src/domain/executions/fencing/unfenced-regions.ts',
        from: 'newestOf([known && asPlacement(known), ...attempts])',
        to: 'newestOf([known && asPlacement(known)])',
      },
    ],
  },
  // Exposed by a failover with the mover, if new points are required before the lost region returns.
  'early-reversal': {
    description: 'Reversing replication while the old region is down',
    edits: [
      {
        file: 'src/domain/executions/fencing/next-action.ts',
        from: 'mustWait &&',
        to: 'false &&',
      },
    ],
  },
  // Exposed by restoring the objective cluster's etcd from before the DNS cutover of a completed move.
  'forgotten-move-catch-up': {
    description: 'Catching up with moves that etcd has forgotten',
    edits: [
      {
        file: 'src/controllers/dr-scenario/fencing/locate.ts',
        from: 'isMissed ? { ...placement, dnsOutdated: true } : placement',
        to: 'placement',
      },
    ],
  },
  // Exposed by promoting a replica manually, some seconds before any failover.
  'replicator-primary': {
    description: "Leaving a replicator's primary alone",
    edits: [
      {
        file: 'src/replication/replicators/contract/replicator.ts',
        from: "answer.role === 'Primary' && overwritable !== 'Fenced'",
        to: 'false',
      },
    ],
  },
  // Exposed by corrupting the pack of a file that stays unchanged, and waiting for `mover.checkPeriod`.
  'volume-read-back': {
    description: 'Reading volume data back',
    // A check that never ran would be reported as overdue, so it runs and reads nothing.
    edits: [
      {
        file: 'src/replication/volumes/mover/repository/check.ts',
        from: "{ kind: 'Check', slice }",
        to: "{ kind: 'Provision' }",
      },
    ],
  },
  // Exposed by a prune Pod that runs after a newer copy, because its node was cut off or its operator was replaced.
  'prune-named-snapshots': {
    description: 'Pruning only the named snapshots',
    edits: [{ file: 'src/domain/data/mover/repository.ts', from: 'named.has(one.id) && ', to: '' }],
  },
  // Exposed by a region's switchover while a dependent has an unconfirmed deletion.
  'group-admission': {
    description: 'Admitting all connected scenarios before a planned move stops one',
    edits: [
      {
        file: 'src/domain/views/region/connected.ts',
        from: 'if (set === undefined) return step;',
        to: 'return step;',
      },
    ],
  },
  // Exposed by a switchover, or by the return of a region after a failover.
  'only-copy': {
    description: 'Isolating a Pod that has the only copy of a database, instead of deleting it',
    edits: [
      {
        file: 'src/recovery/fencing/fence.ts',
        from: 'hasOnlyCopy(pod, placement, place.settings)',
        to: 'false',
      },
    ],
  },
  'fence-stops-pods': {
    description: 'Terminating the Pods of a fenced region',
    edits: [{ file: 'src/recovery/fencing/fence.ts', from: 'if (pods.length === 0)', to: 'if (true)' }],
  },
  // Exposed by an in-place restore whose rollback is stuck.
  'restore-frame': {
    description: 'Capturing nothing while the record of a restore shows half-swapped PVCs',
    edits: [
      {
        file: 'src/controllers/dr-scenario/capture/capture-with-spec.ts',
        from: 'await captureObstacle(',
        to: 'void (',
      },
    ],
  },
  // Exposed by any move with the mover, if the StorageClass deletes released volumes.
  'hand-over-retains-volume': {
    description: "Retaining a filled volume while it is handed over to the application's PVC",
    edits: [
      {
        file: 'src/replication/volumes/mover/staging/hand-over.ts',
        from: "persistentVolumeReclaimPolicy: 'Retain'",
        to: '',
      },
    ],
  },
  // Exposed by destroying the files of a volume together with its packs.
  'set-aside': {
    description: 'Setting a pre-filled volume aside while a loss is unconfirmed',
    edits: [
      { file: 'src/domain/data/mover/staging-action.ts', from: 'guarded(action, goal, now)', to: 'action' },
    ],
  },
  // Exposed by killing the operator between the creation of a Pod that fills a volume and that of its Secret.
  'missing-task-detection': {
    description: 'Replacing a mover Pod that has no task',
    edits: [
      {
        file: 'src/replication/volumes/task-pods.ts',
        from: "if (podState(pod).kind !== 'starting') return false;",
        to: 'return false;',
      },
    ],
  },
};
