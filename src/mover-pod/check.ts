/** Checks a repository, and repairs it around a new copy of the source. */
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { arrayAt, numberAt } from '../api/fields.ts';
import type { AbandonedLocks } from '../domain/data/mover/repository.ts';
import { failure, type MoverFailure, type MoverResult, type Slice } from '../domain/data/mover/task.ts';
import { confirmingDamage } from './damage.ts';
import { withUnlock } from './locks.ts';
import { EXIT, failureOf, type Restic, type ResticRun } from './restic.ts';

/** restic keeps a copy of each pack that it repairs, and scratch space is limited. */
const PACKS_PER_REPAIR = 32;

/** The cache hides nothing: it starts empty, or with what successive-tasks.ts keeps. */
const check = (restic: Restic, ...flags: readonly string[]): Promise<ResticRun> =>
  restic(['check', ...flags, '--no-lock', '--with-cache', '--json'], { progress: {} });

/** A check passes only if restic reports that it ran to its end. One that could not run shows no damage either. */
function problemOf(run: ResticRun): MoverFailure | undefined {
  if (run.code === EXIT.ok && run.stopped === undefined && numberAt(run.summary, 'num_errors') === 0)
    return undefined;
  const problem = failureOf(run);
  return problem.reason === 'ResticFailed'
    ? failure('ResticFailed', `the repository could not be checked: ${problem.detail || 'no result'}`)
    : problem;
}

export async function checkSlice({ index, count }: Slice, restic: Restic): Promise<MoverResult> {
  const run = await confirmingDamage(() => check(restic, `--read-data-subset=${index + 1}/${count}`));
  return problemOf(run) ?? { kind: 'Checked' };
}

/**
 * restic uploads nothing that its index lists, so one lost pack would spoil every later copy. No snapshot has this
 * host, which limits the check to the index and the list of packs.
 * @param snapshot the index must also have all data of this one
 * @returns the damage, or why the check could not run
 */
export async function findMissingPacks(restic: Restic, snapshot?: string): Promise<MoverFailure | undefined> {
  const run = await confirmingDamage(() => check(restic, snapshot ?? '--host=none'));
  // The first copy creates the repository.
  return run.code === EXIT.noRepository ? undefined : problemOf(run);
}

interface RepairPlace {
  readonly restic: Restic;
  readonly scratch: string;
  readonly abandoned: AbandonedLocks;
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
  if (run.summary === undefined || (run.damage === undefined && packs.length === 0)) return problemOf(run);
  while (problem === undefined && packs.length > 0)
    problem = await repair(['packs', ...packs.splice(0, PACKS_PER_REPAIR)], place);
  return problem;
}

async function repair(
  args: readonly string[],
  { restic, scratch, abandoned }: RepairPlace,
): Promise<MoverFailure | undefined> {
  const cwd = mkdtempSync(join(scratch, 'repair'));
  const run = await withUnlock(restic, abandoned, () => restic(['repair', ...args], { cwd }), {
    overridesBackups: true,
  });
  rmSync(cwd, { recursive: true });
  return run.code === EXIT.ok ? undefined : failureOf(run);
}
