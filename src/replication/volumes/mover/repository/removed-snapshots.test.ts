import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { directoryStore } from '../../../../../test/support/store/directory-store.ts';
import { instant } from '../../../../domain/base/time.ts';
import { REPOSITORIES, snapshotKey } from '../../../../domain/data/mover/repository.ts';
import { sha256 } from '../../../objects/digest.ts';
import { snapshotsIn } from '../../../points/repositories.ts';
import { afterRepair, beforeRepair, giveUpRemoved, hasPack } from './removed-snapshots.ts';

const { signal } = new AbortController();
const REPOSITORY = 'dr.shop/shop.data';
const BODY = Buffer.from('snapshot');
const PACK = 'ab'.repeat(32);

/** The repair has removed the only intact snapshot. */
async function duringRepair() {
  const folder = mkdtempSync(join(tmpdir(), 'antipode-repair-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const store = directoryStore(folder);
  for (const id of [sha256(BODY), 'f'.repeat(64)]) await store.put(snapshotKey(REPOSITORY, id), BODY, signal);
  await beforeRepair(store, REPOSITORY, signal);
  await store.remove(snapshotKey(REPOSITORY, sha256(BODY)), signal);
  const mayPruneAfter = (hours: number) =>
    giveUpRemoved(store, REPOSITORY, { repairedAt: 0, now: instant(hours * 3_600_000) }, signal);
  return { store, mayPruneAfter };
}

test.each([`pack ${PACK}: does not exist`, `Load(<data/${PACK.slice(0, 10)}>, 0, 0) failed`])(
  'a removed snapshot returns with its pack: %s',
  async (damage) => {
    const { store, mayPruneAfter } = await duringRepair();
    const lost = (await afterRepair(store, REPOSITORY, damage, signal)) ?? 'none';
    expect(await hasPack(store, REPOSITORY, lost, signal)).toBe(false);

    await store.put(`${REPOSITORIES}${REPOSITORY}/data/ab/${PACK}`, BODY, signal);
    expect(await hasPack(store, REPOSITORY, lost, signal)).toBe(true);
    await beforeRepair(store, REPOSITORY, signal);

    expect(await afterRepair(store, REPOSITORY, damage, signal)).toBeUndefined();
    expect(await snapshotsIn(store, REPOSITORY, signal)).toEqual([sha256(BODY)]);
    expect(await mayPruneAfter(0)).toBe(true);
  },
);

test('pruning waits three days for the packs of a removed snapshot', async () => {
  const { store, mayPruneAfter } = await duringRepair();
  expect([await mayPruneAfter(71), await mayPruneAfter(73)]).toEqual([false, true]);
  expect(await store.list(REPOSITORIES, signal)).toEqual([]);
});
