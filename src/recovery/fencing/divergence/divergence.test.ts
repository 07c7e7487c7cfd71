import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { directoryStore } from '../../../../test/support/store/directory-store.ts';
import { withoutKey } from '../../../../test/support/store/keyring.ts';
import { instant } from '../../../domain/base/time.ts';
import { divergenceFile, removeExpired } from './divergence.ts';

test("only the scenario's own expired divergence files are removed", async () => {
  const directory = await mkdtemp(join(tmpdir(), 'antipode-divergence-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const [store, { signal }] = [withoutKey(directoryStore(directory)), new AbortController()];
  const shop = { namespace: 'dr', name: 'shop' };
  const write = async (scenario: typeof shop, epoch: number, keptUntil: string) => {
    const { file, body } = await divergenceFile(store, { scenario, epoch }, { keptUntil }, signal);
    await store.put(file, body, signal);
    return file;
  };
  const kept = [
    await write({ ...shop, name: 'shop-2' }, 3, '2030-01-01'),
    await write(shop, 6, '2030-01-02T20:00:00Z'),
  ];
  await store.put(`${await write(shop, 3, '2030-01-01')}.age`, Buffer.from('encrypted'), signal);

  await removeExpired(store, shop, instant(Date.parse('2030-01-02T12:00:00Z')), signal);

  expect(await store.list('antipode/divergence/', signal)).toEqual(kept);
});
