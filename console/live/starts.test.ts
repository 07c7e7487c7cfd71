import { expect, it } from 'vitest';
import { starts } from './starts.ts';

const namespace = 'dr';
const billing = { namespace, name: 'billing' };
const shop = { namespace, name: 'shop' };
const web = { namespace, name: 'web' };
const how = { kind: 'Failover', reason: 'eu-west is lost' } as const;

/** A fake cluster that refuses the scenarios in `refused`, and records the requests in order. */
function cluster(...refused: string[]) {
  const asked: string[] = [];
  let endings = 0;
  const start = async (_: string, { scenario }: { readonly scenario: string }, ending = '') => {
    asked.push(`${scenario}-${ending}`);
    if (refused.includes(scenario)) throw new Error(`no ${scenario}`);
    return `${scenario}-${ending}`;
  };
  return {
    asked,
    refused,
    all: starts(
      start,
      () => `${++endings}`,
      () => {},
    ),
  };
}

it('starts all scenarios in order, even if one is refused', async () => {
  const { asked, all } = cluster('shop');
  await all.begin([web, shop, billing], how);

  expect(asked).toEqual(['web-1', 'shop-2', 'billing-3']);
  expect([web, shop, billing].map(all.resultFor)).toEqual([
    { kind: 'Started', name: 'web-1' },
    { kind: 'Refused', why: 'no shop' },
    { kind: 'Started', name: 'billing-3' },
  ]);
});

it('retries a failed request with the same name, and uses a new name after a success', async () => {
  const { asked, refused, all } = cluster('shop');
  await all.begin([shop, web], how);
  refused.pop();
  await all.begin([shop], how);
  await all.begin([shop, web], how);

  expect(asked).toEqual(['shop-1', 'web-2', 'shop-1', 'shop-3', 'web-4']);
});

it('starts a scenario only once for concurrent requests', async () => {
  const { asked, all } = cluster();
  await Promise.all([all.begin([shop], how), all.begin([shop], how)]);

  expect(asked).toEqual(['shop-1']);
});
