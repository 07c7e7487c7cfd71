import { describe, expect, it } from 'vitest';
import { anExecution, aRegion, minute } from '../../../../test/support/notify/statuses.ts';
import { fromRfc3339, instant } from '../../base/time.ts';
import { alertsOf, withResolved } from './alertmanager-alerts.ts';
import { notificationsOf } from './from-status.ts';

const at = (count: number) => fromRfc3339(minute(count)) ?? instant(0);
const namesOf = (alerts: ReturnType<typeof alertsOf>) => alerts.map(({ labels }) => labels['alertname']);

describe('an alert', () => {
  it('fires while its state lasts, and expires unless it is resent', () => {
    expect(alertsOf(notificationsOf(aRegion('Failed', 1, 3)), at(600))).toEqual([
      {
        labels: { alertname: 'AntipodeRegionFailed', severity: 'critical', region: 'eu-west' },
        annotations: { summary: expect.any(String), description: expect.any(String) },
        startsAt: minute(1),
        endsAt: minute(604),
      },
    ]);
  });

  it('is resolved as soon as its state ends', () => {
    const before = alertsOf(notificationsOf(aRegion('Failed', 1, 3)), at(8));
    const now = alertsOf(notificationsOf(aRegion('Healthy', 9)), at(9));
    expect(withResolved(now, before, at(9))).toEqual([{ ...before[0], endsAt: minute(9) }]);
  });

  it('fires for an hour for a one-time event', () => {
    const ended = notificationsOf(anExecution({ names: [4], phase: 'Failed', finished: 5 }));
    expect(namesOf(alertsOf(ended, at(6)))).toEqual(['AntipodeNamesMoved', 'AntipodeFailoverEnded']);
    expect(alertsOf(ended, at(66))).toEqual([]);
  });

  it('for a failed failover is critical, and ends when a later one succeeds', () => {
    const failed = anExecution({ phase: 'Failed', finished: 1 });
    const succeeded = anExecution({ name: 'again', phase: 'Succeeded', finished: 2 });
    const labelsOf = (...executions: (typeof failed)[]) =>
      alertsOf(executions.flatMap(notificationsOf), at(3)).map(({ labels }) => labels);

    expect(labelsOf(failed)).toMatchObject([
      { outcome: 'Failed', severity: 'critical', namespace: 'dr', scenario: 'dr/shop' },
    ]);
    expect(labelsOf(failed, succeeded)).toMatchObject([{ outcome: 'Succeeded', severity: 'warning' }]);
  });

  it('keeps only the newest occurrence for a scenario', () => {
    const executions = [anExecution({ started: 1 }), anExecution({ started: 2, name: 'again' })];
    expect(alertsOf(executions.flatMap(notificationsOf), at(3)).map(({ startsAt }) => startsAt)).toEqual([
      minute(2),
    ]);
  });
});
