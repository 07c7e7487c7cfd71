import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { directoryStore } from '../../../test/support/store/directory-store.ts';
import { instant } from '../../domain/time.ts';
import { divergenceFile, removeExpired } from './divergence.ts';

test("only the scenario's own expired divergence files are removed", async () => {
  const directory = await mkdtemp(join(tmpdir(), 'antipode-divergence-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const [store, { signal }] = [directoryStore(directory), new AbortController()];
  const shop = { namespace: 'dr', name: 'shop' };
  const kept = [
    divergenceFile({ ...shop, name: 'shop-2' }, 3, '2030-01-01'),
    divergenceFile(shop, 6, '2030-01-02T20:00:00Z'),
  ];
  for (const key of [divergenceFile(shop, 3, '2030-01-01'), ...kept])
    await store.put(key, Buffer.from('{}'), signal);

  await removeExpired(store, shop, instant(Date.parse('2030-01-02T12:00:00Z')), signal);

  expect(await store.list('antipode/divergence/', signal)).toEqual(kept);
});
