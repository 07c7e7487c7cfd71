/**
 * Predicts the effect of a failover or planned move for its confirmation, with the operator's admission rules. They see
 * less than the operator, so they skip the rules for which they lack evidence: a client may miss a refusal, but must
 * never invent one. Pure.
 */

import type { DRExecutionSpec } from '../../../api/v1alpha1/dr-execution.ts';
import { counted, firstFew, firstLines } from '../../base/first-few.ts';
import { formatBytes } from '../../base/progress.ts';
import { formatDuration, type Millis, millis, seconds } from '../../base/time.ts';
import { manualStepWarnings } from '../../data/startup/manual-steps.ts';
import { summarizePvcData } from '../../data/volumes/data-at-risk.ts';
import { unreviewedLiveCopies } from '../../data/volumes/unprotected.ts';
import {
  type AdmissionFacts,
  regionFactsOf,
  scenarioFactsOf,
} from '../../executions/admission/admission-facts.ts';
import type { Evidence } from '../../executions/admission/admission-rules.ts';
import { pointFor, violationsOf } from '../../executions/admission/admit.ts';
import { type Downtime, predictDowntime } from '../../executions/admission/move-obstacle.ts';
import type { Violation } from '../../executions/admission/violation.ts';
import { agentAnswers } from '../../executions/health/region-facts.ts';
import { copiesIn, missingVolumes } from '../../executions/protection/copies.ts';
import { describeLossFully, type Loss, lossOf } from '../../executions/protection/loss.ts';
import { isOutageGap } from '../../executions/protection/verdict.ts';
import { UNSWITCHED_HOSTS } from '../../graph/dns/unswitched-hosts.ts';
import { blocks } from '../../records/journal/plan-kind.ts';
import {
  activeRegionOf,
  directionOf,
  isMoved,
  orientedSpecOf,
  type ScenarioFacts,
  specOf,
} from '../../records/scenario/facts.ts';
import { dependencyWarnings } from '../../records/scenario/order.ts';
import { type Risk, risksOf } from './assess.ts';
import { conditionOf } from './assessment.ts';
import { lossWith } from './figures.ts';
import { describeReturn, isDown } from './outage.ts';

export type Request = Pick<
  DRExecutionSpec,
  'kind' | 'from' | 'skipPreflight' | 'acceptEmpty' | 'leaveOut'
> & {
  readonly recoveryPoint?: string;
};

export function visibleFacts(
  { scenario, active, recovery, running, failed, now }: ScenarioFacts,
  request: Request,
): AdmissionFacts {
  const status = {
    ...scenario.status,
    acceptedSpec: specOf(scenario),
    activeRegion: activeRegionOf(scenario),
  };
  const executions = [running, failed].filter((execution) => execution !== undefined);
  const known = scenarioFactsOf({ uid: scenario.uid, status }, executions, request);
  const region = (name: string | undefined) =>
    regionFactsOf([active, recovery].find((each) => each?.name === name)?.status ?? {}, undefined);
  return {
    spec: { scenario: scenario.name, recoveryPoint: 'latest', reason: '', ...request },
    namespace: scenario.namespace,
    automatic: false,
    scenario: known,
    running: executions.filter(blocks(request.kind)).map(({ name }) => name),
    source: region(known.acceptedSpec?.source.region),
    recovery: region(known.acceptedSpec?.recovery.region),
    now,
  };
}

/** @returns why the operator would refuse the request; undefined if it may admit it, now or after waiting */
export function expectedRefusal(facts: ScenarioFacts, request: Request): Violation | undefined {
  const missing: Evidence[] = ['store'];
  if (facts.active === undefined) missing.push('health');
  if (mayBeUnfinished(facts)) missing.push('history');
  const [first] = violationsOf(visibleFacts(facts, request), missing);
  return first?.isTemporary === true ? undefined : first;
}

/** Whether the status leaves room for a failover that can be repeated. Only the executions would show it. */
function mayBeUnfinished({ scenario }: ScenarioFacts): boolean {
  const { placement, attemptedPlacement } = scenario.status;
  if (attemptedPlacement !== undefined) return true;
  if (placement === undefined) return isMoved(scenario);
  const { state, execution, departure } = placement;
  return state !== 'Whole' || execution === undefined || (departure?.leaveOut ?? []).length > 0;
}

/**
 * The risks and manual steps for the preview of an operation. Every point expires during an outage, and the preview
 * has the data loss and the state of the source.
 * @param shown the kinds that the preview reports in another way
 */
export const gapWarnings = (facts: ScenarioFacts, ...shown: readonly Risk['kind'][]): readonly string[] => [
  ...risksOf(facts)
    .filter((gap) => !isOutageGap(gap) && !shown.includes(gap.kind))
    .filter(({ kind }) => !(kind === 'Expired' && isDown(facts.active, facts.now)))
    .filter(({ kind }) => !(kind === 'RestoreNotVerified' && isDown(facts.recovery, facts.now)))
    // A region that is back stays marked Failed for a while, which does not stop a move that the user requests.
    .filter(({ kind }) => !(kind === 'RecoveryRegionLost' && describeReturn(facts.recovery, facts.now)))
    .map(({ message }) => message),
  ...manualStepWarnings(facts.scenario),
];

/** For a failover, since a planned move stops the Pods first. It names no PVC, so that a region says it once. */
export function liveCopyWarnings({ scenario }: ScenarioFacts): readonly string[] {
  const pvcs = unreviewedLiveCopies(scenario.status.volumes ?? [], orientedSpecOf(scenario));
  if (pvcs.length === 0) return [];
  return [
    "PVCs are copied while in use (consistency None in the scenario's status.volumes), so a store such as Kafka or Elasticsearch may not open its data. Use snapshots or a held hook or, for plain files, name the namespace in mover.allowLiveCopy",
  ];
}

/** What a move back replaces in the region that a failover has left. */
export function unreplicatedWarnings({ status }: ScenarioFacts['scenario']): readonly string[] {
  const { divergence, placement } = status;
  // After a planned move, the status still has the changes from an earlier failover.
  if (divergence === undefined || placement?.departure?.lossless === true) return [];
  const { region, objects, changes, claims, file } = divergence;
  if (region !== placement?.left?.region) return [];
  const ofObjects = `${region} has unreplicated changes to ${counted(objects, 'object')}, which are replaced and stay only in ${file}: ${firstFew(changes, 5, '; ')}`;
  const ofPvcs = `${region} may have unreplicated data in ${firstFew(claims, 5)}, which is not merged and stays only on retained volumes`;
  return [objects > 0 ? ofObjects : [], claims.length > 0 ? ofPvcs : []].flat();
}

export interface FailoverPreview {
  readonly from: string;
  readonly to: string;
  /** The recovery point that would be restored. Absent if none is eligible. */
  readonly point?: string;
  /** Why no recovery point is eligible, and what to do. */
  readonly noPoint?: string;
  /** Absent without a recovery point. */
  readonly loss?: Loss;
  /**
   * The state of the source region. `Serves`: new writes are lost too, and two instances would run. `Lost`: it is
   * marked Failed. `Unknown`: it may still serve. `Left`: the application already runs in the recovery region.
   */
  readonly source: 'Serves' | 'Lost' | 'Unknown' | 'Left';
  /** Set unless Antipode is known to lack the permission to fence the source region. The fence then waits for it. */
  readonly closes?: true;
  /** Set if the source's fence agent answers through the bucket. */
  readonly selfFences?: true;
}

/** A failover tries to fence a source whose permissions were never read. */
export const isFenceDenied = ({ status }: ScenarioFacts['scenario'], source: string): boolean =>
  status.gates?.find(({ region }) => region === source)?.closable === false;

/** Completes a sentence about a source whose API server does not answer. */
export const describeSelfFencing = (selfFences: boolean | undefined): string =>
  selfFences === true
    ? 'it fences itself: it answers through the bucket, and the failover waits up to a minute for that'
    : 'it is fenced as soon as it is reachable, or reads its order in the bucket';

/** @param recoveryPoint the name of a recovery point, or `latest` */
export function previewFailover(facts: ScenarioFacts, recoveryPoint: string): FailoverPreview {
  const { scenario } = facts;
  const { from, to } = directionOf(scenario);
  const request = { kind: 'Failover', from, recoveryPoint } as const;
  const choice = pointFor(visibleFacts(facts, request));
  const closes = !isFenceDenied(scenario, from);
  const selfFences = closes && agentAnswers(facts.active?.status);
  const common = {
    from,
    to,
    source: sourceOf(facts),
    ...(closes && { closes }),
    ...(selfFences && { selfFences }),
  };
  if (choice.kind === 'none') return { ...common, noPoint: choice.message };
  const refusal = expectedRefusal(facts, request);
  if (refusal?.rule === 'MuchVanished') return { ...common, noPoint: refusal.message };
  const point = scenario.status.recoveryPoints?.find(({ name }) => name === choice.point.name);
  return { ...common, point: choice.point.name, loss: lossWith(copiesIn(point, scenario), facts) };
}

/** What may keep the application from returning whole, apart from the data loss of the preview. */
export function failoverWarnings(facts: ScenarioFacts, { point }: FailoverPreview): readonly string[] {
  if (point === undefined) return [];
  const { recoveryPoint, recoveryPoints } = facts.scenario.status;
  const feasible = conditionOf(facts, 'Feasible');
  const preflight = feasible?.status === 'False' ? [feasible.message] : [];
  const common = [...unreplicatedWarnings(facts.scenario), ...liveCopyWarnings(facts), ...preflight];
  if (point === recoveryPoint?.name)
    return [...gapWarnings(facts, 'VolumeDataNotCopied', 'PreflightFailed'), ...common];
  const { unmetNeeds, damage } = recoveryPoints?.find(({ name }) => name === point) ?? {};
  return [unmetNeeds ?? [], damage ?? [], gapWarnings(facts, ...OF_NEWEST_POINT), common].flat();
}

/** What would be missing or different in the recovery region, as the last preflight check found it. */
export const failoverNotes = ({ scenario }: ScenarioFacts): readonly string[] =>
  firstLines(
    (scenario.status.feasibility?.notes ?? []).map(({ object, message }) => `${object}: ${message}`),
    MAX_NOTES,
    ', see status.feasibility.notes',
  );

const MAX_NOTES = 10;

/** The one kind of note that a preview of many scenarios has room for. */
export const unswitchedHostsOf = ({ status }: ScenarioFacts['scenario']): readonly string[] =>
  (status.feasibility?.notes ?? []).flatMap(({ object, message }) =>
    object === UNSWITCHED_HOSTS ? message : [],
  );

export const OF_NEWEST_POINT = [
  'PreflightFailed',
  'UnmetNeeds',
  'DeletionUnconfirmed',
  'PointIncomplete',
  'VolumeDataNotCopied',
  'DataNotCopied',
  'VolumeDataDamaged',
  'VolumeDataStale',
] as const;

function sourceOf({ active, scenario, now }: ScenarioFacts): FailoverPreview['source'] {
  if (activeRegionOf(scenario) === directionOf(scenario).to) return 'Left';
  const verdict = active?.status.verdict;
  if (verdict === 'Failed') return isDown(active, now) ? 'Lost' : 'Serves';
  return verdict === 'Healthy' || verdict === 'Degraded' ? 'Serves' : 'Unknown';
}

export type PlannedKind = 'Switchover' | 'Failback';

export interface MovePreview {
  /** The kind of move that leaves the active region. */
  readonly kind: PlannedKind;
  readonly from: string;
  readonly to: string;
  /** Why the operator would refuse the move. Undefined if no reason is known. */
  readonly blocker: string | undefined;
  /** The consequences, one sentence each. */
  readonly consequences: readonly string[];
}

/** Predicts the effect of a planned move, for its confirmation. The operator makes the final admission decision. */
export function previewMove(
  facts: ScenarioFacts,
  { skipPreflight, acceptEmpty }: Pick<Request, 'skipPreflight' | 'acceptEmpty'> = {},
): MovePreview {
  const { status } = facts.scenario;
  const spec = specOf(facts.scenario);
  const from = activeRegionOf(facts.scenario);
  const isInPrimary = from === spec.source.region;
  const to = (isInPrimary ? spec.recovery : spec.source).region;
  // The final capture copies every PVC that can be copied, also one whose last copy is old or damaged.
  const { atRisk } = summarizePvcData(status, orientedSpecOf(facts.scenario));
  const missing = missingVolumes(atRisk, status.uncopiedData);
  const loss = lossOf({ asOf: [], missing }, { endedAt: undefined, now: facts.now });
  const consequences = [
    describeDowntime(predictDowntime(status, spec)),
    `${from} is fenced and a final capture is taken; then the application starts in ${to} and DNS is switched`,
    `data loss: ${describeLossFully(loss)}`,
    ...(status.placement?.left?.region === to
      ? [`the application's leftover objects in ${to} are replaced`]
      : []),
    ...unreplicatedWarnings(facts.scenario),
    `if a step fails before DNS is switched, the application is rolled back to ${from}, without any writes that ${to} has accepted`,
    ...gapWarnings(facts, 'VolumeDataNotCopied'),
    ...failoverNotes(facts).map((note) => `note: ${note}`),
    ...dependencyWarnings(facts.scenario),
  ];
  const kind = isInPrimary ? 'Switchover' : 'Failback';
  const refusal = expectedRefusal(facts, { kind, from, skipPreflight, acceptEmpty });
  return { kind, from, to, blocker: refusal?.summary ?? refusal?.message, consequences };
}

const wholeSeconds = (time: Millis): Millis => seconds(Math.max(1, Math.round(time / 1000)));

function describeDowntime(downtime: Downtime | undefined): string {
  if (downtime === undefined)
    return 'the downtime cannot be predicted before the first capture and preflight check';
  const { bytesRead, bytesDownloaded } = downtime;
  const [capture, restore] = [wholeSeconds(downtime.capture), wholeSeconds(downtime.restore)];
  const reads = bytesRead === 0 ? '' : ` (reads ${formatBytes(bytesRead)})`;
  const downloads = bytesDownloaded === 0 ? '' : ` (downloads ${formatBytes(bytesDownloaded)})`;
  return `the predicted downtime is about ${formatDuration(millis(capture + restore))}: ${formatDuration(capture)} for the final capture${reads} and ${formatDuration(restore)} for the restore${downloads}`;
}
