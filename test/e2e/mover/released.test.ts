/** The mover restores the volume data that release be941917 stored, with real restic and the recovery key. */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { pathWithRestic, startMover } from '../../../hack/harness/mover-process.ts';
import { keyOfRepository, REPOSITORIES, repositoryPassword } from '../../../src/domain/mover/repository.ts';
import { openPoint } from '../../../src/replication/points/points.ts';
import { releasedBucket } from '../../support/released.ts';

const CHECKSUMS = 'find . -type f -print0 | LC_ALL=C sort -z | xargs -0 sha256sum';
const { folder, keyring, store, points } = await releasedBucket();
const home = fs.mkdtempSync(join(tmpdir(), 'antipode-released-'));
let path: string;

beforeAll(async () => {
  path = await pathWithRestic();
  // restic may write locks, so it gets a copy.
  fs.cpSync(join(folder, 'bucket'), home, { recursive: true });
}, ADD_ON_TIMEOUT_MS);
afterAll(() => fs.rmSync(home, { recursive: true }));

test.each(points)('the volume of $name is restored with identical files', async ({ name }) => {
  const { manifest } = await openPoint(store, name, new AbortController().signal);
  const copy = manifest.volumes?.[0]?.restic;
  if (copy === undefined) throw new Error(`${name} has no volume data`);
  const { repository, snapshot, root } = copy;
  const url = join(home, REPOSITORIES, repository);
  const password = repositoryPassword(keyOfRepository(repository, keyring).secret, repository);
  const volume = fs.mkdtempSync(join(home, 'volume'));

  const result = await startMover(
    { path, home, repository: url },
    { kind: 'Restore', snapshot, root, mustBeEmpty: true, hasSeed: false },
    // The files belong to root, which any user is in a new user namespace.
    { volume, task: { connection: { url, password } }, confined: 'true' },
  ).result();

  expect(result).toMatchObject({ kind: 'Restored' });
  expect(execFileSync('sh', ['-c', CHECKSUMS], { cwd: volume, encoding: 'utf8' })).toBe(
    fs.readFileSync(join(folder, 'sha256', `${name}.txt`), 'utf8'),
  );
  expect(fs.readlinkSync(join(volume, 'link'))).toBe('ledger');
  expect(fs.readdirSync(join(volume, 'notes/empty'))).toEqual([]);
  expect(fs.statSync(join(volume, 'ledger')).mode & 0o777).toBe(0o600);
});
