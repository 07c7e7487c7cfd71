import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { manualClock } from '../../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../../test/support/objects.ts';
import { silent } from '../../../../../test/support/silent-log.ts';
import { directoryStore } from '../../../../../test/support/store/directory-store.ts';
import { isAbandonedLock, REPOSITORY_MARKERS } from '../../../../domain/data/mover/repository.ts';
import { parseSettings } from '../../../../domain/data/mover/settings.ts';
import { createSlots } from '../../../../system/runtime/slots.ts';
import type { PointOwner } from '../../kinds.ts';
import type { MoverDeps } from '../access.ts';
import { moverMarks } from '../marks.ts';
import { pruneRepositories } from './prune.ts';
import { abandonedLocks, pruneHost, repairHost } from './repository-lock.ts';

const { signal } = new AbortController();
const store = { location: 's3://dr', list: async (folder: string) => [`${folder}lock`] };
const mover = { store, random: () => 0.5 } as unknown as MoverDeps;
const creator = { owner: { namespace: 'dr', name: 'shop', uid: 'u' }, store } as unknown as PointOwner;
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
  const hostname = (work === 'repair' ? repairHost : pruneHost)(mover, creator, cluster);
  const metadata = { ...moverMarks(creator, work === 'repair' ? 'backup' : 'prune', 'p', repository) };
  if (state !== 'ended') put(anObject('Pod', 'antipode-data/mover', { metadata, spec: { hostname } }));
  const regions = state === 'unreachable' ? { reachable: [], lost: 'west' } : { reachable: [cluster] };

  const abandoned = await abandonedLocks(mover, { creator, repository }, regions, signal);

  expect(isAbandonedLock('lock', hostname, abandoned)).toBe(isRemoved);
});

test('no prune starts beside a repair that has lost its lock', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'antipode-lock-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const { cluster: region, put } = memoryCluster('west', { '': ['Pod', 'Node'] });
  const metadata = { ...moverMarks(creator, 'backup', 'p', repository) };
  put(
    anObject('Pod', 'antipode-data/mover', {
      metadata,
      spec: { hostname: repairHost(mover, creator, region) },
    }),
  );
  const stored = { ...directoryStore(directory), list: async () => [`${REPOSITORY_MARKERS}${repository}`] };
  const access = {
    mover: { store: stored, slots: createSlots(), clock: manualClock(), log: silent },
    region,
    settings: parseSettings({
      ...anObject('ConfigMap', 'antipode-data/antipode-mover'),
      data: { image: 'antipode' },
    }),
  };

  const problems = await pruneRepositories(access as never, { creator, region } as never, signal);

  expect(problems).toEqual([expect.stringContaining('repair still runs in west')]);
});
