/** Statuses that result from moves, for tests of user-facing output. */
import type { Condition } from '../../src/api/v1alpha1/common.ts';
import type { DRExecutionStatus } from '../../src/api/v1alpha1/dr-execution.ts';
import type { DRScenarioStatus } from '../../src/api/v1alpha1/dr-scenario.ts';
import type { MovePlan } from '../../src/api/v1alpha1/placement.ts';

const AT = '2026-03-01T11:00:00.000Z';
const side = (region: string) => ({ region, namespaces: ['shop'] });

export const aCondition = (type: string, status: Condition['status'], reason: string): Condition => ({
  type,
  status,
  reason,
  message: `words of ${reason}`,
  lastTransitionTime: AT,
});

export const closable = aCondition('Closable', 'True', 'MayFence');
export const fenced = aCondition('Fenced', 'True', 'OtherRegionClosed');

export const plannedMove: MovePlan = { epoch: 6, from: side('eu-west'), to: side('eu-north'), planned: true };

/** The status of a scenario that has failed over, with its primary region fenced and replication reversed. */
export const reversedStatus = (primary = 'eu-west', recovery = 'eu-north') =>
  ({
    activeRegion: recovery,
    placement: {
      epoch: 3,
      state: 'Whole',
      startedAt: AT,
      active: side(recovery),
      left: side(primary),
      reversed: { home: primary, away: recovery, strangers: [] },
    },
    gates: [
      { region: recovery, state: 'Open', epoch: 3, closable: true },
      { region: primary, state: 'Closed', epoch: 3, closable: true },
    ],
    divergence: {
      region: primary,
      since: AT,
      overlapMillis: 90_000,
      objects: 1,
      changes: ['ConfigMap/shop/web: data.mode'],
      claims: ['shop/db'],
      file: 'antipode/divergence/shop.json',
      keptUntil: '2026-03-31T11:00:00.000Z',
    },
  }) satisfies DRScenarioStatus;

/** The status of an aborted planned move. @param reopen the result of its rollback */
export const abortedMoveStatus = (reopen: 'Succeeded' | 'Failed' = 'Succeeded'): DRExecutionStatus => ({
  phase: 'Failed',
  message: 'the last copy failed',
  startedAt: AT,
  finishedAt: AT,
  steps: [
    { id: 'close', kind: 'Close', phase: 'Succeeded', startedAt: AT, finishedAt: AT },
    { id: 'capture', kind: 'Capture', phase: 'Failed', startedAt: AT, finishedAt: AT },
    { id: 'reopen', kind: 'Reopen', phase: reopen, startedAt: AT, finishedAt: AT },
  ],
  conditions: [aCondition('Complete', 'False', 'RolledBack')],
});
