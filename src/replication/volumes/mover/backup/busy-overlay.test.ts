import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { directoryStore } from '../../../../../test/support/store/directory-store.ts';
import { instant, toRfc3339 } from '../../../../domain/base/time.ts';
import { REPOSITORIES, snapshotKey } from '../../../../domain/data/mover/repository.ts';
import type { ResticCopy } from '../../../../domain/objects/point-format/point.ts';
import { sha256 } from '../../../objects/digest.ts';
import type { RepositoryReader } from '../../../points/restic-format.ts';
import { fileOperation } from './backup.ts';
import { planBusy } from './busy-overlay.ts';

const { signal } = new AbortController();
const [repository, now, INDEX] = ['dr.shop/shop.files', instant(1_800_000_000_000), 'b'.repeat(64)];
const last: ResticCopy = {
  repository,
  snapshot: sha256('last'),
  overlay: { snapshot: 'c'.repeat(64), paths: ['uploads'] },
  origin: { digest: 'd', point: 'p-1', at: toRfc3339(now) },
  indexes: [INDEX.slice(0, 8)],
  key: '',
  root: { uid: 0, gid: 0, mode: 0 },
  bytes: 1,
  bytesUploaded: 1,
  sample: { files: 100_000, hashes: [], encrypted: 0, modifiedAt: 0 },
  fullReadAt: toRfc3339(now),
};

/** @param lost the key of a file that the store lacks */
async function nextTask(lost?: string) {
  const directory = mkdtempSync(join(tmpdir(), 'antipode-busy-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const store = directoryStore(directory);
  for (const key of [`snapshots/${last.snapshot}`, `index/${INDEX}`].filter((one) => one !== lost))
    await store.put(`${REPOSITORIES}${repository}/${key}`, Buffer.from('last'), signal);
  const retagged: RepositoryReader['retagged'] = (_, point) => Buffer.from(point);
  const parent = { restic: last, instant: now };
  const request = { parent, exclude: [], clone: undefined, isFullRead: false, mayReuse: true };
  const plan = await planBusy(
    last,
    true,
    { store, point: 'p-2', opened: { retagged } as RepositoryReader },
    signal,
  );
  return { store, task: fileOperation({ ...request, ...plan }, now) };
}

test("the mover may keep the last snapshot under the new point's own ID", async () => {
  const { store, task } = await nextTask();

  expect(task).toMatchObject({
    previous: sha256('p-2'),
    reuse: { digest: 'd', isStored: true },
    busy: { paths: ['uploads'], limit: 5000 },
  });
  expect(await store.get(snapshotKey(repository, sha256('p-2')), signal)).toBeDefined();
});

test('the mover checks the index if one of its files has gone', async () => {
  expect((await nextTask(`index/${INDEX}`)).task).toMatchObject({ reuse: { isStored: false } });
});

test('two points never share a snapshot that has an overlay', async () => {
  const { task } = await nextTask(`snapshots/${last.snapshot}`);

  expect(task).toMatchObject({ previous: last.snapshot, reuse: { digest: undefined } });
});
