import { expect, it } from 'vitest';
import { givenUp, turnedRound } from '../../../test/support/moves.ts';
import { anExecution, aScenario } from '../../../test/support/notify/statuses.ts';
import { fieldsAt } from '../../api/fields.ts';
import { executionNews } from './execution-news.ts';
import { scenarioNews } from './scenario-news.ts';

it('a planned move is notified with its kind and a downtime warning', () => {
  const news = executionNews(anExecution({ kind: 'Failback', phase: 'Succeeded', names: [1], finished: 2 }));

  expect(news).toMatchObject([
    { event: 'FailoverStarted', action: expect.stringContaining('is down until it completes') },
    { event: 'NamesMoved' },
    { event: 'FailoverEnded', summary: expect.stringContaining('The failback of dr/shop') },
  ]);
});

it.each([
  ['was rolled back', 'stays in its original region', givenUp()],
  ['could not be rolled back', 'may be down', givenUp('Failed')],
  ['failed after a DNS switch', 'was not rolled back', { ...givenUp(), conditions: [], steps: [] }],
])('the notification for a switchover that %s contains: %s', (_, words, status) => {
  expect(executionNews({ ...anExecution({ kind: 'Switchover' }), status }).at(-1)?.action).toContain(words);
});

it('a scenario with reversed replication waits for a failover to its primary region', () => {
  const lost = aScenario({ Replicated: ['SourceFailed', 1], AutomaticFailover: ['ManualMode', 0] });

  const news = scenarioNews({ ...lost, status: { ...fieldsAt(lost, 'status'), ...turnedRound() } });

  expect(news).toMatchObject([
    { region: 'eu-north', action: expect.stringContaining('application in eu-west') },
  ]);
});
