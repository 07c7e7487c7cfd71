/** Runs each replicator as its own background job, so that one that hangs delays no other. */

import { isDeepStrictEqual } from 'node:util';
import type { ReplicatorStatus } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { between, type Millis, millis, seconds, type Tick, toRfc3339 } from '../../../domain/base/time.ts';
import {
  nextReplicatorStatus,
  replicatorStatuses,
  replicatorsCondition,
} from '../../../domain/data/replicators/status.ts';
import { replicatorMethodOf, replicatorsOf } from '../../../domain/records/scenario/replicator-subjects.ts';
import {
  type Observed,
  type Replicator,
  type ReplicatorDeps,
  stalled,
} from '../../../replication/replicators/replicator.ts';
import { openReplicator } from '../../../replication/replicators/replicators.ts';
import { after, type Key, keyText } from '../../../system/kube/controller/reconciler.ts';
import { DeadlineExceededError, withinDeadline } from '../../../system/runtime/deadline.ts';
import { describeError } from '../../../system/runtime/log.ts';
import { createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import type { Deps } from '../../deps.ts';
import { explainFailure } from '../explain-failure.ts';
import type { Feature, FeatureJob } from '../feature.ts';
import { type ReplicatorRequest, replicatorRequestsOf, whyReplicatorsPause } from './request.ts';

export interface ReplicatorJobs extends FeatureJob {
  /** Runs these replicators of the scenario and stops its others. @returns what each has last observed */
  start(key: Key, requests: readonly ReplicatorRequest[]): readonly ReplicatorStatus[];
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

function createReplicatorJobs(deps: JobDeps & JobQueues): ReplicatorJobs {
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
  const start: ReplicatorJobs['start'] = (key, requests) => {
    const keyOf = (name: string): Key => ({ ...key, name: `${key.name}${SEPARATOR}${name}` });
    const names = requests.map(({ name }) => name);
    for (const name of running.get(keyText(key)) ?? []) if (!names.includes(name)) jobs.cancel(keyOf(name));
    if (names.length === 0) running.delete(keyText(key));
    else running.set(keyText(key), names);
    return requests.flatMap((request) => jobs.start(keyOf(request.name), request)?.status ?? []);
  };
  return { start, cancel: (key) => void start(key, []), reconcile: jobs.reconcile };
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
  const { name, spec, standby } = request;
  const settings = replicatorsOf(spec).find((each) => each.name === name);
  const replicator = before?.replicator ?? openReplicator(request, deps);
  if (settings === undefined || replicator === undefined) return undefined;
  const {
    safeAsOf,
    again = DEFAULT_INTERVAL,
    ...observed
  } = await withinDeadline(clock, CALL_DEADLINE, signal, (bounded) =>
    replicator.replicate(standby, bounded),
  ).catch((error: unknown): Observed => {
    signal.throwIfAborted();
    const message = error instanceof DeadlineExceededError ? error.message : explainFailure(error);
    // It runs every few seconds, so a lasting failure is logged once.
    if (message !== before?.status.message)
      deps.log.warn({ replicator: name, error: describeError(error) }, 'a replicator failed');
    return stalled(message);
  });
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
