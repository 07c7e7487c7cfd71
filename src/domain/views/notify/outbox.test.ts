import { describe, expect, it } from 'vitest';
import { anExecution, aRegion, aScenario, minute } from '../../../../test/support/notify/statuses.ts';
import { notify } from '../../../api/v1alpha1/dr-scenario-notify.ts';
import { instant } from '../../base/time.ts';
import { notificationsOf } from './from-status.ts';
import { dueTo, type OutboxEntry, outboxEntries, withinSize, withoutReceiver } from './outbox.ts';
import { subscriptionsOf } from './subscriptions.ts';

const webhook = { url: 'https://hooks.example.com/dr' };
const receivers = (...given: readonly object[]) => notify.parse(given);
const lost = notificationsOf(aRegion('Failed', 1, 3));
const back = notificationsOf(aRegion('Healthy', 30));
const failover = notificationsOf(anExecution({ started: 2, names: [4], phase: 'Succeeded', finished: 5 }));
const letter = (news: OutboxEntry['news'], to: readonly string[] = ['page']): OutboxEntry => ({
  news,
  at: minute(0),
  to,
});
const eventsOf = (letters: readonly OutboxEntry[]) => letters.map(({ news }) => news.event);

describe('routing', () => {
  const heardWith = (scenario: ReturnType<typeof aScenario>) => {
    const all = subscriptionsOf([scenario], receivers({ name: 'pager', webhook }));
    return outboxEntries([...lost, ...failover], all, instant(0)).map(({ news, to }) => [news.event, to]);
  };

  it('uses the default receivers for a scenario that defines none', () => {
    expect(heardWith(aScenario())).toEqual([
      ['RegionFailed', ['pager']],
      ['FailoverStarted', ['pager']],
      ['NamesMoved', ['pager']],
      ['FailoverEnded', ['pager']],
    ]);
  });

  it("sends a scenario's receivers the selected events of the scenario and its regions", () => {
    const events = ['RegionFailed', 'NamesMoved'];
    expect(heardWith(aScenario({}, { notify: [{ name: 'page', webhook, events }] }))).toEqual([
      ['RegionFailed', ['pager', 'dr/shop/page']],
      ['NamesMoved', ['dr/shop/page']],
    ]);
  });

  it('sends no scenario events if the scenario has an empty receiver list', () => {
    expect(heardWith(aScenario({}, { notify: [] }))).toEqual([['RegionFailed', ['pager']]]);
  });
});

describe('order AfterNames', () => {
  const [started, moved, ended] = failover.map((news) => letter(news));
  const failed = lost.map((news) => letter(news));

  it('holds notifications until DNS is switched, then releases them in order', () => {
    const early = [...failed, ...(started ? [started] : [])];
    expect(eventsOf(dueTo(early, 'page', 'AfterNames'))).toEqual([]);
    expect(eventsOf(dueTo(early, 'page', 'AtOnce'))).toEqual(['RegionFailed', 'FailoverStarted']);
    const late = [...early, ...(moved ? [moved] : [])];
    expect(eventsOf(dueTo(late, 'page', 'AfterNames'))).toEqual([
      'RegionFailed',
      'FailoverStarted',
      'NamesMoved',
    ]);
  });

  it.each([
    ['the failover ended without a DNS switch', ended],
    ['the region recovered', letter(back[0] ?? failover[0] ?? never())],
  ])('releases them when %s', (_what, last) => {
    expect(dueTo([...failed, last ?? never()], 'page', 'AfterNames')).toHaveLength(2);
  });
});

describe('the outbox', () => {
  it('keeps an entry until every receiver has accepted it', () => {
    const [news = never()] = lost;
    const one = withoutReceiver([letter(news, ['a', 'b'])], 'a', new Set([news.id]));
    expect(one).toEqual([letter(news, ['b'])]);
    expect(withoutReceiver(one, 'b', new Set([news.id]))).toEqual([]);
  });

  it('keeps the newest entries when it is full', () => {
    const [news = never()] = lost;
    const many = Array.from({ length: 3000 }, (_, index) => letter({ ...news, id: `RegionFailed-${index}` }));
    const kept = withinSize(many);
    expect(kept.length).toBeGreaterThan(500);
    expect(kept.length).toBeLessThan(3000);
    expect(kept.at(-1)).toBe(many.at(-1));
    expect(Buffer.byteLength(JSON.stringify(kept))).toBeLessThan(600_002);
    expect(withinSize(kept)).toBe(kept);
  });
});

function never(): never {
  throw new Error('missing notification');
}
