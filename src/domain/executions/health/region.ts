/**
 * Evaluates a region from a single observation of its zones, region-level probes and API server. hysteresis.ts decides
 * how long a result must persist.
 *
 * Four rules prevent a working region from being marked Failed:
 * - An unreachable API server gives `Unreachable`. Only the user's probes can turn that into `Failed`.
 * - Probes that fail while the API server responds and the nodes are ready indicate an application outage or a
 *   misconfigured probe, unless `probesSuffice` is set.
 * - A passing region-level probe means that traffic is being served, whatever the state of the zones.
 * - A region whose zones were never discovered is never Failed, because a typo in a new RegionHealth or a kubeconfig
 *   for the wrong cluster looks like an outage. With the wrong kubeconfig the region is not Healthy either, because a
 *   failover to it would restore into the wrong cluster.
 */
import type { Verdict } from '../../../api/v1alpha1/region-health.ts';
import { millis } from '../../base/time.ts';
import { distinctCauses } from './causes.ts';
import {
  type RegionEvidence,
  type RegionRules,
  type RegionView,
  talliesOf,
  type ZoneThreshold,
} from './evidence.ts';
import { describeNeverPassed, explainRegion, NEVER_DISCOVERED } from './explain.ts';
import type { Observed, Suspicion } from './hysteresis.ts';
import { allFail, CONFIRM_FAILURES, type ProbeHistory, type ProbeTally, tally } from './probe-history.ts';
import { exceededLimits, hasLostNodes, type ZoneVerdict, zoneVerdict } from './zone.ts';

export interface RawVerdict extends RegionView, Observed {
  /** The reason for the verdict, as a sentence without a full stop. */
  readonly message: string;
  /** True if the cluster is scaled to zero nodes. */
  readonly isIdle: boolean;
}

export function regionVerdict(evidence: RegionEvidence, rules: RegionRules): RawVerdict {
  const view = evaluate(evidence, rules, CONFIRM_FAILURES);
  const suspicion = suspicionOf(evidence, rules, evaluate(evidence, rules, 1));
  const provisional = view.verdict === 'Failed' ? provisionalVerdict(evidence) : view.verdict;
  const isIdle = evidence.controlPlane.kind === 'answers' && evidence.controlPlane.isIdle === true;
  const isUnprobed = view.zones.some((zone) => zone.state === 'Healthy') && isUnproven(view);
  const unproven = view.verdict === 'Unknown' && (isIdle || isUnprobed);
  return { ...view, provisional, suspicion, unproven, isIdle, message: explainRegion(evidence, rules, view) };
}

/** Returns how many zones must be failed; at least one, at most all that are known. */
export function zonesNeeded(threshold: ZoneThreshold, known: number): number {
  const wanted = threshold.kind === 'count' ? threshold.count : Math.ceil((threshold.percent * known) / 100);
  return Math.max(1, Math.min(wanted, known));
}

type RegionCounts = Omit<RegionView, 'verdict'>;

function evaluate(evidence: RegionEvidence, rules: RegionRules, confirmAfter: number): RegionView {
  const probes = tally(evidence.probes, confirmAfter);
  const zones = evidence.zones
    .map((zone) => zoneVerdict(zone, rules, confirmAfter))
    .map((zone) => inheritRegionProbes(zone, evidence, rules, probes));
  const failed = zones.filter((zone) => zone.state === 'Failed');
  const counts: RegionCounts = {
    zones,
    zonesFailed: failed.length,
    zonesLost: failed.filter((zone) => isLost(zone, evidence, rules)).length,
    zonesNeeded: zonesNeeded(rules.zones, zones.length),
    probes,
  };
  const isFailed = reachesThreshold(evidence, counts, counts.zonesLost);
  return { ...counts, verdict: isFailed ? 'Failed' : verdictBelowThreshold(evidence, rules, counts) };
}

const reachesThreshold = (evidence: RegionEvidence, counts: RegionCounts, zones: number): boolean =>
  evidence.zonesDiscovered && zones >= counts.zonesNeeded && counts.probes.passing === 0;

/** True if other evidence corroborates a failed zone's probes, which on their own may be misconfigured. */
function isLost(zone: ZoneVerdict, { controlPlane }: RegionEvidence, rules: RegionRules): boolean {
  if (rules.probesSuffice) return true;
  return controlPlane.kind === 'silent' ? controlPlane.indicatesOutage : hasLostNodes(zone.nodes, rules);
}

function suspicionOf(evidence: RegionEvidence, rules: RegionRules, view: RegionView): Suspicion {
  if (view.verdict !== 'Failed')
    return reachesThreshold(evidence, view, view.zonesFailed) ? 'probes' : 'none';
  return evidence.controlPlane.kind === 'silent' && !rules.probesSuffice ? 'silence' : 'loss';
}

/**
 * While the API server is unreachable, a zone without its own probes inherits the result of the region-level probes:
 * if they all fail, nothing is known to serve traffic. This does not apply if the API server only denies access,
 * because the nodes may then be healthy and only the application down.
 */
function inheritRegionProbes(
  zone: ZoneVerdict,
  { controlPlane }: RegionEvidence,
  { probesSuffice }: RegionRules,
  probes: ProbeTally,
): ZoneVerdict {
  const isUnreachable = controlPlane.kind === 'silent' && controlPlane.indicatesOutage;
  if (!(isUnreachable || probesSuffice) || zone.probes.total > 0 || !allFail(probes)) return zone;
  const nodes = isUnreachable ? 'node status is unavailable and ' : '';
  const message = `${nodes}all region-level probes are failing`;
  return { ...zone, state: 'Failed', message, cause: distinctCauses(probes.failures) };
}

const provisionalVerdict = (evidence: RegionEvidence): Verdict =>
  evidence.controlPlane.kind === 'silent' ? 'Unreachable' : 'Degraded';

function verdictBelowThreshold(evidence: RegionEvidence, rules: RegionRules, counts: RegionCounts): Verdict {
  const { zones, probes } = counts;
  if (evidence.controlPlane.kind === 'silent') return 'Unreachable';
  if (evidence.controlPlane.another) return 'Unknown';
  if (zones.every((zone) => zone.state === 'Unknown')) return 'Unknown';
  const impaired = zones.some((zone) => zone.state === 'Failed' || zone.state === 'Degraded');
  if (impaired || probes.failing > 0 || exceededLimits(probes, rules) !== undefined) return 'Degraded';
  return isUnproven(counts) ? 'Unknown' : 'Healthy';
}

/** True if some probe has never passed and none is passing. */
function isUnproven(counts: RegionCounts): boolean {
  const all = talliesOf(counts);
  return all.some(({ unproven }) => unproven.length > 0) && all.every(({ passing }) => passing === 0);
}

/**
 * Evaluates the region as if all of it were down.
 * @returns why that would not mark it Failed, and so would not start an automatic failover
 */
export function whyOutageUndetectable(evidence: RegionEvidence, rules: RegionRules): string | undefined {
  const lost = regionVerdict(simulateOutage(evidence), rules);
  return lost.verdict === 'Failed' ? undefined : reasonOf(evidence, rules, lost);
}

function reasonOf(evidence: RegionEvidence, rules: RegionRules, lost: RawVerdict): string {
  const { controlPlane, zonesDiscovered } = evidence;
  if (!zonesDiscovered) return NEVER_DISCOVERED;
  const tallies = talliesOf(lost);
  if (tallies.every(({ total }) => total === 0))
    return 'the region has no probes, so a region outage cannot be distinguished from an API server outage: add probes';
  const neverPassed = describeNeverPassed(lost);
  if (tallies.every(({ total, unproven: { length } }) => total === length))
    return `no probe has ever passed with its current target: ${neverPassed}`;
  if (controlPlane.kind === 'silent' && controlPlane.unasked === true && !rules.probesSuffice)
    return `the API server ${controlPlane.why}, and failing probes alone do not mark the region Failed: fix the kubeconfig`;
  const uncovered = lost.zones.filter((zone) => zone.state !== 'Failed').map((zone) => zone.name);
  const why = neverPassed === '' ? '' : `; ${neverPassed}`;
  return `an outage would fail only ${lost.zonesFailed} of the ${lost.zonesNeeded} zones required: no working probe covers ${uncovered.join(', ')}${why}`;
}

const UNREACHABLE = { kind: 'silent', why: 'is unreachable', indicatesOutage: true } as const;
const TIMED_OUT = { kind: 'failed', latency: millis(0), reason: 'timeout', message: 'timed out' } as const;

function simulateOutage(evidence: RegionEvidence): RegionEvidence {
  const { controlPlane, zones, probes } = evidence;
  const isUnasked = controlPlane.kind === 'silent' && controlPlane.unasked === true;
  return {
    ...evidence,
    controlPlane: isUnasked ? controlPlane : UNREACHABLE,
    zones: zones.map((zone) => ({
      ...zone,
      nodes: { kind: 'unknown' },
      probes: zone.probes.map(simulateFailure),
    })),
    probes: probes.map(simulateFailure),
  };
}

/** A probe that has never passed keeps its current error, so that the message can report it. */
const simulateFailure = (probe: ProbeHistory): ProbeHistory =>
  probe.proof === 'passed' ? { ...probe, failures: CONFIRM_FAILURES, last: TIMED_OUT } : probe;
