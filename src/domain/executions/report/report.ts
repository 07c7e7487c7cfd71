/**
 * Builds the report of an execution: the data loss (RPO), the recovery time (RTO), and warnings about everything
 * that could not be replicated, restored or fenced.
 */
import { objectKey, parseRefKey } from '../../../api/object.ts';
import type { DRExecutionStatus, StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { counted, firstFew, firstLines } from '../../base/first-few.ts';
import { sumOf } from '../../base/quantity.ts';
import { elapsed, formatDuration, fromRfc3339, type Instant, type Millis, millis } from '../../base/time.ts';
import { databasesIn } from '../../data/databases/test-coverage.ts';
import { confirmedSinceCapture, currentAsOf, isAhead } from '../../data/points/point-age.ts';
import { baselineWarnings } from '../../data/readiness-baseline/baseline.ts';
import { type PvcDataState, pvcStates } from '../../data/volumes/pvc-data-state.ts';
import type { PointManifest } from '../../objects/point-format/point.ts';
import { passedFenceWarning } from '../../records/journal/passed-fences.ts';
import { type ExecutionPlan, hasTrait, isMove, kindOf } from '../../records/journal/plan-kind.ts';
import { describeWrites, rolledBackWrites } from '../../records/journal/rollback-writes.ts';
import { describeServing, servingOf, verifyStepOf } from '../../records/journal/serving.ts';
import { subjectOf } from '../../records/journal/step-kinds.ts';
import type { RegionFacts } from '../health/region-facts.ts';
import { describeLoss, lossOf, NOTHING, totalOf, UNKNOWN } from '../protection/loss.ts';
import { criticalPath, describePath } from './critical-path.ts';
import { pvcWarnings } from './pvc-warnings.ts';
import type { ReportFacts } from './report-facts.ts';
import {
  hasFinalCapture,
  lossFields,
  replicatorResultsOf,
  replicatorWarnings,
  restoredCopies,
  uncertainSince,
  writesOf,
} from './report-loss.ts';
import { isKnownToRunPods } from './running-pods.ts';

export type ExecutionReport = NonNullable<DRExecutionStatus['report']>;

/**
 * The recovery time runs from the verdict, or else the start, until the last unit is ready and the last DNS record
 * is served. It is clamped at zero, because the timestamps may come from different machines.
 */
export function reportOf(facts: ReportFacts): ExecutionReport {
  const { plan, steps, startedAt, dataNotes = [], network = [], claims: verifications = new Map() } = facts;
  const kind = kindOf(plan);
  const manifest = kind === 'Restore' ? withRestoredPvcs(facts.manifest, verifications) : facts.manifest;
  const serving = isMove(plan) && isKnownToRunPods(plan, steps) ? servingOf(steps) : undefined;
  const begunAt = fromRfc3339(plan.verdictAt) ?? startedAt;
  const writes = writesOf(facts);
  const point = { capturedAt: plan.pointCapturedAt, confirmedAt: plan.pointConfirmedAt };
  const isFinal = hasFinalCapture(steps);
  const lostSince = (time: string): string => {
    const isInFinal = isFinal && !(Date.parse(time) < Date.parse(plan.pointCapturedAt));
    return describeLoss(lossOf({ asOf: isInFinal ? uncertainSince(steps) : [fromRfc3339(time)] }, writes));
  };
  const claims = pvcStates(manifest ?? {}, verifications, lostSince, confirmedSinceCapture(point));
  const copies = restoredCopies({ ...facts, manifest }, claims);
  const isDated = isFinal || !isAhead(elapsed(currentAsOf(point) ?? startedAt, startedAt));
  const { replicators, loss: ofReplicators } = replicatorResultsOf(facts, writes);
  // Only the manifest lists the data outside PVCs, with which a planned move is refused.
  const isListed = manifest !== undefined || kind !== 'Failover';
  const isPassed = facts.passedFences?.includes('from') === true;
  // Only that step shows that a member with every write has become the primary.
  const isUnchecked =
    isFinal &&
    (verifyStepOf(steps)?.phase ?? 'Succeeded') !== 'Succeeded' &&
    (manifest === undefined ||
      [...databasesIn(manifest.volumes ?? []).values()].some(({ health }) => health?.role === 'replica'));
  const isKnown = isDated && isListed && !isPassed && !isUnchecked && facts.mayLackWrites !== true;
  const losses = [lossOf(copies, writes), ofReplicators, ...(isKnown ? [] : [UNKNOWN])];
  // The application serves while a planned move compares its volumes, which can take hours.
  const preparedAt = lastOutcome(steps.filter((step) => kind === 'PlannedMove' && step.kind === 'Prepare'));
  const took =
    kind === 'Test' ? untilReady(facts) : span(preparedAt ?? begunAt, lastOutcome(steps) ?? facts.now);
  // A failover would not spend time on the isolation of a DR test.
  const timed = steps.filter((step) => kind !== 'Test' || !['Prepare', 'Clone'].includes(step.kind));
  const path = describePath(criticalPath(timed));
  return {
    ...(serving === undefined || serving.evidence === 'Refuted'
      ? {}
      : { serving: `${describeServing(serving, plan.recoveryRegion)}.` }),
    ...lossFields(totalOf(losses)),
    lossIsGrowing: writes.endedAt === undefined,
    achievedRtoMillis: took,
    took: formatDuration(took),
    ...outageFields(outageOf(facts, took)),
    objectsRestored: sumOf(steps, ({ phase, objects = 0 }) => (phase === 'Succeeded' ? objects : 0)),
    warnings: [
      ...unrecoveredWarnings(steps),
      ...(isPassed ? [passedFenceWarning(plan.sourceRegion)] : []),
      ...(isUnchecked ? [UNCHECKED_PRIMARY] : []),
      ...(kind === 'Restore' ? [] : (verifyStepOf(steps)?.notes ?? [])),
      ...replicatorWarnings(replicators, steps),
      ...(isDated ? [] : [aheadWarning(plan)]),
      ...warningsOf(facts),
      ...(manifest === undefined ? [] : pvcWarnings(manifest, claims, verifications)),
      ...dataNotes.slice(0, MAX_LISTED),
      ...restoreWarnings(plan, steps),
      ...differenceWarnings(steps.filter((step) => kind !== 'Restore' || step.kind === 'Restore')),
    ],
    ...(claims.length === 0 ? {} : { claims }),
    ...(replicators.length === 0 ? {} : { replicators }),
    ...notesOf(facts),
    ...(path.length === 0 ? {} : { criticalPath: path }),
    ...(network.length === 0 ? {} : { network: [...network] }),
  };
}

/** Keeps only the restored PVCs. A Restore leaves the others unchanged. */
const withRestoredPvcs = (
  manifest: PointManifest | undefined,
  verifications: ReadonlyMap<string, PvcDataState>,
): PointManifest | undefined =>
  manifest && {
    ...manifest,
    volumes: manifest.volumes?.filter(({ claim }) => verifications.has(claim)),
    volumesWithoutData: manifest.volumesWithoutData.filter((claim) => verifications.has(claim)),
  };

/** Undefined unless the application has moved and returned whole, and it is known when it stopped serving. */
function outageOf({ plan, steps, now }: ReportFacts, took: Millis): Millis | undefined {
  const isWhole = steps.every(
    ({ kind, phase }) => !['Restore', 'DNS'].includes(kind) || phase === 'Succeeded',
  );
  if (!isMove(plan) || !isWhole) return undefined;
  const servedAt = fromRfc3339(plan.lastServedAt);
  if (servedAt === undefined) return plan.sourceVerdict === 'Failed' ? undefined : took;
  return millis(Math.max(took, span(servedAt, lastOutcome(steps) ?? now)));
}

export const outageFields = (time: Millis | undefined): Pick<ExecutionReport, 'outage' | 'outageMillis'> =>
  time === undefined ? {} : { outageMillis: time, outage: formatDuration(time) };

/** The verdict outlasts the outage by `failure.recoverAfter`, and also stays while only some zones serve. */
function isSeenSinceFailure(source: RegionFacts | undefined): boolean {
  if (source?.verdict !== 'Failed') return false;
  const { hasReturned = false, since, lastServed } = source;
  return hasReturned || (since !== undefined && lastServed !== undefined && lastServed > since);
}

const aheadWarning = ({ recoveryPoint, pointCapturedAt }: ExecutionPlan): string =>
  `The data loss is unknown: the timestamp of recovery point ${recoveryPoint}, ${pointCapturedAt}, is ahead of the operator's clock. Compare the restored data with the source.`;

/** Warns about the units that were not restored or did not become ready. */
function unrecoveredWarnings(steps: readonly StepStatus[]): string[] {
  const units = steps.filter(({ kind, phase }) => kind === 'Restore' && phase !== 'Succeeded').map(subjectOf);
  if (units.length === 0) return [];
  return [
    `${counted(units.length, 'unit')} not recovered (see the steps for the cause): ${firstFew(units, MAX_LISTED)}.`,
  ];
}

/** What the checks, the volumes and the capture of a Restore have noted, latest first. */
export const restoreWarnings = (plan: ExecutionPlan, steps: readonly StepStatus[]): readonly string[] =>
  steps
    .filter(({ kind }) => kindOf(plan) === 'Restore' && kind !== 'Restore')
    .toReversed()
    .flatMap(({ notes = [] }) => notes)
    .slice(0, MAX_LISTED);

/** Warns about objects that were restored with differences. */
function differenceWarnings(steps: readonly StepStatus[]): string[] {
  const notes = steps.flatMap(({ kind, notes: own = [] }) =>
    kind === 'Verify' || kind === 'VerifyData' ? [] : own,
  );
  return firstLines(notes, MAX_DIFFERENCES, ', see the notes of the steps').map(
    (note) => `Differs from the source: ${note}`,
  );
}

const MAX_DIFFERENCES = 12;

const span = (from: Instant, to: Instant): Millis => millis(Math.max(0, Math.round(elapsed(from, to))));

function lastOutcome(steps: readonly StepStatus[]): Instant | undefined {
  const outcomes = steps.filter(({ kind }) => !['Report', 'Resume', 'Recapture'].includes(kind));
  return outcomes.flatMap(({ finishedAt }) => fromRfc3339(finishedAt) ?? []).toSorted((a, b) => b - a)[0];
}

/** Returns the time that a failover would have taken. It excludes a DR test's isolation and checks. */
function untilReady({ steps }: ReportFacts): Millis {
  const restores = steps.filter(({ kind }) => kind === 'Restore');
  const [first] = restores.flatMap(({ startedAt }) => fromRfc3339(startedAt) ?? []).toSorted((a, b) => a - b);
  const last = lastOutcome(restores);
  return first === undefined || last === undefined ? millis(0) : span(first, last);
}

const MAX_LISTED = 20;

function warningsOf({ plan, manifest, source, steps, isRehearsal }: ReportFacts): string[] {
  const { pointUnproven, damagedPoints, recoveryPoint } = plan;
  const unverified = [...(plan.storeWarnings ?? [])];
  if (pointUnproven !== undefined) unverified.push(pointUnproven);
  if (damagedPoints !== undefined)
    unverified.push(
      `${recoveryPoint} was restored because newer recovery points are damaged: ${firstFew(damagedPoints, 5)}. Check the store.`,
    );
  if (!isMove(plan)) return unverified;
  const warnings = [...(isRehearsal ? [] : fenceWarnings(plan, steps, source)), ...unverified];
  const unread = `Recovery point ${recoveryPoint} could not be read again, so the objects and volumes omitted from it are not listed here.`;
  if (manifest === undefined) return [...warnings, unread];
  const { warnings: ofPoint = [] } = manifest;
  const more = ofPoint.length - MAX_LISTED;
  warnings.push(...baselineWarnings(manifest), ...ofPoint.slice(0, MAX_LISTED));
  return more > 0 ? [...warnings, `The recovery point has ${more} more warnings.`] : warnings;
}

/** The cluster recreates the objects that were omitted for other reasons. */
const OMITTED_ON_PURPOSE = ['Completed', 'BeingDeleted', 'ExcludedByUser'];

function notesOf({ plan, manifest, notes: given = [] }: ReportFacts): Pick<ExecutionReport, 'notes'> {
  const recorded = new Set(manifest?.finishedJobs?.map(objectKey));
  const leftOut = isMove(plan) ? (manifest?.leftOut ?? []) : [];
  const omitted = OMITTED_ON_PURPOSE.flatMap((reason) => {
    const keys = leftOut
      .filter((left) => left.reason === reason && !recorded.has(left.key))
      .map(({ key }) => key);
    return keys.length === 0
      ? []
      : `${counted(keys.length, 'object')} not in the recovery point (${reason}): ${firstFew(keys, MAX_LISTED)}.`;
  });
  const notes = [...given.slice(0, MAX_LISTED), ...omitted];
  return notes.length === 0 ? {} : { notes };
}

/** Builds the report warnings about the region that a move has left. */
function fenceWarnings(
  plan: ExecutionPlan,
  steps: readonly StepStatus[],
  source: RegionFacts | undefined,
): readonly string[] {
  if (hasTrait(plan, 'stopsSourceFirst')) return [];
  const { sourceRegion, recoveryPoint } = plan;
  const close = steps.find(({ kind }) => kind === 'Close');
  const capture = steps.find(({ kind }) => kind === 'Capture');
  if (close?.phase === 'Succeeded') {
    if (capture?.phase === 'Succeeded')
      return uncertainSince(steps).map(
        () =>
          `The final capture read only the files whose size or times had changed, and can miss a write through mmap. The data loss is therefore an upper estimate, and the volumes in ${sourceRegion} are kept.`,
      );
    const why = capture?.message ?? 'this failover restores an earlier recovery point';
    return [
      `${sourceRegion} was fenced first, but no final capture was used: ${why}. Changes after ${recoveryPoint} exist only in ${sourceRegion}.`,
    ];
  }
  const agent = steps.find(({ kind }) => kind === 'SelfFence');
  if (agent?.phase === 'Succeeded')
    return [
      `${sourceRegion} fenced itself through the bucket by ${agent.finishedAt}, before this execution started the application. Changes after ${recoveryPoint} exist only in ${sourceRegion}.`,
    ];
  const tried = [
    ...(close?.startedAt
      ? [`${sourceRegion} could not be fenced first, so no final capture was taken: ${close.message}.`]
      : []),
    ...(agent?.appliedAt ? [`${sourceRegion} has not confirmed its own fence: ${agent.message}.`] : []),
  ];
  const isIncomplete = steps.some(({ phase, optional }) => phase !== 'Succeeded' && optional !== true);
  if (plan.move === undefined || isIncomplete) return [...tried, unfencedWarning(plan, source)];
  const permitted = plan.move.closable === true ? '' : ' and Antipode has the permission (bothWays=true)';
  return [
    ...tried,
    `${plan.sourceRegion} will be fenced as soon as it is reachable${permitted}, or reads its order in the bucket. Until then it may still serve clients. The DRScenario's Fenced condition and status.divergence show the overlap and the unreplicated changes.`,
  ];
}

const UNCHECKED_PRIMARY =
  'The step verify did not succeed, so a replica that lacks the last writes may have become the primary. Compare the data with the source.';

/** The risk from an unfenced source depends on its last verdict. */
function unfencedWarning(plan: ExecutionPlan, source: RegionFacts | undefined): string {
  const { sourceRegion, recoveryRegion } = plan;
  const sourceVerdict = source?.verdict ?? plan.sourceVerdict ?? 'Unknown';
  const both = `workloads may be active in ${sourceRegion} and ${recoveryRegion} at once`;
  const growing = `new writes to ${sourceRegion} are not being replicated and will be lost`;
  if (isSeenSinceFailure(source))
    return `${sourceRegion} has responded since it was marked Failed and has NOT been fenced: ${both}, and ${growing}. Stop the workloads in ${sourceRegion} now.`;
  if (sourceVerdict === 'Failed')
    return `${sourceRegion} was marked Failed and has NOT been fenced: when it returns, ${both}. Scale down the workloads in ${sourceRegion} before it serves traffic again.`;
  if (sourceVerdict === 'Healthy' || sourceVerdict === 'Degraded')
    return `${sourceRegion} was still ${sourceVerdict} and has NOT been fenced: ${both}, and ${growing}. Stop the workloads in ${sourceRegion} now.`;
  return `${sourceRegion} may still be serving traffic (${sourceVerdict}) and has NOT been fenced: ${both}. If so, ${growing}. Check ${sourceRegion} and stop the workloads there.`;
}

/** Builds the report of a planned move that was rolled back. It has one only if something needs attention. */
export function rollbackReport(facts: ReportFacts): ExecutionReport | undefined {
  const { plan, steps, startedAt, now, dataNotes = [] } = facts;
  const writes = rolledBackWrites(steps);
  const isPassed = facts.passedFences?.includes('to') === true;
  const warnings = [
    ...(isPassed ? [passedFenceWarning(plan.recoveryRegion)] : []),
    ...(writes === undefined
      ? []
      : [`${describeWrites(writes, plan.sourceRegion, plan.recoveryRegion)}: ${whereWritesAre(facts)}`]),
    // The restart of the source came last, and matters most.
    ...dataNotes.toReversed(),
  ];
  if (warnings.length === 0) return undefined;
  const stoppedAt = fromRfc3339(steps.find(({ kind }) => kind === 'Close')?.startedAt) ?? startedAt;
  const took = span(stoppedAt, now);
  return {
    ...lossFields(writes === undefined && !isPassed && facts.mayLackWrites !== true ? NOTHING : UNKNOWN),
    lossIsGrowing: writes !== undefined && writes.until === undefined,
    achievedRtoMillis: took,
    took: formatDuration(took),
    objectsRestored: 0,
    warnings,
  };
}

function whereWritesAre({ plan: { move }, manifest, steps }: ReportFacts): string {
  const pvcs = (manifest?.objects ?? [])
    .flatMap(({ key }) => parseRefKey(key) ?? [])
    .filter(({ kind }) => kind === 'PersistentVolumeClaim')
    .map(({ namespace, name }) => `${namespace}/${name}`);
  const place =
    pvcs.length === 0 ? `any in namespace ${firstFew(move?.to.namespaces ?? [], 5)}` : firstFew(pvcs, 5);
  const promoted = steps.filter((step) => step.kind === 'Promote' && step.startedAt !== undefined);
  const replicas =
    promoted.length === 0
      ? ''
      : ` Reverting replicator ${firstFew(promoted.map(subjectOf), 3)} may discard the writes that it accepted.`;
  return `${place}. Their volumes stay until you release them (kubectl get pv -l antipode.dev/kept-for). To read one, delete its PVC, remove its spec.claimRef and bind it in another namespace.${replicas}`;
}
