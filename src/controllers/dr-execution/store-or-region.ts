/**
 * Lets a failover read a recovery point from its copy in the recovery region if the store fails or is slow. Other
 * executions are not urgent, and a DR test exists to find problems with the store.
 */

import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { formatDuration, seconds } from '../../domain/base/time.ts';
import { type OpenPoint, PointDamagedError, type RegionalCopies } from '../../replication/engine.ts';
import type { ScenarioIdentity } from '../../replication/scenario.ts';
import type { Points } from '../../replication/services.ts';
import { KubeError } from '../../system/kube/errors.ts';
import {
  DeadlineExceededError,
  scopedAbort,
  waitAtMost,
  withinDeadline,
} from '../../system/runtime/deadline.ts';
import { describeError } from '../../system/runtime/log.ts';
import { StoreError } from '../../system/store/store.ts';
import type { ExecutionDeps } from './deps.ts';

const STORE_HEAD_START = seconds(5);
const COPY_DEADLINE = seconds(30);
const COPY_ERRORS = [KubeError, StoreError, PointDamagedError, DeadlineExceededError];

export interface CopyUse {
  readonly scenario: ScenarioIdentity;
  readonly region: string;
  /** The digest that the copy must have, if it is known. */
  readonly digest?: string | undefined;
  /** Whether the copy is used only if all its volume data is pre-filled. */
  readonly mustBeComplete?: boolean;
  /** Set if the store has just failed. It then gets no head start. */
  readonly storeProblem?: string | undefined;
}

type Deps = Pick<ExecutionDeps, 'clusters' | 'clock' | 'engine' | 'points'>;

/** Returns the spec's points, whose `open` falls back to the regional copy. */
export function withRegionalCopy(spec: DRScenarioSpec, use: CopyUse, deps: Deps): Points {
  const { clusters, clock } = deps;
  const points = deps.points(spec);
  const { regionalCopies } = deps.engine(spec);
  if (regionalCopies === undefined) return points;
  const readCopy = async (name: string, signal: AbortSignal): Promise<OpenPoint | string> => {
    const access = clusters.region(use.region);
    if (access.kind === 'unavailable') return `Its copy in ${use.region} cannot be read: ${access.message}`;
    const copies = regionalCopies(use.scenario, access.cluster);
    return withinDeadline(clock, COPY_DEADLINE, signal, (bounded) =>
      openCopy(name, copies, use, bounded),
    ).catch((error: unknown) => {
      if (signal.aborted || !COPY_ERRORS.some((type) => error instanceof type)) throw error;
      return `Its copy in ${use.region} cannot be read: ${describeError(error)}`;
    });
  };
  const open: Points['open'] = async (name, signal) => {
    using stop = scopedAbort(signal);
    const fromStore = points.open(name, stop.signal);
    const ended: { point?: OpenPoint; problem?: string } = {};
    const settled = fromStore.then(
      (point) => (ended.point = point),
      (error: unknown) =>
        (ended.problem =
          error instanceof PointDamagedError ? 'it is missing or damaged there' : describeError(error)),
    );
    if (use.storeProblem === undefined) await waitAtMost(clock, STORE_HEAD_START, settled, signal);
    const copy = ended.point ?? (await readCopy(name, signal));
    if (typeof copy === 'string')
      return await fromStore.catch((error: unknown) => {
        throw error instanceof StoreError
          ? new StoreError(error.code, `${error.message}. ${copy}`, { cause: error })
          : error;
      });
    const storeProblem =
      ended.problem ?? use.storeProblem ?? `that took more than ${formatDuration(STORE_HEAD_START)}`;
    return ended.point ?? { ...copy, access: points.access, storeProblem };
  };
  return { ...points, open };
}

/** @returns why the copy cannot be used, and the alternative, if so */
async function openCopy(
  name: string,
  copies: RegionalCopies,
  { region, digest, mustBeComplete = false }: CopyUse,
  signal: AbortSignal,
): Promise<OpenPoint | string> {
  const opened = await copies.open(name, signal);
  const copy = digest === undefined || opened?.digest === digest ? opened : undefined;
  if (copy !== undefined && !mustBeComplete) return copy;
  const complete = await copies.complete(signal);
  if (copy !== undefined && complete.some((point) => point.digest === copy.digest)) return copy;
  const state =
    copy === undefined
      ? `${region} has no intact copy of ${name}`
      : `Not all volume data of ${name} is pre-filled in ${region}`;
  const other = complete.find((point) => point.name !== name);
  if (other !== undefined)
    return `${state}. To restore the data of ${other.capturedAt} without the store, cancel this execution and fail over with --point ${other.name}`;
  return copy === undefined
    ? `${state}, so the failover needs the store`
    : `${state}. To restore everything else now, cancel this execution and fail over with --point ${name}`;
}

export const regionalCopyWarnings = (
  { manifest, storeProblem }: OpenPoint,
  region: string,
): readonly string[] =>
  storeProblem === undefined
    ? []
    : [
        `Recovery point ${manifest.name} was read from its regional copy in ${region}, not from the store: ${storeProblem}.`,
      ];
