/** Predicts whether an application returns from a recovery point, and on what evidence. Pure. */

import type { FindingReason } from '../../../api/v1alpha1/dr-scenario-feasibility.ts';
import type { PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import { counted } from '../../base/first-few.ts';
import { manualStepWarnings } from '../../data/startup/manual-steps.ts';
import { transformsChecksumOf } from '../../data/transforms/checksum.ts';
import { pointFor } from '../../executions/admission/admit.ts';
import { copiesIn } from '../../executions/protection/copies.ts';
import { activeRegionOf, orientedSpecOf, type ScenarioFacts, specOf } from '../../records/scenario/facts.ts';
import { describeFinding, failsRecovery } from '../../records/scenario/feasibility-finding.ts';
import { gapsOf, risksOf } from './assess.ts';
import { conditionOf, hasReason } from './assessment.ts';
import { isDown } from './outage.ts';
import { expectedRefusal, type Request, visibleFacts } from './previews.ts';
import { MAX_DR_TEST_AGE } from './protection-rules.ts';

/** From the best to the worst, with the words that users see. */
export const OUTCOMES = {
  Tested: 'tested',
  Expected: 'expected',
  Uncertain: 'uncertain',
  NeedsAction: 'needs a person',
  WillNotReturn: 'will not return',
} as const;

export interface Prediction {
  readonly outcome: keyof typeof OUTCOMES;
  /** The evidence, or what keeps the outcome from being better. */
  readonly basis: string;
}

export const describePrediction = ({ outcome, basis }: Prediction): string =>
  `${OUTCOMES[outcome]} (${basis})`;

/** @returns the point that the operator would choose, or why there is none */
export function plannedPoint(facts: ScenarioFacts, request: Request): PointStatus | string {
  const { recoveryPoint, recoveryPoints } = facts.scenario.status;
  const none = 'it has no verified recovery point';
  if ((request.recoveryPoint ?? 'latest') === 'latest') return recoveryPoint ?? none;
  const choice = pointFor(visibleFacts(facts, request));
  if (choice.kind === 'none') return choice.message;
  return recoveryPoints?.find(({ name }) => name === choice.point.name) ?? none;
}

/** These matter only while the source region is down. */
const OUTAGE_FINDINGS: readonly FindingReason[] = ['StoreInSourceRegion', 'DependsOnSourceRegion'];

/** A test leaves out the objects that need a controller. */
const affects = (kind: Request['kind'], reason: FindingReason): boolean =>
  OUTAGE_FINDINGS.includes(reason) ? kind === 'Failover' : kind !== 'Test' || reason !== 'ControllerMissing';

const fails = (basis: string): Prediction => ({ outcome: 'WillNotReturn', basis });

/** The operator decides on its own checks. In a group, other scenarios may bring the controllers that it needs. */
export function predict(
  facts: ScenarioFacts,
  { isInGroup = false, ...wanted }: Request & { readonly isInGroup?: boolean },
): Prediction {
  const { scenario, recovery, now } = facts;
  const { feasibility, recoveryPoint: newest } = scenario.status;
  const request = { ...wanted, from: activeRegionOf(scenario) };
  if (isDown(recovery, now)) return fails(`its recovery region ${recovery?.name} is down`);
  const point = plannedPoint(facts, request);
  if (typeof point === 'string') return fails(point);
  const refusal = facts.running === undefined ? expectedRefusal(facts, request) : undefined;
  if (refusal !== undefined) return fails(refusal.message);
  if (point.unmetNeeds !== undefined && request.skipPreflight !== true) return fails(point.unmetNeeds);
  const findings = feasibility?.findings.filter(
    (one) => failsRecovery(one) && affects(request.kind, one.reason),
  );
  const finding = findings?.find(({ mayStart }) => mayStart !== true);
  // Going back in time may be the way around the object that the finding is about.
  if (finding !== undefined && (hasSameObjects(point, newest) || finding.reason === 'StoreInSourceRegion'))
    return fails(describeFinding(finding));
  const { dns } = specOf(scenario);
  const awaitsCutover = request.kind !== 'Test' && dns.moment === 'OnRequest' && dns.records.length > 0;
  const steps = [
    ...manualStepWarnings(scenario),
    ...(awaitsCutover ? ['DNS is switched only when you run kubectl dr switch-dns'] : []),
  ];
  if (steps.length > 0) return { outcome: 'NeedsAction', basis: steps.join('; ') };
  const [need] = isInGroup ? [] : (scenario.status.platform?.needs ?? []);
  const doubt =
    finding === undefined
      ? (point.unmetNeeds ??
        (findings?.[0] && describeFinding(findings[0])) ??
        (need && `the recovery region lacked ${need.what} at the last check`) ??
        whyStoreIsNeeded(facts, point) ??
        whyUnchecked(facts) ??
        whyAtRisk(facts, request))
      : `only the newest point was checked, and it would fail: ${describeFinding(finding)}`;
  return doubt === undefined ? testEvidence(facts, point) : { outcome: 'Uncertain', basis: doubt };
}

const hasSameObjects = (
  point: PointStatus,
  other: Pick<PointStatus, 'name' | 'objectsDigest'> | undefined,
): boolean =>
  point.objectsDigest === undefined
    ? point.name === other?.name
    : point.objectsDigest === other?.objectsDigest;

/** Only the newest point is known to have a regional copy. */
function whyStoreIsNeeded(facts: ScenarioFacts, { name }: PointStatus): string | undefined {
  const isCopied =
    name === facts.scenario.status.recoveryPoint?.name &&
    conditionOf(facts, 'RegionalCopyReady')?.status === 'True';
  return isCopied ? undefined : gapsOf(facts).find(({ kind }) => kind === 'StoreUnreachable')?.message;
}

/** A DR test switches no DNS record. */
const whyAtRisk = (facts: ScenarioFacts, request: Request): string | undefined =>
  risksOf(facts).find(
    ({ kind }) => kind === 'HealthCheckFailed' || (kind === 'DNSNotReady' && request.kind !== 'Test'),
  )?.message;

function whyUnchecked(facts: ScenarioFacts): string | undefined {
  const feasible = conditionOf(facts, 'Feasible');
  // A missed RPO or RTO makes it False, whether or not the dry run has run.
  const hasRun = feasible?.status === 'False' && facts.scenario.status.feasibility?.accepted !== undefined;
  if (feasible?.status === 'True' || hasRun) return undefined;
  return feasible?.message ?? 'the preflight checks have not run yet';
}

function testEvidence(facts: ScenarioFacts, point: PointStatus): Prediction {
  const { proven } = facts.scenario.status;
  const condition = conditionOf(facts, 'Proven');
  if (hasReason(condition, 'ProofFailed'))
    return { outcome: 'Uncertain', basis: `its last DR test failed: ${condition?.message}` };
  if (facts.now - Date.parse(proven?.at ?? '') > MAX_DR_TEST_AGE)
    return { outcome: 'Expected', basis: 'its DR test is overdue' };
  const gap =
    condition?.status === 'True' ? whyNotCovered(facts, point) : (condition?.message ?? NEVER_TESTED);
  return gap === undefined
    ? { outcome: 'Tested', basis: `the same objects passed a DR test at ${proven?.at}` }
    : { outcome: 'Expected', basis: gap };
}

const NEVER_TESTED = 'no DR test has passed yet';

/** @returns undefined if the last passed test had all objects of the point, transformed in the same way */
function whyNotCovered({ scenario }: ScenarioFacts, point: PointStatus): string | undefined {
  const { proven } = scenario.status;
  if (proven === undefined) return NEVER_TESTED;
  const { objectsDigest, omitted, recoveryPoint: name } = proven;
  if (objectsDigest === undefined) return 'its last DR test did not record what it left out';
  if (!hasSameObjects(point, { name, objectsDigest }))
    return 'its objects differ from those of its last DR test';
  if (proven.transformsChecksum !== transformsChecksumOf(orientedSpecOf(scenario)))
    return 'its transforms have changed since its last DR test';
  return omitted && `its DR test passed, but left out ${omitted}`;
}

/** `Incomplete`: a PVC starts empty or has a damaged copy. `Doubtful`: a copy is stale, inconsistent or unchecked. */
export type DataPrediction = 'None' | 'Complete' | 'Doubtful' | 'Incomplete';

export function predictData(
  facts: ScenarioFacts,
  point: PointStatus,
  hasLiveCopies: boolean,
): DataPrediction {
  const { recoveryPoint: newest, replicators = [] } = facts.scenario.status;
  const gaps = gapsOf(facts);
  const isNewest = point.name === newest?.name;
  const has = (...kinds: readonly (typeof gaps)[number]['kind'][]): boolean =>
    gaps.some(({ kind }) => kinds.includes(kind));
  if (copiesIn(point, facts.scenario).missing !== undefined) return 'Incomplete';
  if ((point.claimsWithData ?? 0) + replicators.length === 0 && !(isNewest && has('PointIncomplete')))
    return 'None';
  const isDoubtful = isNewest
    ? has('PointIncomplete', 'DeletionUnconfirmed') || gaps.some(({ pvcs }) => pvcs !== undefined)
    : has('DatabaseNotFlushed', 'DatabaseNotPrepared', 'LiveCopyNotAllowed');
  return isDoubtful || hasLiveCopies ? 'Doubtful' : 'Complete';
}

/** For an earlier point, whose PVCs the status does not name. */
export const emptyPvcWarnings = ({ claims = 0, claimsWithData = claims }: PointStatus): readonly string[] =>
  claims > claimsWithData
    ? [`its recovery point lacks the data of ${counted(claims - claimsWithData, 'PVC')}`]
    : [];
