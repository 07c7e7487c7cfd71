import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { RELEASED } from '../../../../test/support/released.ts';
import { directoryStore } from '../../../../test/support/store/directory-store.ts';
import { withoutKey } from '../../../../test/support/store/keyring.ts';
import { instant } from '../../../domain/base/time.ts';
import { divergenceFile, removeExpired } from './divergence.ts';

it('a divergence file of d3d676b is kept until it expires', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'antipode-released-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  await cp(join(RELEASED, 'd3d676b/store'), directory, { recursive: true });
  const store = withoutKey(directoryStore(directory));
  const { signal } = new AbortController();
  const scenario = { namespace: 'dr', name: 'shop' };
  const keptUntil = '2027-01-24T08:56:15.051Z';
  const filesAt = async (time: string) => {
    await removeExpired(store, scenario, instant(Date.parse(time)), signal);
    return store.list('antipode/divergence/', signal);
  };

  const { file } = await divergenceFile(store, { scenario, epoch: 3 }, { keptUntil }, signal);
  expect(await filesAt(keptUntil)).toEqual([file]);
  expect(await filesAt('2027-01-25T00:00:01Z')).toEqual([]);
});
