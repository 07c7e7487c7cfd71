import { expect, test } from 'vitest';
import { depsOf, engineOf, untouchable, worldOf } from '../../../../test/support/dr-execution/world.ts';
import { never } from '../../../../test/support/hooks/region.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { servicesOf } from '../../../../test/support/services.ts';
import { HELD_BY_LABEL } from '../../../api/ownership.ts';
import { minutes } from '../../../domain/base/time.ts';
import { pendingStep } from '../../../domain/records/journal/step-kinds.ts';
import { holdsOf } from '../../../recovery/startup/hold-clients.ts';
import { PointDamagedError } from '../../../replication/engine.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { emptyCache } from '../cache.ts';
import { endHolds } from './end-holds.ts';

/** A failover that was cancelled during a hold. The operator has restarted since, and cannot read the point. */
function cancelled(changes: (cluster: Cluster) => Partial<Cluster> = () => ({})) {
  const region = memoryCluster('eu-north', { batch: ['Job'], 'networking.k8s.io': ['NetworkPolicy'] });
  const hold = anObject('NetworkPolicy', 'shop/antipode-joining-db', {
    metadata: { labels: { [HELD_BY_LABEL]: 'first' } },
  });
  region.put({ ...hold, apiVersion: 'networking.k8s.io/v1' });
  const [clock, cache] = [manualClock(), emptyCache()];
  const cluster = { ...region.cluster, ...changes(region.cluster) };
  const deps = depsOf({
    ...servicesOf(() => engineOf({ open: () => Promise.reject(new PointDamagedError('unreadable')) })),
    clusters: { objective: untouchable, region: () => ({ kind: 'available', cluster }) },
    clock,
  });
  const { execution, ...rest } = worldOf([
    { ...pendingStep('Restore', 'db'), phase: 'Skipped', startedAt: '2026-01-01T00:01:00.000Z' },
  ]);
  const object = { ...execution.object, metadata: { ...execution.object.metadata, uid: 'first' } };
  const world = { ...rest, execution: { ...execution, object } };
  const pass = () => endHolds({ world, cache, deps }, never);
  return {
    pass,
    passesOfOneMinute: async () => {
      const first = await pass();
      await clock.advance(minutes(1));
      return first.isJoining ? pass() : first;
    },
    isHeld: async () => (await holdsOf('first', region.cluster, never)).length > 0,
  };
}

const LIFTED = { notes: [expect.stringContaining('shop/antipode-joining-db')] };

test('keeps the clients away while the point cannot be read, without blocking the pass', async () => {
  const { pass, isHeld } = cancelled();
  expect([await pass(), await isHeld()]).toMatchObject([{ isJoining: true }, true]);
});

test('still warns of a lifted hold if the final status has to be published again', async () => {
  const { pass, passesOfOneMinute, isHeld } = cancelled();
  expect([await passesOfOneMinute(), await pass(), await isHeld()]).toMatchObject([LIFTED, LIFTED, false]);
});

test('one failed request leaves no hold behind', async () => {
  const failures = [new KubeError('Unavailable', 'no answer', { cluster: 'eu-north' })];
  const { passesOfOneMinute, isHeld } = cancelled((cluster) => ({
    list: async (...request) => {
      const failure = failures.pop();
      if (failure !== undefined) throw failure;
      return cluster.list(...request);
    },
  }));
  expect([await passesOfOneMinute(), await isHeld()]).toMatchObject([LIFTED, false]);
});

test('warns of a hold that it cannot lift', async () => {
  const { passesOfOneMinute } = cancelled(() => ({
    mergePatch: () => Promise.reject(new KubeError('Forbidden', 'denied', { cluster: 'eu-north' })),
  }));
  expect(await passesOfOneMinute()).toMatchObject({ notes: [expect.stringContaining('denied')] });
});
