/** Real restic accepts the repository that undelete assembles from the versions of one that has been pruned. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, assert, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { pathWithRestic } from '../../../hack/harness/mover-process.ts';
import { REPOSITORIES } from '../../../src/domain/data/mover/repository.ts';
import { openRepository } from '../../../src/replication/points/restic-format.ts';
import { FileHistory, planRepository } from '../../../src/replication/points/undelete-repository.ts';
import { Bucket, bucketStore } from '../../simulation/data/bucket.ts';
import { directoryStore } from '../../support/store/directory-store.ts';

const { signal } = new AbortController();
const [repository, password] = ['dr.shop/shop.files', 'password'];
const home = fs.mkdtempSync(join(tmpdir(), 'antipode-undelete-'));
const [source, live] = [join(home, 'source'), join(home, 'live')];
const bucket = new Bucket(() => 0);
const snapshots: string[] = [];
let PATH: string;

const restic = (root: string, ...args: string[]) =>
  execFileSync('restic', ['--no-cache', ...args], {
    cwd: source,
    encoding: 'utf8',
    env: { PATH, RESTIC_PASSWORD: password, RESTIC_REPOSITORY: join(root, REPOSITORIES, repository) },
  });

/** Runs restic on the live repository, and records its writes and deletions as versions. */
async function change(...args: string[]): Promise<string> {
  const [output, store] = [restic(live, ...args), directoryStore(live)];
  const keys = await store.list('', signal);
  for (const key of bucket.keys('')) if (!keys.includes(key)) bucket.delete(key);
  for (const key of keys)
    if (!bucket.objects.has(key)) bucket.objects.set(key, fs.readFileSync(join(live, key)));
  return output;
}

beforeAll(async () => {
  PATH = await pathWithRestic();
  fs.mkdirSync(join(source, 'a/b'), { recursive: true });
  await change('init');
  for (const round of ['0', '1', '2']) {
    for (const file of [`a/b/kept-${round}`, 'a/replaced'])
      fs.writeFileSync(join(source, file), randomBytes(100_000));
    snapshots.push(JSON.parse(await change('backup', '.', '--json', '--quiet')).snapshot_id);
    // The first pack is rewritten without the replaced file.
    if (round === '1') await change('forget', snapshots[0] ?? '', '--prune', '--max-unused=0');
  }
  // The lifecycle rule has not yet expired anything.
  bucket.objects.clear();
}, ADD_ON_TIMEOUT_MS);
afterAll(() => fs.rmSync(home, { recursive: true }));

test.each([
  ['the newest snapshot', [2]],
  ['the retained snapshots', [2, 1]],
  ['a pruned snapshot', [0]],
  ['snapshots from before and after the prune', [2, 1, 0]],
])('the files for %s pass a full check', async (_, rounds) => {
  const { versions } = bucketStore(
    bucket,
    { bucket: 'dr', region: 'eu', forcePathStyle: true },
    async (_call, work) => work(),
  );
  assert(versions);
  const history = new FileHistory(await versions.list('', signal), versions, signal);
  const wanted = rounds.map((round) => snapshots[round] ?? '');
  const restored = fs.mkdtempSync(join(home, 'restored'));

  const plan = await planRepository({ repository, password, snapshots: wanted }, history, openRepository);
  for (const version of plan.files) {
    fs.mkdirSync(dirname(join(restored, version.key)), { recursive: true });
    fs.writeFileSync(join(restored, version.key), await history.read(version));
  }

  expect([...plan.problems]).toEqual([]);
  expect(JSON.parse(restic(restored, 'check', '--no-lock', '--read-data', '--json'))).toMatchObject({
    num_errors: 0,
  });
  expect(fs.readdirSync(join(restored, REPOSITORIES, repository, 'snapshots')).toSorted()).toEqual(
    wanted.toSorted(),
  );
  // The operator prunes it later.
  restic(restored, 'prune');
});
