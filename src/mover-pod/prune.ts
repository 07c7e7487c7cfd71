/** Removes the snapshots of deleted recovery points from a repository, and the data that only they used. */
import { arrayAt, numberAt, textAt } from '../api/fields.ts';
import { parseQuantity } from '../domain/base/quantity.ts';
import { fromRfc3339 } from '../domain/base/time.ts';
import {
  expiredSnapshots,
  POINT_TAG,
  REPLACED_TAG,
  type StoredSnapshot,
} from '../domain/data/mover/repository.ts';
import {
  type ForgetOperation,
  failure,
  type MoverFailure,
  type MoverResult,
} from '../domain/data/mover/task.ts';
import { OWNER_TAG } from './backup.ts';
import { findMissingPacks } from './check.ts';
import { withUnlock } from './locks.ts';
import { EXIT, failureOf, linesOf, query, type Restic } from './restic.ts';

/** Backups wait while pruning runs, so one run repacks this much, plus twice what its expired snapshots uploaded. */
const BASE_REPACK_BYTES = 2 ** 30;
/** The first has room for one pack. */
const SMALL_STEPS = [32 * 2 ** 20, 128 * 2 ** 20, 512 * 2 ** 20];
const MAX_FORGET = 5_000;
/** The result must fit into a termination message. */
const MAX_UNUSED = { snapshots: 40, packs: 200, detail: 200 };

export async function prune(operation: ForgetOperation, restic: Restic): Promise<MoverResult> {
  const { run, value } = await query(restic, ['snapshots']);
  if (run.code === EXIT.noRepository) return { kind: 'Pruned', forgotten: 0, remaining: 0 };
  if (run.code !== EXIT.ok || !Array.isArray(value)) return failureOf(run);
  const ids = expiredSnapshots(value.flatMap(parseSnapshot), operation).slice(0, MAX_FORGET);
  const expired = new Set(ids);
  const limit = value
    .filter((snapshot) => expired.has(textAt(snapshot, 'id') ?? ''))
    .reduce<number>(
      (sum, snapshot) => sum + 2 * (numberAt(snapshot, 'summary', 'data_added_packed') ?? 0),
      BASE_REPACK_BYTES,
    );
  let bytes: number | undefined;
  const onLine = (line: string): void => {
    const [, size, unit] = /^remaining: .* ([\d.]+) (\w*)B$/.exec(line) ?? [];
    if (size !== undefined) bytes = Math.round(parseQuantity(`${size}${unit}`) ?? 0);
  };
  // A repository without snapshots may still have the data of an interrupted backup or prune.
  if (ids.length > 0 || value.length === 0 || operation.measure === true) {
    const problem = (await dropMissingPacks(ids, restic)) ?? (await pruneWithin(limit, ids, restic, onLine));
    if (problem !== undefined)
      return problem.reason === 'BucketFull' ? withUnused(problem, ids, restic) : problem;
  }
  return { kind: 'Pruned', forgotten: ids.length, remaining: value.length - ids.length, bytes };
}

const commandFor = (expired: readonly string[]): readonly string[] =>
  expired.length > 0 ? ['forget', ...expired, '--prune'] : ['prune'];

/** Only stale locks are removed: if this Pod is late, any other may belong to a prune that is running. */
async function change(
  args: readonly string[],
  restic: Restic,
  onLine?: (line: string) => void,
): Promise<MoverFailure | undefined> {
  const run = await withUnlock(restic, { endedHosts: [] }, () => restic(args, onLine && { onLine }));
  return run.code === EXIT.ok ? undefined : failureOf(run);
}

/** Repacking writes before it deletes, so a bucket with little room gets small steps, each of which makes room for the next. */
async function pruneWithin(
  limit: number,
  expired: readonly string[],
  restic: Restic,
  onLine: (line: string) => void,
): Promise<MoverFailure | undefined> {
  const step = (ids: readonly string[], bytes: number) =>
    change([...commandFor(ids), `--max-repack-size=${bytes}`], restic, onLine);
  let problem = await step(expired, limit);
  if (problem?.reason !== 'BucketFull') return problem;
  for (const bytes of [...SMALL_STEPS, limit]) {
    problem = await step(await stillStored(expired, restic), bytes);
    if (problem !== undefined) break;
  }
  return problem;
}

async function stillStored(snapshots: readonly string[], restic: Restic): Promise<readonly string[]> {
  const stored = new Set((await linesOf(restic, ['list', 'snapshots', '--quiet'])).lines);
  return snapshots.filter((id) => stored.has(id));
}

/** It writes nothing, and fails if the other snapshots lack data. */
async function dryRun(expired: readonly string[], restic: Restic): Promise<string | MoverFailure> {
  const { run, lines } = await linesOf(restic, [...commandFor(expired), '--dry-run', '--verbose=2']);
  return run.code === EXIT.ok ? lines.join('\n') : failureOf(run);
}

/**
 * The index can list missing packs after `undelete`, and after room was made in a full bucket. Of data that is in two
 * packs, restic might then keep the missing one. If needed data is missing, the index stays, so that readers notice.
 */
async function dropMissingPacks(
  expired: readonly string[],
  restic: Restic,
): Promise<MoverFailure | undefined> {
  const problem = await findMissingPacks(restic);
  if (problem?.reason !== 'RepositoryDamaged') return problem;
  return typeof (await dryRun(expired, restic)) === 'string' ? change(['repair', 'index'], restic) : problem;
}

/** Whether a task failed only because room was made in a full bucket, and no prune has updated the index since. */
async function hasMetStaleIndex({ reason, discard = [] }: MoverFailure, restic: Restic): Promise<boolean> {
  return (
    reason === 'RepositoryDamaged' &&
    (await findMissingPacks(restic))?.reason === 'RepositoryDamaged' &&
    typeof (await dryRun(discard, restic)) === 'string'
  );
}

/** Updates such an index, and copies again. */
export async function withCurrentIndex(
  copy: () => Promise<MoverResult>,
  restic: Restic,
): Promise<MoverResult> {
  const first = await copy();
  if (first.kind !== 'Failed' || !(await hasMetStaleIndex(first, restic))) return first;
  const second = (await change(['repair', 'index'], restic)) ?? (await copy());
  return second.kind === 'Failed' || second.kind === 'BackedUp'
    ? { ...second, discard: [first.discard ?? [], second.discard ?? []].flat() }
    : second;
}

/** A check has no lock, so it leaves such an index to the next copy or prune. */
export const unlessStaleIndex = async (result: MoverResult, restic: Restic): Promise<MoverResult> =>
  result.kind === 'Failed' && (await hasMetStaleIndex(result, restic))
    ? failure(
        'ResticFailed',
        'the index lists deleted packs that no snapshot needs, until the next copy or prune',
      )
    : result;

/** Lists the files that the operator may delete. This Pod has no lock and may be late, so it deletes none itself. */
async function withUnused(
  full: MoverFailure,
  expired: readonly string[],
  restic: Restic,
): Promise<MoverFailure> {
  await restic(['unlock']);
  const snapshots = (await stillStored(expired, restic)).slice(0, MAX_UNUSED.snapshots);
  const plan = await dryRun(snapshots, restic);
  if (typeof plan !== 'string') return plan;
  const listed = (kind: string): readonly string[] =>
    new RegExp(`following ${kind} packs:\\n\\{(.+)\\}`).exec(plan)?.[1]?.split(' ') ?? [];
  // A pack with duplicates counts as unused, although a reader may look for its data there.
  const packs = [...listed('unreferenced'), ...(/^duplicates:/m.test(plan) ? [] : listed('no longer used'))];
  const unused = {
    snapshots: snapshots.map((id) => id.slice(0, 12)),
    packs: packs.slice(0, MAX_UNUSED.packs),
  };
  return { ...full, detail: full.detail.slice(0, MAX_UNUSED.detail), unused };
}

function parseSnapshot(snapshot: unknown): readonly StoredSnapshot[] {
  const tags = arrayAt(snapshot, 'tags').map(String);
  const tag = (prefix: string) => tags.find((text) => text.startsWith(prefix))?.slice(prefix.length);
  const [id, time] = [textAt(snapshot, 'id'), fromRfc3339(textAt(snapshot, 'time') ?? '')];
  return id === undefined || time === undefined
    ? []
    : [{ id, time, point: tag(POINT_TAG), owner: tag(OWNER_TAG), replacedBy: tag(REPLACED_TAG) }];
}
