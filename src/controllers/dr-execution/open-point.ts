/** The recovery point of an execution: read beside its passes, once in this process, and as its steps need it. */
import type { StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import type { DRExecutionReason } from '../../api/v1alpha1/reasons/dr-execution.ts';
import type { PointFacts } from '../../domain/execution/choose-point.ts';
import { bandwidthOf } from '../../domain/execution/network.ts';
import { InvalidRulesError } from '../../domain/graph/user-rules/compiled.ts';
import { inStoreOf } from '../../domain/protection/point-store.ts';
import { millis } from '../../domain/time.ts';
import { type Engine, type OpenPoint, PointDamagedError } from '../../replication/engine.ts';
import { asItRan } from '../../replication/points/as-it-ran.ts';
import { pointToRestore } from '../../replication/points/dr-test-point.ts';
import { homePoint } from '../../replication/points/home-point.ts';
import { InvalidTransformsError, type TransformedPoint } from '../../replication/points/transformed-point.ts';
import { chosenPoint, keysNamed } from '../../replication/points/wanted-point.ts';
import { StoreError } from '../../store/store.ts';
import { placeKey } from '../../store/stores.ts';
import { type Reading, ReadTimeoutError, readBeside } from '../background-read.ts';
import { openDeparture } from '../departure.ts';
import type { Waiting } from './decide.ts';
import type { Cache, ExecutionDeps } from './deps.ts';
import type { ActWorld } from './gather.ts';

/** Of the store in which its point is, whatever the scenario says by now. */
export const engineFor = (
  { plan, acceptedSpec }: Pick<ActWorld, 'plan' | 'acceptedSpec'>,
  deps: Pick<ExecutionDeps, 'engine'>,
): Engine => deps.engine(inStoreOf(acceptedSpec, plan.store ?? {}));

/** A pass waits for what it reads, so the next one may follow soon. */
const READING = millis(500);

export const waitingToRead = (problem: Error | undefined, point: string): Waiting =>
  waitingFor(problem, `reading recovery point ${point}`);

/** While it is read again, what reading it came to before stays told. */
export function waitingFor(problem: Error | undefined, message: string): Waiting {
  const base = { kind: 'waiting', again: READING } as const;
  return problem === undefined
    ? { ...base, reason: 'ReadingRecoveryPoint', message }
    : { ...base, reason: reasonOf(problem) ?? 'StoreUnavailable', message: problem.message };
}

/** Of what reading a point, and making it what it is to be in the recovery region, may throw; undefined for anything else. */
export function reasonOf(error: Error): DRExecutionReason | undefined {
  if (error instanceof StoreError) return 'StoreUnavailable';
  if (error instanceof ReadTimeoutError) return 'RecoveryPointUnread';
  if (error instanceof PointDamagedError) return 'RecoveryPointDamaged';
  const isOfSpec = error instanceof InvalidTransformsError || error instanceof InvalidRulesError;
  return isOfSpec ? 'Unplannable' : undefined;
}

/**
 * As it is stored, once it is seen to be what was verified.
 * @param store where it is
 * @throws PointDamagedError, ReadTimeoutError, StoreError
 */
export function readPoint(
  { name, digest }: Pick<PointFacts, 'name' | 'digest'>,
  { engine, store }: { readonly engine: Engine; readonly store: StoreSpec },
  cache: Cache,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Reading<OpenPoint>> {
  const read = async (lasting: AbortSignal): Promise<OpenPoint> => {
    const opened = await engine.open(name, lasting);
    if (opened.digest === digest) return opened;
    throw new PointDamagedError(
      `recovery point ${name} was changed since it was verified (${opened.digest} instead of ${digest}); choose another`,
    );
  };
  const id = `${placeKey(store)} ${name} ${digest}`;
  return readBeside(cache.read, { id, what: `recovery point ${name}`, read }, deps, signal);
}

export type Opened =
  | { readonly kind: 'open'; readonly point: TransformedPoint }
  | { readonly kind: 'reading'; readonly message: string };

/**
 * As it is to be in the recovery region. The time of the first read is not that
 * of the step: the point of an execution that another process has begun may take
 * longer to read than a step may last.
 * @param stepId of the step that needs it
 * @throws PointDamagedError, ReadTimeoutError, StoreError, InvalidTransformsError
 */
export async function openPoint(
  stepId: string,
  world: ActWorld,
  cache: Cache,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Opened> {
  if (cache.point !== undefined) return { kind: 'open', point: cache.point };
  const { plan, execution } = world;
  const { recoveryPoint: name, pointDigest: digest, store = {} } = plan;
  const source = { engine: engineFor(world, deps), store };
  const reading = await readPoint({ name, digest }, source, cache, deps, signal);
  if (reading.kind === 'reading') {
    if (reading.problem === undefined) cache.triedSince.set(stepId, deps.clock.tick());
    return { kind: 'reading', message: waitingToRead(reading.problem, name).message };
  }
  const departed = await readDeparture(world, cache, deps, signal);
  if (departed.kind === 'reading')
    return { kind: 'reading', message: waitingFor(departed.problem, `reading ${DEPARTURE}`).message };
  // Another step may have waited for the same read, and been first.
  if (cache.point !== undefined) return { kind: 'open', point: cache.point };
  const { exclude, excludeKinds, transforms = [] } = plan;
  const { leaveOut, objects } = execution.spec;
  const leavingOut = { exclude, excludeKinds, leaveOut, objects };
  const wanted = pointToRestore(asItRan(reading.value), leavingOut, transforms, plan.drill);
  const there = plan.move?.reversed && plan.move.departure?.transforms;
  const { point, conflicts } =
    departed.value && there
      ? homePoint(wanted, departed.value, { there, back: transforms })
      : { point: wanted, conflicts: [] };
  cache.returning = departed.value && { departed: departed.value.manifest, conflicts };
  cache.point = point;
  const { read } = reading.value;
  if (plan.drill !== undefined && read !== undefined) cache.network = bandwidthOf(read);
  cache.overwrites = objects && new Set(keysNamed(objects, reading.value, transforms));
  return { kind: 'open', point };
}

const DEPARTURE = 'the recovery point by which it left';

/** As far as it was restored then; undefined for a region where it has not run. @throws as openPoint */
async function readDeparture(
  { plan, acceptedSpec }: ActWorld,
  cache: Cache,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Reading<OpenPoint | undefined>> {
  const departure = plan.move?.departure;
  if (departure === undefined) return { kind: 'read', value: undefined };
  const read = async (lasting: AbortSignal) => {
    const opened = await openDeparture(departure, acceptedSpec, deps.engine, lasting);
    return opened && chosenPoint(asItRan(opened), departure, departure.transforms ?? []);
  };
  return readBeside(cache.departure, { id: departure.recoveryPoint, what: DEPARTURE, read }, deps, signal);
}
