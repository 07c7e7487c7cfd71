/**
 * What an execution achieved, in the terms the user asked for: how much was
 * lost (RPO), how long it took (RTO), and what it did *not* do. Whatever could
 * not be prevented or copied is said here plainly rather than left to be found.
 */
import type { DRExecutionStatus, StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import type { NetworkFigure } from '../../api/v1alpha1/dr-execution-report.ts';
import type { ClaimState, VolumesSpec } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import { counted } from '../counted.ts';
import { firstFew } from '../first-few.ts';
import { isDataRequested } from '../protection/data-at-risk.ts';
import type { PointManifest } from '../protection/point.ts';
import { currentAsOf, isAhead } from '../protection/point-age.ts';
import { asBeforeWarnings } from '../readiness-baseline/reported.ts';
import { elapsed, formatDuration, fromRfc3339, type Instant, type Millis, millis } from '../time.ts';
import { claimStates } from '../volumes/claim-states.ts';
import { claimWarnings, emptyClaims } from '../volumes/claim-warnings.ts';
import type { Evidence } from '../volumes/evidence.ts';
import type { RegionFacts } from './admit.ts';
import { criticalPath, describePath } from './critical-path.ts';
import { fenceWarnings } from './fence-warnings.ts';
import { type ExecutionPlan, isMove, isPutBack } from './plan-kind.ts';
import { describeServing, servingOf } from './serving.ts';
import { subjectOf } from './step-kinds.ts';

export type ExecutionReport = NonNullable<DRExecutionStatus['report']>;

const NOTHING = 'nothing';

export interface ReportFacts {
  readonly plan: ExecutionPlan;
  /** Undefined when the point could not be read again. */
  readonly manifest: PointManifest | undefined;
  readonly steps: readonly StepStatus[];
  readonly startedAt: Instant;
  readonly now: Instant;
  /** What was seen of the data of claims, by refKey. */
  readonly claims?: ReadonlyMap<string, Evidence>;
  /** What else people should know of what was restored, one sentence each. */
  readonly dataNotes?: readonly string[];
  /** As the source is seen at the end. Default: as it was when the plan was made. */
  readonly source?: RegionFacts | undefined;
  /** How the scenario has data copied; what it excludes on purpose is not counted as lost. */
  readonly volumes?: VolumesSpec | undefined;
  readonly network?: readonly NetworkFigure[];
}

/**
 * The loss is counted from the instant as of which the point was what the source had to the end of the source
 * (see lossOf); the time taken from the verdict (else the start) to the last unit
 * ready and the last name answering. Neither is ever negative: the moments may
 * come from two machines. The loss is not known when the point is dated well after the start.
 */
export function reportOf(facts: ReportFacts): ExecutionReport {
  const { plan, steps, startedAt, now, dataNotes = [], claims: seen = new Map() } = facts;
  const manifest = isPutBack(plan) ? withClaims(facts.manifest, seen) : facts.manifest;
  const serving = isMove(plan) ? servingOf(steps) : undefined;
  const verdictAt = plan.verdictAt === undefined ? undefined : fromRfc3339(plan.verdictAt);
  const begunAt = verdictAt ?? startedAt;
  const { until, isGrowing } = lossOf(facts, begunAt);
  const point = { capturedAt: plan.pointCapturedAt, confirmedAt: plan.pointConfirmedAt };
  const current = currentAsOf(point) ?? until;
  // Its last copy was made when nothing wrote any more.
  const isLossless = plan.move?.planned === true;
  const loss = isLossless ? millis(0) : span(current, until);
  const isKnown = isLossless || !isAhead(elapsed(current, startedAt));
  const took = plan.drill === undefined ? span(begunAt, lastOutcome(steps) ?? now) : untilReady(steps);
  const claims = claimStates(
    manifest ?? {},
    seen,
    isLossless ? () => NOTHING : lostSince({ startedAt, until, isGrowing }),
  );
  const emptyVolumes = isPutBack(plan) ? 0 : lostClaims(facts, claims).length;
  const lost = emptyVolumes === 0 ? [] : [counted(emptyVolumes, 'claim')];
  return {
    ...(serving === undefined ? {} : { serving: `${describeServing(serving, plan.recoveryRegion)}.` }),
    ...(isKnown ? { achievedRpoMillis: loss } : {}),
    achievedRtoMillis: took,
    lossIsGrowing: isGrowing,
    emptyVolumes,
    lost:
      [...(isLossless ? [] : [isKnown ? describeLoss(loss, isGrowing) : 'an unknown time']), ...lost].join(
        ', ',
      ) || NOTHING,
    took: formatDuration(took),
    objectsRestored: steps.reduce(
      (sum, step) => sum + (step.phase === 'Succeeded' ? (step.objects ?? 0) : 0),
      0,
    ),
    warnings: [
      ...missing(steps),
      ...(isKnown ? [] : [aheadWarning(plan)]),
      ...warningsOf(facts),
      ...(manifest === undefined ? [] : claimWarnings(manifest, claims, seen)),
      ...dataNotes.slice(0, NAMED),
      ...changed(steps),
    ],
    ...(claims.length === 0 ? {} : { claims }),
    ...measured(facts),
  };
}

function measured({ plan, steps, network = [] }: ReportFacts): Partial<ExecutionReport> {
  // The isolation of a test is no part of what a failover would have taken.
  const timed = plan.drill === undefined ? steps : steps.filter(({ kind }) => kind !== 'Prepare');
  const path = describePath(criticalPath(timed));
  return {
    ...(path.length === 0 ? {} : { criticalPath: path }),
    ...(network.length === 0 ? {} : { network: [...network] }),
  };
}

/** Where the application runs, the other claims are as they were. */
const withClaims = (
  manifest: PointManifest | undefined,
  seen: ReadonlyMap<string, Evidence>,
): PointManifest | undefined =>
  manifest && {
    ...manifest,
    volumes: manifest.volumes?.filter(({ claim }) => seen.has(claim)),
    volumesWithoutData: manifest.volumesWithoutData.filter((claim) => seen.has(claim)),
  };

interface Loss {
  readonly until: Instant;
  readonly isGrowing: boolean;
}

/**
 * What the source took until it was closed, or was last seen to serve, is lost.
 * Only a region that is judged Failed is known to take nothing any more.
 */
function lossOf({ plan, source, now }: ReportFacts, begunAt: Instant): Loss {
  const planned = plan.lostAt === undefined ? undefined : fromRfc3339(plan.lostAt);
  // What has changed since in the objects that are put back.
  if (!isMove(plan) || plan.move?.planned === true) return { until: begunAt, isGrowing: false };
  const { verdict = plan.sourceVerdict, failingSince = planned, lastServed } = source ?? {};
  if (verdict === 'Failed') {
    const known = [failingSince, lastServed].filter((moment) => moment !== undefined);
    return { until: known.toSorted((a, b) => a - b).at(-1) ?? begunAt, isGrowing: false };
  }
  const isSeen = verdict === 'Healthy' || verdict === 'Degraded';
  return { until: isSeen ? now : (lastServed ?? begunAt), isGrowing: true };
}

/** Data of a claim has an instant of its own, in RFC 3339. */
const lostSince =
  ({ startedAt, until, isGrowing }: Loss & Pick<ReportFacts, 'startedAt'>) =>
  (time: string): string | undefined => {
    const from = fromRfc3339(time);
    const isDated = from !== undefined && !isAhead(elapsed(from, startedAt));
    return isDated ? describeLoss(span(from, until), isGrowing) : undefined;
  };

function describeLoss(loss: Millis, isGrowing: boolean): string {
  if (!isGrowing) return formatDuration(loss);
  return loss === 0 ? 'a growing time' : `over ${formatDuration(loss)}, growing`;
}

/** The PVCs that were restored empty although their data was to be replicated. */
function lostClaims({ manifest, volumes }: ReportFacts, states: readonly ClaimState[]): readonly string[] {
  if (manifest === undefined) return [];
  const onPurpose = new Set(
    manifest.volumes?.flatMap((volume) => (volume.onPurpose === true ? [volume.claim] : [])),
  );
  const isLost = (claim: string): boolean =>
    !onPurpose.has(claim) && (volumes === undefined || isDataRequested(claim, volumes));
  const lost = emptyClaims(manifest, states).filter(isLost);
  return lost;
}

const aheadWarning = ({ recoveryPoint, pointCapturedAt }: ExecutionPlan): string =>
  `How much was lost is NOT known: the instant of recovery point ${recoveryPoint}, ${pointCapturedAt}, is ahead of the clock by which it was restored. Compare what was restored with what the source had.`;

/** Of a run that failed, the units that are not there or not ready. */
function missing(steps: readonly StepStatus[]): string[] {
  const units = steps.filter(({ kind, phase }) => kind === 'Restore' && phase !== 'Succeeded').map(subjectOf);
  if (units.length === 0) return [];
  return [
    `${counted(units.length, 'unit')} NOT recovered, see the steps for why: ${firstFew(units, NAMED)}.`,
  ];
}

/** What is there and not as it was. */
function changed(steps: readonly StepStatus[]): string[] {
  const notes = steps.flatMap((step) => step.notes ?? []);
  if (notes.length === 0) return [];
  return [
    `Not everything could be kept as it was, see the notes of the steps: ${notes.slice(0, 3).join('; ')}`,
  ];
}

const span = (from: Instant, to: Instant): Millis => millis(Math.max(0, Math.round(elapsed(from, to))));

function lastOutcome(steps: readonly StepStatus[]): Instant | undefined {
  const moments = steps
    .filter((step) => step.kind !== 'Report' && step.finishedAt !== undefined)
    .map((step) => fromRfc3339(step.finishedAt ?? ''))
    .filter((moment) => moment !== undefined);
  return moments.toSorted((a, b) => a - b).at(-1);
}

/** Of a test, what a failover would have taken: neither its isolation nor its checks count. */
function untilReady(steps: readonly StepStatus[]): Millis {
  const restores = steps.filter(({ kind }) => kind === 'Restore');
  const begun = restores
    .map(({ startedAt }) => fromRfc3339(startedAt ?? ''))
    .filter((at) => at !== undefined);
  const first = begun.toSorted((a, b) => a - b)[0];
  const last = lastOutcome(restores);
  return first === undefined || last === undefined ? millis(0) : span(first, last);
}

/** Reasons for which an object was left out that its owner may not expect; the others are recreated by the cluster. */
const UNEXPECTED = new Set(['Completed', 'BeingDeleted', 'ExcludedByUser']);
const NAMED = 20;

function warningsOf({ plan, manifest, source, steps }: ReportFacts): string[] {
  const { pointUnproven } = plan;
  const unproven = pointUnproven === undefined ? [] : [pointUnproven];
  if (!isMove(plan)) return unproven;
  const warnings = [...fenceWarnings(plan, steps, source?.verdict ?? plan.sourceVerdict), ...unproven];
  if (manifest === undefined) {
    const message = `Recovery point ${plan.recoveryPoint} could not be read again, so what it did not hold is not listed here.`;
    return [...warnings, message];
  }
  warnings.push(...asBeforeWarnings(manifest));
  const told = manifest.warnings ?? [];
  warnings.push(...told.slice(0, NAMED));
  if (told.length > NAMED) warnings.push(`The recovery point has ${told.length - NAMED} more warnings.`);
  for (const reason of UNEXPECTED) {
    const keys = manifest.leftOut.filter((left) => left.reason === reason).map((left) => left.key);
    if (keys.length > 0) {
      warnings.push(
        `${counted(keys.length, 'object')} not in the recovery point (${reason}): ${firstFew(keys, NAMED)}.`,
      );
    }
  }
  return warnings;
}
