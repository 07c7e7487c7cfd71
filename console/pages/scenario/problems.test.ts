import { expect, it } from 'vitest';
import { gatherScenarioFacts } from '../../../src/domain/records/scenario/facts.ts';
import { problemsOf } from '../../../src/domain/views/overview/assess.ts';
import { lineOf } from '../../../src/domain/views/overview/overview.ts';
import { aScenario, NOW, regions } from '../../../test/support/overview/fixtures.ts';
import { noticesOf } from './problems.ts';

const finding = { object: 'rpo', reason: 'RPOTooShort', message: 'too short', remedy: 'allow 9m' } as const;
const shop = aScenario({ feasibility: { findings: [finding] } }, [['Feasible', 'RPOTooShort']]);

function noticesWith(lost: string | undefined) {
  const world = { now: NOW, regions: regions(lost), executions: [], scenarios: [shop] };
  const facts = gatherScenarioFacts(shop, world);
  return noticesOf(shop, lineOf(facts), problemsOf(facts));
}

it('replaces the preflight findings with the outage of the recovery region', () => {
  expect(noticesWith(undefined)).toMatchObject([{ remedy: finding.remedy }]);
  expect(noticesWith('north')).toMatchObject([{ messages: [expect.stringContaining('north')] }]);
});
