/** Reads an execution's recovery point in the background, once per process, and prepares it for the steps. */

import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import type { DRExecutionReason } from '../../api/v1alpha1/reasons/dr-execution.ts';
import { millis, seconds } from '../../domain/base/time.ts';
import { inStoreOf } from '../../domain/data/points/point-data.ts';
import type { PointFacts } from '../../domain/executions/admission/choose-point.ts';
import { InvalidRulesError } from '../../domain/graph/user-rules/compile.ts';
import { hasTrait } from '../../domain/records/journal/plan-kind.ts';
import { subjectOf } from '../../domain/records/journal/step-kinds.ts';
import { type OpenPoint, PointDamagedError, type TransformedPoint } from '../../replication/engine.ts';
import { failbackPoint } from '../../replication/points/failback-point.ts';
import { pointToRestore } from '../../replication/points/point-to-restore.ts';
import { InvalidTransformsError } from '../../replication/points/transformed-point.ts';
import { keysNamed } from '../../replication/points/wanted-point.ts';
import type { Points } from '../../replication/services.ts';
import { enforce } from '../../system/kube/confined-cluster.ts';
import { DeadlineExceededError, withinDeadline } from '../../system/runtime/deadline.ts';
import { describeError } from '../../system/runtime/log.ts';
import { StoreError } from '../../system/store/store.ts';
import { storeSpecKey } from '../../system/store/stores.ts';
import { type ReadProgress, ReadTimeoutError, readInBackground } from '../background-read.ts';
import { openDeparted } from '../departure-point.ts';
import { stepState } from './cache.ts';
import type { Waiting } from './decide.ts';
import type { ExecutionDeps } from './deps.ts';
import { type ActWorld, scenarioIdentity } from './gather.ts';
import type { Pass } from './steps/step.ts';
import { type CopyUse, withRegionalCopy } from './store-or-region.ts';

/** The spec with the store recorded in the plan, even if the scenario has since changed its store. */
export const plannedSpec = (world: Pick<ActWorld, 'plan' | 'acceptedSpec'>): DRScenarioSpec =>
  inStoreOf(world.acceptedSpec, world.plan.store ?? {});

/** Each pass already waits for the read, so the next one can follow quickly. */
const READ_POLL_INTERVAL = millis(500);

export const waitingToRead = (problem: Error | undefined, point: string): Waiting =>
  waitingFor(problem, `reading recovery point ${point}`);

/** While a read is retried, the status keeps showing the previous error. */
export function waitingFor(problem: Error | undefined, message: string): Waiting {
  const reason = problem === undefined ? 'ReadingRecoveryPoint' : (reasonOf(problem) ?? 'StoreUnavailable');
  return { kind: 'waiting', reason, message: problem?.message ?? message, retryAfter: READ_POLL_INTERVAL };
}

/** Maps an error from reading or transforming a point to a reason. Returns undefined for any other error. */
export function reasonOf(error: Error): DRExecutionReason | undefined {
  if (error instanceof StoreError) return 'StoreUnavailable';
  if (error instanceof ReadTimeoutError) return 'RecoveryPointUnread';
  if (error instanceof PointDamagedError) return 'RecoveryPointDamaged';
  const isSpecError = error instanceof InvalidTransformsError || error instanceof InvalidRulesError;
  return isSpecError ? 'Unplannable' : undefined;
}

/**
 * Reads the point as stored, and checks that its digest is still the verified one.
 * @throws PointDamagedError, ReadTimeoutError, StoreError
 */
export function readPoint(
  { name, digest }: Pick<PointFacts, 'name' | 'digest'>,
  { points, store }: { readonly points: Points; readonly store: StoreSpec },
  { cache, deps }: Omit<Pass, 'world'>,
  signal: AbortSignal,
): Promise<ReadProgress<OpenPoint>> {
  const read = async (readSignal: AbortSignal): Promise<OpenPoint> => {
    const opened = await points.open(name, readSignal);
    if (opened.digest === digest) return opened;
    throw new PointDamagedError(
      `recovery point ${name} was changed after it was verified (digest ${opened.digest} instead of ${digest}); choose another recovery point`,
    );
  };
  const id = `${storeSpecKey(store)} ${name} ${digest}`;
  return readInBackground(cache.point.read, { id, what: `recovery point ${name}`, read }, deps, signal);
}

export type Opened =
  | { readonly kind: 'open'; readonly point: TransformedPoint }
  | { readonly kind: 'reading'; readonly message: string };

/**
 * Returns the point transformed for the recovery region. The first read does not count against the step's timeout:
 * after an operator restart, reading the point again may take longer than the timeout.
 * @param stepId the step that needs the point
 * @throws PointDamagedError, ReadTimeoutError, StoreError, InvalidTransformsError
 */
export async function openPoint(pass: Pass, signal: AbortSignal, stepId?: string): Promise<Opened> {
  const { world, cache, deps } = pass;
  if (cache.point.opened !== undefined) return { kind: 'open', point: cache.point.opened };
  const { plan, execution } = world;
  const { recoveryPoint: name, pointDigest: digest, store = {} } = plan;
  const source = { points: readerFor(plannedSpec(world), world, { digest }, deps), store };
  const reading = await readPoint({ name, digest }, source, pass, signal);
  if (reading.kind === 'reading') {
    if (stepId !== undefined && reading.problem === undefined)
      stepState(cache, { id: stepId }).triedSince = deps.clock.tick();
    return { kind: 'reading', message: waitingToRead(reading.problem, name).message };
  }
  const departed = await readDeparture(reading.value, pass, signal);
  if (departed.kind === 'reading')
    return { kind: 'reading', message: waitingFor(departed.problem, `reading ${DEPARTURE}`).message };
  // Another step that waited for the same read may have finished first.
  // oxlint-disable-next-line typescript/no-unsafe-never -- The type checker ignores changes during an await.
  if (cache.point.opened !== undefined) return { kind: 'open', point: cache.point.opened };
  const { exclude, excludeKinds, transforms = [] } = plan;
  const { leaveOut, objects } = execution.spec;
  const exclusions = { exclude, excludeKinds, leaveOut, objects };
  const { access } = source.points;
  // A Restore writes to the active region, which need not be the spec's recovery region.
  const stored = { ...reading.value, access: access && { ...access, target: plan.recoveryRegion } };
  const drTest = plan.drill && { ...plan.drill, databases: world.acceptedSpec.replication.databases };
  const wanted = pointToRestore(stored, exclusions, transforms, drTest);
  assertStillPermitted(wanted, world);
  const there = plan.move?.reversed && plan.move.departure?.transforms;
  const { point, conflicts } =
    departed.value && there
      ? failbackPoint(wanted, departed.value, { there, back: transforms })
      : { point: wanted, conflicts: [] };
  cache.point.returning = departed.value && { departed: departed.value.manifest, conflicts };
  cache.point.opened = { ...point, storeProblem: stored.storeProblem };
  if (execution.spec.kind === 'Restore' && (objects ?? leaveOut) !== undefined)
    cache.point.allVolumes = pointToRestore(stored, { exclude, excludeKinds }, transforms).manifest.volumes;
  if (execution.spec.kind === 'Restore')
    cache.point.overwrites = objects && new Set(keysNamed(objects, reading.value, transforms));
  return { kind: 'open', point: cache.point.opened };
}

function readerFor(
  spec: DRScenarioSpec,
  { execution, plan }: ActWorld,
  use: Pick<CopyUse, 'digest' | 'storeProblem'>,
  deps: ExecutionDeps,
): Points {
  const scenario = scenarioIdentity(execution, plan);
  return hasTrait(execution.spec, 'mayUseRegionalCopy')
    ? withRegionalCopy(spec, { ...use, scenario, region: plan.recoveryRegion }, deps)
    : deps.points(spec);
}

const PROMPT_READ = seconds(10);

/** Opens the point for work that can do without it. @returns undefined if it cannot be read within a few seconds */
export async function openIfPrompt(pass: Pass, signal: AbortSignal): Promise<TransformedPoint | undefined> {
  const { world, deps } = pass;
  try {
    return await withinDeadline(deps.clock, PROMPT_READ, signal, async (bounded) => {
      for (;;) {
        const opened = await openPoint(pass, bounded);
        if (opened.kind === 'open') return opened.point;
      }
    });
  } catch (error) {
    signal.throwIfAborted();
    const fields = { execution: world.execution.name, error: describeError(error) };
    deps.log.warn(fields, 'could not read the recovery point for the report');
    return undefined;
  }
}

/** After a restart, the access rules may deny units that were planned. They must not count as restored. @throws KubeError */
function assertStillPermitted({ manifest }: OpenPoint, { steps, plan }: ActWorld): void {
  const planned = new Set(steps.filter(({ kind }) => kind === 'Restore').map(subjectOf));
  const units = new Set(manifest.units.map(({ id }) => id));
  const denied = [...deniedKeys(manifest)].find((key) => planned.has(key) && !units.has(key));
  if (denied === undefined) return;
  const cause = `the regions' spec.access no longer allows restoring ${denied}`;
  enforce({ cause, remedy: 'have the rule added again' }, { name: plan.recoveryRegion });
}

const DEPARTURE_WITHOUT_STORE = seconds(30);
const DEPARTURE = 'the recovery point with which the application left this region';

/**
 * Reads the part of the departure point that was restored. Undefined if the application never ran in the target.
 * @throws the same errors as openPoint
 */
async function readDeparture(
  { storeProblem }: OpenPoint,
  { world, cache, deps }: Pass,
  signal: AbortSignal,
): Promise<ReadProgress<OpenPoint | undefined>> {
  const departure = world.plan.move?.departure;
  if (departure === undefined) return { kind: 'read', value: undefined };
  const pointsOf: ExecutionDeps['points'] = (spec) => readerFor(spec, world, { storeProblem }, deps);
  const open = (bounded: AbortSignal) => openDeparted(departure, world.acceptedSpec, pointsOf, bounded);
  // Its bucket or key can be long gone. A failover then does without the point, which the clear step reports.
  const isUrgent = hasTrait(world.execution.spec, 'mayUseRegionalCopy');
  const read = (readSignal: AbortSignal) =>
    (storeProblem === undefined
      ? open(readSignal)
      : withinDeadline(deps.clock, DEPARTURE_WITHOUT_STORE, readSignal, open)
    ).catch((error: unknown) => {
      if (isUrgent && (error instanceof StoreError || error instanceof DeadlineExceededError))
        return undefined;
      throw error;
    });
  const request = { id: departure.recoveryPoint, what: DEPARTURE, read };
  return readInBackground(cache.point.departure, request, deps, signal);
}

export const deniedKeys = ({ leftOut }: Pick<OpenPoint['manifest'], 'leftOut'>): ReadonlySet<string> =>
  new Set(leftOut.flatMap(({ key, reason }) => (reason === 'AccessDenied' ? key : [])));
