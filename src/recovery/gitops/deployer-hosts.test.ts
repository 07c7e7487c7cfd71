import { expect, test } from 'vitest';
import { never } from '../../../test/support/hooks/region.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { seconds } from '../../domain/base/time.ts';
import { inManagementCluster } from './deployer-hosts.ts';

test.each([
  ['silent', true],
  ['slow', false],
])('a %s management cluster is given up early: %s', async (how, isGivenUp) => {
  const clock = manualClock();
  const hang = (signal: AbortSignal) => clock.sleep(seconds(60), signal).then(() => undefined);
  const { cluster } = memoryCluster('hub', { '': ['Namespace'] });
  const hub: typeof cluster = how === 'slow' ? cluster : { ...cluster, get: (_, __, signal) => hang(signal) };
  const region = {
    cluster,
    management: { access: { kind: 'available', cluster: hub }, destinations: undefined },
  } as const;
  const limit = { clock, time: seconds(10), silence: seconds(2) };
  let problem: string | undefined;

  void inManagementCluster(region, limit, never, (_, signal) => hang(signal)).then((result) => {
    problem = result.problem;
  });
  await clock.advance(seconds(3));

  expect(problem !== undefined).toBe(isGivenUp);
});
