/** Runs the contract of the simulator's mover against the real one, with restic and the lab's S3 server. */
import { createHash, randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { crc32 } from 'node:zlib';
import { beforeAll, onTestFinished } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { PASSWORD, pathWithRestic, startMover } from '../../../hack/harness/mover-process.ts';
import { ensureS3, type LabS3 } from '../../../hack/harness/s3.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import { startStoreProxy } from '../../faults/store-proxy.ts';
import type { DiskFile } from '../../simulation/data/disk.ts';
import { looksEncrypted } from '../../simulation/data/files.ts';
import {
  describeMover,
  type MoverSite,
  type Operation,
  type PodOptions,
} from '../../simulation/data/mover-contract.ts';
import { changeSilently, dataPacks } from '../../support/restic-repository.ts';
import { getLab } from '../lab.ts';

const BUCKET = 'task-contract';
/** The rest of a larger file is a hole. */
const MAX_WRITTEN_BYTES = 2 ** 20;
let path: string;
let s3: LabS3;

beforeAll(async () => {
  path = await pathWithRestic();
  s3 = await ensureS3(await getLab());
  await s3.makeBucket(BUCKET);
}, ADD_ON_TIMEOUT_MS);

const filesIn = (directory: string): string[] =>
  (fs.existsSync(directory) ? fs.readdirSync(directory, { recursive: true, withFileTypes: true }) : [])
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));

/** Bytes that cannot be compressed. They start with blanks unless the file is to look encrypted. */
function bodyOf(file: DiskFile): Buffer {
  const outputLength = Math.min(file.bytes, MAX_WRITTEN_BYTES);
  const body = createHash('shake256', { outputLength }).update(file.content).digest();
  return looksEncrypted(file) ? body : body.fill(' ', 0, Math.min(256, outputLength));
}

function volumesIn(home: string): Pick<MoverSite, 'write' | 'remove' | 'read'> {
  const contents = new Map<number, string>();
  for (const volume of ['source', 'target', 'seed']) fs.mkdirSync(join(home, volume));
  const readFile = (name: string): DiskFile => ({
    content: contents.get(crc32(fs.readFileSync(name))) ?? 'unwritten',
    bytes: fs.statSync(name).size,
    modifiedAt: Math.floor(fs.statSync(name).mtimeMs),
  });
  return {
    write: (volume, files) => {
      for (const [below, file] of Object.entries(files)) {
        const name = join(home, volume, below);
        fs.mkdirSync(dirname(name), { recursive: true });
        fs.writeFileSync(name, bodyOf(file));
        fs.truncateSync(name, file.bytes);
        fs.utimesSync(name, file.modifiedAt / 1000, file.modifiedAt / 1000);
        contents.set(crc32(fs.readFileSync(name)), file.content);
      }
    },
    remove: (volume, below) => fs.rmSync(join(home, volume, below)),
    read: (volume) =>
      Object.fromEntries(
        filesIn(join(home, volume)).map((name) => [relative(join(home, volume), name), readFile(name)]),
      ),
  };
}

describeMover(async () => {
  const [home, name] = [fs.mkdtempSync(join(tmpdir(), 'antipode-mover-')), randomUUID()];
  const proxy = await startStoreProxy(s3.endpoint);
  onTestFinished(() => {
    proxy.close();
    fs.rmSync(home, { recursive: true });
  });
  const directory = join(s3.directory, BUCKET, name);
  const url = `s3:${proxy.endpoint}/${BUCKET}/${name}`;
  const start = (
    operation: Operation,
    { password = PASSWORD, hostname, stallMillis = 60_000 }: PodOptions = {},
  ) => {
    const { region, accessKeyId, secretAccessKey } = s3;
    const connection = {
      url,
      password,
      region,
      isPathStyle: true,
      credentials: { accessKeyId, secretAccessKey },
    };
    return startMover({ path, home, repository: url }, operation, {
      volume: join(home, operation.kind === 'Backup' ? 'source' : 'target'),
      seed: join(home, 'seed'),
      task: { connection, stallMillis },
      confined: `hostname ${hostname ?? randomUUID()}`,
    });
  };
  const keys: MoverSite['keys'] = (folder) =>
    (folder === 'data' ? dataPacks(directory) : filesIn(join(directory, folder)))
      .map((file) => relative(directory, file))
      .filter((key) => /\/[0-9a-f]{64}$/.test(key));
  return {
    ...volumesIn(home),
    keys,
    run: (operation, options) => start(operation, options).result(),
    stopWhenLocked: async (operation, signal, options) => {
      const mover = start(operation, options);
      await waitFor({ what: 'a lock', seconds: 60, every: 10 }, async () => keys('locks')[0]);
      // restic cannot remove a lock until the store has confirmed it, and sends nothing else before that.
      if (signal === 'SIGTERM') await proxy.nextRequest();
      await mover.kill(signal);
    },
    harm: (harmed, how) => {
      for (const key of harmed) (how === 'delete' ? fs.rmSync : changeSilently)(join(directory, key));
    },
    failBucket: (how) => void proxy.faults.add(how === 'full' ? 'store full' : 'store gone'),
  };
});
