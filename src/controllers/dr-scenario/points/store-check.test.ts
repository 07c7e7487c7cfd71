import { expect, test } from 'vitest';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { aScenario } from '../../../../test/support/overview/fixtures.ts';
import { directoryStore } from '../../../../test/support/store/directory-store.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { seconds } from '../../../domain/base/time.ts';
import { withTimes } from '../../../domain/records/scenario/observed-problems.ts';
import { type Store, StoreError } from '../../../system/store/store.ts';
import { createStoreChecks, storeProblem } from './store-check.ts';

const never = new AbortController().signal;
const { spec } = aScenario();

/** Two scenarios with one store. */
function operator(published: DRScenarioStatus = {}) {
  const clock = manualClock();
  const world = { state: 'up', requests: 0, status: published };
  const list: Store['list'] = async (_, signal) => {
    world.requests += 1;
    if (world.state === 'hanging') await clock.sleep(seconds(3600), signal);
    if (world.state === 'down') throw new StoreError('StoreUnavailable', 'connection refused');
    return [];
  };
  const store = { ...directoryStore('/unused'), list };
  const ignored = { add: () => undefined };
  const checks = createStoreChecks({ queue: ignored, callers: ignored, clock, store: () => store });
  /** Reconciles both every ten seconds. @returns the published problem */
  const run = async (duration: number): Promise<string | undefined> => {
    for (let passed = 0; passed < duration; passed += 10) {
      for (const name of ['shop', 'blog']) {
        const scenario = { namespace: 'dr', name };
        const update = storeProblem(checks.start(scenario, { scenario, spec }), world.status);
        world.status = { observedProblems: withTimes([update], world.status, clock.now()) };
        void checks.reconcile(scenario, never);
      }
      await clock.advance(seconds(10));
    }
    return world.status.observedProblems?.[0]?.message;
  };
  return { world, run };
}

test('scenarios with the same store share one request a minute', async () => {
  const { world, run } = operator();
  expect(await run(600)).toBeUndefined();
  expect(world.requests).toBe(10);
});

test.each([
  ['down', 'connection refused'],
  ['hanging', 'did not answer within 20s'],
])('a store that is %s is reported until it answers again', async (state, cause) => {
  const { world, run } = operator();
  await run(10);
  world.state = state;
  expect(await run(150)).toContain(cause);
  world.state = 'up';
  expect(await run(60)).toBeUndefined();
});

test('one failed request is not reported', async () => {
  const { world, run } = operator();
  world.state = 'down';
  expect(await run(20)).toBeUndefined();
  expect(world.requests).toBe(1);
});

test('a restart does not clear a reported failure', async () => {
  const before = operator();
  before.world.state = 'down';
  await before.run(60);
  const { world, run } = operator(before.world.status);
  world.state = 'down';
  expect(await run(20)).toContain('connection refused');
});
