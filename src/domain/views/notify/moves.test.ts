import { expect, it } from 'vitest';
import { abortedMoveStatus, reversedStatus } from '../../../../test/support/moves.ts';
import { anExecution, aScenario } from '../../../../test/support/notify/statuses.ts';
import { fieldsAt } from '../../../api/fields.ts';
import { executionNotifications } from './execution-notifications.ts';
import { scenarioNotifications } from './from-status.ts';

it('a planned move is notified with its kind and a downtime warning', () => {
  const news = executionNotifications(
    anExecution({ kind: 'Failback', phase: 'Succeeded', names: [1], finished: 2 }),
  );

  expect(news).toMatchObject([
    { event: 'FailoverStarted', action: expect.stringContaining('is down until it completes') },
    { event: 'NamesMoved' },
    { event: 'FailoverEnded', summary: expect.stringContaining('The failback of dr/shop') },
  ]);
});

it.each([
  ['was rolled back', 'stays in its original region', abortedMoveStatus()],
  ['could not be rolled back', 'may be down', abortedMoveStatus('Failed')],
  ['failed after a DNS switch', 'was not rolled back', { ...abortedMoveStatus(), conditions: [], steps: [] }],
])('the notification for a switchover that %s contains: %s', (_, words, status) => {
  expect(executionNotifications({ ...anExecution({ kind: 'Switchover' }), status }).at(-1)?.action).toContain(
    words,
  );
});

it('a scenario with reversed replication waits for a failover to its primary region', () => {
  const lost = aScenario({ Replicated: ['SourceFailed', 1], AutomaticFailover: ['ManualMode', 0] });

  const news = scenarioNotifications({
    ...lost,
    status: { ...fieldsAt(lost, 'status'), ...reversedStatus() },
  });

  expect(news).toMatchObject([
    { region: 'eu-north', action: expect.stringContaining('application in eu-west') },
  ]);
});
