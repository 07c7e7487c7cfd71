/** Runs rclone with the remotes `from:`, `to:`, and `opaque:`, which is the source without trust in its ETags. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { rootCertificates } from 'node:tls';
import { type BucketTask, failure, type RemoteBucket } from '../../domain/data/mover/task.ts';
import { MoverError } from '../error.ts';
import type { MoverContext } from '../restic.ts';

const OUTPUT_LIMIT = 500;

/** @returns the last line of its errors if it failed */
export type Rclone = (
  args: readonly string[],
  onLine?: (line: string) => void,
) => Promise<string | undefined>;

export function createRclone(
  task: BucketTask,
  scratch: string,
  { environment, signal }: MoverContext,
): Rclone {
  // rclone refuses to start if this is set.
  const { AWS_CA_BUNDLE: _, ...inherited } = environment;
  const env = {
    ...inherited,
    HOME: scratch,
    TMPDIR: scratch,
    ...remoteOf('FROM', task.from),
    ...remoteOf('TO', task.to),
    ...remoteOf('OPAQUE', task.from),
    RCLONE_CONFIG_OPAQUE_SERVER_SIDE_ENCRYPTION: 'aws:kms',
  };

  const flags = [
    '--config=',
    '--retries=1',
    '--low-level-retries=3',
    '--contimeout=10s',
    '--timeout=1m',
    '--transfers=16',
    '--checkers=16',
    '--log-level=ERROR',
    '--no-unicode-normalization',
    // Under KMS an ETag is no checksum, and rclone would delete each copy as corrupt. The server still checks Content-MD5.
    '--ignore-checksum',
    '--s3-use-multipart-etag=false',
  ];
  if (task.bytesPerSecond !== undefined) flags.push(`--bwlimit=${Math.ceil(task.bytesPerSecond)}B`);
  const authorities = [task.from, task.to].flatMap(({ caCertificate }) => caCertificate ?? []);
  if (authorities.length > 0) {
    writeFileSync(join(scratch, 'ca.crt'), [...authorities, ...rootCertificates].join('\n'));
    flags.push(`--ca-cert=${join(scratch, 'ca.crt')}`);
  }
  return async (args, onLine = () => undefined) => {
    const child = spawn('rclone', [...args, ...flags], { cwd: scratch, env, signal });
    let errors = '';
    child.stderr.on('data', (chunk: Buffer) => {
      errors = `${errors}${chunk.toString()}`.slice(-OUTPUT_LIMIT);
    });
    createInterface({ input: child.stdout }).on('line', onLine);
    await once(child, 'close');
    return child.exitCode === 0 ? undefined : (errors.trim().split('\n').at(-1) ?? '');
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

/** @throws MoverError if rclone failed */
export async function succeeding(run: ReturnType<Rclone>): Promise<void> {
  const error = await run;
  if (error !== undefined) throw new MoverError(failure('RcloneFailed', error));
}
