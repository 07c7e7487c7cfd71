/** The program in a mover Pod. It runs a task in stages, which take 0.5 to 4 s together while the bucket works. */
import { parseJson } from '../../../src/api/fields.ts';
import { minutes } from '../../../src/domain/base/time.ts';
import type { Scope } from '../../../src/domain/data/mover/bucket-policy.ts';
import {
  bucketTask,
  type Connection,
  failure,
  type MoverResult,
  type MoverTask,
  moverTask,
  PATHS,
  TASK_FILE,
  volumeMountOf,
  WORK_DIRECTORY,
} from '../../../src/domain/data/mover/task.ts';
import { asksToWait, serveTasks, TICK } from '../../../src/domain/data/mover/waiting.ts';
import { MoverError } from '../../../src/mover-pod/error.ts';
import type { Dice } from '../kernel/random.ts';
import { NotModelled, type Scheduler } from '../kernel/scheduler.ts';
import type { Container, Program } from '../kubernetes/program.ts';
import { backUpWithOverlay, saveOverlay, unlessOnlyLogged } from './backup.ts';
import type { Bucket } from './bucket.ts';
import type { Disk } from './disk.ts';
import { checkSlice, prune, repairAround } from './maintenance.ts';
import { putBack } from './put-back.ts';
import { repositoryAt } from './repository.ts';
import { type Need, Restic, type Stages } from './restic.ts';
import { restore } from './restore.ts';

export interface MoverDeps {
  readonly bucket: Bucket;
  readonly scheduler: Scheduler;
  readonly dice: Dice;
  /** Adds a line to the timeline. */
  readonly note: (text: string) => void;
  readonly onCopy?: (
    disk: Disk,
    snapshot: string,
    startedAt: number,
    operation: MoverTask['operation'],
  ) => void;
  /** @param scope undefined if the credentials are not limited */
  readonly onCredentials?: (task: string, accessKeyId: string | undefined, scope: Scope | undefined) => void;
  /** Called when a waiting mover starts, gets a task or ends one. */
  readonly onWaiting?: (container: Container, isIdle: boolean, task: unknown) => void;
}

/** A task has one to six stages, and its exit takes as long as another. */
const STAGE_MILLIS = { low: 250, high: 570 };
/** How restic retries a request. */
const RETRY = {
  firstMillis: 1_000,
  refusedMillis: 3_000,
  longestMillis: minutes(1),
  limitMillis: minutes(15),
};

export function moverProgram(deps: MoverDeps): Program {
  return (container) => {
    const input = parseJson(container.files.get(`${WORK_DIRECTORY}/${PATHS.task}/${TASK_FILE}`) ?? '');
    const exit = (result: MoverResult): void =>
      container.exit(result.kind === 'Failed' ? 1 : 0, JSON.stringify(result));
    if (!asksToWait(input)) return container.onTerminate(startTask(input, container, deps, exit));
    const stops = new Map<number, () => void>();
    const report = (task?: unknown): void => deps.onWaiting?.(container, stops.size === 0, task);
    report();
    const server = serveTasks(input, {
      exit,
      print: (line) => container.log(line),
      run: (task, onResult) => {
        const end = (result: MoverResult): void => {
          stops.delete(task.taskId);
          report();
          onResult(result);
        };
        stops.set(task.taskId, startTask(task, container, deps, end));
        report(task);
      },
    });
    const tick = (): void => {
      server.onTick();
      container.after(TICK, tick);
    };
    container.after(TICK, tick);
    container.onInput((line) => (line === undefined ? server.finish() : server.onLine(line)));
    container.onTerminate(() => {
      server.finish();
      for (const stop of stops.values()) stop();
    });
  };
}

/** @returns what interrupts it */
function startTask(
  input: unknown,
  container: Container,
  deps: MoverDeps,
  onResult: (result: MoverResult) => void,
): () => void {
  const { bucket, scheduler, dice, note } = deps;
  const { data: task } = moverTask.safeParse(input);
  const answer = (result: MoverResult): void => {
    note(`mover ${container.podName}: ${task?.operation.kind ?? 'no task'}: ${describe(result)}`);
    onResult(result);
  };
  if (task === undefined) {
    if (bucketTask.safeParse(input).success) throw new NotModelled('copying a bucket');
    container.after(STAGE_MILLIS.high, () => answer(failure('InvalidTask', 'the task cannot be parsed')));
    return () => undefined;
  }
  const hostname = container.environment['HOSTNAME'] ?? container.podName;
  const connect = ({ url, password, credentials }: Connection) => {
    const id = credentials?.accessKeyId;
    const scope: Scope | undefined = id === 'none' ? { read: ['nothing/'] } : bucket.sessions.get(id ?? '');
    deps.onCredentials?.(task.operation.kind, id, scope);
    return new Restic(repositoryAt(bucket, url, scope), { password, hostname, scheduler, dice });
  };
  const restic = connect(task.connection);
  const [startedAt, disk] = [
    scheduler.now,
    container.disks.get(`${WORK_DIRECTORY}/${volumeMountOf(task.volumeIndex)}`),
  ];
  const end = (result: MoverResult): void => {
    if (!bucket.isDown) restic.unlock();
    if (result.kind === 'BackedUp' && disk !== undefined)
      deps.onCopy?.(disk, result.snapshot, startedAt, task.operation);
    answer(result);
  };
  runStages(stagesOf(task, container, restic, connect), timeoutOf(task), container, deps, end);
  return () => end(failure('Interrupted', 'the Pod was stopped'));
}

function* stagesOf(
  { operation, volumeIndex }: MoverTask,
  { disks }: Container,
  restic: Restic,
  connect: (connection: Connection) => Restic,
): Stages {
  const mounted = (name: string): Disk => {
    const disk = disks.get(`${WORK_DIRECTORY}/${name}`);
    if (disk === undefined) throw new MoverError(failure('ResticFailed', `ENOENT: ${name} is not mounted`));
    return disk;
  };
  switch (operation.kind) {
    case 'Provision':
      yield 'nothing';
      return { kind: 'Checked' };
    case 'Init':
      yield 'write';
      restic.openOrCreate();
      return { kind: 'Checked' };
    case 'Backup': {
      const volume = mounted(volumeMountOf(volumeIndex));
      const disk =
        operation.from === undefined ? volume : { ...volume, files: volume.localCopy ?? new Map() };
      const copy =
        operation.integrity === 'Repair'
          ? repairAround(
              backUpWithOverlay({ ...operation, parent: undefined }, disk, restic),
              operation,
              restic,
            )
          : backUpWithOverlay(operation, disk, restic);
      return yield* unlessOnlyLogged(operation, disk, restic, copy);
    }
    case 'BackupOverlay':
      return yield* saveOverlay(operation, mounted(volumeMountOf(volumeIndex)), restic);
    case 'Restore':
    case 'Compare': {
      const seed = operation.hasSeed ? mounted(PATHS.seed) : undefined;
      return yield* restore(operation, mounted(volumeMountOf(volumeIndex)), seed, restic);
    }
    case 'PutBack': {
      const sources = [restic, ...Object.values(operation.earlier ?? {}).map(connect)];
      return yield* putBack(operation, mounted(PATHS.volume), sources, connect(operation.keeper));
    }
    case 'Check':
      return yield* checkSlice(operation.slice, restic);
    case 'Forget':
      return yield* prune(operation, restic);
    case 'BackupBlocks':
    case 'RestoreBlocks':
      throw new NotModelled('block volumes');
    case 'CheckSqlite':
      throw new NotModelled('SQLite files');
  }
}

interface Timeout {
  readonly millis: number;
  readonly result: MoverResult;
}

/** How long a stage waits for the bucket. `stallMillis` does not apply to pruning and repairing. */
function timeoutOf({ operation, stallMillis }: MoverTask): Timeout {
  const isQuiet = 'keep' in operation || ('integrity' in operation && operation.integrity === 'Repair');
  return isQuiet || stallMillis > RETRY.limitMillis
    ? { millis: RETRY.limitMillis, result: failure('ResticFailed', 'the bucket is unreachable or full') }
    : { millis: stallMillis, result: failure('Stalled', 'no progress: the bucket is unreachable or full') };
}

function runStages(
  stages: Stages,
  timeout: Timeout,
  container: Container,
  { bucket, dice }: MoverDeps,
  end: (result: MoverResult) => void,
): void {
  const attempt = (need: Need, waitedMillis: number): void => {
    const isBlocked = (need !== 'nothing' && bucket.isDown) || (need === 'write' && bucket.isFull);
    if (!isBlocked) {
      const next = advance(stages);
      container.after(dice.between(STAGE_MILLIS.low, STAGE_MILLIS.high), () =>
        typeof next === 'string' ? attempt(next, 0) : end(next),
      );
    } else if (!bucket.isDown && waitedMillis >= RETRY.refusedMillis)
      end(failure('BucketFull', 'QuotaExceeded'));
    else if (waitedMillis < timeout.millis) {
      const delay = Math.min(
        waitedMillis + RETRY.firstMillis,
        RETRY.longestMillis,
        timeout.millis - waitedMillis,
      );
      container.after(delay, () => attempt(need, waitedMillis + delay));
    } else end(timeout.result);
  };
  attempt('nothing', 0);
}

function advance(stages: Stages): Need | MoverResult {
  try {
    return stages.next().value;
  } catch (error) {
    if (error instanceof MoverError) return error.failure;
    throw error;
  }
}

function describe(result: MoverResult): string {
  if (result.kind === 'Failed') return `${result.reason} (${result.detail})`;
  if (result.kind === 'Pruned') return `forgot ${result.forgotten}, kept ${result.remaining}`;
  return 'snapshot' in result ? `${result.kind} ${result.snapshot.slice(0, 8)}` : result.kind;
}
