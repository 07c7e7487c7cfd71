/**
 * `make bench NAME=history`: compares the download of one file with `restic dump`, and a scenario that has as many points as a
 * week of the default retention with one that has five. Exits with 1 if a limit is exceeded.
 */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { bundle } from '../../hack/bundle.ts';
import { aClaim } from '../../hack/harness/csi-claims.ts';
import { runCli } from '../../hack/harness/mover.ts';
import { pathWithRestic } from '../../hack/harness/mover-process.ts';
import { startLab } from '../../hack/lab/lab.ts';
import { moverWorld, pathOf } from '../e2e/mover/support.ts';
import { apply } from '../e2e/support/antipode.ts';
import { type Figure, print, withinLimits } from './figures.ts';

const APP = 'history';
const [FILES, WEEK, ROUNDS] = [100_000, 40, 5];

async function median(work: () => Promise<unknown>): Promise<number> {
  const times: number[] = [];
  for (let round = 0; round < ROUNDS; round += 1) {
    const since = performance.now();
    await work();
    times.push(performance.now() - since);
  }
  return times.toSorted((a, b) => a - b)[Math.floor(ROUNDS / 2)] ?? Number.NaN;
}

const compared = (
  what: string,
  value: number,
  peer: string,
  base: number,
  limit: number,
): readonly Figure[] => [
  { what, value, unit: 'ms' },
  { what: `  ${peer}`, value: base, unit: 'ms' },
  { what: '  ratio', value: value / base, unit: 'x', limit },
];

process.env['PATH'] = `${await pathWithRestic()}:${process.env['PATH']}`;
await bundle();
const lab = await startLab({ progress: (line) => console.log(line) });
try {
  const world = await moverWorld(lab, APP, ['bothWays=true']);
  try {
    const dr = (command: string, ...args: string[]) =>
      runCli(lab, command, APP, ...args, '-n', world.key.namespace);
    const keep = (count: number) =>
      world.kubectl(
        'patch',
        'drs',
        APP,
        '--type=merge',
        '-p',
        JSON.stringify({ spec: { replication: { keep: count } } }),
      );
    await apply(lab.source, [aClaim({ namespace: APP, name: 'files' }, { storageClass: 'standard' })]);
    const volume = await pathOf(lab.source, APP, 'files');
    await world.protect({ mover: { prefill: false } }, { objectives: { rpo: '24h', rto: '10m' } });
    await world.untilProtectedIn(lab.source);
    const capture = () => {
      writeFileSync(join(volume, 'changing'), randomBytes(4096));
      return dr('capture');
    };
    const withPoints = async (count: number, missing: number) => {
      await keep(count);
      for (let index = 0; index < missing; index += 1) await capture();
      return { capture: await median(capture), list: await median(() => dr('points')) };
    };
    const [few, many] = [await withPoints(5, 4), await withPoints(WEEK, WEEK - 5)];
    for (let index = 0; index < FILES; index += 1) {
      if (index < 100) mkdirSync(join(volume, `${index}`));
      writeFileSync(join(volume, `${index % 100}`, `${index}`), randomBytes(1024));
    }
    await capture();
    const variables = await dr('restic', `${APP}/files`, '--key', world.keyFile);
    const env = {
      ...process.env,
      AWS_ACCESS_KEY_ID: world.s3.accessKeyId,
      AWS_SECRET_ACCESS_KEY: world.s3.secretAccessKey,
    };
    const script = `${variables}restic --no-lock --cache-dir ${lab.directory}/cache dump ${/restore (\w+)/.exec(variables)?.[1]} /7/7007`;
    const dump = await median(() => promisify(execFile)('sh', ['-ec', script], { env }));
    const saved = join(lab.directory, 'saved');
    const download = await median(() =>
      dr('download', `${APP}/files`, '7/7007', '--to', saved).then(() => rmSync(saved)),
    );
    const figures = [
      // The target allows for the start of a Pod, which takes at least a second.
      ...compared(
        `download of one file of ${FILES}`,
        download,
        'restic dump with a warm cache',
        dump,
        Number((2 + 1000 / dump).toFixed(1)),
      ),
      ...compared(`capture with ${WEEK} points`, many.capture, 'with 5', few.capture, 1.2),
      ...compared(`listing of ${WEEK} points`, many.list, 'of 5', few.list, 1.2),
    ];
    print(figures);
    process.exitCode = withinLimits(figures) ? 0 : 1;
  } finally {
    await world.end();
  }
} finally {
  await lab.stop();
}
