/** Carries out a task on a block device. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { BLOCK, blockCount, type Range, within } from '../../domain/data/mover/block-image.ts';
import {
  type BlockBackupOperation,
  type BlockRestoreOperation,
  failure,
  type MoverResult,
  type MoverTask,
  PATHS,
  TOKEN_FILE,
  type Tracking,
} from '../../domain/data/mover/task.ts';
import { repairAround } from '../check.ts';
import { MoverError } from '../error.ts';
import { withCurrentIndex } from '../prune.ts';
import { createRestic, type MoverContext } from '../restic.ts';
import { backUpBlocks } from './backup.ts';
import { Device, isZero } from './device.ts';
import { type BlockPlace, createProgress } from './place.ts';
import { restoreBlocks } from './restore.ts';

/** A copy has two batches at a time. The rest of the scratch space is for indexes and restic's cache. */
const BATCH_SHARE = 1 / 4;

export async function runBlockTask(
  operation: BlockBackupOperation | BlockRestoreOperation,
  task: MoverTask,
  context: MoverContext,
): Promise<MoverResult> {
  const pathOf = (name: keyof typeof PATHS): string => join(context.directory, PATHS[name]);
  const scratch = pathOf('scratch');
  const access = operation.kind === 'BackupBlocks' ? 'read' : 'write';
  await using device = await Device.open(pathOf('device'), access);
  const place: BlockPlace = {
    device,
    scratch,
    // restic sees one batch at a time, so its progress is not that of the task.
    restic: createRestic(task, scratch, { ...context, onProgress: () => undefined }),
    progress: createProgress(context),
    batchBlocks: Math.ceil((Math.min(task.scratchBytes ?? 2 ** 32, 2 ** 32) * BATCH_SHARE) / BLOCK),
  };
  const track = (tracking: Tracking): Promise<readonly Range[] | string> =>
    import('./snapshot-metadata.ts')
      .then(({ trackedRanges }) =>
        trackedRanges(tracking, readFileSync(join(pathOf('tracking'), TOKEN_FILE), 'utf8')),
      )
      .catch(String);
  const seed = (ranges: readonly Range[]): Promise<void> =>
    copyDevice(pathOf('seedDevice'), ranges, place).catch((error: unknown) =>
      context.onWarning(`the old volume was not copied completely, so more is downloaded: ${String(error)}`),
    );
  try {
    if (operation.kind === 'RestoreBlocks') return await restoreBlocks(operation, place, seed);
    if (operation.integrity !== 'Repair')
      return await withCurrentIndex(() => backUpBlocks(operation, place, track), place.restic);
    const whole = { ...operation, parent: undefined, tracking: undefined };
    return await repairAround(() => backUpBlocks(whole, place, track), { ...place, abandoned: operation });
  } catch (error) {
    return {
      ...(error instanceof MoverError ? error.failure : failure('DeviceFailed', String(error))),
      isUnwritten: !device.isWritten,
    };
  }
}

/** Skips zeros, so that thin storage stays thin. */
async function copyDevice(
  path: string,
  ranges: readonly Range[],
  { device, progress }: BlockPlace,
): Promise<void> {
  await using old = await Device.open(path, 'read');
  const present = within(ranges, { start: 0, end: Math.ceil(old.bytes / BLOCK) });
  progress.expect(blockCount(present));
  for await (const extent of old.read(present)) {
    if (!isZero(extent.data)) device.write(extent);
    progress.advance(extent.data.length / BLOCK);
  }
}
