/**
 * Removes the locks that killed movers left behind.
 *
 * A prune lock blocks all backups, so it is removed as soon as the operator knows that its Pod has ended.
 * A backup lock only delays pruning, and pruning beside a backup that still runs would damage the
 * repository, so it is left until restic considers it stale (30 minutes). A repair does not wait for that,
 * because it deletes no intact data and nothing is protected meanwhile.
 */
import { at, textAt } from '../api/fields.ts';
import { type AbandonedLocks, isAbandonedLock } from '../domain/data/mover/repository.ts';
import { EXIT, linesOf, query, type Restic, type ResticRun } from './restic.ts';

/** Runs `command`, and once more after removing abandoned locks if the repository is locked. */
export async function withUnlock(
  restic: Restic,
  abandoned: AbandonedLocks,
  command: () => Promise<ResticRun>,
  { overridesBackups = false }: { readonly overridesBackups?: boolean } = {},
): Promise<ResticRun> {
  const first = await command();
  if (first.code !== EXIT.locked) return first;
  const removeAll = await areAllAbandoned(restic, abandoned, overridesBackups);
  const unlocked = await restic(['unlock', ...(removeAll ? ['--remove-all'] : [])]);
  return unlocked.code === EXIT.ok ? command() : unlocked;
}

async function areAllAbandoned(
  restic: Restic,
  abandoned: AbandonedLocks,
  overridesBackups: boolean,
): Promise<boolean> {
  const { run, lines: ids } = await linesOf(restic, ['list', 'locks', '--quiet']);
  if (run.code !== EXIT.ok) return false;
  for (const id of ids) {
    const { value: lock } = await query(restic, ['cat', 'lock', id]);
    if (overridesBackups && at(lock, 'exclusive') === false) continue;
    if (at(lock, 'exclusive') !== true || !isAbandonedLock(id, textAt(lock, 'hostname') ?? '', abandoned))
      return false;
  }
  return ids.length > 0;
}
