/**
 * The background job that notices that all namespaces of an application were deleted. A capture would, but only after
 * up to an RPO. A rebuilt cluster lacks them too, and that is a disaster and no deletion.
 */

import { isPresent } from '../../../api/object.ts';
import type { OwnershipStatus } from '../../../api/v1alpha1/dr-scenario-ownership.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { seconds } from '../../../domain/base/time.ts';
import type { NotOwner } from '../../../domain/records/scenario/ownership-states.ts';
import { effectiveSpec } from '../../../domain/records/scenario/reverse-replication.ts';
import type { ScenarioIdentity } from '../../../replication/scenario.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { readClusterUid } from '../../../system/kube/cluster-uid.ts';
import { after, type Key } from '../../../system/kube/controller/reconciler.ts';
import { NAMESPACES } from '../../../system/kube/resource-types.ts';
import { sharedRead } from '../../../system/kube/shared-read.ts';
import { createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import type { Deps } from '../../deps.ts';
import { answerWithin } from '../../optional-read.ts';
import { identityOf, newestPointOf, type ScenarioInputs } from '../inputs.ts';
import { routineInterval } from '../requeue.ts';

interface Request {
  readonly scenario: ScenarioIdentity;
  readonly region: string;
  readonly namespaces: readonly string[];
  /** The UID of the cluster in which they were captured. */
  readonly cluster: string | undefined;
  /** A failed capture is a reason to check at once. */
  readonly hasFailed: boolean;
  /** So is the end of an execution, which may have restored them. */
  readonly executionPhase: string | undefined;
}

interface Result {
  readonly region: string;
  /** Undefined until the region has answered. Its RegionHealth reports why it does not. */
  readonly isDeleted: boolean | undefined;
}

const INTERVAL = seconds(20);
const TIMEOUT = seconds(10);

export function createDeletionChecks(deps: JobQueues & Deps<'clusters' | 'clock'>) {
  const { clusters, clock } = deps;
  const listed = sharedRead(clock, TIMEOUT, async (cluster, signal) => {
    const { items } = await cluster.list(NAMESPACES, {}, signal);
    return new Set(items.filter(isPresent).map(({ metadata }) => metadata.name));
  });
  const isDeleted = async (request: Request, cluster: Cluster, signal: AbortSignal): Promise<boolean> => {
    const names = request.hasFailed ? undefined : await listed(cluster, INTERVAL, signal);
    for (const name of request.namespaces)
      if (names?.has(name) === true || isPresent(await cluster.get(NAMESPACES, { name }, signal)))
        return false;
    return request.cluster === undefined || request.cluster === (await readClusterUid(cluster, signal));
  };
  const jobs = createBackgroundJobs<Request, Result>(deps, {
    cache: {
      clock,
      inputKey: (request) => JSON.stringify(request),
      refreshAfter: (_, scenarios) => routineInterval(scenarios, INTERVAL),
    },
    work: async (request, before, signal) => {
      const { region } = request;
      const access = clusters.region(region, request.scenario);
      const answer =
        access.kind === 'unavailable'
          ? undefined
          : await answerWithin(clock, TIMEOUT, signal, (bounded) =>
              isDeleted(request, access.cluster, bounded),
            );
      return answer?.kind === 'answered'
        ? { region, isDeleted: answer.value }
        : (before ?? { region, isDeleted: undefined });
    },
    isNews: (before, result) => (before?.isDeleted ?? false) !== (result?.isDeleted ?? false),
    next: (_, scenarios) => after(routineInterval(scenarios, INTERVAL)),
  });
  return {
    cancel: (key: Key) => jobs.cancel(key),
    reconcile: jobs.reconcile,
    /**
     * @param stored a deletion that only the store knows. It counts until the region answers.
     * @returns the deletion, as last observed
     */
    check: (key: Key, inputs: ScenarioInputs, stored?: OwnershipStatus): NotOwner | undefined => {
      const request = requestOf(inputs);
      if (request === undefined) {
        jobs.cancel(key);
        return undefined;
      }
      const { verdict } = inputs.regions.get(request.region) ?? {};
      const wasDeleted = inputs.parsed.status.ownership?.state === 'NamespaceDeleted';
      // What is deleted during an outage belongs to the outage.
      const isDown = verdict === 'Unreachable' || (verdict === 'Failed' && !wasDeleted);
      const result = jobs.start(key, isDown ? undefined : request);
      const message = `its namespace ${firstFew(request.namespaces, 5)} was deleted in ${request.region}`;
      const observed = result?.region === request.region ? result.isDeleted : undefined;
      if (observed === undefined && !wasDeleted) return stored;
      return (observed ?? wasDeleted) ? { state: 'NamespaceDeleted', message } : undefined;
    },
  };
}

/** @returns undefined unless the application is known to have run in the region that it is replicated from */
function requestOf(inputs: ScenarioInputs): Request | undefined {
  const { status } = inputs.parsed;
  const spec = effectiveSpec(status);
  const { placement, activeRegion, recoveryPoint, replication } = status;
  if (spec === undefined || spec.resources.namespaces.length === 0) return undefined;
  const { region } = spec.source;
  if (activeRegion !== region || (placement?.active.region ?? region) !== region) return undefined;
  // A deletion stays known when the point that preceded it is lost.
  const deletion = status.ownership?.state === 'NamespaceDeleted' ? status.ownership : undefined;
  return (
    (placement ?? deletion ?? newestPointOf(inputs)) && {
      scenario: identityOf(inputs),
      region,
      namespaces: spec.resources.namespaces,
      cluster: recoveryPoint?.sourceCluster,
      hasFailed: replication?.lastResult === 'Failed',
      executionPhase: status.lastExecution?.phase,
    }
  );
}
