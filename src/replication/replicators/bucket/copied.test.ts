import { expect, test } from 'vitest';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { INVOICES, NO_REPLICATOR_SERVICES, specWith } from '../../../../test/support/replicators.ts';
import { taskSecretOf } from '../../../domain/data/mover/pod.ts';
import { MOVER_NAME, MOVER_NAMESPACE } from '../../../domain/objects/own-names.ts';
import type { Cluster, Clusters } from '../../../system/kube/cluster.ts';
import { PODS, SECRETS } from '../../../system/kube/resource-types.ts';
import { openReplicator } from '../replicators.ts';

const signal = new AbortController().signal;
const namespace = MOVER_NAMESPACE;

function replicatorOn(cluster: Cluster) {
  return openReplicator(
    { scenario: { namespace: 'dr', name: 'shop' }, spec: specWith([INVOICES]), name: 'invoices', epoch: 6 },
    {
      clusters: { region: () => ({ kind: 'available', cluster }) } as unknown as Clusters,
      clock: manualClock(),
      replicatorServices: NO_REPLICATOR_SERVICES,
    },
  );
}

const demote = (cluster: Cluster) => replicatorOn(cluster)?.demote({ isRollback: false }, signal);

async function regionWithMover() {
  const { cluster } = memoryCluster('eu-north', { '': ['Pod', 'Secret', 'ConfigMap'] });
  const metadata = { namespace, name: MOVER_NAME };
  await cluster.create({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { image: 'mover' } }, signal);
  return cluster;
}

test('there is no lag until the first pass has ended', async () => {
  const cluster = await regionWithMover();
  const replicator = replicatorOn(cluster);
  await replicator?.replicate('Unused', signal);

  expect((await cluster.list(PODS, { namespace }, signal)).items).toHaveLength(1);
  expect(await replicator?.replicate('Unused', signal)).toEqual({
    state: 'Stalled',
    message: expect.any(String),
  });
});

test('the final copy reports why its Pod has not started', async () => {
  const cluster = await regionWithMover();
  await demote(cluster);
  const message = '0/3 nodes are available';
  const status = { phase: 'Pending', conditions: [{ type: 'PodScheduled', status: 'False', message }] };
  const [pod] = (await cluster.list(PODS, { namespace }, signal)).items;
  await cluster.mergePatch(PODS, { namespace, name: pod?.metadata.name ?? '' }, { status }, signal);

  expect(await demote(cluster)).toMatchObject({ kind: 'waiting', message: expect.stringContaining(message) });
});

test('the final copy is started again if the operator was killed between creating its Pod and its Secret', async () => {
  const cluster = await regionWithMover();
  const killed: Cluster = {
    ...cluster,
    create: (object) =>
      object.kind === 'Secret' ? Promise.reject(new Error('killed')) : cluster.create(object, signal),
  };
  await expect(demote(killed)).rejects.toThrow('killed');

  await demote(cluster);
  await demote(cluster);

  const { items: pods } = await cluster.list(PODS, { namespace }, signal);
  const { items: secrets } = await cluster.list(SECRETS, { namespace }, signal);
  expect(pods).toHaveLength(1);
  expect(secrets.map((secret) => secret.metadata.name)).toEqual(pods.map(taskSecretOf));
  await demote(cluster);
  expect((await cluster.list(PODS, { namespace }, signal)).items).toEqual(pods);
});
