/**
 * Copies a bucket with rclone. Deletions are a separate step: `rclone sync --max-delete` would delete up to its limit
 * in every pass, and `--backup-dir` removes an object before its new version has arrived.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { rootCertificates } from 'node:tls';
import { DEFAULT_MAX_DELETIONS } from '../api/v1alpha1/dr-scenario-replicators.ts';
import {
  type BucketTask,
  EPOCH_KEY,
  failure,
  type MoverResult,
  REPLICATOR_FOLDER,
  type RemoteBucket,
} from '../domain/mover/task.ts';
import { toRfc3339 } from '../domain/time.ts';
import type { MoverContext } from './restic.ts';

interface RcloneRun {
  readonly isOk: boolean;
  /** The ends of both streams. */
  readonly stdout: string;
  readonly stderr: string;
}

const OUTPUT_LIMIT = 500;

export async function copyBucket(
  task: BucketTask,
  scratch: string,
  context: MoverContext,
): Promise<MoverResult> {
  const rclone = createRclone(task, scratch, context);
  const [from, to] = [`from:${task.from.path}`, `to:${task.to.path}`];
  const marker = await rclone('cat', `${to}/${EPOCH_KEY}`);
  if (!marker.isOk) return failure('RcloneFailed', marker.stderr);
  if (Number(marker.stdout) > task.epoch) return failure('BucketPromoted', `epoch ${marker.stdout}`);
  const time = toRfc3339(context.clock.now()).replaceAll(/[-:]|\.\d+/g, '');
  const kept = await keepUnreplicated(rclone, { from, to, epoch: task.epoch, time, scratch });
  if (kept?.isOk === false) return failure('RcloneFailed', kept.stderr);

  const [extraFile, sameFile] = [join(scratch, 'extra'), join(scratch, 'same')];
  const copied = await rclone(
    'copy',
    from,
    to,
    '--checksum',
    '--metadata',
    `--exclude=/${REPLICATOR_FOLDER}/**`,
    `--missing-on-src=${extraFile}`,
    `--match=${sameFile}`,
  );
  if (!copied.isOk) return failure('RcloneFailed', copied.stderr);
  const extra = await countLines(extraFile);
  if (extra === 0 || areDeletionsHeld(extra, await countLines(sameFile), task))
    return { kind: 'BucketCopied', heldDeletions: extra };
  const trash = `${to}/${REPLICATOR_FOLDER}/deleted/${time}`;
  const moved = await rclone('move', to, trash, '--no-traverse', `--files-from-raw=${extraFile}`);
  return moved.isOk ? { kind: 'BucketCopied', heldDeletions: 0 } : failure('RcloneFailed', moved.stderr);
}

async function countLines(file: string): Promise<number> {
  let count = 0;
  for await (const _ of createInterface({ input: createReadStream(file) })) count += 1;
  return count;
}

/** A small bucket never reaches the limit, so losing nine tenths of it counts too, unless the user has raised the limit. */
const areDeletionsHeld = (deleted: number, unchanged: number, { maxDeletions }: BucketTask): boolean =>
  deleted > maxDeletions || (maxDeletions <= DEFAULT_MAX_DELETIONS && deleted >= Math.max(10, 9 * unchanged));

type Rclone = (...args: string[]) => Promise<RcloneRun>;

interface Pass {
  readonly from: string;
  readonly to: string;
  readonly epoch: number;
  readonly time: string;
  readonly scratch: string;
}

/**
 * After a move, the target may have edits that were never replicated. Once after each promotion of the source,
 * every object that differs is therefore copied aside before it is overwritten.
 * @returns the last command that ran
 */
async function keepUnreplicated(
  rclone: Rclone,
  { from, to, epoch, time, scratch }: Pass,
): Promise<RcloneRun | undefined> {
  if (epoch === 0) return undefined;
  const folder = `${to}/${REPLICATOR_FOLDER}`;
  const promoted = await rclone('cat', `${from}/${EPOCH_KEY}`);
  if (!promoted.isOk || promoted.stdout === '') return promoted;
  // The folder has a copy of the source's epoch file.
  let run = await rclone('cat', `${folder}/compared`);
  if (run.stdout === promoted.stdout) return run;
  const differing = join(scratch, 'differing');
  for (const command of [
    [
      'copy',
      from,
      to,
      '--checksum',
      '--dry-run',
      `--exclude=/${REPLICATOR_FOLDER}/**`,
      `--differ=${differing}`,
    ],
    ['copy', to, `${folder}/replaced/${time}`, '--no-traverse', `--files-from-raw=${differing}`],
    ['copy', `${from}/${EPOCH_KEY}`, `${folder}/compared`, '--ignore-times'],
  ])
    if (run.isOk) run = await rclone(...command);
  return run;
}

function createRclone(task: BucketTask, scratch: string, { environment, signal }: MoverContext): Rclone {
  // rclone refuses to start if this is set.
  const { AWS_CA_BUNDLE: _, ...inherited } = environment;
  const env = {
    ...inherited,
    HOME: scratch,
    TMPDIR: scratch,
    ...remoteOf('FROM', task.from),
    ...remoteOf('TO', task.to),
  };
  // The operator repeats a failed pass. A retry here would list each deletion again.
  const flags = [
    '--config=',
    '--retries=1',
    '--low-level-retries=3',
    '--contimeout=10s',
    '--timeout=1m',
    '--transfers=16',
    '--checkers=16',
    '--log-level=ERROR',
  ];
  if (task.bytesPerSecond !== undefined) flags.push(`--bwlimit=${Math.ceil(task.bytesPerSecond)}B`);
  const authorities = [task.from, task.to].flatMap(({ caCertificate }) => caCertificate ?? []);
  if (authorities.length > 0) {
    writeFileSync(join(scratch, 'ca.crt'), [...authorities, ...rootCertificates].join('\n'));
    flags.push(`--ca-cert=${join(scratch, 'ca.crt')}`);
  }
  return async (...args) => {
    const child = spawn('rclone', [...args, ...flags], { cwd: scratch, env, signal });
    const output = { stdout: '', stderr: '' };
    for (const stream of ['stdout', 'stderr'] as const)
      child[stream].on('data', (chunk: Buffer) => {
        output[stream] = `${output[stream]}${chunk.toString()}`.slice(-OUTPUT_LIMIT);
      });
    await once(child, 'close');
    return {
      isOk: child.exitCode === 0,
      stdout: output.stdout.trim(),
      stderr: output.stderr.trim().split('\n').at(-1) ?? '',
    };
  };
}

function remoteOf(
  name: string,
  { region, endpoint, isPathStyle, credentials }: RemoteBucket,
): NodeJS.ProcessEnv {
  const options = {
    TYPE: 's3',
    PROVIDER: endpoint === undefined ? 'AWS' : 'Other',
    REGION: region,
    ENDPOINT: endpoint ?? '',
    FORCE_PATH_STYLE: String(isPathStyle),
    LIST_VERSION: '2',
    NO_CHECK_BUCKET: 'true',
    ENV_AUTH: String(credentials === undefined),
    ACCESS_KEY_ID: credentials?.accessKeyId ?? '',
    SECRET_ACCESS_KEY: credentials?.secretAccessKey ?? '',
    SESSION_TOKEN: credentials?.sessionToken ?? '',
  };
  return Object.fromEntries(
    Object.entries(options).map(([option, value]) => [`RCLONE_CONFIG_${name}_${option}`, value]),
  );
}
