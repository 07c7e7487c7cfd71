/**
 * The background job that reads a scenario's move records from the store, and keeps its own up to date. It is apart
 * from the fence reconciler, because it also runs during a move, and a slow store must not delay fencing.
 */
import { isDeepStrictEqual } from 'node:util';
import type { MoveRecord } from '../../../api/move-record.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { Side } from '../../../api/v1alpha1/placement.ts';
import { type ConditionUpdate, findCondition } from '../../../domain/base/conditions.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { type Millis, minutes, seconds } from '../../../domain/base/time.ts';
import { mayReplaceRecord, recordOfScenario } from '../../../domain/executions/fencing/recorded-moves.ts';
import { FENCE_READ_TIMEOUT, namespaceUidOf } from '../../../recovery/fencing/fence.ts';
import {
  listMoveRecords,
  moveKey,
  readMoveRecord,
  repairMoveRecords,
  type StoredMoves,
  writeMoveRecord,
} from '../../../replication/points/move-records.ts';
import { renewSignatures } from '../../../replication/points/record-file.ts';
import type { ScenarioIdentity } from '../../../replication/scenario.ts';
import { after, keyText } from '../../../system/kube/controller/reconciler.ts';
import type { Store } from '../../../system/store/store.ts';
import { type BackgroundJobs, createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import type { Deps } from '../../deps.ts';
import { answerWithin } from '../../optional-read.ts';
import { condition } from '../condition.ts';
import { checkAcceptance } from '../decide.ts';
import { identityOf, type ScenarioInputs } from '../inputs.ts';
import { writtenSpecOf } from './request.ts';
import type { FencingView } from './view.ts';

export interface MoveRecordRequest {
  readonly scenario: ScenarioIdentity;
  readonly spec: DRScenarioSpec;
  readonly wanted: MoveRecord | undefined;
  /** The store is read again when these change, because the application may have moved during an outage. */
  readonly verdicts: readonly (string | undefined)[];
  /** Whether an execution may be waiting for the scenario to catch up with the store. */
  readonly isAwaited: boolean;
}

interface RecordedMoves {
  /** Undefined until the store has been read. */
  readonly records: readonly MoveRecord[] | undefined;
  /** The keys of the unusable files that may record an unknown move. Undefined until the store has been read. */
  readonly unusable: readonly string[] | undefined;
  /** The content of those that only lack a valid signature. */
  readonly unverified?: readonly MoveRecord[];
  /** The last readable content of each file, from which it is repaired. */
  readonly seen: StoredMoves['records'];
  readonly needsRepair: boolean;
  /** Why writes fail repeatedly, although the store can be read. */
  readonly writeProblem: string | undefined;
  readonly problem: string | undefined;
  readonly refreshAfter: Millis;
}

type RecorderDeps = JobQueues & Deps<'store' | 'clusters' | 'clock' | 'log'>;

/** The scenario waits for the first attempt. */
const FIRST_TIMEOUT = seconds(3);
const TIMEOUT = seconds(20);
const RETRY_INTERVAL = seconds(5);
const UNUSABLE_INTERVAL = seconds(20);
const IDLE_INTERVAL = minutes(2);

export function moveRecordRequestOf(inputs: ScenarioInputs): MoveRecordRequest | undefined {
  const { executions, regions } = inputs;
  const { status } = inputs.parsed;
  // The store of a rejected spec is never contacted.
  if (status.acceptedSpec === undefined && checkAcceptance(inputs).kind !== 'accepted') return undefined;
  const spec = writtenSpecOf(inputs);
  const scenario = identityOf(inputs);
  return (
    spec && {
      scenario,
      spec,
      wanted: recordOfScenario(scenario, status, executions),
      verdicts: [spec.source, spec.recovery].map(({ region }) => regions.get(region)?.verdict),
      isAwaited: executions.some((execution) => execution.status.phase === 'Pending'),
    }
  );
}

export const createMoveRecorder = (deps: RecorderDeps): BackgroundJobs<MoveRecordRequest, RecordedMoves> =>
  createBackgroundJobs<MoveRecordRequest, RecordedMoves>(deps, {
    cache: {
      clock: deps.clock,
      inputKey: ({ spec, ...request }) => JSON.stringify([spec.replication.store, request]),
      refreshAfter: ({ refreshAfter }) => refreshAfter,
    },
    work: (request, before, signal) => synchronize(request, before, deps, signal),
    isNews: (before, result) =>
      before === undefined ||
      (['records', 'unusable', 'unverified', 'writeProblem'] as const).some(
        (field) => !isDeepStrictEqual(before[field], result?.[field]),
      ),
    next: (result) => after(result?.refreshAfter ?? RETRY_INTERVAL),
  });

async function synchronize(
  { scenario, spec, wanted, isAwaited }: MoveRecordRequest,
  before: RecordedMoves | undefined,
  deps: RecorderDeps,
  signal: AbortSignal,
): Promise<RecordedMoves> {
  const store = deps.store(spec, scenario);
  const limit = before === undefined ? FIRST_TIMEOUT : TIMEOUT;
  // The first run only reads, so that the scenario starts sooner.
  const written =
    before &&
    (await answerWithin(deps.clock, limit, signal, async (bounded) => {
      if (wanted !== undefined) await save(wanted, store, deps, bounded);
      if (before.needsRepair) await repairMoveRecords(store, scenario, before.seen, bounded);
      await renewSignatures(store, scenario, bounded);
    }));
  const read = await answerWithin(deps.clock, limit, signal, (bounded) =>
    listMoveRecords(store, scenario, bounded),
  );
  const files =
    read.kind === 'answered' ? filesAfter(read.value, before?.seen, wanted) : (before ?? NOT_READ);
  const problem = [read, written].find((answer) => answer?.kind === 'failed')?.problem;
  if (problem !== undefined && problem !== before?.problem)
    deps.log.warn({ scenario: keyText(scenario), problem }, 'cannot use all records of moves in the store');
  const isPending = wanted !== undefined && (before === undefined || wanted.move?.outcome === 'Running');
  const isUrgent =
    problem !== undefined || isPending || isAwaited || (files.needsRepair && before?.needsRepair !== true);
  const routine = (files.unusable ?? []).length > 0 ? UNUSABLE_INTERVAL : IDLE_INTERVAL;
  const repeated = before?.problem === undefined ? undefined : problem;
  return {
    ...files,
    problem,
    writeProblem: read.kind === 'answered' ? repeated : before?.writeProblem,
    refreshAfter: isUrgent ? RETRY_INTERVAL : routine,
  };
}

type Files = Pick<RecordedMoves, 'records' | 'unusable' | 'unverified' | 'seen' | 'needsRepair'>;

const NOT_READ: Files = { records: undefined, unusable: undefined, seen: new Map(), needsRepair: false };

function filesAfter(
  { records, unusable }: StoredMoves,
  seenBefore: Files['seen'] | undefined,
  wanted: MoveRecord | undefined,
): Files {
  const repairable = [...(seenBefore ?? [])].filter(([key]) => unusable.has(key));
  const seen = new Map([...repairable, ...records]);
  const known = Math.max(wanted?.epoch ?? 0, ...[...seen.values()].map(({ epoch }) => epoch));
  // A record from before a change of key hides nothing if its epoch is known.
  const unknown = [...unusable].filter(([, claimed]) => claimed === undefined || claimed.epoch > known);
  return {
    records: [...seen.values()],
    unusable: unknown.map(([key]) => key),
    unverified: unknown.flatMap(([, claimed]) => claimed ?? []),
    seen,
    needsRepair: repairable.length > 0,
  };
}

/** @throws StoreError, KubeError */
async function save(
  wanted: MoveRecord,
  store: Store,
  deps: RecorderDeps,
  signal: AbortSignal,
): Promise<void> {
  const { scenario, move } = wanted;
  const stored = await readMoveRecord(store, scenario, 'operator', signal);
  if (!mayReplaceRecord(stored, wanted)) return;
  // An unsigned record may be the only trace of a later move.
  const { unusable } = stored ? {} : await listMoveRecords(store, scenario, signal);
  if ((unusable?.get(moveKey(scenario, 'operator'))?.move?.epoch ?? 0) > wanted.epoch) return;
  const known = stored?.move?.epoch === move?.epoch ? stored?.move?.namespaceUid : undefined;
  const identified = move && {
    ...move,
    namespaceUid: known ?? (await identify(scenario, move.active, deps, signal)),
  };
  await writeMoveRecord(store, { ...wanted, move: identified }, 'operator', signal);
}

/** @returns undefined while the region is unreachable. A later run adds the UID. */
async function identify(
  scenario: ScenarioIdentity,
  side: Side,
  { clusters, clock }: RecorderDeps,
  signal: AbortSignal,
): Promise<string | undefined> {
  const access = clusters.region(side.region, scenario);
  if (access.kind === 'unavailable') return undefined;
  const answer = await answerWithin(clock, FENCE_READ_TIMEOUT, signal, (bounded) =>
    namespaceUidOf(access.cluster, side, bounded),
  );
  return answer.kind === 'answered' ? answer.value : undefined;
}

type Findings = Pick<RecordedMoves, 'unusable' | 'writeProblem'>;

const type = 'MovesRecorded';

function conditionOf({ unusable = [], writeProblem }: Findings): ConditionUpdate {
  if (writeProblem !== undefined) {
    const message = `the last move is not recorded in the store, so it may be forgotten if the objective cluster is lost: ${writeProblem}. Let the operator write to antipode/moves/`;
    return { type, status: 'False', reason: 'MoveRecordNotWritten', message };
  }
  if (unusable.length === 0)
    return condition(type, 'True', 'MoveRecordsIntact', 'all move records in the store are readable');
  const message = `a move record is damaged, or not signed with an installed key, so the application may have been recovered elsewhere. Restore the file or its key. If the application runs only in its active region, you can instead delete it from the store: ${firstFew(unusable, 3)}`;
  return { type, status: 'False', reason: 'MoveRecordUnreadable', message };
}

/**
 * Reports move records that the operator could neither use nor repair, and decides whether one may hide a move.
 */
export function withRecordProblem(view: FencingView, findings: Findings | undefined): FencingView {
  if (findings?.unusable === undefined) return view;
  const { conditions, placement, gates = [] } = view.inputs.parsed.status;
  const recorded = conditionOf(findings);
  if (recorded.status === 'True' && findCondition(conditions, type) === undefined) return view;
  // Fences show a move too. A region that forbids them shows none.
  const mayHideMove =
    findings.unusable.length > 0 && placement === undefined && !gates.every(({ closable }) => closable);
  const doubt = mayHideMove
    ? { message: recorded.message, isRecorded: true, isUnreadable: true }
    : view.inputs.doubt;
  return { ...view, inputs: { ...view.inputs, doubt }, conditions: [...view.conditions, recorded] };
}
