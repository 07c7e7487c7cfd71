/** Checks a repository, and repairs it around a new copy of the source. */
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { arrayAt } from '../api/fields.ts';
import type { MoverFailure, MoverResult, Slice } from '../domain/mover/task.ts';
import { confirmingDamage } from './damage.ts';
import { withUnlock } from './locks.ts';
import { EXIT, failureOf, type Restic, type ResticRun } from './restic.ts';

/** restic keeps a copy of each pack that it repairs, and scratch space is limited. */
const PACKS_PER_REPAIR = 32;

/** Each Pod starts with an empty cache, so the cache hides nothing. */
const check = (restic: Restic, flag: string): Promise<ResticRun> =>
  restic(['check', flag, '--no-lock', '--with-cache', '--json'], { progress: {} });

export async function checkSlice({ index, count }: Slice, restic: Restic): Promise<MoverResult> {
  const run = await confirmingDamage(() => check(restic, `--read-data-subset=${index + 1}/${count}`));
  return run.code === EXIT.ok ? { kind: 'Checked' } : failureOf(run);
}

/**
 * restic uploads nothing that its index lists, so one lost pack would spoil every later copy. No snapshot has this
 * host, which limits the check to the index and the list of packs. Other errors are left to the copy.
 */
export async function findMissingPacks(restic: Restic): Promise<MoverFailure | undefined> {
  const run = await confirmingDamage(() => check(restic, '--host=none'));
  return run.code === EXIT.ok ? undefined : (run.damage ?? run.stopped);
}

interface RepairPlace {
  readonly restic: Restic;
  readonly scratch: string;
  readonly endedHosts: readonly string[];
}

/**
 * Removes damaged data from the index, so that `copy` uploads it again. That also heals the earlier snapshots whose
 * data the source still has. The others are replaced by what is left of them, under a new ID.
 */
export async function repairAround(
  copy: () => Promise<MoverResult>,
  place: RepairPlace,
): Promise<MoverResult> {
  const problem = await dropDamagedData(place);
  if (problem !== undefined && problem.reason !== 'NoRepository') return problem;
  const result = await copy();
  if (result.kind !== 'BackedUp') return result;
  return (await repair(['snapshots', '--forget'], place)) ?? { ...result, wasRepaired: true };
}

async function dropDamagedData(place: RepairPlace): Promise<MoverFailure | undefined> {
  let problem = await repair(['index'], place);
  if (problem !== undefined) return problem;
  const run = await check(place.restic, '--read-data');
  if (run.stopped !== undefined) return run.stopped;
  const packs = arrayAt(run.summary, 'broken_packs').map(String);
  if (run.code !== EXIT.ok && run.damage === undefined && packs.length === 0) return failureOf(run);
  while (problem === undefined && packs.length > 0)
    problem = await repair(['packs', ...packs.splice(0, PACKS_PER_REPAIR)], place);
  return problem;
}

async function repair(
  args: readonly string[],
  { restic, scratch, endedHosts }: RepairPlace,
): Promise<MoverFailure | undefined> {
  const cwd = mkdtempSync(join(scratch, 'repair'));
  const run = await withUnlock(restic, endedHosts, () => restic(['repair', ...args], { cwd }), {
    overridesBackups: true,
  });
  rmSync(cwd, { recursive: true });
  return run.code === EXIT.ok ? undefined : failureOf(run);
}
