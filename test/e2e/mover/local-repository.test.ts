/** Checks, unusual volumes and downloads on local repositories. */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import { afterAll, assert, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { PASSWORD, pathWithRestic, startMover } from '../../../hack/harness/mover-process.ts';
import { parseFileList } from '../../../src/domain/data/mover/file-list.ts';
import { fingerprintOf } from '../../../src/mover-pod/fingerprint.ts';
import { printableName } from '../../../src/replication/inspect/file-names.ts';
import { folderMark } from '../../../src/replication/inspect/folder-archive.ts';
import { type FileSource, listFolder, readFile } from '../../../src/replication/inspect/read-files.ts';
import { resticReader } from '../../../src/replication/inspect/system-restic.ts';
import { listTree } from './tree.ts';

const BACKUP = { kind: 'Backup', point: 'p', owner: 'u', endedHosts: [], integrity: 'Check' };
const CHECK = { kind: 'Check', slice: { index: 0, count: 1 } };

const home = fs.mkdtempSync(join(tmpdir(), 'antipode-versions-'));
const fresh = () => fs.mkdtempSync(join(home, 'd'));
const { signal } = new AbortController();
let PATH: string;
let repository: string;
let source: string;

const shell = (script: string, cwd = source) => execFileSync('bash', ['-ec', script], { cwd });
const run = (operation: object, volume = source, path = PATH) =>
  startMover({ path, home, repository }, operation, { volume }).result();

async function backUp(more: object = {}) {
  const result = await run({ ...BACKUP, ...more });
  if (result.kind !== 'BackedUp') throw new Error(JSON.stringify(result));
  return result;
}

async function browse(id?: string, overlay?: FileSource['overlay'], otherFiles?: FileSource['otherFiles']) {
  const snapshot = id ?? (await backUp()).snapshot;
  const from = {
    snapshot,
    overlay,
    otherFiles,
    connection: { url: repository, password: PASSWORD },
    readSnapshot: resticReader({ PATH }),
  };
  return {
    list: async (path: string) => parseFileList(await text(listFolder(from, path, signal))),
    download: (path: string) => buffer(readFile(from, path, signal)),
  };
}

beforeEach(() => {
  [repository, source] = [join(fresh(), 'repository'), fresh()];
});
afterAll(() => fs.rmSync(home, { recursive: true }));

beforeAll(async () => {
  PATH = await pathWithRestic();
}, ADD_ON_TIMEOUT_MS);

describe('checks', () => {
  test.for(['rm data/*/*', 'chmod u+w index/* && truncate -s 0 index/*'])(
    'a copy finds damage, and a repair heals it: %s',
    async (damage) => {
      shell('echo data > file');
      await backUp();
      shell(damage, repository);

      expect(await run(BACKUP)).toMatchObject({ reason: 'RepositoryDamaged' });
      expect(await backUp({ integrity: 'Repair' })).toMatchObject({ wasRepaired: true });
      expect(await run(CHECK)).toEqual({ kind: 'Checked' });
    },
  );

  test('a base whose index is lost does not serve another point', async () => {
    shell('mkdir tables; echo data > tables/file');
    const paths = ['tables'];
    const { snapshot, unloggedDigest: digest } = await backUp({ logged: { paths } });
    const again = { ...BACKUP, logged: { paths, base: { snapshot, digest, files: 1 } } };
    expect(await run(again)).toMatchObject({ kind: 'BackedUp', snapshot });

    shell('rm index/*', repository);

    expect(await run(again)).toMatchObject({ reason: 'RepositoryDamaged' });
  });

  test('a base that was pruned is no damage', async () => {
    shell('mkdir tables; echo data > tables/file');
    const paths = ['tables'];
    const { snapshot, unloggedDigest: digest } = await backUp({ logged: { paths } });
    shell('rm snapshots/*', repository);

    const result = await run({ ...BACKUP, logged: { paths, base: { snapshot, digest } } });

    expect(result).toEqual({ kind: 'Differs' });
  });

  test('a base does not serve again after a mass deletion that its log has', async () => {
    shell('mkdir tables; touch tables/{1..20}');
    const paths = ['tables'];
    const { snapshot, unloggedDigest: digest, sample } = await backUp({ logged: { paths } });
    const again = { ...BACKUP, logged: { paths, base: { snapshot, digest, files: sample?.files } } };
    shell('rm tables/1');
    expect(await run(again)).toMatchObject({ kind: 'BackedUp', snapshot });

    shell('rm tables/1?');

    expect(await run(again)).toEqual({ kind: 'Differs' });
  });

  test('packs that were deleted to make room are no damage, and their data is uploaded again', async () => {
    shell('echo kept > file');
    await backUp();
    const kept = String(shell('find data snapshots -type f', repository));
    shell('echo expired > file');
    await backUp();
    for (const file of String(shell('find data snapshots -type f', repository)).split('\n'))
      if (!kept.includes(file)) fs.rmSync(join(repository, file));

    expect(await run(CHECK)).toMatchObject({ reason: 'ResticFailed' });
    const { snapshot, discard = [] } = await backUp();
    for (const id of discard) shell(`rm -f snapshots/${id}*`, repository);

    expect(await run(CHECK)).toEqual({ kind: 'Checked' });
    expect(String(await (await browse(snapshot)).download('file'))).toBe('expired\n');
  });

  test('a repository with a truncated config is lost', async () => {
    shell('echo data > file');
    await backUp();
    shell('chmod u+w config && truncate -s 10 config', repository);

    expect(await run(CHECK)).toMatchObject({ reason: 'RepositoryLost' });
  });

  test.for([0, 1])('a check that exits with %d and no result is neither a pass nor damage', async (code) => {
    const bin = fresh();
    const script = `#!/bin/sh\n[ "$1" != check ] || exit ${code}\nPATH='${PATH}' exec restic "$@"`;
    fs.writeFileSync(join(bin, 'restic'), script, { mode: 0o755 });

    for (const operation of [BACKUP, CHECK, { ...BACKUP, integrity: 'Repair' }])
      expect(await run(operation, source, `${bin}:${PATH}`)).toMatchObject({ reason: 'ResticFailed' });
  });
});

describe('volumes', () => {
  const socket = `'${process.execPath}' -e "net.createServer().listen('skipped', () => process.exit())"; test -S skipped`;
  test('a volume that cannot be listed is not blamed on the bucket', async () => {
    shell('touch file');
    expect(await run(BACKUP, join(source, 'file'))).toMatchObject({ reason: 'Unreadable' });
  });

  test('a volume without regular files is copied, and replaces the files of another', async () => {
    for (const [create, exclude] of [
      [socket, []],
      [`mkdir run; cd run; ${socket}`, []],
      ['mkfifo pipe', []],
      // Any user may create the device 0, 0.
      ['mknod device c 0 0', []],
      ['mkdir -p a/b', []],
      ['ln -s nowhere link', []],
      ['touch skipped', ['skipped']],
      ['mkdir a; touch a/skipped', ['a/skipped']],
    ] as const) {
      const target = fresh();
      source = fresh();
      shell(create);
      shell('touch old', target);

      const { snapshot, root } = await backUp({ exclude, integrity: undefined });
      const result = await run(
        { kind: 'Restore', snapshot, root, mustBeEmpty: false, hasSeed: false },
        target,
      );

      shell('find . -name skipped -delete');
      expect.soft([create, result.kind, listTree(target)]).toEqual([create, 'Restored', listTree(source)]);
    }
  });
});

describe('downloads', () => {
  test('a lost snapshot is read from the one that was uploaded in its place', async () => {
    shell('printf data > file');
    const snapshot = 'a'.repeat(64);
    await backUp({ replaces: { snapshot, fingerprint: fingerprintOf({ root: source, skipped: [] }) } });
    const { list, download } = await browse(snapshot);

    expect(await list('/')).toMatchObject([{ path: '/file' }]);
    expect(String(await download('file'))).toBe('data');
  });

  test("an overlay's paths are read from it", async () => {
    shell('printf torn > db; printf other > db2');
    const { snapshot: base } = await backUp();
    shell('printf consistent > db');
    const { snapshot } = await backUp({ kind: 'BackupOverlay', base, paths: ['db'], files: {} });
    const { download } = await browse(base, { snapshot, paths: ['db'] });

    expect([await download('db'), await download('db2')].map(String)).toEqual(['consistent', 'other']);
  });

  test("a folder above an overlay's paths has the files of both snapshots", async () => {
    shell('mkdir -p data/log; printf torn > data/db; printf other > data/db2; printf new > data/log/1');
    const { snapshot: base } = await backUp({ exclude: ['data/log'] });
    shell('printf consistent > data/db');
    const paths = ['data/db', 'data/log'];
    const { snapshot } = await backUp({ kind: 'BackupOverlay', base, paths, files: {} });
    const { list, download } = await browse(base, { snapshot, paths });

    for (const folder of ['/', 'data']) {
      const unpacked = fresh();
      execFileSync('tar', ['x'], { cwd: unpacked, input: await download(folder) });
      shell(`diff -r . ${unpacked}`);
    }
    const sizes = (await list('data')).map(({ path, size }) => `${path} ${size}`);
    expect(sizes.toSorted()).toEqual(['/data/db 10', '/data/db2 5', '/data/log 0']);
    expect(await list('/')).toMatchObject([{ path: '/data' }]);
  });

  test('the files beside a database are read from their later snapshot', async () => {
    shell(`mkdir -p data/db/log; printf base > data/db/table; printf old > data/changed; touch data/gone
      printf wal > data/db/log/1; printf base > data/app.db; touch data/{1..1100}`);
    const { snapshot: base } = await backUp({ exclude: ['data/db/log'] });
    const [paths, omitted] = [['data/db/log'], ['data/db', 'data/app.db', 'data/app.db-wal']];
    const { snapshot: log } = await backUp({ kind: 'BackupOverlay', base, paths, files: {} });
    shell(
      `cd data; rm gone; printf later | tee changed added app.db app.db-wal db/table db/new; mkdir ../more`,
    );
    const { snapshot } = await backUp({ kind: 'BackupOverlay', base, paths: [], files: {}, omitted });
    const { list, download } = await browse(base, { snapshot: log, paths }, { snapshot, omitted });
    const names = async (folder: string) => (await list(folder)).map(({ path }) => path).toSorted();
    const unpacked = fresh();

    execFileSync('tar', ['x'], { cwd: unpacked, input: await download('/') });

    const contents = {
      added: 'later',
      changed: 'later',
      'app.db': 'base',
      'db/table': 'base',
      'db/log/1': 'wal',
    };
    for (const [name, content] of Object.entries(contents)) {
      expect(String(await download(`data/${name}`))).toBe(content);
      expect(fs.readFileSync(join(unpacked, 'data', name), 'utf8')).toBe(content);
    }
    for (const name of ['gone', 'app.db-wal', 'db/new'])
      expect(fs.existsSync(join(unpacked, 'data', name))).toBe(false);
    expect(await names('/')).toEqual(['/data', '/more']);
    expect((await names('data')).slice(1100)).toEqual([
      '/data/added',
      '/data/app.db',
      '/data/changed',
      '/data/db',
    ]);
    expect(await names('data/db')).toEqual(['/data/db/log', '/data/db/table']);
  });

  test('busy folders are listed, downloaded and restored by plain restic with the other files', async () => {
    shell('mkdir -p site/{a,new,z}; truncate -s 9M site/{a,z}/old; setfattr -n user.a -v b site');
    const since = Date.now() + 20;
    shell('sleep 0.05; printf fresh > site/new/page');
    const parent = { snapshot: '0'.repeat(64), rereadSince: since };
    const { snapshot, overlay } = await backUp({ parent, busy: { limit: 100 } });
    assert.deepEqual(overlay?.paths, ['site/new']);
    const { list, download } = await browse(snapshot, overlay);
    const [plain, unpacked] = [fresh(), fresh()];

    for (const id of [snapshot, overlay?.snapshot])
      shell(
        `RESTIC_PASSWORD=${PASSWORD} PATH=${PATH} restic -r ${repository} --no-cache restore ${id} -t .`,
        plain,
      );
    execFileSync('tar', ['x'], { cwd: unpacked, input: await download('site') });

    expect(listTree(join(plain, 'site'))).toBe(listTree(join(source, 'site')));
    shell(`diff -r . ${unpacked}; getfattr -n user.a ${plain}/site`);
    expect((await list('site')).map(({ path }) => path).toSorted()).toEqual([
      '/site/a',
      '/site/new',
      '/site/z',
    ]);
    expect(await list('/')).toMatchObject([{ path: '/site' }]);
    expect(String(await download('site/new/page'))).toBe('fresh');
  });

  test('each name is downloaded as it is listed or typed', async () => {
    shell(String.raw`n=0; for name in $'Re\xcc\x81' '[a]*?:%s"' 'caf\xe9' $'caf\xe8' $'caf\xe9' $'z\xff\e\n'; do
      printf $((n++)) > "$name"; done`);
    const { list, download } = await browse();
    const listed = (await list('/')).map(({ path }) => printableName(path));

    const contents = [];
    for (const path of [...listed, 'R\u00e9', 'caf\u00e9']) contents.push(await download(path));

    expect(contents.join('')).toBe('01234504');
    await expect(download('caf\ufffd')).rejects.toThrow(String.raw`caf\xe8, caf\xe9`);
  });

  test('links are followed within the volume, and only a folder is marked as one', async () => {
    shell(String.raw`mkdir $'v\xe9' d; printf b > $'v\xe9/page'; ln -s $'../v\xe9' d/now
      ln -s /data/x absolute; ln -s .. up; mkfifo pipe; tar cf image.ova d`);
    const { list, download } = await browse();

    expect(await list('d')).toMatchObject([{ path: '/d/now', target: String.raw`../v\xe9` }]);
    expect(await list('d/now')).toMatchObject([{ path: String.raw`/v\xe9/page`, size: 1 }]);
    expect(String(await download('d/now/page'))).toBe('b');
    expect(await download('image.ova')).toEqual(fs.readFileSync(join(source, 'image.ova')));
    const archive = await download('d');
    expect(archive.indexOf(folderMark())).toBe(0);
    expect(String(execFileSync('tar', ['t'], { input: archive }))).toBe('d/now\n');
    await expect(download('absolute')).rejects.toThrow('link to /data/x');
    await expect(download('up')).rejects.toThrow('link to ..');
    await expect(download('pipe')).rejects.toThrow('fifo');
    await expect(list('absent')).rejects.toThrow('/absent is not in');
  });
});
