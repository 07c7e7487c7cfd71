/** Checks whether the scenario can meet its objectives, and reports what it needs from the rest of its region. */

import { confirmedCalls } from '../../../domain/views/region/calls.ts';
import { recordCalls } from '../../../domain/views/region/earlier-time.ts';
import type { Standing } from '../../region-order.ts';
import { condition } from '../condition.ts';
import { type Feature, STORE_READ_DEADLINE } from '../feature.ts';
import type { FeasibilityCache } from './check.ts';
import { createFeasibilityJob } from './job.ts';
import { publishedPlatform } from './platform-view.ts';
import { feasibilityRequestOf } from './request.ts';
import { type FeasibilityView, feasibilityStatus, feasibilityView } from './view.ts';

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
    return { cache, standing, view: feasibilityView(inputs, decision, durations, cache, standing) };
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
