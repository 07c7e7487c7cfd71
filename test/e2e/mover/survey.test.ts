/** The operator's survey of repositories that real restic has written, and the key file that it adds. */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, assert, beforeAll, beforeEach, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { PASSWORD, pathWithRestic, startMover } from '../../../hack/harness/mover-process.ts';
import {
  KEY_HINT,
  keyOfRepository,
  REPOSITORIES,
  repositoryPassword,
} from '../../../src/domain/data/mover/repository.ts';
import type { ResticCopy } from '../../../src/domain/objects/point-format/point.ts';
import { openPoint } from '../../../src/replication/points/points.ts';
import { cheapKeyFor, openRepository } from '../../../src/replication/points/restic-format.ts';
import { surveyRepository } from '../../../src/replication/volumes/mover/repository/survey.ts';
import { createSlots } from '../../../src/system/runtime/slots.ts';
import type { Store } from '../../../src/system/store/store.ts';
import { RELEASED_BUCKETS, releasedBucket } from '../../support/released.ts';
import { directoryStore } from '../../support/store/directory-store.ts';
import { quiet as log } from '../connect.ts';

const home = fs.mkdtempSync(join(tmpdir(), 'antipode-survey-'));
const { signal } = new AbortController();
let PATH: string;
let bucket: string;
let name: string;
let password: string;
let repository: string;
let volume: string;
let first: Pick<ResticCopy, 'snapshot' | 'bytes' | 'sample'>;

const shell = (script: string, cwd = repository) =>
  execFileSync('sh', ['-ec', script], { cwd, env: { PATH, RESTIC_PASSWORD: password }, encoding: 'utf8' });
const keys = () => fs.readdirSync(join(repository, 'keys')).toSorted();
const flip = (files: string) =>
  `for f in ${files}; do chmod u+w $f; printf XXXX | dd of=$f bs=1 seek=60 conv=notrunc status=none; done`;

async function backUp(more: object = {}) {
  const operation = { kind: 'Backup', point: 'p', owner: 'u', endedHosts: [], reuse: {}, ...more };
  const task = { connection: { url: repository, password } };
  const result = await startMover({ path: PATH, home, repository }, operation, { volume, task }).result();
  if (result.kind !== 'BackedUp') throw new Error(JSON.stringify(result));
  return result;
}

function survey(waiting?: Parameters<typeof surveyRepository>[0]['waiting'], tried = password) {
  const plain = directoryStore(bucket);
  const sizes: Store['sizes'] = async (prefix) =>
    new Map((await plain.list(prefix, signal)).map((key) => [key, fs.statSync(join(bucket, key)).size]));
  const format = { openRepository, cheapKeyFor };
  const mover = { store: { ...plain, sizes }, slots: createSlots(), format, log };
  const connection = () => ({ url: repository, password: tried });
  return surveyRepository({ repository: name, last: first, waiting }, { mover, connection }, signal);
}

beforeAll(async () => {
  PATH = await pathWithRestic();
}, ADD_ON_TIMEOUT_MS);
beforeEach(async () => {
  [bucket, volume] = [fs.mkdtempSync(join(home, 'b')), fs.mkdtempSync(join(home, 'v'))];
  [name, password] = ['dr.shop/shop.data', PASSWORD];
  repository = join(bucket, REPOSITORIES, name);
  shell('head -c 9000 /dev/urandom > random; seq 9000 > text', volume);
  first = await backUp();
});
afterAll(() => fs.rmSync(home, { recursive: true }));

test('plain restic opens a repository with either key, and a lost or damaged key file is replaced', async () => {
  const [own] = keys();
  const read = () =>
    shell('restic -r . --no-cache check --read-data -q; restic -r . --no-cache dump latest text');
  const text = fs.readFileSync(join(volume, 'text'), 'utf8');
  await survey(undefined, 'another');
  expect(keys()).toEqual([own]);

  await survey();
  const both = keys();
  const cheap = both.find((key) => key !== own);
  expect([both.length, cheap?.startsWith(KEY_HINT), read()]).toEqual([2, true, text]);

  for (const harm of [`rm -f keys/${cheap}`, flip(`keys/${cheap}`)]) {
    shell(harm);
    expect(await survey()).toHaveProperty('state');
    expect(keys()).toEqual(both);
  }

  shell(flip(`keys/${own}`));
  await backUp();
  await survey();
  expect([keys(), read()]).toEqual([[cheap], text]);

  shell(flip('keys/*'));
  expect(await survey()).not.toHaveProperty('state');
  expect(keys()).toEqual([cheap]);
});

test('it confirms only a repository that lacks nothing', async () => {
  expect(await survey()).toHaveProperty('state');
  shell('cp -a . ../intact');
  const pack = '$(ls data/*/* | head -1)';
  const harms = [`rm -f ${pack}`, `chmod u+w ${pack}; truncate -s -1 ${pack}`];
  for (const harm of [...harms, ...['index/*', 'snapshots/*', 'config'].map(flip)]) {
    shell(harm);
    expect([harm, (await survey()).state]).toEqual([harm, undefined]);
    shell('rm -rf ./*; cp -a ../intact/. .');
  }
});

test('it vouches for a snapshot only while that and the index are as they were confirmed', async () => {
  const waiting = { decoded: new Map(), confirmed: new Set<string>() };
  const { state = '', isStored } = await survey(waiting);
  expect(isStored).toBe(false);
  waiting.confirmed.add(state);
  shell('cp -a . ../intact');

  for (const harm of ['rm -f index/* data/*/*', 'rm -f snapshots/*', flip('index/*'), flip('snapshots/*')]) {
    expect(await survey(waiting)).toMatchObject({ isStored: true });
    shell(harm);
    expect([harm, (await survey(waiting)).isStored === true]).toEqual([harm, false]);
    shell('rm -rf ./*; cp -a ../intact/. .');
  }
});

test.each(RELEASED_BUCKETS)('a repository of %s gets the cheap key and takes new copies', async (version) => {
  const { folder, store, keyring, points } = await releasedBucket(version);
  fs.cpSync(join(folder, 'bucket'), bucket, { recursive: true });
  const { manifest } = await openPoint(store, points.at(-1)?.name ?? '', signal);
  const copy = manifest.volumes?.find(({ restic }) => restic?.root !== undefined)?.restic;
  assert(copy);
  [name, repository] = [copy.repository, join(bucket, REPOSITORIES, copy.repository)];
  password = repositoryPassword(keyOfRepository(name, keyring).secret, name);
  first = { ...copy, sample: first.sample };
  const [own] = keys();

  expect(await survey()).toHaveProperty('state');
  const { snapshot, digest } = await backUp({ previous: copy.snapshot });
  const again = await backUp({ previous: snapshot, reuse: { digest } });

  expect([again.snapshot, keys()]).toEqual([snapshot, [own, expect.stringMatching(`^${KEY_HINT}`)]]);
  expect(
    shell(`restic -r . --no-cache check --read-data -q; restic -r . --no-cache dump ${snapshot} text`),
  ).toBe(fs.readFileSync(join(volume, 'text'), 'utf8'));
});
