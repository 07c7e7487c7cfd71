/** The parts of `make bench NAME=blocks` that need no cluster. Files stand for the devices. */
import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync, rmSync } from 'node:fs';
import type { MoverProcess } from '../../hack/harness/mover-process.ts';
import { randomFrom } from '../e2e/volumes/random.ts';
import { blockMover } from '../support/block-mover.ts';
import { checksumOf, scribble, writeAt } from '../support/disk.ts';
import type { Figure } from './figures.ts';

const MIB = 2 ** 20;

/** The peak of the mover and restic together, in MiB. */
async function withMemory(mover: MoverProcess) {
  let memory = 0;
  const sampling = setInterval(() => {
    const sizes = spawnSync('ps', ['-o', 'rss=', '-s', String(mover.pid)], { encoding: 'utf8' }).stdout.split(
      '\n',
    );
    memory = Math.max(
      memory,
      sizes.reduce((sum, size) => sum + Number(size) / 1024, 0),
    );
  }, 500);
  const result = await mover.result().finally(() => clearInterval(sampling));
  if (!('snapshot' in result)) throw new Error(JSON.stringify(result));
  return { memory, snapshot: result.snapshot };
}

/** The first copy and the first fill read all of the device. */
export async function measureSparse(): Promise<readonly Figure[]> {
  const { source, startCopy, startFill, aDisk, end } = await blockMover(1e12, { memoryBytes: 512 * MIB });
  try {
    const ranges = Array.from({ length: 8 }, (_, part) => ({ offset: part * 125e9, size: 64 * MIB }));
    for (const { offset, size } of ranges) writeAt(source, offset, randomBytes(size));
    const copy = await withMemory(startCopy());
    const fill = await withMemory(startFill(aDisk(), copy.snapshot));
    return [
      { what: 'sparse 1 TB: memory of the copy', value: copy.memory, unit: 'MiB', limit: 512 },
      { what: 'sparse 1 TB: memory of the fill', value: fill.memory, unit: 'MiB', limit: 512 },
    ];
  } finally {
    end();
  }
}

/** Each cycle overwrites 3% of a full device at random, and the last five copies are kept. */
export async function measureCycles(): Promise<readonly Figure[]> {
  const bytes = 128 * MIB;
  const { source, repository, copy, fill, aDisk, keepOnly, end } = await blockMover(bytes);
  try {
    writeAt(source, 0, randomBytes(bytes));
    const [snapshots, random] = [[(await copy()).snapshot], randomFrom(1)];
    const figures: Figure[] = [];
    let worst = 0;
    for (let cycle = 1; cycle <= 200; cycle += 1) {
      const changed = scribble(
        source,
        Array.from({ length: 1000 }, () => Math.floor((random() * bytes) / 4096)),
      );
      const { snapshot, bytesUploaded } = await copy(snapshots.at(-1), changed);
      snapshots.push(snapshot);
      worst = Math.max(worst, bytesUploaded / changed.length / 4096);
      if (cycle % 50 > 0) continue;
      await keepOnly(...snapshots.slice(-5));
      const [target, since] = [aDisk(), performance.now()];
      await fill(target, snapshot);
      figures.push(
        { what: `cycle ${cycle}: restore`, value: (performance.now() - since) / 1000, unit: 's' },
        {
          what: `cycle ${cycle}: store / device`,
          value: Number.parseInt(execFileSync('du', ['-sb', repository], { encoding: 'utf8' }), 10) / bytes,
          unit: 'x',
          limit: 2.5,
        },
      );
      if (checksumOf(target) !== checksumOf(source)) throw new Error(`cycle ${cycle} restored other data`);
    }
    return [
      ...figures,
      { what: 'worst cycle: uploaded / changed blocks', value: worst, unit: 'x', limit: 2 },
    ];
  } finally {
    end();
  }
}

/** The CPU time is that of child processes, which Linux counts in hundredths of a second. */
async function timed(work: () => unknown) {
  const cpuSoFar = (): number => {
    const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)?.split(' ') ?? [];
    return (Number(fields[13]) + Number(fields[14])) / 100;
  };
  const [since, before] = [performance.now(), cpuSoFar()];
  await work();
  return { seconds: (performance.now() - since) / 1000, cpu: cpuSoFar() - before };
}

/** Both create a repository in a directory, read the same random bytes from the disk, and skip restic's extra verification. */
export async function measureFirstCopy(gigabytes: number): Promise<readonly Figure[]> {
  const bytes = Math.ceil((gigabytes * 1e9) / MIB) * MIB;
  const { source, repository, copy, restic, end } = await blockMover(bytes, { memoryBytes: 1024 * MIB });
  const evictFromCache = () =>
    execFileSync('dd', [`of=${source}`, 'oflag=nocache', 'conv=notrunc,fdatasync', 'count=0', 'status=none']);
  try {
    for (let at = 0; at < bytes; at += MIB) writeAt(source, at, randomBytes(MIB));
    evictFromCache();
    const bare = await timed(() => [
      restic('init'),
      restic('backup', '--quiet', '--no-extra-verify', source),
    ]);
    rmSync(repository, { recursive: true });
    evictFromCache();
    const mover = await timed(() => copy(undefined, undefined, { integrity: 'Check' }));
    const figures: Figure[] = [
      { what: 'restic', value: bare.seconds, unit: 's' },
      { what: 'the mover', value: mover.seconds, unit: 's' },
      { what: 'time / restic', value: mover.seconds / bare.seconds, unit: 'x', limit: 1.43 },
      { what: 'CPU time / restic', value: mover.cpu / bare.cpu, unit: 'x' },
    ];
    return figures.map((figure) => ({ ...figure, what: `first copy of ${gigabytes} GB: ${figure.what}` }));
  } finally {
    end();
  }
}
