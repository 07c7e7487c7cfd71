import { expect, test } from 'vitest';
import { manualClock } from '../../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../../test/support/objects.ts';
import { minutes } from '../../../../domain/base/time.ts';
import { COMPARED_ANNOTATION, HOLDS_ANNOTATION } from '../../../../domain/data/mover/fill-journal.ts';
import { nextAction } from '../../../../domain/data/mover/staging-action.ts';
import { idleState } from '../../../../domain/data/mover/staging-state.ts';
import { PODS, PVCS } from '../../../../system/kube/resource-types.ts';
import { ownerMetadataFor } from '../../kinds.ts';
import { goalOf, whyUnsuitable } from './staging.ts';
import type { Staging } from './staging-request.ts';
import { isOnLostNode, stopAwaitingNode } from './volume-reach.ts';

const { signal } = new AbortController();

test('a volume in an empty zone is kept until the node for its Pod is overdue, and then set aside', async () => {
  const clock = manualClock();
  const memory = memoryCluster('eu-north', { '': ['Node', 'Pod', 'PersistentVolume', PVCS.kind] });
  const term = { matchExpressions: [{ key: 'topology.gke.io/zone', operator: 'In', values: ['b'] }] };
  const volume = anObject('PersistentVolume', 'disk', {
    metadata: { annotations: { 'pv.kubernetes.io/provisioned-by': 'disks' } },
    spec: { nodeAffinity: { required: { nodeSelectorTerms: [term] } } },
  });
  const creator = { owner: { namespace: 'dr', name: 'shop', uid: 'u' }, store: 's3://points' };
  const staged = anObject(PVCS.kind, 'antipode-data/db', {
    metadata: {
      ...ownerMetadataFor(creator, 'staging', 'p'),
      annotations: { [HOLDS_ANNOTATION]: 'last', [COMPARED_ANNOTATION]: 'started' },
    },
    spec: { volumeName: 'disk' },
  });
  const pod = anObject('Pod', 'antipode-data/db');
  memory.put(
    volume,
    staged,
    pod,
    anObject('Node', 'a', { status: { conditions: [{ type: 'Ready', status: 'True' }] } }),
  );
  const staging = {
    region: memory.cluster,
    mover: { clock, autoscalingOf: () => ({ nodeStartTime: '3m' }) },
    creator,
    purpose: 'HandOver',
    claim: anObject(PVCS.kind, 'shop/db'),
    point: { manifest: { objects: [] } },
    restic: { snapshot: 'last' },
  } as unknown as Staging;
  const after = async (count: number) => {
    await stopAwaitingNode({ staged, pod, age: minutes(count) }, staging, signal);
    const [current = staged] = memory.all(PVCS);
    const unsuitable = await whyUnsuitable(current, volume, staging, signal);
    const action = nextAction(idleState(current, volume, { unsuitable }), goalOf(staging), clock.now());
    return [memory.all(PODS).length, unsuitable, action.kind];
  };

  expect(await after(3)).toEqual([1, undefined, 'StartPod']);
  expect(await after(4)).toEqual([0, expect.stringContaining('no node'), 'SetAside']);
});

test.for([
  ['False', 'Unknown', true],
  ['False', 'True', false],
  ['True', 'True', false],
] as const)(
  'a running Pod with Ready=%s on a node with Ready=%s is lost: %s',
  async ([own, node, isLost]) => {
    const memory = memoryCluster('eu-north', { '': ['Node'] });
    const ready = (status: string) => ({ conditions: [{ type: 'Ready', status }] });
    memory.put(anObject('Node', 'a', { status: ready(node) }));
    const pod = anObject('Pod', 'antipode-data/db', {
      spec: { nodeName: 'a' },
      status: { phase: 'Running', ...ready(own) },
    });

    expect(await isOnLostNode(pod, memory.cluster, signal)).toBe(isLost);
  },
);
