import { expect, test } from 'vitest';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { objectKey } from '../../../api/object.ts';
import { fateOf } from '../../../domain/data/mover/leftovers.ts';
import { removeOne } from '../../../system/kube/requests.ts';
import { lateContents } from '../clean/late-contents.ts';
import {
  SNAPSHOT_API as apiVersion,
  CONTENT,
  GROUP,
  GROUP_CONTENT,
  ownerMetadataFor,
  SNAPSHOT,
  snapshotMetadata,
} from '../kinds.ts';
import { protectGroups, withGroupPurpose } from '../snapshot/groups.ts';
import { retainContents } from '../snapshot/snapshots.ts';
import { findTemporaries, removeTemporary } from './cleanup.ts';

const creator = { owner: { namespace: 'dr', name: 'shop', uid: 'u' }, store: '' };
const snapshot = anObject(SNAPSHOT.kind, 'shop/data', {
  apiVersion,
  metadata: { ...snapshotMetadata(creator, 'p', true) },
  status: { boundVolumeSnapshotContentName: 'content' },
});
const copy = anObject('Pod', 'antipode-data/copy', {
  metadata: { ...ownerMetadataFor(creator, 'backup', 'p') },
  status: { phase: 'Running' },
});

test.each([
  ['is a leftover once its snapshot is gone', true, [], ['content']],
  ['stays with its snapshot', true, [snapshot], []],
  ['stays during a copy', true, [copy], []],
  ['stays if a point is restored from it', false, [], []],
])('a retained content %s', async (_, isMoverInput, others, expected) => {
  const region = memoryCluster('west', { '': ['Pod'], [SNAPSHOT.group]: [SNAPSHOT.kind, CONTENT.kind] });
  const metadata = { ...snapshotMetadata(creator, 'p', isMoverInput) };
  region.put(anObject(CONTENT.kind, 'content', { apiVersion, metadata }), ...others);

  const found = await findTemporaries(region.cluster, new AbortController().signal);

  const removed = found.filter((one) => fateOf({ ...one, owner: 'working' }).kind === 'remove');
  expect(removed.map(({ object }) => object.metadata.name)).toEqual(expected);
});

test.each([
  ['reader', ['stuck']],
  ['staging', []],
] as const)(
  'of the waiting %s Pods on a lost node, these are deleted by force: %j',
  async (purpose, expected) => {
    const [{ signal }, clock] = [new AbortController(), manualClock()];
    const { cluster, put } = memoryCluster('west', { '': ['Pod'] });
    const { labels } = ownerMetadataFor(creator, purpose, 'p');
    const metadata = {
      labels: { ...labels, 'antipode.dev/waits': 'true' },
      deletionTimestamp: '2027-01-01T00:00:00Z',
    };
    put(anObject('Pod', 'antipode-data/stuck', { metadata, status: { phase: 'Running' } }));
    const forced: string[] = [];
    const region: typeof cluster = {
      ...cluster,
      remove: async (_type, { name }, _signal, options) =>
        options?.gracePeriodSeconds === 0 && forced.push(name) > 0,
    };

    for (const one of await findTemporaries(region, signal))
      if (fateOf({ ...one, owner: 'working' }).kind === 'remove')
        await removeTemporary(one, { region, late: lateContents(clock), now: clock.now() }, signal);

    expect(forced).toEqual(expected);
  },
);

test.each([
  ['are removed once the group is gone', true, true, 0],
  ['stay with the group', true, false, 3],
  ['stay if a point is restored from one member', false, true, 3],
])('the contents of a group and its members %s', async (_, isAllInput, isGone, left) => {
  const [{ signal }, clock] = [new AbortController(), manualClock()];
  const {
    cluster: region,
    put,
    objects,
  } = memoryCluster('west', {
    '': ['Pod'],
    [SNAPSHOT.group]: [SNAPSHOT.kind, CONTENT.kind],
    [GROUP.group]: [GROUP.kind, GROUP_CONTENT.kind],
  });
  const [namespace, groupApi] = ['shop', { apiVersion: `${GROUP.group}/v1` }];
  const group = anObject(GROUP.kind, 'shop/all', {
    ...groupApi,
    metadata: { ...snapshotMetadata(creator, 'p', isAllInput) },
    status: { boundVolumeGroupSnapshotContentName: 'all' },
  });
  put(group, anObject(GROUP_CONTENT.kind, 'all', groupApi));
  const members = [true, isAllInput].map((isMoverInput, index) => ({
    claim: anObject('PersistentVolumeClaim', `shop/data-${index}`),
    driver: 'disk',
    snapshotClass: 'disk',
    isMoverInput,
  }));
  const taken = members.map(({ claim }) => {
    const { name } = claim.metadata;
    put(anObject(CONTENT.kind, name, { apiVersion, spec: { volumeSnapshotRef: { namespace, name } } }));
    return {
      claim: objectKey(claim),
      namespace,
      name,
      content: name,
      handle: name,
      cutAt: clock.now(),
      restoreSize: '1Gi',
    };
  });
  const groups = [{ namespace, name: 'all', members, object: group }];
  const scope = { point: 'p', creator, regions: { source: region, recovery: undefined } };
  await retainContents(withGroupPurpose(taken, groups), scope, region, signal);
  await protectGroups(groups, scope, signal);
  if (isGone) await removeOne(region, group, signal);

  for (const one of await findTemporaries(region, signal))
    if (fateOf({ ...one, owner: 'working' }).kind === 'remove')
      await removeTemporary(one, { region, late: lateContents(clock), now: clock.now() }, signal);

  expect([...objects.values()].filter(({ kind }) => kind.endsWith('Content'))).toHaveLength(left);
});
