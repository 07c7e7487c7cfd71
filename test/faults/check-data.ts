/** Compares the data that each successful move recovered with the acknowledged writes and the reported loss. Pure. */
import type { Data, Execution, History, Write } from './history.ts';

/** The loss is measured with health checks, which run once a second and can take another second. */
const LOSS_TOLERANCE_MILLIS = 2000;
const MOVES: ReadonlySet<string> = new Set(['Failover', 'Switchover', 'Failback']);

export interface ComparedMove {
  readonly execution: Execution;
  readonly startedAt: number;
  readonly finishedAt: number;
  readonly recovered: Data;
  /** The times at which the missing writes were acknowledged, in order. */
  readonly missing: readonly number[];
}

/** Omits a move whose target was lost, or left again, before its data could be read. */
export function comparedMoves(history: History): readonly ComparedMove[] {
  const moves = history.executions.filter(({ kind }) => MOVES.has(kind));
  return moves.flatMap((execution) => {
    const { phase, from = '', to = '', startedAt, finishedAt } = execution;
    if (phase !== 'Succeeded' || startedAt === undefined || finishedAt === undefined) return [];
    const next = Math.min(...moves.flatMap((move) => move.startedAt ?? []).filter((at) => at > startedAt));
    const dataIn = (region: string, after: number, before: number): readonly Data[] =>
      history.samples.flatMap(({ at, regions }) =>
        at >= after && at < before ? (regions[region]?.data ?? []) : [],
      );
    const [original, recovered] = [dataIn(from, 0, finishedAt).at(-1), dataIn(to, finishedAt, next)[0]];
    if (original === undefined || recovered === undefined) return [];
    const [had, has] = [idsIn(original, history.writes), idsIn(recovered, history.writes)];
    const missing = history.writes
      .filter(({ id, volume }) => (had.has(id) || volume === original.volume) && !has.has(id))
      .flatMap(({ acknowledgedAt }) => acknowledgedAt ?? [])
      .filter((at) => at <= finishedAt)
      .toSorted((a, b) => a - b);
    return [{ execution, startedAt, finishedAt, recovered, missing }];
  });
}

/** Each row's checksum covers its predecessor, so the last row identifies all of them. */
function idsIn({ lastRow, edits }: Data, writes: readonly Write[]): ReadonlySet<string> {
  const parents = new Map(writes.map(({ id, parent }) => [id, parent]));
  const ids = new Set(edits);
  for (let row = lastRow; row !== undefined; row = parents.get(row)) ids.add(row);
  return ids;
}

/** Describes each move that lost more than Antipode promised before it or reported after it. */
export const lostData = (history: History): readonly string[] =>
  comparedMoves(history).flatMap((move) => {
    const problem = problemOf(move, history);
    return problem === undefined ? [] : [`${move.execution.kind} ${move.execution.name} ${problem}`];
  });

function problemOf(move: ComparedMove, history: History): string | undefined {
  const { execution, recovered, missing, startedAt } = move;
  const [oldest] = missing;
  if (!recovered.isIntact) return 'restored a damaged database';
  if (oldest === undefined) return undefined;
  if (execution.kind !== 'Failover') return `lost ${missing.length} acknowledged writes`;
  const promised = promisedUntil(move, history);
  if (oldest < promised)
    return `lost a write from ${promised - oldest} ms before the recovery point that was reported as Protected`;
  const counted = execution.isLossGrowing ? missing.filter((at) => at <= startedAt) : missing;
  const loss = (counted.at(-1) ?? oldest) - oldest;
  const { reportedLossMillis = 0 } = execution;
  return loss > reportedLossMillis + LOSS_TOLERANCE_MILLIS
    ? `lost ${loss} ms of writes, but reported ${reportedLossMillis} ms`
    : undefined;
}

/** The time of the last recovery point that was reported as Protected before the failover, or 0. */
function promisedUntil({ execution, startedAt }: ComparedMove, { samples, damagedAt }: History): number {
  const promises = samples.flatMap(({ at, claims }) =>
    at < startedAt && claims?.phase === 'Protected' && claims.activeRegion === execution.from
      ? (claims.pointAt ?? [])
      : [],
  );
  const damaged = damagedAt === undefined ? undefined : promises.findLast((at) => at <= damagedAt);
  return promises.findLast((at) => at !== damaged) ?? 0;
}
