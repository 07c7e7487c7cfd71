import { expect, test } from 'vitest';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { NO_REPLICATOR_SERVICES, ORDERS, specWith } from '../../../../test/support/replicators.ts';
import { seconds } from '../../../domain/base/time.ts';
import { epochOf, exemption, isFenceExempt, isReplica } from '../../../domain/data/cloudnative-pg/cluster.ts';
import type { Clusters } from '../../../system/kube/cluster.ts';
import { openReplicator } from '../replicators.ts';
import { CNPG_CLUSTERS } from './site.ts';

const signal = new AbortController().signal;
const key = { namespace: 'shop', name: 'orders' };

/** The recovery region has a replica whose last role change had this epoch. The failover has epoch 6. */
async function failingOver(epoch: number) {
  const { cluster } = memoryCluster('eu-north', { '': ['Pod'], 'postgresql.cnpg.io': ['Cluster'] });
  await cluster.create(
    {
      apiVersion: 'postgresql.cnpg.io/v1',
      kind: 'Cluster',
      metadata: { ...key, annotations: { 'antipode.dev/epoch': String(epoch) } },
      spec: { replica: { self: 'north', primary: 'west', source: 'west' }, ...exemption(true) },
      status: { currentPrimary: 'orders-1' },
    },
    signal,
  );
  const postgres = { isPrimary: false, systemID: '1', pendingRestart: false };
  const clock = manualClock();
  const source = memoryCluster('eu-west', { '': ['Pod'], 'postgresql.cnpg.io': ['Cluster'] }).cluster;
  const region = (name: string) => ({
    kind: 'available',
    cluster: name === 'eu-north' ? { ...cluster, raw: async () => JSON.stringify(postgres) } : source,
  });
  const replicator = openReplicator(
    { scenario: { namespace: 'dr', name: 'shop' }, spec: specWith([ORDERS]), name: 'orders', epoch: 6 },
    {
      clusters: { region } as unknown as Clusters,
      clock,
      replicatorServices: NO_REPLICATOR_SERVICES,
    },
  );
  const state = async () => {
    const live = await cluster.get(CNPG_CLUSTERS, key, signal);
    return live && { isReplica: isReplica(live), isExempt: isFenceExempt(live), epoch: epochOf(live) };
  };
  /** @param meanwhile runs a second after the call has begun */
  const promote = async (meanwhile = () => {}) => {
    const progress = replicator?.promote({ from: 'Lost' }, signal);
    await clock.advance(seconds(1));
    meanwhile();
    await clock.advance(seconds(1));
    return (await progress)?.kind;
  };
  return { replicator, postgres, state, promote, source };
}

test('a promotion that starts behind the fence keeps the exemption until the promote step', async () => {
  const { replicator, postgres, state, promote } = await failingOver(3);
  for (const _ of ['first attempt', 'after a restart']) {
    expect(await replicator?.startPromotion?.(signal)).toMatchObject({ kind: 'done' });
    expect(await state()).toEqual({ isReplica: false, isExempt: true, epoch: 6 });
  }
  expect(await promote()).toBe('waiting');
  expect(await state()).toEqual({ isReplica: false, isExempt: false, epoch: 6 });
  postgres.isPrimary = true;
  expect(await promote()).toBe('done');
});

test('a promotion is not done until PostgreSQL has restarted, even if the need shows only later', async () => {
  const { postgres, promote } = await failingOver(3);
  await promote();
  postgres.isPrimary = true;
  expect(await promote(() => Object.assign(postgres, { pendingRestart: true }))).toBe('waiting');
  expect(await promote()).toBe('waiting');
  postgres.pendingRestart = false;
  expect(await promote(() => Object.assign(postgres, { systemID: '' }))).toBe('waiting');
  postgres.systemID = '1';
  expect(await promote()).toBe('done');
});

test('a planned move waits for a replica that misses a status request', async () => {
  const { replicator, postgres, source } = await failingOver(3);
  const spec = { replica: { self: 'west', primary: 'west', source: 'north' } };
  await source.create({ apiVersion: 'postgresql.cnpg.io/v1', kind: 'Cluster', metadata: key, spec }, signal);

  postgres.systemID = '';
  expect(await replicator?.prepareDemotion(signal)).toMatchObject({ kind: 'waiting' });
  postgres.systemID = '1';
  expect(await replicator?.prepareDemotion(signal)).toMatchObject({ kind: 'done' });
});

test('an outdated failover does not start a promotion', async () => {
  const { replicator, state } = await failingOver(9);
  expect(await replicator?.startPromotion?.(signal)).toMatchObject({ kind: 'failed' });
  expect(await state()).toEqual({ isReplica: true, isExempt: true, epoch: 9 });
});

test('a Cluster that is still being demoted is left to the promote step', async () => {
  const { replicator, postgres, state } = await failingOver(3);
  postgres.isPrimary = true;
  expect(await replicator?.startPromotion?.(signal)).toMatchObject({ kind: 'done' });
  expect(await state()).toEqual({ isReplica: true, isExempt: true, epoch: 3 });
});
