/** Runs restic as a child process, reports its progress, and stops it when it stalls. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type Fields, isFields, numberAt, parseJson, textAt } from '../api/fields.ts';
import { between, type Clock, formatDuration, millis, minutes, seconds } from '../domain/base/time.ts';
import { KEY_HINT, locationVariables } from '../domain/data/mover/repository.ts';
import { sessionFile } from '../domain/data/mover/repository-use.ts';
import { failure, type MoverFailure, type MoverProgress, type MoverTask } from '../domain/data/mover/task.ts';
import { damageIn } from './damage.ts';
import { ifAccessible } from './files.ts';

export const EXIT = {
  ok: 0,
  failed: 1,
  incomplete: 3,
  noRepository: 10,
  locked: 11,
  wrongPassword: 12,
} as const;

export interface MoverContext {
  /** Has the directories of `PATHS`. */
  readonly directory: string;
  readonly environment: NodeJS.ProcessEnv;
  readonly clock: Clock;
  readonly onProgress: (progress: MoverProgress) => void;
  readonly onWarning: (message: string) => void;
  /** Aborts when the Pod is deleted. */
  readonly signal: AbortSignal;
}

export interface FileError {
  readonly path: string;
  readonly message: string;
}

export interface ResticRun {
  readonly code: number | null;
  readonly summary: Fields | undefined;
  readonly fileErrors: readonly FileError[];
  /** Whether the storage refused to set an owner. Every file may have that error, so it is not in `fileErrors`. */
  readonly wasChownRefused: boolean;
  /** Of two commands that create the cache together, one can read its version file half written, and then does nothing. */
  readonly hasLostCacheRace: boolean;
  /** The first error that shows damage to the repository. */
  readonly damage: MoverFailure | undefined;
  /** The last lines of standard error. */
  readonly output: string;
  /** Set when it was stopped from here. */
  readonly stopped: MoverFailure | undefined;
}

export interface RunOptions {
  readonly cwd?: string;
  readonly onLine?: (line: string) => void;
  /** For a command that reports progress. `bytesTotal` is used if restic does not know it. */
  readonly progress?: { readonly bytesTotal?: number };
}

export type Restic = (args: readonly string[], options?: RunOptions) => Promise<ResticRun>;

/** Commands without progress output may work for long without reading much, for example while deleting. */
const QUIET_LIMIT = minutes(60);
const KILL_AFTER = seconds(10);
const FILE_ERROR_LIMIT = 10_000;
const CHOWN_REFUSED = /^lchown .*: operation not permitted$/s;
const RATE_WINDOW = seconds(10);
const NO_KEY = { AWS_ACCESS_KEY_ID: '', AWS_SECRET_ACCESS_KEY: '', AWS_PROFILE: 'default' };

export const isVanished = (error: string): boolean => error.includes('no such file or directory');

/** A copy accepts files that were deleted meanwhile, so their errors must leave room for the others. */
const limitFor = (error: string): number => (isVanished(error) ? FILE_ERROR_LIMIT / 2 : FILE_ERROR_LIMIT);

export function createRestic(task: MoverTask, scratch: string, context: MoverContext, id?: string): Restic {
  const env = environmentOf(task, scratch, context.environment);
  // Without a key in its environment, restic reads both files for each request, and the renewed session wins.
  if (task.connection.credentials?.sessionToken !== undefined) {
    const { name, mountedAt, text } = sessionFile(task.connection.credentials, id ?? task.taskId);
    const [first, renewed] = [join(scratch, name), join(context.directory, mountedAt)];
    writeFileSync(first, text, { mode: 0o600 });
    Object.assign(env, NO_KEY, { AWS_CONFIG_FILE: first, AWS_SHARED_CREDENTIALS_FILE: renewed });
  }
  const flags = flagsOf(task, scratch);
  const runOnce: Restic = async (args, options = {}) => {
    const { clock, signal } = context;
    const child = spawn('restic', [...args, ...flags], { cwd: options.cwd ?? scratch, env, stdio: 'pipe' });
    const output = outputReader(options, context);
    createInterface({ input: child.stdout }).on('line', output.stdout);
    createInterface({ input: child.stderr }).on('line', output.stderr);
    const limit = options.progress === undefined ? QUIET_LIMIT : millis(task.stallMillis);
    let stopped: MoverFailure | undefined;
    let stoppedAt = clock.tick();
    const isReading = readMonitor(child.pid);
    using _ = setInterval(() => {
      if (isReading()) output.moved();
      if (stopped !== undefined) {
        if (between(stoppedAt, clock.tick()) > KILL_AFTER) child.kill('SIGKILL');
        return;
      }
      if (signal.aborted) stopped = failure('Interrupted', 'the Pod was stopped');
      else if (output.refusal() !== undefined) stopped = output.refusal();
      else if (output.idleFor() > limit)
        stopped = failure(
          'Stalled',
          `no progress for ${formatDuration(limit)} ${output.read().output}`.trim(),
        );
      else return;
      stoppedAt = clock.tick();
      // restic removes its lock on SIGINT.
      child.kill('SIGINT');
    }, 100);
    await once(child, 'close');
    return { ...output.read(), code: child.exitCode, stopped };
  };
  return async (args, options) => {
    const run = await runOnce(args, options);
    return run.code === EXIT.failed && run.hasLostCacheRace ? runOnce(args, options) : run;
  };
}

/** More than the error responses and lock refreshes of a stalled run add up to. */
const READ_STEP_BYTES = 4 * 2 ** 20;

/**
 * restic reports nothing while it hashes an existing file, which can take hours.
 * @returns a test for whether the process has read a lot since the test was last true
 */
function readMonitor(pid: number | undefined): () => boolean {
  let counted = 0;
  return () => {
    const counters = ifAccessible(() => readFileSync(`/proc/${pid}/io`, 'utf8')) ?? '';
    const bytes = Number(/^rchar: (\d+)/m.exec(counters)?.[1] ?? 0);
    if (bytes - counted < READ_STEP_BYTES) return false;
    counted = bytes;
    return true;
  };
}

function outputReader({ onLine, progress }: RunOptions, { clock, onProgress }: MoverContext) {
  let summary: Fields | undefined;
  const fileErrors: FileError[] = [];
  let lastLines: readonly string[] = [];
  const seen = { wasChownRefused: false, hasLostCacheRace: false };
  let damage: MoverFailure | undefined;
  let refusal: MoverFailure | undefined;
  const countRefusal = refusalCounter();
  let position = '';
  let movedAt = clock.tick();
  let samples = [{ at: clock.tick(), bytes: 0 }];
  const status = (message: Fields): void => {
    const sum = (...fields: string[]): number =>
      fields.reduce((total, field) => total + (numberAt(message, field) ?? 0), 0);
    const bytesDone = sum('bytes_done', 'bytes_restored', 'bytes_skipped');
    const files = sum('files_done', 'files_restored', 'files_skipped', 'files_deleted', 'total_files');
    const now = clock.tick();
    if (position !== `${bytesDone} ${files}`) [position, movedAt] = [`${bytesDone} ${files}`, now];
    const latest = { at: now, bytes: bytesDone };
    const [oldest = latest] = samples;
    samples = [...samples.filter(({ at }) => between(at, now) < RATE_WINDOW), latest];
    onProgress({
      bytesDone,
      bytesTotal: Math.max(bytesDone, progress?.bytesTotal ?? sum('total_bytes')),
      bytesPerSecond: Math.round(((bytesDone - oldest.bytes) * 1000) / Math.max(1, between(oldest.at, now))),
    });
  };
  return {
    stdout: (line: string): void => {
      onLine?.(line);
      if (progress === undefined) return;
      // A listing makes progress with each path.
      if (line.startsWith('/') || line.startsWith('{"name":')) movedAt = clock.tick();
      const message = line.startsWith('{') ? parseJson(line) : undefined;
      if (!isFields(message)) return;
      if (message['message_type'] === 'summary') summary = message;
      if (message['message_type'] === 'status') status(message);
    },
    stderr: (line: string): void => {
      const message = parseJson(line);
      const error = textAt(message, 'error', 'message');
      if (error !== undefined && CHOWN_REFUSED.test(error)) seen.wasChownRefused = true;
      else if (error !== undefined && fileErrors.length < limitFor(error))
        fileErrors.push({ path: textAt(message, 'item') ?? '', message: error });
      const text = (error ?? textAt(message, 'message') ?? line).trim();
      seen.hasLostCacheRace ||= text.startsWith('unable to open cache: readVersion');
      damage ??= damageIn(text.replaceAll('\n', ' '));
      refusal ??= countRefusal(text);
      if (text !== '') lastLines = [...lastLines.slice(-2), text.replaceAll('\n', ' ')];
    },
    moved: (): void => {
      movedAt = clock.tick();
    },
    refusal: () => refusal,
    idleFor: () => between(movedAt, clock.tick()),
    read: () => ({ summary, fileErrors, damage, ...seen, output: lastLines.join('; ') }),
  };
}

export function environmentOf(
  { connection, memoryBytes }: Pick<MoverTask, 'connection' | 'memoryBytes'>,
  scratch: string,
  inherited: NodeJS.ProcessEnv,
): NodeJS.ProcessEnv {
  const { password, credentials, azure, gcs } = connection;
  const googleKey = join(scratch, 'google.json');
  if (gcs?.serviceAccountKey !== undefined)
    writeFileSync(googleKey, JSON.stringify(gcs.serviceAccountKey), { mode: 0o600 });
  return {
    ...inherited,
    HOME: scratch,
    TMPDIR: scratch,
    RESTIC_CACHE_DIR: join(scratch, 'cache'),
    ...locationVariables(connection),
    RESTIC_PASSWORD: password,
    RESTIC_KEY_HINT: KEY_HINT,
    RESTIC_PROGRESS_FPS: '1',
    // Each clone has another device ID, which would otherwise upload every directory again.
    RESTIC_FEATURES: 'device-id-for-hardlinks',
    // The rest of the limit is for this wrapper and for memory that Go does not count.
    ...(memoryBytes !== undefined && { GOMEMLIMIT: String(Math.floor(memoryBytes * 0.6)) }),
    ...(azure?.accountKey !== undefined && { AZURE_ACCOUNT_KEY: azure.accountKey }),
    ...(gcs?.accessToken !== undefined && { GOOGLE_ACCESS_TOKEN: gcs.accessToken }),
    ...(gcs?.serviceAccountKey !== undefined && { GOOGLE_APPLICATION_CREDENTIALS: googleKey }),
    ...(credentials !== undefined && {
      AWS_ACCESS_KEY_ID: credentials.accessKeyId,
      AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
      AWS_SESSION_TOKEN: credentials.sessionToken ?? '',
    }),
  };
}

type Interfaces = () => NodeJS.Dict<readonly { readonly family: string; readonly internal: boolean }[]>;

/**
 * restic replaces an AWS host name with its dual-stack name, which a VPC endpoint or a proxy may not allow although the
 * operator reaches the bucket. Only a Pod without IPv4 needs that name.
 */
const keepsAwsHost = (url: string, interfaces: Interfaces): boolean =>
  /^s3:https?:\/\/(?![^/]*dualstack)[^/]+\.amazonaws\.com(\.cn)?[:/]/.test(url) &&
  Object.values(interfaces()).some((all) => all?.some((one) => one.family === 'IPv4' && !one.internal));

export function flagsOf(
  { connection, bytesPerSecond }: Pick<MoverTask, 'connection' | 'bytesPerSecond'>,
  scratch: string,
  interfaces: Interfaces = networkInterfaces,
): readonly string[] {
  const { isPathStyle, caCertificate } = connection;
  const flags = isPathStyle === true ? ['--option=s3.bucket-lookup=path'] : [];
  if (keepsAwsHost(connection.url, interfaces)) flags.push('--option=s3.disable-dualstack=true');
  if (caCertificate !== undefined) {
    writeFileSync(join(scratch, 'ca.crt'), caCertificate);
    flags.push(`--cacert=${join(scratch, 'ca.crt')}`);
  }
  if (bytesPerSecond !== undefined) {
    const kibibytes = Math.max(1, Math.floor(bytesPerSecond / 1024));
    flags.push(`--limit-upload=${kibibytes}`, `--limit-download=${kibibytes}`);
  }
  return flags;
}

/** Explains a run that did not succeed. */
export function failureOf({ code, output, stopped, fileErrors, damage }: ResticRun): MoverFailure {
  if (damage !== undefined && stopped?.reason !== 'Interrupted') return damage;
  if (stopped !== undefined) return stopped;
  if (code === EXIT.wrongPassword) return failure('WrongKey', output);
  if (code === EXIT.noRepository) return failure('NoRepository', output);
  if (code === EXIT.locked) return failure('Locked', output);
  // Later errors are often only consequences of the first.
  const cause = fileErrors[0]?.message ?? output;
  return code === null ? failure('Interrupted', 'restic was killed') : failure('ResticFailed', cause);
}

/** Runs a command that prints one JSON value, and returns that value. */
export async function query(restic: Restic, args: readonly string[], options: RunOptions = {}) {
  const { run, lines } = await linesOf(restic, [...args, '--json'], options);
  return { run, value: parseJson(lines.join('\n')) };
}

/** Runs a command without a lock, and returns what it prints. */
export async function linesOf(restic: Restic, args: readonly string[], options: RunOptions = {}) {
  const lines: string[] = [];
  const run = await restic([...args, '--no-lock'], { ...options, onLine: (line) => lines.push(line) });
  return { run, lines };
}

/** Whether two snapshots exist, and have the same files and metadata. It needs no index. */
export async function haveSameTree(restic: Restic, snapshots: readonly [string, string]): Promise<boolean> {
  const { value } = await query(restic, ['snapshots', ...snapshots], { progress: {} });
  const [before, after] = Array.isArray(value) ? value.map((found) => textAt(found, 'tree')) : [];
  return before !== undefined && before === after;
}

const RETRIED_WRITE = /^Save\(<(.+?)>\) returned error, retrying after \S+ (.*)$/;
/** restic prints the server's message, or its code if it has none. */
const FULL =
  /quota|insufficient ?(storage|capacity)|storage ?(full|cap)|is full|free (drive|disk)|no space left/i;
const NO_ANSWER = /"https?:\/\/|timeout|connection|EOF/i;
/** restic doubles its pause, so these take a few seconds and about a minute. */
const ATTEMPTS = { full: 3, other: 7 };

/**
 * Recognises a lasting refusal of the bucket in restic's errors. restic itself would retry the write for 15 minutes.
 * @returns a function that takes the errors of one run, and answers once a file was refused too often
 */
export function refusalCounter(): (error: string) => MoverFailure | undefined {
  const attempts = new Map<string, number>();
  return (error) => {
    const [, file, answer = ''] = RETRIED_WRITE.exec(error) ?? [];
    if (file === undefined || NO_ANSWER.test(answer)) return undefined;
    const count = (attempts.get(file) ?? 0) + 1;
    attempts.set(file, count);
    if (FULL.test(answer)) return count < ATTEMPTS.full ? undefined : failure('BucketFull', answer);
    return count < ATTEMPTS.other
      ? undefined
      : failure('ResticFailed', `the bucket refuses writes: ${answer}`);
  };
}
