/** The mover restores and continues the volume data that earlier releases stored, with real restic and the recovery key. */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, assert, beforeAll, describe, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { pathWithRestic, startMover } from '../../../hack/harness/mover-process.ts';
import {
  keyOfRepository,
  REPOSITORIES,
  repositoryPassword,
} from '../../../src/domain/data/mover/repository.ts';
import { openPoint } from '../../../src/replication/points/points.ts';
import { RELEASED, RELEASED_BUCKETS, releasedBucket } from '../../support/released.ts';

const CHECKSUMS = 'find . -type f -print0 | LC_ALL=C sort -z | xargs -0 sha256sum';
const NEW_POINT = { point: 'new', owner: 'owner', integrity: 'Check', endedHosts: [] };
const home = fs.mkdtempSync(join(tmpdir(), 'antipode-released-'));
let path: string;

beforeAll(async () => {
  path = await pathWithRestic();
  // restic may write locks, so it gets a copy.
  for (const version of RELEASED_BUCKETS)
    fs.cpSync(join(RELEASED, version, 'bucket'), home, { recursive: true });
}, ADD_ON_TIMEOUT_MS);
afterAll(() => fs.rmSync(home, { recursive: true }));

type Bucket = Awaited<ReturnType<typeof releasedBucket>>;

/** Finds the point's copy of a file or block volume, and creates an empty folder to restore it in. */
async function copyIn({ store, keyring }: Bucket, name: string, mode: 'Filesystem' | 'Block') {
  const { manifest } = await openPoint(store, name, new AbortController().signal);
  const copy = manifest.volumes?.find(
    ({ restic }) => (restic?.root === undefined) === (mode === 'Block'),
  )?.restic;
  if (copy === undefined) throw new Error(`${name} has no ${mode} volume`);
  const { repository } = copy;
  const url = join(home, REPOSITORIES, repository);
  const password = repositoryPassword(keyOfRepository(repository, keyring).secret, repository);
  const volume = fs.mkdtempSync(join(home, 'volume'));
  return { ...copy, volume, place: { path, home, repository: url }, task: { connection: { url, password } } };
}

const newest = ({ points }: Bucket) => points.at(-1)?.name ?? '';
const checksumsIn = (cwd: string) => execFileSync('sh', ['-c', CHECKSUMS], { cwd, encoding: 'utf8' });
const recorded = ({ folder }: Bucket, file: string) => fs.readFileSync(join(folder, 'sha256', file), 'utf8');

describe.each(RELEASED_BUCKETS)('%s', async (version) => {
  const bucket = await releasedBucket(version);

  test.each(bucket.points)('the volume of $name is restored with identical files', async ({ name }) => {
    const { snapshot, root, volume, place, task } = await copyIn(bucket, name, 'Filesystem');

    const result = await startMover(
      place,
      { kind: 'Restore', snapshot, root, mustBeEmpty: true, hasSeed: false },
      // The files belong to root, which any user is in a new user namespace.
      { volume, task, confined: 'true' },
    ).result();

    expect(result).toMatchObject({ kind: 'Restored' });
    expect(checksumsIn(volume)).toBe(recorded(bucket, `${name}.txt`));
    expect(fs.readlinkSync(join(volume, 'link'))).toBe('ledger');
    expect(fs.readdirSync(join(volume, 'notes/empty'))).toEqual([]);
    expect(fs.statSync(join(volume, 'ledger')).mode & 0o777).toBe(0o600);
  });

  test('its repository takes a new copy, which is restored', async () => {
    const { snapshot, root, volume, place, task } = await copyIn(bucket, newest(bucket), 'Filesystem');
    const run = (operation: object, at = volume) =>
      startMover(place, operation, { volume: at, task, confined: 'true' }).result();
    const restore = { kind: 'Restore', mustBeEmpty: true, hasSeed: false };
    await run({ ...restore, snapshot, root });
    fs.appendFileSync(join(volume, 'ledger'), 'a new line\n');

    const parent = { snapshot, rereadSince: 0 };
    const copy = await run({ kind: 'Backup', ...NEW_POINT, parent, previous: snapshot });

    assert(copy.kind === 'BackedUp', JSON.stringify(copy));
    const other = fs.mkdtempSync(join(home, 'volume'));
    await run({ ...restore, snapshot: copy.snapshot, root: copy.root }, other);
    expect(checksumsIn(other)).toBe(checksumsIn(volume));
    expect(checksumsIn(other)).not.toBe(recorded(bucket, `${newest(bucket)}.txt`));
  });
});

describe.each(['38a3c196', '816c95d6', 'b1b6eeb1'] as const)('%s', async (version) => {
  const withBlocks = await releasedBucket(version);

  test.each(withBlocks.points)(
    'the block image of $name is restored with identical bytes',
    async ({ name }) => {
      const { snapshot, bytes, volume, place, task } = await copyIn(withBlocks, name, 'Block');
      const device = join(volume, 'disk.img');
      fs.writeFileSync(device, Buffer.alloc(bytes));

      const operation = { kind: 'RestoreBlocks', snapshot, bytes, held: [], hasSeed: false };
      const result = await startMover(place, operation, { device, task }).result();

      expect(result).toMatchObject({ kind: 'Restored' });
      expect(checksumsIn(volume)).toBe(recorded(withBlocks, `${name}.disk.txt`));
    },
  );

  test('its block image takes a new layer, which is restored', async () => {
    const { snapshot, bytes, volume, place, task } = await copyIn(withBlocks, newest(withBlocks), 'Block');
    const [device, other] = [join(volume, 'disk.img'), join(volume, 'other.img')];
    for (const file of [device, other]) fs.writeFileSync(file, Buffer.alloc(bytes));
    const run = (operation: object, at = device) =>
      startMover(place, operation, { device: at, task }).result();
    const restore = { kind: 'RestoreBlocks', bytes, held: [], hasSeed: false };
    await run({ ...restore, snapshot });
    fs.writeFileSync(device, 'a new block', { flag: 'r+' });

    const copy = await run({ kind: 'BackupBlocks', ...NEW_POINT, parent: snapshot });

    assert(copy.kind === 'BackedUp', JSON.stringify(copy));
    expect(copy.bytesChanged).toBeLessThan(bytes / 2);
    await run({ ...restore, snapshot: copy.snapshot }, other);
    expect(fs.readFileSync(other).equals(fs.readFileSync(device))).toBe(true);
  });
});
