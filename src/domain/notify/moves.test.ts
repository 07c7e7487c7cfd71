import { expect, it } from 'vitest';
import { givenUp, turnedRound } from '../../../test/support/moves.ts';
import { anExecution, aScenario } from '../../../test/support/notify/statuses.ts';
import { fieldsAt } from '../../api/fields.ts';
import { executionNews } from './execution-news.ts';
import { scenarioNews } from './scenario-news.ts';

it('a planned move is told by its own name, and that the application is down', () => {
  const news = executionNews(anExecution({ kind: 'Failback', phase: 'Succeeded', names: [1], finished: 2 }));

  expect(news).toMatchObject([
    { event: 'FailoverStarted', action: expect.stringContaining('is down during the move') },
    { event: 'NamesMoved' },
    { event: 'FailoverEnded', summary: expect.stringContaining('The failback of dr/shop') },
  ]);
});

it.each([
  ['went back', 'stays where it was', givenUp()],
  ['could not go back', 'may be down', givenUp('Failed')],
  ['failed after a name had moved', 'has not gone back', { ...givenUp(), conditions: [], steps: [] }],
])('of a switchover that %s people hear that it %s', (_, words, status) => {
  expect(executionNews({ ...anExecution({ kind: 'Switchover' }), status }).at(-1)?.action).toContain(words);
});

it('a scenario whose copying has turned round waits for a failover home', () => {
  const lost = aScenario({ Replicated: ['SourceFailed', 1], AutomaticFailover: ['ManualMode', 0] });

  const news = scenarioNews({ ...lost, status: { ...fieldsAt(lost, 'status'), ...turnedRound() } });

  expect(news).toMatchObject([{ region: 'eu-north', action: expect.stringContaining('up in eu-west') }]);
});
