/**
 * Shows a scenario as it was at an earlier time, for an operation that restores the points of that time. Previews
 * cannot read the store, so the status records when the calls changed. Pure.
 */
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { MAX_CALL_CHANGES } from '../../../api/v1alpha1/dr-scenario-region.ts';
import { isIntact } from '../../data/points/point-data.ts';
import { lastPointUpTo } from '../../executions/admission/choose-point.ts';
import type { ScenarioObject } from '../../records/scenario/facts.ts';

type CallHistory = DRScenarioStatus['callHistory'];

/** @param since the capture time of the point that has these calls */
export function recordCalls(
  history: CallHistory,
  calls: DRScenarioStatus['calls'],
  since: string | undefined,
): CallHistory {
  if (calls === undefined || since === undefined) return history;
  const namespaces = calls.map(({ namespace }) => namespace);
  const earlier = (history ?? []).filter((entry) => entry.since < since);
  return earlier.at(-1)?.namespaces.join() === namespaces.join()
    ? earlier
    : [...earlier, { since, namespaces }].slice(-MAX_CALL_CHANGES);
}

/** @param recoveryPoint of a group: `latest` or a time */
export function asOf(scenario: ScenarioObject, recoveryPoint = 'latest'): ScenarioObject {
  if (recoveryPoint === 'latest') return scenario;
  const { status } = scenario;
  const choice = lastPointUpTo(Date.parse(recoveryPoint), status.recoveryPoints?.filter(isIntact) ?? []);
  if (choice.kind === 'none') return scenario;
  const { name, capturedAt } = choice.point;
  const { callHistory: history = [] } = status;
  // The oldest entry is the best guess for a point from before the record.
  const entry = history.findLast(({ since }) => since <= capturedAt) ?? history[0];
  if (entry === undefined) return scenario;
  const calls = entry.namespaces.map(
    (namespace) =>
      status.calls?.find((call) => call.namespace === namespace) ?? {
        namespace,
        evidence: `recovery point ${name}`,
      },
  );
  return { ...scenario, status: { ...status, calls } };
}

/** A scenario whose points from that time were pruned did exist, and its absence is a failure. */
export function whyTooNew(
  { status: { rpoHistory, recoveryPoints = [] } }: ScenarioObject,
  recoveryPoint = 'latest',
): string | undefined {
  const isLater = (time: string): boolean => Date.parse(time) > Date.parse(recoveryPoint);
  return rpoHistory !== undefined &&
    isLater(rpoHistory.since) &&
    recoveryPoints.every(({ capturedAt }) => isLater(capturedAt))
    ? describeTooNew(rpoHistory.since)
    : undefined;
}

export const describeTooNew = (since: string): string =>
  `it was first protected at ${since}, after the chosen time. To use its newest point, select it with --only and without --at`;
