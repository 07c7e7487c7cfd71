/** Lists the recovery points in a store without an operator. */

import { firstFew } from '../../domain/base/first-few.ts';
import { newestFirst } from '../../domain/data/points/point-order.ts';
import { latestCandidates } from '../../domain/executions/admission/choose-point.ts';
import { type OpenPoint, PointDamagedError } from '../../replication/engine.ts';
import type { PointSummary } from '../../replication/kept-points.ts';
import { HOLDS, MANIFESTS, nameOfKey, nameStem, stamp, stampIn } from '../../replication/points/layout.ts';
import { holdReason, summaryOf } from '../../replication/points/list.ts';
import { readManifest } from '../../replication/points/manifest-file.ts';
import { openPoint } from '../../replication/points/points.ts';
import { isSameName, type ScenarioName } from '../../replication/scenario.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import type { Store } from '../../system/store/store.ts';

export interface StoredPoint extends Partial<PointSummary> {
  readonly name: string;
  readonly capturedAt: string;
  /** `Plain` means that it is unsigned, but is trusted or was read without a key. */
  readonly state: 'Signed' | 'Plain' | 'Unsigned' | 'OtherKey' | 'Damaged';
  /** Why the point cannot be used, and what to do about it. */
  readonly problem?: string;
}

const CONCURRENCY = 8;

/** @param scenario default: all. @returns the points, newest first. @throws StoreError */
export async function storedPoints(
  store: Store,
  scenario: ScenarioName | undefined,
  signal: AbortSignal,
): Promise<readonly StoredPoint[]> {
  const namesIn = async (folder: string) =>
    (await store.list(folder + (scenario ? nameStem(scenario) : ''), signal)).map(nameOfKey);
  const held = new Set(await namesIn(HOLDS));
  const points = await inParallel(await namesIn(MANIFESTS), CONCURRENCY, async (name) => {
    const point = await readStoredPoint(store, name, signal);
    const reason = held.has(name) ? await holdReason(store, name, signal) : undefined;
    return point === undefined ? [] : [{ ...point, ...(reason !== undefined && { held: reason }) }];
  });
  const isWanted = ({ scenario: of }: StoredPoint): boolean =>
    scenario === undefined || of === undefined || isSameName(of, scenario);
  // Unreadable points have no sequence number, so they come last.
  const wanted = points.flat().filter(isWanted);
  const isReadable = ({ digest }: StoredPoint): boolean => digest !== undefined;
  return [
    ...newestFirst(wanted.filter(isReadable)),
    ...newestFirst(wanted.filter((point) => !isReadable(point))),
  ];
}

async function readStoredPoint(
  store: Store,
  name: string,
  signal: AbortSignal,
): Promise<StoredPoint | undefined> {
  const file = await readManifest(store, name, signal);
  switch (file?.kind) {
    case undefined:
      return undefined;
    case 'valid':
      return { ...summaryOf(file.point), state: file.point.key === undefined ? 'Plain' : 'Signed' };
    case 'unsigned': {
      const problem = `it is not signed. If it predates the recovery key and you trust it, pass --trust ${file.point.digest}`;
      return { ...summaryOf(file.point), state: 'Unsigned', problem };
    }
    case 'other-key': {
      const { scenario, capturedAt, key } = file;
      return {
        name,
        scenario,
        capturedAt,
        state: 'OtherKey',
        problem: `it is encrypted: pass the file of the key ${key} with --key`,
      };
    }
    case 'damaged':
      return { name, capturedAt: '', state: 'Damaged', problem: file.problem };
  }
}

export interface ChosenPoint {
  readonly point: OpenPoint;
  /** One sentence for each point that might be newer but cannot be used. */
  readonly skipped: readonly string[];
}

/**
 * Opens the named point, or else the newest intact one.
 * @returns the point, or why there is none. @throws StoreError
 */
export async function openStoredPoint(
  store: Store,
  points: readonly StoredPoint[],
  name: string | undefined,
  signal: AbortSignal,
): Promise<ChosenPoint | string> {
  const candidates = points.filter((point) => name === undefined || point.name === name);
  const usable = candidates.filter(({ problem }) => problem === undefined);
  // Points of early releases name no objective cluster, and cannot show that there is a second one.
  const newestOfEach = latestCandidates(
    usable.flatMap((point) => (point.objective === undefined ? [] : [{ ...point, foreign: true as const }])),
  );
  if (newestOfEach.length > 1) {
    const choices = newestOfEach.map(
      (point) =>
        `${point.name} (objective cluster ${point.objective}, captured in ${point.sourceRegion} at ${point.capturedAt})`,
    );
    return `several objective clusters have a scenario of this name in ${store.location}, and they may be different applications. Choose with --point. Their newest points: ${firstFew(choices, 5)}`;
  }
  const failed = new Map(
    candidates.flatMap((point) =>
      point.problem === undefined ? [] : [[point, `recovery point ${point.name}: ${point.problem}`]],
    ),
  );
  for (const candidate of usable) {
    try {
      const point = await openPoint(store, candidate.name, signal, candidate.digest);
      const newer = [...failed].filter(([other]) => mayBeNewer(other, candidate));
      return { point, skipped: newer.map(([, why]) => why) };
    } catch (error) {
      if (!(error instanceof PointDamagedError)) throw error;
      failed.set(candidate, error.message);
    }
  }
  if (failed.size > 0) return firstFew([...failed.values()], 3, '; ');
  return `${store.location} has no ${name === undefined ? 'recovery point' : `recovery point ${name}`} of this scenario. List its points with: antipode points --store …`;
}

/** A manifest that cannot be read has no sequence number, but its name has the time of the capture. */
function mayBeNewer(other: StoredPoint, chosen: StoredPoint): boolean {
  if (other.digest !== undefined) return newestFirst([other, chosen])[0] === other;
  const time = other.capturedAt === '' ? stampIn(other.name) : stamp(other.capturedAt);
  return time === undefined || time >= stamp(chosen.capturedAt);
}
