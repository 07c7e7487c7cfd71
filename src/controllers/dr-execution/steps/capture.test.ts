import { expect, test } from 'vitest';
import { depsOf, emptyRegions, engineOf, worldOf } from '../../../../test/support/dr-execution/world.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { servicesOf } from '../../../../test/support/services.ts';
import type { Transfer } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { minutes, seconds } from '../../../domain/base/time.ts';
import { reduce } from '../../../domain/records/journal/reducer.ts';
import { ageOf, emptyCache } from '../cache.ts';
import { limitsOf } from '../decide.ts';
import { act } from '../running/act.ts';

const { signal } = new AbortController();
const side = (region: string) => ({ region, namespaces: ['shop'] });
const move = { epoch: 1, from: side('eu-west'), to: side('eu-north') };

/** Checks a capture that never ends once an hour. @param failures the number of failed attempts at each check */
async function stepAfter(operation: Transfer['operation'], failures: readonly number[]) {
  const [clock, cache] = [manualClock(), emptyCache()];
  const progress = { bytesDone: 2 ** 30, bytesTotal: 2 ** 40 };
  const transfer = { claim: 'PersistentVolumeClaim/shop/db', operation, region: 'eu-west', ...progress };
  const engine = { ...engineOf({}), capture: () => new Promise<never>(() => undefined) };
  const deps = depsOf({
    clock,
    clusters: emptyRegions({ '': ['Pod'] }),
    ...servicesOf(() => engine),
    transfers: { of: () => [transfer] },
  });
  const results = [];
  for (const attempts of failures) {
    await clock.advance(minutes(60));
    const steps = [{ id: 'capture', kind: 'Capture', phase: 'Running', attempts } as const];
    const world = worldOf(steps);
    const acting = act(steps, { world: { ...world, plan: { ...world.plan, move } }, cache, deps }, signal);
    await clock.advance(seconds(10));
    const observations = new Map([...(await acting), ...cache.run.runs.collect()]);
    const ages = new Map([['capture', ageOf(cache, 'capture', clock.tick())]]);
    results.push(...reduce(steps, { observations, ages, limits: limitsOf(world.plan), now: clock.now() }));
  }
  return results.at(-1);
}

test('the final capture continues for hours while a mover runs, and shows its progress', async () => {
  expect(await stepAfter('Backup', [0, 0, 0, 0, 0, 0, 0, 0])).toMatchObject({
    phase: 'Running',
    message: expect.stringContaining('shop/db: 1.0 GiB of 1.0 TiB'),
  });
});

test('attempts that failed before any data moved do not limit the copy', async () => {
  expect(await stepAfter('Backup', [5, 5])).toMatchObject({ phase: 'Running' });
});

test('a copy that fails again and again times out', async () => {
  expect(await stepAfter('Backup', [0, 1, 2, 3])).toMatchObject({ reason: 'TimedOut' });
});

test("the scenario's other transfers do not extend the timeout", async () => {
  expect(await stepAfter('Prefill', [0, 0])).toMatchObject({
    reason: 'TimedOut',
    message: expect.stringContaining('being copied'),
  });
});
