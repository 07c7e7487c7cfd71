import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { type HostPathFacts, nodeWithFiles, podToFollow, type SourceNode } from './source-node.ts';

const nodes = ['a', 'b'].map((name) => anObject('Node', name));
const volumes = [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }];
const provisioned = anObject('PersistentVolume', 'pv', {
  metadata: { annotations: { 'pv.kubernetes.io/provisioned-by': 'folders' } },
});

test.each<[string, Partial<HostPathFacts>, SourceNode]>([
  ['where it was last read', { lastNode: 'b' }, { kind: 'node', name: 'b' }],
  [
    'where a finished Pod used it',
    { pods: [anObject('Pod', 'shop/job', { spec: { nodeName: 'b', volumes } })] },
    { kind: 'node', name: 'b' },
  ],
  ['on the only node', { nodes: nodes.slice(1) }, { kind: 'node', name: 'b' }],
  ['nowhere if its node is gone', { lastNode: 'a', nodes: nodes.slice(1) }, { kind: 'unknown' }],
  ['nowhere if its node is not known', {}, { kind: 'unknown' }],
  ['anywhere if a provisioner made it for all nodes', { volume: provisioned }, { kind: 'any' }],
])('an unused hostPath volume is read %s', (_, facts, expected) => {
  const volume = anObject('PersistentVolume', 'pv');
  expect(nodeWithFiles({ claim: 'data', volume, lastNode: undefined, pods: [], nodes, ...facts })).toEqual(
    expected,
  );
});

test.each([
  ['ReadWriteMany', false, false],
  ['ReadWriteMany', true, true],
  ['ReadWriteOnce', false, true],
])(
  'a %s volume is read beside its oldest Pod (hooks: %s, the Pod must stay: %s)',
  (mode, isQuiesced, mustStay) => {
    const claim = anObject('PersistentVolumeClaim', 'shop/data', { spec: { accessModes: [mode] } });
    const job = anObject('Pod', 'shop/job', { metadata: { creationTimestamp: '2026-02-01T00:00:00Z' } });
    const web = anObject('Pod', 'shop/web', { metadata: { creationTimestamp: '2026-01-01T00:00:00Z' } });
    expect(podToFollow(claim, [job, web], isQuiesced)).toEqual({ user: web, mustStay });
  },
);
