import { expect, test } from 'vitest';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { PURPOSE_LABEL } from '../../../api/ownership.ts';
import { ALIAS_LABEL, LIVE_LABEL } from '../kinds.ts';
import { findAttachedAliases, isProvisionedFor } from '../persistent-volumes.ts';

const volume = (name: string, labels: Record<string, string>) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name, labels, finalizers: ['external-attacher/disks'] },
});

test('an alias is kept while a node has it attached, unless it is of a staging volume', async () => {
  const memory = memoryCluster('eu-west', { 'storage.k8s.io': ['VolumeAttachment'] });
  const alias = { [ALIAS_LABEL]: 'true' };
  const volumes = [
    volume('attached', alias),
    volume('detached', alias),
    volume('staging', { ...alias, [PURPOSE_LABEL]: 'staging' }),
    volume('put-back', { ...alias, [PURPOSE_LABEL]: 'staging', [LIVE_LABEL]: 'true' }),
    volume('no-alias', {}),
  ];
  for (const name of ['attached', 'staging', 'put-back', 'no-alias'])
    memory.put({
      apiVersion: 'storage.k8s.io/v1',
      kind: 'VolumeAttachment',
      metadata: { name },
      spec: { nodeName: 'a', source: { persistentVolumeName: name } },
    });
  const isAttached = await findAttachedAliases(volumes, memory.cluster, new AbortController().signal);
  expect(volumes.filter(isAttached).map(({ metadata }) => metadata.name)).toEqual(['attached', 'put-back']);
});

test.for([
  ['pvc-7', '2026-01-01T10:00:00Z', true],
  ['pvc-8', '2026-01-01T10:00:00Z', false],
  ['disk', '2026-01-01T10:00:21Z', true],
] as const)(
  'the volume %s from %s was provisioned for its PVC: %s',
  ([name, creationTimestamp, expected]) => {
    const annotations = { 'pv.kubernetes.io/provisioned-by': 'disks' };
    const metadata = { name: 'data', uid: '7', creationTimestamp: '2026-01-01T10:00:20Z' };
    expect(
      isProvisionedFor(
        { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name, annotations, creationTimestamp } },
        { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata },
      ),
    ).toBe(expected);
  },
);
