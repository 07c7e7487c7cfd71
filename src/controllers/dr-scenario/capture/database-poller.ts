/**
 * Polls the Pods whose database profile did not run, so that a fix is followed by a capture. Repeating the capture
 * instead would push older recovery points out of retention.
 */

import { millis, seconds } from '../../../domain/base/time.ts';
import { hasChangedSince, unpreparedIn } from '../../../domain/data/databases/unprepared.ts';
import type { PastCaptures, Unprepared } from '../../../domain/executions/protection/past-captures.ts';
import { runScript } from '../../../replication/databases/run-script.ts';
import type { Cluster, Principal } from '../../../system/kube/cluster.ts';
import { after, type Key } from '../../../system/kube/controller/reconciler.ts';
import { getOne } from '../../../system/kube/requests.ts';
import { PODS } from '../../../system/kube/resource-types.ts';
import { outcomeOf } from '../../../system/request-outcome.ts';
import { createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import type { Deps } from '../../deps.ts';
import { identityOf, outageOf, type ScenarioInputs } from '../inputs.ts';
import { type CaptureOutcome, stateTimeOf } from './outcome.ts';

interface PollRequest extends Unprepared {
  readonly scenario: Principal;
}

interface PollResult extends Pick<Unprepared, 'capturedAt'> {
  readonly change: string | undefined;
}

/** A refused command is an entry in the region's audit log. */
const POLL_INTERVAL = seconds(20);
const MAX_POLLED = 10;
const NO_OPERATION = { command: ['sh', '-c', ':'], timeout: seconds(10) };

export function unpreparedAfter(capture: CaptureOutcome): Unprepared | undefined {
  if (capture.kind === 'failed') return undefined;
  const { manifest } = capture.point;
  const databases = unpreparedIn(manifest.volumes).slice(0, MAX_POLLED);
  const capturedAt = stateTimeOf(capture);
  return databases.length === 0 || capturedAt === undefined
    ? undefined
    : { databases, capturedAt, region: manifest.sourceRegion, generation: capture.specCheck?.generation };
}

export function createDatabasePoller(deps: JobQueues & Deps<'clusters' | 'clock'>) {
  const { clusters, clock } = deps;
  const jobs = createBackgroundJobs<PollRequest, PollResult>(deps, {
    work: async (request, _before, signal) => {
      const access = clusters.region(request.region, request.scenario);
      // While the source does not answer, nothing is known to have changed.
      const outcome =
        access.kind === 'available'
          ? await outcomeOf(findChange(request, access.cluster, signal), signal)
          : undefined;
      return { capturedAt: request.capturedAt, change: outcome?.kind === 'done' ? outcome.value : undefined };
    },
    cache: { clock, inputKey: ({ capturedAt }) => `${capturedAt}`, refreshAfter: () => POLL_INTERVAL },
    isNews: (_before, result) => result?.change !== undefined,
    next: () => after(millis(POLL_INTERVAL / 2)),
  });
  return {
    cancel: (key: Key) => jobs.cancel(key),
    reconcile: jobs.reconcile,
    /** Updates the polling request, and returns the capture history with any change that calls for a capture. */
    poll: (key: Key, inputs: ScenarioInputs, history: PastCaptures): PastCaptures => {
      const { acceptedSpec, acceptedGeneration } = inputs.parsed.status;
      const unprepared =
        history.change === undefined && !acceptedSpec?.suspend ? history.unprepared : undefined;
      const shouldPoll = unprepared !== undefined && outageOf(inputs, unprepared.region) === undefined;
      const request = shouldPoll ? { ...unprepared, scenario: identityOf(inputs) } : undefined;
      const result = jobs.start(key, request);
      if (unprepared === undefined) return history;
      const isEdited = (acceptedGeneration ?? 0) > (unprepared.generation ?? Infinity);
      const seen = result?.capturedAt === unprepared.capturedAt ? result.change : undefined;
      const because = isEdited ? 'the spec was edited after a database profile failed' : seen;
      return because === undefined ? history : { ...history, change: { because, seenAt: clock.tick() } };
    },
  };
}

/** @throws KubeError */
async function findChange(
  { databases, capturedAt }: Unprepared,
  source: Cluster,
  signal: AbortSignal,
): Promise<string | undefined> {
  for (const database of databases) {
    const { namespace, name, isRefused } = database;
    if (hasChangedSince(await getOne(source, PODS, { namespace, name }, signal), capturedAt))
      return `Pod ${namespace}/${name} has changed since its database profile failed`;
    const result = isRefused ? await runScript(database, NO_OPERATION, source, signal) : undefined;
    if (result !== undefined && (result.kind === 'printed' || result.notRun === undefined))
      return `database profiles may now run in Pod ${namespace}/${name}`;
  }
  return undefined;
}
