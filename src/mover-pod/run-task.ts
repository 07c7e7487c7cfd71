/** Reads the task of a mover Pod and carries it out. */

import { readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { parseJson } from '../api/fields.ts';
import {
  type BackupOperation,
  bucketTask,
  type Connection,
  failure,
  type MoverResult,
  moverTask,
  PATHS,
  TASK_FILE,
} from '../domain/data/mover/task.ts';
import { copyBucket } from './bucket/copy.ts';
import { checkSlice, repairAround } from './check.ts';
import { backUpLocalCopy } from './local-copy.ts';
import { unlessOnlyLogged } from './logged.ts';
import { backUpWithCopies, saveOverlay, uploadOmitted } from './overlay.ts';
import { prune, unlessStaleIndex, withCurrentIndex } from './prune.ts';
import { putBack } from './put-back.ts';
import { restoreOrReplacement } from './replacement.ts';
import { createRestic, EXIT, failureOf, type MoverContext } from './restic.ts';
import { copySeed } from './seed.ts';
import { asSource } from './server-folders.ts';
import { checkSqlite } from './sqlite/check.ts';

/** @throws file system errors */
export const readTaskFile = ({ directory }: MoverContext): unknown =>
  parseJson(readFileSync(join(directory, PATHS.task, TASK_FILE), 'utf8'));

/** @param paths replaces some of `PATHS`. @throws file system errors */
export async function runTask(
  context: MoverContext,
  task: unknown = readTaskFile(context),
  paths: Partial<Record<keyof typeof PATHS, string>> = {},
): Promise<MoverResult> {
  const pathOf = (name: keyof typeof PATHS): string =>
    realpathSync(join(context.directory, paths[name] ?? PATHS[name]));
  const { data: buckets } = bucketTask.safeParse(task);
  if (buckets !== undefined) return copyBucket(buckets, pathOf('scratch'), context);
  const parsed = moverTask.safeParse(task);
  if (!parsed.success)
    return failure('InvalidTask', parsed.error.issues.map(({ path }) => path.join('.')).join(', '));
  const { operation } = parsed.data;
  if (operation.kind === 'Provision') return { kind: 'Checked' };
  // Loading its gRPC client would delay every other task.
  if (operation.kind === 'BackupBlocks' || operation.kind === 'RestoreBlocks')
    return (await import('./blocks/run-task.ts')).runBlockTask(operation, parsed.data, context);
  const scratch = pathOf('scratch');
  const restic = createRestic(parsed.data, scratch, context);
  if (operation.kind === 'Init') {
    const run = await restic(['init']);
    return run.code === EXIT.ok ? { kind: 'Checked' } : failureOf(run);
  }
  if (operation.kind === 'Forget') return prune(operation, restic);
  if (operation.kind === 'Check') return unlessStaleIndex(await checkSlice(operation.slice, restic), restic);
  const volume = pathOf('volume');
  const { scratchBytes, memoryBytes } = parsed.data;
  const place = { ...context, restic, volume, scratch, scratchBytes, memoryBytes, copies: new Map() };
  if (operation.kind === 'CheckSqlite') return checkSqlite(operation.paths, place);
  if (operation.kind === 'PutBack') {
    const open = ([id, connection]: [string, Connection]) =>
      createRestic({ ...parsed.data, connection }, scratch, context, id);
    const earlier = Object.entries(operation.earlier ?? {}).map(open);
    return putBack(operation, { ...place, keeper: open(['keeper', operation.keeper]), earlier });
  }
  if (operation.kind === 'BackupOverlay') return saveOverlay(operation, place);
  if (operation.kind === 'Backup') {
    const copy = (one: BackupOperation) =>
      one.from === undefined ? backUpWithCopies(one, place) : backUpLocalCopy(one, one.from, place);
    const copyAll = async () =>
      uploadOmitted(await copy({ ...operation, parent: undefined }), operation, place);
    return unlessOnlyLogged(operation, place, () =>
      operation.integrity === 'Repair'
        ? repairAround(copyAll, { ...place, abandoned: operation })
        : withCurrentIndex(() => copy(operation), restic),
    );
  }
  const seed = (): Promise<void> =>
    copySeed(asSource(pathOf('seed'), operation.serverFolders), volume, context.signal).catch(
      (error: unknown) =>
        context.onWarning(
          `the old volume was not copied completely, so more is downloaded: ${String(error)}`,
        ),
    );
  return restoreOrReplacement(operation, { ...place, seed });
}
