import { expect, test } from 'vitest';
import { manualClock } from '../../test/support/manual-clock.ts';
import { memoryCluster } from '../../test/support/memory-cluster.ts';
import { anObject } from '../../test/support/objects.ts';
import { silent } from '../../test/support/silent-log.ts';
import { laterBy, seconds } from '../domain/time.ts';
import { DEFAULT_ELECTION_TIMING } from '../kube/controller/leader-election.ts';
import { createWriteGuard } from '../write-guard.ts';
import { createShard } from './shard.ts';

test('after a clock step a shard keeps its region, or exits at its next write', async () => {
  const [clock, guard, stop] = [manualClock(), createWriteGuard(), new AbortController()];
  guard.dependOn({ assertLeaseHeld: () => undefined });
  const { cluster } = memoryCluster('objective', {});
  const shard = createShard(
    { names: ['other'], own: undefined },
    {
      objective: cluster,
      cachedObjective: cluster,
      namespace: 'antipode-system',
      election: { identity: 'a', clock, random: () => 0, log: silent, timing: DEFAULT_ELECTION_TIMING },
      guard,
      regions: () => [anObject('RegionHealth', 'west')],
      onGained: () => undefined,
      quit: () => stop.abort(),
    },
  );
  const isForeign = () => shard.isForeign.region({ name: 'west' }, stop.signal);
  expect(await isForeign()).toBe(true);
  const work = new Promise((resolve) => stop.signal.addEventListener('abort', resolve));
  const holding = shard.holdRegions(work, stop.signal);
  await clock.yield();

  clock.setWall(laterBy(clock.now(), seconds(20)));

  expect(await isForeign()).toBe(false);
  expect(guard.check).toThrow('not leading');
  expect(stop.signal.aborted).toBe(true);
  await holding;
});
