/** Runs each replicator as its own background job, so that one that hangs delays no other. */

import { isDeepStrictEqual } from 'node:util';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { ReplicatorStatus } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { between, type Millis, millis, seconds, type Tick, toRfc3339 } from '../../../domain/base/time.ts';
import {
  nextReplicatorStatus,
  replicatorStatuses,
  replicatorsCondition,
} from '../../../domain/data/replicators/status.ts';
import { isInitial } from '../../../domain/executions/fencing/epochs.ts';
import { hasBegun } from '../../../domain/records/journal/rollback.ts';
import { ownershipDenial } from '../../../domain/records/scenario/ownership-states.ts';
import { replicatorMethodOf, replicatorsOf } from '../../../domain/records/scenario/replicator-subjects.ts';
import {
  type Observed,
  type Overwritable,
  type Replicator,
  type ReplicatorDeps,
  type Subject,
  stalled,
} from '../../../replication/replicators/replicator.ts';
import { openReplicator } from '../../../replication/replicators/replicators.ts';
import { after, type Key, keyText } from '../../../system/kube/controller/reconciler.ts';
import { DeadlineExceededError, withinDeadline } from '../../../system/runtime/deadline.ts';
import { describeError } from '../../../system/runtime/log.ts';
import { createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import type { Deps } from '../../deps.ts';
import type { Decision } from '../decide.ts';
import { explainFailure, type Feature } from '../feature.ts';
import { isMoving } from '../fencing/request.ts';
import { identityOf, type ScenarioInputs } from '../inputs.ts';

// Decides whether a scenario's replicators run, and whether they may overwrite data in the recovery region.

interface ReplicatorRequest extends Subject {
  readonly overwritable: Overwritable;
}

/** Why replicators are not running. A failed source is no reason, because databases and buckets may outlive it. */
function whyReplicatorsPause(
  inputs: ScenarioInputs,
  { capture, activeRegion, effectiveSpec }: Decision,
): string | undefined {
  if (isMoving(inputs)) return 'an execution is moving the application';
  if (activeRegion !== effectiveSpec?.source.region)
    return 'replication has not been reversed since the failover';
  // The owner's replicators may have reversed the direction.
  const notOwner = ownershipDenial(inputs.parsed.status, 'captures');
  if (notOwner !== undefined) return notOwner;
  const isHeld =
    capture.kind === 'held' && (capture.reason === 'Suspended' || capture.reason === 'AccessDenied');
  return isHeld ? capture.message : undefined;
}

function replicatorRequestsOf(inputs: ScenarioInputs, decision: Decision): readonly ReplicatorRequest[] {
  const { effectiveSpec: spec } = decision;
  if (spec === undefined || whyReplicatorsPause(inputs, decision) !== undefined) return [];
  const { placement, attemptedPlacement, inheritedEpoch = 0 } = inputs.parsed.status;
  // While a move is unresolved, the older epoch lets the replicated system refuse an outdated request.
  const epoch = Math.max(placement?.epoch ?? 0, attemptedPlacement === undefined ? inheritedEpoch : 0);
  const common = {
    scenario: identityOf(inputs),
    spec,
    epoch,
    guard: { vanished: inputs.parsed.status.vanished },
    isActivatedManually:
      placement !== undefined && placement.execution === undefined && !isInitial(placement),
    overwritable: overwritableOf(inputs, spec, epoch),
  };
  return replicatorsOf(spec).map(({ name }) => ({ ...common, name }));
}

function overwritableOf(
  { parsed, executions, object, regions, doubt }: ScenarioInputs,
  { source, recovery: { region } }: DRScenarioSpec,
  epoch: number,
): Overwritable {
  const { placement, attemptedPlacement, gates = [] } = parsed.status;
  const wasPromoted = executions.some(
    ({ status: { plan, steps = [] } }) =>
      plan?.scenarioUid === object.metadata.uid &&
      (plan?.move?.epoch ?? 0) > epoch &&
      (hasBegun(steps, 'StartPromotion') || hasBegun(steps, 'Promote')),
  );
  if (wasPromoted || attemptedPlacement !== undefined || doubt?.isRecorded === true) return 'InDoubt';
  if (placement?.left?.region !== region) return 'Unused';
  if (!gates.some((fence) => fence.region === region && fence.state === 'Closed')) return 'InDoubt';
  // While the source is down or may have been left, a primary in the fenced region may be the only live copy.
  const { verdict } = regions.get(source.region) ?? {};
  return verdict === 'Failed' || verdict === 'Unreachable' || doubt !== undefined ? 'Unused' : 'Fenced';
}

interface Run {
  readonly request: ReplicatorRequest;
  readonly replicator: Replicator;
  readonly status: ReplicatorStatus;
  readonly endedAt: Tick;
  readonly again: Millis;
}

const DEFAULT_INTERVAL = seconds(2);
const CALL_DEADLINE = seconds(30);
/** No name contains it. */
const SEPARATOR = ':';

type JobDeps = ReplicatorDeps & Deps<'log'>;

export const replicatorFeature: Feature<typeof createReplicatorJobs, readonly ReplicatorStatus[]> = {
  pool: { name: 'replicators', workers: 64 },
  create: createReplicatorJobs,
  start: (job, { key, inputs, decision }) => job.start(key, replicatorRequestsOf(inputs, decision)),
  status(observed, { inputs, decision }) {
    const { effectiveSpec: spec } = decision;
    const paused = whyReplicatorsPause(inputs, decision);
    const statuses = spec ? replicatorStatuses(spec, inputs.parsed.status.replicators, observed, paused) : [];
    return {
      fields: { replicators: statuses.length === 0 ? undefined : statuses },
      conditions: [replicatorsCondition(statuses)],
      removes: ['ReplicatorsReady'],
    };
  },
};

function createReplicatorJobs(deps: JobDeps & JobQueues) {
  const { clock } = deps;
  const remaining = ({ endedAt, again }: Run): Millis => millis(again - between(endedAt, clock.tick()));
  const queues: JobQueues = {
    queue: deps.queue,
    callers: { add: (key) => deps.callers.add(key.slice(0, key.lastIndexOf(SEPARATOR))) },
  };
  const jobs = createBackgroundJobs<ReplicatorRequest, Run>(queues, {
    work: async (request, before, signal) => {
      const same = isDeepStrictEqual(before?.request, request) ? before : undefined;
      return same !== undefined && remaining(same) > 0 ? same : run(request, same, deps, signal);
    },
    // The lag changes with every run, and is published with the scenario's next reconcile.
    isNews: (before, result) => summaryOf(before) !== summaryOf(result),
    next: (result) => after(millis(Math.max(1, result === undefined ? DEFAULT_INTERVAL : remaining(result)))),
  });
  const running = new Map<string, readonly string[]>();
  /** Runs these replicators of the scenario and stops its others. @returns what each has last observed */
  const start = (key: Key, requests: readonly ReplicatorRequest[]): readonly ReplicatorStatus[] => {
    const keyOf = (name: string): Key => ({ ...key, name: `${key.name}${SEPARATOR}${name}` });
    const names = requests.map(({ name }) => name);
    for (const name of running.get(keyText(key)) ?? []) if (!names.includes(name)) jobs.cancel(keyOf(name));
    if (names.length === 0) running.delete(keyText(key));
    else running.set(keyText(key), names);
    return requests.flatMap((request) => jobs.start(keyOf(request.name), request)?.status ?? []);
  };
  return { start, cancel: (key: Key) => void start(key, []), reconcile: jobs.reconcile };
}

const summaryOf = (result: Run | undefined): string =>
  JSON.stringify([
    result?.status.state,
    result?.status.warning?.reason,
    result?.status.safeAsOf === undefined,
  ]);

async function run(
  request: ReplicatorRequest,
  before: Run | undefined,
  deps: JobDeps,
  signal: AbortSignal,
): Promise<Run | undefined> {
  const { clock } = deps;
  const { name, spec, overwritable } = request;
  const settings = replicatorsOf(spec).find((each) => each.name === name);
  const replicator = before?.replicator ?? openReplicator(request, deps);
  if (settings === undefined || replicator === undefined) return undefined;
  const result = await withinDeadline(clock, CALL_DEADLINE, signal, (bounded) =>
    replicator.replicate(overwritable, bounded),
  ).catch((error: unknown): Observed => {
    signal.throwIfAborted();
    const message = error instanceof DeadlineExceededError ? error.message : explainFailure(error);
    // It runs every few seconds, so a lasting failure is logged once.
    if (message !== before?.status.message)
      deps.log.warn({ replicator: name, error: describeError(error) }, 'a replicator failed');
    return stalled(message);
  });
  const { safeAsOf, again = DEFAULT_INTERVAL, ...observed } = result;
  const status = nextReplicatorStatus(before?.status, {
    name,
    method: replicatorMethodOf(settings),
    primary: spec.source.region,
    ...observed,
    ...(safeAsOf !== undefined && { safeAsOf: toRfc3339(safeAsOf) }),
    observedAt: toRfc3339(clock.now()),
  });
  return { request, replicator, status, endedAt: clock.tick(), again };
}
