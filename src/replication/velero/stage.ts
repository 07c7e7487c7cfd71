/**
 * Derives the stage of a Backup or Restore from its status, and the timeout of each stage. Pure. The phases are those
 * of Velero 1.18.
 */
import { numberAt, textAt, textsAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { type Millis, minutes } from '../../domain/base/time.ts';

export type Stage =
  /** Velero has not picked it up yet. */
  | { readonly kind: 'untaken' }
  /** It is waiting for other backups, because Velero runs only one or a few at a time. */
  | { readonly kind: 'queued'; readonly position: number | undefined }
  /** `objects`: the objects are being written. `volumes`: the objects are done and volume data is being transferred. */
  | {
      readonly kind: 'running';
      readonly part: 'objects' | 'volumes';
      readonly done: number | undefined;
      readonly total: number | undefined;
    }
  | { readonly kind: 'completed' }
  /** Some items could not be written. The results file lists them. */
  | { readonly kind: 'partially-failed' }
  | { readonly kind: 'failed'; readonly reason: string };

export type End = Extract<Stage, { kind: 'completed' | 'partially-failed' | 'failed' }>;
export type Ongoing = Exclude<Stage, End>;

export const isEnd = (stage: Stage): stage is End =>
  stage.kind === 'completed' || stage.kind === 'partially-failed' || stage.kind === 'failed';

export function stageOf(object: KubeObject): Stage {
  const phase = textAt(object, 'status', 'phase') ?? '';
  switch (phase) {
    case '':
    case 'New':
      return { kind: 'untaken' };
    case 'Queued':
    case 'ReadyToStart':
      return { kind: 'queued', position: numberAt(object, 'status', 'queuePosition') };
    case 'Completed':
      return { kind: 'completed' };
    case 'PartiallyFailed':
      return { kind: 'partially-failed' };
    case 'Failed':
      return {
        kind: 'failed',
        reason: textAt(object, 'status', 'failureReason') ?? 'Velero gives no reason',
      };
    case 'FailedValidation':
      return { kind: 'failed', reason: `validation failed: ${validationErrors(object)}` };
    case 'Deleting':
      return { kind: 'failed', reason: 'it is being deleted' };
    default:
      return running(object, phase);
  }
}

function running(object: KubeObject, phase: string): Stage {
  const count = (...path: string[]) => numberAt(object, 'status', ...path);
  if (phase.startsWith('WaitingForPluginOperations')) {
    const stem = object.kind === 'Restore' ? 'restoreItemOperations' : 'backupItemOperations';
    const done = (count(`${stem}Completed`) ?? 0) + (count(`${stem}Failed`) ?? 0);
    return { kind: 'running', part: 'volumes', done, total: count(`${stem}Attempted`) };
  }
  const done = count('progress', 'itemsBackedUp') ?? count('progress', 'itemsRestored');
  return { kind: 'running', part: 'objects', done, total: count('progress', 'totalItems') };
}

function validationErrors(object: KubeObject): string {
  const errors = textsAt(object, 'status', 'validationErrors');
  return errors.length === 0 ? 'no reason given' : errors.join('; ');
}

/** Describes the stage for a message, such as `12 of 40 objects`. */
export function describeStage(stage: Ongoing): string {
  switch (stage.kind) {
    case 'untaken':
      return 'not started yet';
    case 'queued':
      return stage.position === undefined ? 'queued' : `number ${stage.position} in the queue`;
    case 'running':
      return `${stage.done ?? 0} of ${stage.total ?? '?'} ${stage.part === 'volumes' ? 'volumes' : 'objects'}`;
  }
}

/** A running Velero server picks up new requests within seconds. */
const PICKUP_TIMEOUT: Millis = minutes(1);
/** How long a backup may wait for others. */
export const QUEUE_TIMEOUT: Millis = minutes(60);
/** The time allowed per object, in addition to the snapshot timeout. */
const ITEM_TIMEOUT: Millis = minutes(10);
/** Velero's own default for moving the data of one volume, in hours; written into every Backup and Restore. */
export const ITEM_OPERATION_HOURS = 4;

/**
 * Returns how long a stage may show no progress before it counts as stalled.
 * @param snapshots how long snapshots may take: spec.replication.volumes.snapshotTimeout
 * @param queued how long it may wait for others
 */
export function stageTimeout(stage: Ongoing, snapshots: Millis, queued: Millis = QUEUE_TIMEOUT): Millis {
  switch (stage.kind) {
    case 'untaken':
      return PICKUP_TIMEOUT;
    case 'queued':
      return queued;
    case 'running':
      return stage.part === 'volumes'
        ? minutes(ITEM_OPERATION_HOURS * 60 + 10)
        : minutes((ITEM_TIMEOUT + snapshots) / 60_000);
  }
}
