/**
 * What is known about a repository's data. The record is in the store, so that it survives the operator and applies
 * in both directions. If it is lost, the checks start again and find any damage again, except omissions.
 */

import { type Instant, seconds } from '../../../../domain/base/time.ts';
import { mayLackBlocks } from '../../../../domain/data/mover/block-copy.ts';
import { REPOSITORIES } from '../../../../domain/data/mover/repository.ts';
import type { RepositoryHealth } from '../../../../domain/data/mover/repository-health.ts';
import { afterSlice, firstRotation, WHOLE } from '../../../../domain/data/mover/rotation.ts';
import { type FailureReason, failure, type MoverFailure } from '../../../../domain/data/mover/task.ts';
import type { CopySnapshots } from '../../../../domain/objects/point-format/copy-records.ts';
import type { ResticCopy } from '../../../../domain/objects/point-format/point.ts';
import { outcomeOf } from '../../../../system/request-outcome.ts';
import { withinDeadline } from '../../../../system/runtime/deadline.ts';
import { emptyIfOversized } from '../../../../system/store/limits.ts';
import { type Store, StoreError } from '../../../../system/store/store.ts';
import { writeRecord } from '../../../points/record-file.ts';
import { RECORDS } from '../../../points/records.ts';
import {
  healthKey,
  isIntact,
  missingSnapshot,
  readHealth,
  snapshotsIn,
} from '../../../points/repositories.ts';
import type { MoverDeps } from '../access.ts';

/** @throws StoreError */
export const updateHealth = (
  { store, slots }: MoverDeps,
  repository: string,
  change: RepositoryHealth | ((health: RepositoryHealth) => RepositoryHealth),
  signal: AbortSignal,
): Promise<void> =>
  slots.run({ key: `health ${store.location} ${repository}`, limit: 1 }, signal, async () => {
    const health = await readHealth(store, repository, signal);
    const changed = { ...health, ...(typeof change === 'function' ? change(health) : change) };
    await writeRecord(store, RECORDS.repositoryHealth, healthKey(repository), changed, signal);
  });

/** The change to the record after a repair, which reads the whole repository. */
export const repaired = (bytes: number, now: Instant): RepositoryHealth => ({
  damage: undefined,
  repairedAt: now,
  rotation: afterSlice(firstRotation(now), WHOLE, bytes, now),
});

/** restic reports this as a wrong password, or as a repository that can be neither opened nor created. */
async function lacksConfigOrKey(store: Store, repository: string, signal: AbortSignal): Promise<boolean> {
  const folder = `${REPOSITORIES}${repository}/`;
  const keys = await store.list(`${folder}keys/`, signal);
  if (((await emptyIfOversized(store.get(`${folder}config`, signal)))?.byteLength ?? 0) === 0)
    return keys.length > 0 || (await snapshotsIn(store, repository, signal)).length > 0;
  return !(await Promise.all(keys.map((key) => isIntact(store, key, signal)))).includes(true);
}

export const isDamage = ({ reason }: MoverFailure): boolean =>
  reason === 'RepositoryDamaged' || reason === 'RepositoryLost';

const AMBIGUOUS: ReadonlySet<FailureReason> = new Set([
  'WrongKey',
  'NoRepository',
  'ResticFailed',
  'RepositoryDamaged',
]);

export interface FailedWork {
  readonly repository: string;
  /** What the Pod read, if it restored a copy. */
  readonly copy?: CopySnapshots;
  /** Damage that a Pod saw before the last repair is not recorded. */
  readonly startedAt: Instant;
}

/**
 * Finds out whether a Pod failed because its repository is damaged, and records that for the next capture. A store
 * that is down or read-only must not hide the Pod's error.
 * @returns the failure with its real cause
 */
export async function diagnose(
  failed: MoverFailure,
  work: FailedWork,
  mover: MoverDeps,
  signal: AbortSignal,
): Promise<MoverFailure> {
  const { repository, copy, startedAt } = work;
  const { store, log } = mover;
  let cause = failed;
  try {
    if (AMBIGUOUS.has(failed.reason)) {
      if (await lacksConfigOrKey(store, repository, signal))
        cause = failure('RepositoryLost', `the config or key of ${repository} is missing or damaged`);
      // That needs no repair.
      else if (copy !== undefined) {
        const missing = await missingSnapshot(store, { ...copy, repository }, signal);
        if (missing !== undefined)
          return failure('RepositoryDamaged', `snapshot ${missing.slice(0, 8)} is missing`);
      }
    }
    const found = { damage: cause.detail, ...(cause.reason === 'RepositoryLost' && { isLost: true }) };
    const isOutdated = ({ repairedAt = 0 }: RepositoryHealth): boolean =>
      repairedAt > startedAt && repairedAt <= mover.clock.now();
    if (isDamage(cause))
      await updateHealth(mover, repository, (health) => (isOutdated(health) ? {} : found), signal);
  } catch (error) {
    if (!(error instanceof StoreError) || signal.aborted) throw error;
    log.warn({ repository, error: error.message }, 'cannot record the state of a repository');
  }
  return cause;
}

/** A failover to pre-filled volumes must not wait for a store that is down. */
export async function isKnownToLackBlocks(
  { repository, blocks }: ResticCopy,
  { store, clock, log }: MoverDeps,
  signal: AbortSignal,
): Promise<boolean> {
  if (blocks?.trackedAt === undefined) return false;
  const read = (bounded: AbortSignal) => readHealth(store, repository, bounded);
  const health = await outcomeOf(withinDeadline(clock, seconds(3), signal, read), signal);
  if (health.kind === 'done') return mayLackBlocks(blocks.trackedAt, health.value.omissions);
  log.warn({ repository, error: health.error.message }, 'cannot read the state of a repository');
  return false;
}
