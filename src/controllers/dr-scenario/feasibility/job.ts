/** The background job that checks feasibility, in passes of a few seconds per scenario. */

import { millis } from '../../../domain/base/time.ts';
import { after, done } from '../../../system/kube/controller/reconciler.ts';
import { createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import { pointSlot } from '../point-slot.ts';
import { checkFeasibility, type FeasibilityCache, type FeasibilityCheckDeps, isCheckDue } from './check.ts';
import { isRecentDryRun } from './earlier-result.ts';
import type { FeasibilityRequest } from './request.ts';

/** Lets other scenarios run between two passes over a large recovery point. */
const PASS_INTERVAL = millis(100);

export function createFeasibilityJob(deps: FeasibilityCheckDeps & JobQueues) {
  return createBackgroundJobs<FeasibilityRequest, FeasibilityCache>(deps, {
    isDue: (request, cache, scenarios) => isCheckDue(cache, request, deps.clock.tick(), scenarios),
    work: (request, cache, signal) => checkFeasibility(request, cache, deps, signal),
    // A check that has begun holds its point between passes, so it goes first.
    slot: ({ spec }, cache) => ({ ...pointSlot(spec), deadline: cache?.inProgress === undefined ? 1 : 0 }),
    next: (cache) => (cache?.inProgress === undefined ? done : after(PASS_INTERVAL)),
    staggered: {
      clock: deps.clock,
      canWait: ({ dryRunAt, outage, sourceOutage }) =>
        isRecentDryRun(dryRunAt, deps.clock.now()) && (outage ?? sourceOutage) === undefined,
    },
    merged: withFingerprint,
  });
}

/** Only the reconcile right after a capture has the fingerprint. Carry it over to later requests for that point. */
function withFingerprint(
  request: FeasibilityRequest,
  before: FeasibilityRequest | undefined,
): FeasibilityRequest {
  const known = before?.point === request.point ? before.fingerprint : undefined;
  return request.fingerprint === undefined ? { ...request, fingerprint: known } : request;
}
