import { expect, test } from 'vitest';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { minutes, toRfc3339 } from '../../../domain/time.ts';
import { ownerMetadataFor, POD, PVC } from '../kinds.ts';
import { type Staging, whyUnsuitable } from './staging.ts';
import { stopAwaitingNode } from './volume-reach.ts';

const { signal } = new AbortController();

test('a volume in an empty zone is kept until the node for its Pod is overdue', async () => {
  const clock = manualClock();
  const memory = memoryCluster('eu-north', { '': ['Node', 'Pod', 'PersistentVolume', PVC.kind] });
  const term = { matchExpressions: [{ key: 'topology.gke.io/zone', operator: 'In', values: ['b'] }] };
  const volume = anObject('PersistentVolume', 'disk', {
    metadata: { annotations: { 'pv.kubernetes.io/provisioned-by': 'disks' } },
    spec: { nodeAffinity: { required: { nodeSelectorTerms: [term] } } },
  });
  const maker = { owner: { namespace: 'dr', name: 'shop', uid: 'u' }, store: 's3://points' };
  const staged = anObject(PVC.kind, 'antipode-data/db', {
    metadata: { ...ownerMetadataFor(maker, 'staging', 'p') },
    spec: { volumeName: 'disk' },
  });
  const pod = anObject('Pod', 'antipode-data/db', {
    metadata: { creationTimestamp: toRfc3339(clock.now()) },
  });
  memory.put(
    volume,
    staged,
    pod,
    anObject('Node', 'a', { status: { conditions: [{ type: 'Ready', status: 'True' }] } }),
  );
  const staging = {
    region: memory.cluster,
    mover: { clock, autoscalingOf: () => ({ nodeStartTime: '3m' }) },
    maker,
    purpose: 'HandOver',
    claim: anObject(PVC.kind, 'shop/db'),
    point: { manifest: { objects: [] } },
    restic: {},
  } as unknown as Staging;
  const after = async (count: number) => {
    await clock.advance(minutes(count));
    await stopAwaitingNode(staged, pod, staging, signal);
    return [
      memory.all(POD).length,
      await whyUnsuitable(memory.all(PVC)[0] ?? staged, volume, staging, signal),
    ];
  };

  expect(await after(3)).toEqual([1, undefined]);
  expect(await after(1)).toEqual([0, expect.stringContaining('no node')]);
});
