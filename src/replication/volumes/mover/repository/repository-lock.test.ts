import { expect, test } from 'vitest';
import { memoryCluster } from '../../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../../test/support/objects.ts';
import { isAbandonedLock } from '../../../../domain/mover/abandoned-locks.ts';
import type { PointOwner } from '../../kinds.ts';
import type { Mover } from '../access.ts';
import { moverMarks } from '../marks.ts';
import { abandonedLocks, pruneHost, repairHost } from './repository-lock.ts';

const { signal } = new AbortController();
const store = { location: 's3://dr', list: async (folder: string) => [`${folder}lock`] };
const mover = { store, random: () => 0.5 } as unknown as Mover;
const maker = { owner: { namespace: 'dr', name: 'shop', uid: 'u' }, store } as unknown as PointOwner;
const repository = 'dr.shop/shop.files';

test.for([
  ['repair', 'ended', true],
  ['repair', 'running', false],
  ['repair', 'unreachable', true],
  ['prune', 'ended', true],
  ['prune', 'running', false],
  ['prune', 'unreachable', false],
] as const)('a copy removes the lock of a %s whose Pod is %s: %s', async ([work, state, isRemoved]) => {
  const { cluster, put } = memoryCluster('west', { '': ['Pod'] });
  const hostname = (work === 'repair' ? repairHost : pruneHost)(mover, maker, cluster);
  const metadata = { ...moverMarks(maker, work === 'repair' ? 'backup' : 'prune', 'p', repository) };
  if (state !== 'ended') put(anObject('Pod', 'antipode-data/mover', { metadata, spec: { hostname } }));
  const regions = state === 'unreachable' ? { reachable: [], lost: 'west' } : { reachable: [cluster] };

  const abandoned = await abandonedLocks(mover, { maker, repository }, regions, signal);

  expect(isAbandonedLock('lock', hostname, abandoned)).toBe(isRemoved);
});
