/** Checks whether the scenario can meet its objectives, and reports what it needs from the rest of its region. */

import { millis } from '../../../domain/base/time.ts';
import { confirmedCalls } from '../../../domain/views/region/calls.ts';
import { recordCalls } from '../../../domain/views/region/earlier-time.ts';
import { after, done } from '../../../system/kube/controller/reconciler.ts';
import { createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import type { Standing } from '../../region-order.ts';
import { condition } from '../condition.ts';
import { type Feature, STORE_READ_DEADLINE } from '../feature.ts';
import { pointSlot } from '../inputs.ts';
import { checkFeasibility, type FeasibilityCache, type FeasibilityCheckDeps, isCheckDue } from './check.ts';
import { type FeasibilityRequest, feasibilityRequestOf } from './request.ts';
import {
  type FeasibilityView,
  feasibilityStatus,
  feasibilityView,
  isRecentDryRun,
  publishedPlatform,
} from './view.ts';

/** Lets other scenarios run between two passes over a large recovery point. */
const PASS_INTERVAL = millis(100);

/** The background job that checks feasibility, in passes of a few seconds per scenario. */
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
    // Only the reconcile right after a capture has the fingerprint. Carry it over to later requests for that point.
    merged: (request, before) => ({
      ...request,
      fingerprint: request.fingerprint ?? (before?.point === request.point ? before.fingerprint : undefined),
    }),
  });
}

interface Checked {
  readonly cache: FeasibilityCache | undefined;
  readonly standing: Standing | undefined;
  /** Undefined to keep the current status. */
  readonly view: FeasibilityView | undefined;
}

export const feasibilityFeature: Feature<typeof createFeasibilityJob, Checked> = {
  pool: { name: 'reviews', workers: 4, deadline: STORE_READ_DEADLINE },
  create: createFeasibilityJob,
  start(job, { key, inputs, decision, capture, durations, regionOrder }) {
    const isGroupBusy = (): boolean => regionOrder.isGroupBusy(key);
    const cache = job.start(key, feasibilityRequestOf(inputs, decision, capture, isGroupBusy));
    const standing = regionOrder.standingOf(key, cache?.footprint?.demands);
    return { cache, standing, view: feasibilityView(inputs, decision, durations, cache, standing, capture) };
  },
  status(checked, { inputs, decision }) {
    const { cache, standing, view } = checked ?? {};
    const before = inputs.parsed.status;
    const { calls: seen, capturedAt } = cache?.footprint ?? {};
    const calls = seen && standing && confirmedCalls(seen, standing.isProtected);
    return {
      fields: {
        calls: calls?.length === 0 ? undefined : (calls ?? before.calls),
        platform: publishedPlatform(cache, before, decision),
        neededBy: standing?.neededBy,
        callHistory: recordCalls(before.callHistory, calls, capturedAt),
        ...feasibilityStatus(before, view),
      },
      conditions: [
        view && condition('Feasible', view.verdict.status, view.verdict.reason, view.verdict.message),
      ],
    };
  },
};
