import { expect, test, vi } from 'vitest';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { partialCluster } from '../../../../test/support/region.ts';
import { KubeError } from '../../../kube/errors.ts';
import { createLookout } from './lookout.ts';

function setUp() {
  const lost = new KubeError('Unreachable', 'connection refused', { cluster: 'eu-west' });
  const raw = vi.fn<() => Promise<string>>().mockRejectedValueOnce(lost).mockResolvedValue('{}');
  const woken: string[] = [];
  const queued = new Set<string>();
  const lookout = createLookout({
    clusters: { region: (name) => ({ kind: 'available', cluster: partialCluster(name, { raw }) }) },
    clock: manualClock(),
    queue: { addAfter: (region) => queued.add(region) },
    callers: { add: (scenario) => woken.push(scenario) },
  });
  const look = () => lookout.reconcile({ name: 'eu-west' }, new AbortController().signal);
  return { lookout, look, raw, woken, queued };
}

test('a lost region is asked once for a hundred scenarios, and these alone are woken when it is back', async () => {
  const { lookout, look, raw, woken, queued } = setUp();
  const scenarios = Array.from({ length: 100 }, (_, index) => `dr/shop-${index}`);
  for (const scenario of scenarios) lookout.waitFor(scenario, 'eu-west');
  lookout.waitFor('dr/other', 'us-east');

  expect([...queued]).toEqual(['eu-west', 'us-east']);
  expect([await look(), woken]).toEqual([{ kind: 'after', delay: 500 }, []]);
  expect([await look(), woken]).toEqual([{ kind: 'done' }, scenarios]);
  expect(raw).toHaveBeenCalledTimes(2);
  expect([lookout.isWaiting('dr/shop-0'), lookout.isWaiting('dr/other')]).toEqual([false, true]);
});

test('a region that nobody waits for any more is not asked', async () => {
  const { lookout, look, raw } = setUp();
  lookout.waitFor('dr/shop', 'eu-west');
  lookout.waitFor('dr/shop', undefined);

  expect(await look()).toEqual({ kind: 'done' });
  expect(raw).not.toHaveBeenCalled();
});
