import { expect, test } from 'vitest';
import { engineOf, openPoint } from '../../../../test/support/dr-execution/world.ts';
import { aScenarioInputs, shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { partialCluster } from '../../../../test/support/region.ts';
import { servicesOf } from '../../../../test/support/services.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { directoryStore } from '../../../../test/support/store/directory-store.ts';
import { type Millis, minutes, seconds } from '../../../domain/base/time.ts';
import { NO_PAST_CAPTURES } from '../../../domain/executions/protection/past-captures.ts';
import { decide } from '../decide.ts';
import { checkFeasibility } from './check.ts';
import { feasibilityRequestOf } from './request.ts';

const never = new AbortController().signal;
const recoveryPoint = {
  name: 'p1',
  capturedAt: '2026-03-01T11:59:50Z',
  verifiedAt: '2026-03-01T11:59:52Z',
  objects: 1,
  bytes: 1,
  digest: 'd',
};

/** Runs one check of a protected scenario with a slow store and a fast recovery cluster. */
function startCheck(takes: Millis) {
  const clock = manualClock();
  const inputs = aScenarioInputs({ status: { recoveryPoint, acceptedSpec: shopSpec } });
  const decision = decide(inputs, NO_PAST_CAPTURES, { tick: clock.tick(), instant: clock.now() });
  const request = feasibilityRequestOf(inputs, decision, undefined);
  if (request === undefined) throw new Error('no feasibility check was requested');
  const answer = { done: 0, total: 0, accepted: 0, unchecked: new Map(), findings: [], added: [] };
  const engine = {
    ...engineOf({}),
    open: async (_name: string, signal: AbortSignal) => {
      await clock.sleep(takes, signal);
      return openPoint();
    },
    dryRun: async () => answer,
  };
  const cluster = partialCluster('eu-north', {
    list: async () => ({ items: [], resourceVersion: '1' }),
    typeFor: async () => undefined,
  });
  const clusters = { objective: cluster, region: () => ({ kind: 'available' as const, cluster }) };
  const storeAt = () => directoryStore('/unused');
  const deps = { clock, ...servicesOf(() => engine), storeAt, clusters, log: silent };
  return { clock, reviewed: checkFeasibility(request, undefined, deps, never) };
}

test('the time to read a point does not count towards the deadline for the recovery cluster', async () => {
  const { clock, reviewed } = startCheck(minutes(4));
  await clock.advance(minutes(5));
  expect((await reviewed)?.answer.kind).toBe('rehearsed');
});

test('a read timeout is attributed to the store, not the recovery region', async () => {
  const { clock, reviewed } = startCheck(minutes(100_000));
  await clock.advance(minutes(30));
  await clock.advance(seconds(1));
  expect((await reviewed)?.answer).toEqual({
    kind: 'not-rehearsed',
    message: 'recovery point p1 was not read within 30m: check that its store is reachable and fast enough',
  });
});
