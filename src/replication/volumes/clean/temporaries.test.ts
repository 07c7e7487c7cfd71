import { expect, test } from 'vitest';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { fateOf } from '../../../domain/mover/leftovers.ts';
import {
  SNAPSHOT_API as apiVersion,
  CONTENT,
  ownerMetadataFor,
  SNAPSHOT,
  snapshotMetadata,
} from '../kinds.ts';
import { findTemporaries } from './temporaries.ts';

const maker = { owner: { namespace: 'dr', name: 'shop', uid: 'u' }, store: '' };
const snapshot = anObject(SNAPSHOT.kind, 'shop/data', {
  apiVersion,
  metadata: { ...snapshotMetadata(maker, 'p', true) },
  status: { boundVolumeSnapshotContentName: 'content' },
});
const copy = anObject('Pod', 'antipode-data/copy', {
  metadata: { ...ownerMetadataFor(maker, 'backup', 'p') },
  status: { phase: 'Running' },
});

test.each([
  ['is a leftover once its snapshot is gone', true, [], ['content']],
  ['stays with its snapshot', true, [snapshot], []],
  ['stays during a copy', true, [copy], []],
  ['stays if a point is restored from it', false, [], []],
])('a retained content %s', async (_, isMoverInput, others, expected) => {
  const region = memoryCluster('west', { '': ['Pod'], [SNAPSHOT.group]: [SNAPSHOT.kind, CONTENT.kind] });
  const metadata = { ...snapshotMetadata(maker, 'p', isMoverInput) };
  region.put(anObject(CONTENT.kind, 'content', { apiVersion, metadata }), ...others);

  const found = await findTemporaries(region.cluster, new AbortController().signal);

  const removed = found.filter((one) => fateOf({ ...one, owner: 'working' }).kind === 'remove');
  expect(removed.map(({ object }) => object.metadata.name)).toEqual(expected);
});
