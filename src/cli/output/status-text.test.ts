import { expect, test } from 'vitest';
import { aScenario, NOW, regions } from '../../../test/support/overview/fixtures.ts';
import { plain } from '../../domain/graph/render/text.ts';
import { detailOf } from '../commands/scenario-detail.ts';
import { detailText } from './status-text.ts';

const volume = { claim: 'PersistentVolumeClaim/shop/db', strategy: 'Mover', reason: '' } as const;
const shop = aScenario({ volumes: [volume] }, [
  ['Feasible', 'RPOTooShort'],
  ['VolumeDataProtected', 'RestoreNotVerified'],
  ['Fenced', 'RegionSilent'],
]);

function statusWith(lost: string | undefined) {
  const detail = detailOf(shop, { now: NOW, regions: regions(lost), executions: [], scenarios: [shop] });
  return { detail, text: detailText(detail, { style: plain, now: NOW, program: 'antipode' }) };
}

test.each(['RPOTooShort', 'RestoreNotVerified', 'automatically'])(
  'status mentions %s only while the recovery region is up',
  (advice) => {
    expect(statusWith(undefined).text).toContain(advice);
    expect(statusWith('north').text).not.toContain(advice);
  },
);

test('an outage of the recovery region hides no other problem, and no condition from the JSON output', () => {
  const { detail, text } = statusWith('north');

  expect(detail.scenario.outage).toBe('north');
  expect(text).toContain('Not fenced: the old region is unreachable (RegionSilent)');
  expect(detail.conditions).toEqual(statusWith(undefined).detail.conditions);
});
