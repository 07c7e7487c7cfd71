import { expect, it } from 'vitest';
import { ago, aScenario, NOW, regions } from '../../../../test/support/overview/fixtures.ts';
import { overviewOf } from './overview.ts';

function lineWith(failed: string, recoversAt?: string) {
  const seen = regions(failed).map(({ name, status }) => ({ name, status: { ...status, recoversAt } }));
  return overviewOf({ now: NOW, scenarios: [aScenario()], regions: seen, executions: [] }).scenarios[0];
}

it('no recovery time is predicted while the recovery region is down', () => {
  expect(lineWith('north')).not.toHaveProperty('recoveryMillis');
});

it('a recovery region that is back shows the remaining time, and need not be replaced', () => {
  expect(lineWith('north', ago(-90))).toMatchObject({
    why: expect.stringContaining('1m30s'),
    next: expect.not.stringContaining('another'),
    recoveryMillis: 95_000,
  });
});

it('no failover is advised from a region that is back, and its new writes count as loss', () => {
  const line = lineWith('west', ago(-90));

  expect(line).toMatchObject({ urgency: 'Look', lossMillis: 40_000 });
  expect(line).not.toHaveProperty('remedy');
});

it('a return that is long overdue is not believed', () => {
  expect(lineWith('west', ago(600))).toMatchObject({ urgency: 'Act', remedy: 'Failover' });
});
