import { expect, onTestFinished, test } from 'vitest';
import { blocks } from '../../src/domain/records/journal/plan-kind.ts';
import { live } from './world.ts';

const aTest = (name: string, labels = {}) => ({
  metadata: { namespace: 'dr', name, labels },
  spec: { scenario: 'shop', kind: 'Test' },
  status: { phase: 'Running' },
});

test("a running DR test blocks the user's only if it is not a scheduled one", async () => {
  const items = [aTest('weekly', { 'antipode.dev/scheduled': 'true' }), aTest('manual')];
  const ending = new AbortController();
  onTestFinished(() => ending.abort());
  const never = new Promise<never>(() => undefined);
  const { world } = live(
    {
      fetch: async (path) =>
        path.endsWith('/drexecutions') ? Response.json({ metadata: { resourceVersion: '1' }, items }) : never,
      sleep: () => never,
      watchTiming: () => ({ silence: 60_000, pause: 0 }),
      tick: () => 0,
    },
    ending.signal,
  );

  await expect.poll(() => world().executions.length, { timeout: 10_000 }).toBe(2);

  expect(world().executions.filter(blocks('Test'))).toMatchObject([{ name: 'manual' }]);
});
