/**
 * This file gives the verdict on a region from one observation alone: zones, probes of the
 * region as a whole, and whether its control plane answers. What must have
 * lasted before anything is concluded is the business of hysteresis.ts.
 *
 * Four rules keep a living region from being declared lost:
 * - a control plane that does not answer is `Unreachable`; only the user's own
 *   probes can turn that into `Failed`;
 * - probes that fail while the control plane answers and the nodes are ready are
 *   an outage of the application or a mistake in the probes, not a lost region,
 *   unless the user says that probes suffice;
 * - a probe of the whole region that passes means users are served, whatever
 *   the zones look like;
 * - a region whose zones were never seen is never failed: a typing error in a
 *   new RegionHealth looks just like a disaster, and so does the kubeconfig of
 *   another cluster. With that one nothing is called well either, for a failover
 *   into the region would restore into that cluster.
 */
import type { Verdict } from '../../api/v1alpha1/region-health.ts';
import type { RegionEvidence, RegionRules, RegionView, ZoneThreshold } from './evidence.ts';
import { explainRegion } from './explain.ts';
import type { Suspicion } from './hysteresis.ts';
import { allFail, CONFIRM_FAILURES, type ProbeTally, tally } from './probe-history.ts';
import { hasLostNodes, pastLimits, type ZoneVerdict, zoneVerdict } from './zone.ts';

export interface RawVerdict extends RegionView {
  /** The message says why, as a sentence without a full stop. */
  readonly message: string;
  /** This is said instead of `Failed` until it has lasted long enough. */
  readonly provisional: Verdict;
  /**
   * This speaks for a loss if the newest probe failures are not flukes. A failure is dated
   * from here, and claimed only once it is confirmed.
   */
  readonly suspicion: Suspicion;
  /** The verdict is `Unknown` only because no probe has ever passed: the region itself is seen, and well. */
  readonly unproven: boolean;
}

export function regionVerdict(evidence: RegionEvidence, rules: RegionRules): RawVerdict {
  const view = weigh(evidence, rules, CONFIRM_FAILURES);
  const suspicion = suspicionOf(evidence, rules, weigh(evidence, rules, 1));
  const provisional = view.verdict === 'Failed' ? unlessFailed(evidence) : view.verdict;
  const unproven =
    view.verdict === 'Unknown' && view.zones.some((zone) => zone.state === 'Healthy') && isUnproven(view);
  return { ...view, provisional, suspicion, unproven, message: explainRegion(evidence, rules, view) };
}

/** Returns how many zones must be failed; at least one, at most all that are known. */
export function zonesNeeded(threshold: ZoneThreshold, known: number): number {
  const wanted = threshold.kind === 'count' ? threshold.count : Math.ceil((threshold.percent * known) / 100);
  return Math.max(1, Math.min(wanted, known));
}

type Seen = Omit<RegionView, 'verdict'>;

function weigh(evidence: RegionEvidence, rules: RegionRules, confirmAfter: number): RegionView {
  const probes = tally(evidence.probes, confirmAfter);
  const zones = evidence.zones
    .map((zone) => zoneVerdict(zone, rules, confirmAfter))
    .map((zone) => inherit(zone, evidence, rules, probes));
  const failed = zones.filter((zone) => zone.state === 'Failed');
  const seen: Seen = {
    zones,
    zonesFailed: failed.length,
    zonesLost: failed.filter((zone) => isLost(zone, evidence, rules)).length,
    zonesNeeded: zonesNeeded(rules.zones, zones.length),
    probes,
  };
  const verdict = isEnough(evidence, seen, seen.zonesLost) ? 'Failed' : unfailed(evidence, rules, seen);
  return { ...seen, verdict };
}

const isEnough = ({ zonesDiscovered }: RegionEvidence, seen: Seen, zones: number): boolean =>
  zonesDiscovered && zones >= seen.zonesNeeded && seen.probes.passing === 0;

/**
 * Tells whether something else agrees with the probes of a failed zone: alone, they may just
 * as well be wrong.
 */
function isLost(zone: ZoneVerdict, { controlPlane }: RegionEvidence, rules: RegionRules): boolean {
  if (rules.probesSuffice) return true;
  return controlPlane.kind === 'silent' ? controlPlane.asIfLost : hasLostNodes(zone.nodes, rules);
}

function suspicionOf(evidence: RegionEvidence, rules: RegionRules, view: RegionView): Suspicion {
  if (view.verdict !== 'Failed') return isEnough(evidence, view, view.zonesFailed) ? 'probes' : 'none';
  return evidence.controlPlane.kind === 'silent' && !rules.probesSuffice ? 'silence' : 'loss';
}

/**
 * With the control plane silent, a zone without probes of its own is as the region's probes
 * say: when they all fail, nothing is known to serve users. That is not so when it is only us
 * who are not let in: then its nodes may be as well as ever, and what fails is the
 * application.
 */
function inherit(
  zone: ZoneVerdict,
  { controlPlane }: RegionEvidence,
  { probesSuffice }: RegionRules,
  probes: ProbeTally,
): ZoneVerdict {
  const isSilent = controlPlane.kind === 'silent' && controlPlane.asIfLost;
  if (!(isSilent || probesSuffice) || zone.probes.total > 0 || !allFail(probes)) return zone;
  const nodes = isSilent ? 'its nodes cannot be read and ' : '';
  return { ...zone, state: 'Failed', message: `${nodes}all probes of the region fail` };
}

const unlessFailed = (evidence: RegionEvidence): Verdict =>
  evidence.controlPlane.kind === 'silent' ? 'Unreachable' : 'Degraded';

function unfailed(evidence: RegionEvidence, rules: RegionRules, seen: Seen): Verdict {
  const { zones, probes } = seen;
  if (evidence.controlPlane.kind === 'silent') return 'Unreachable';
  if (evidence.controlPlane.another) return 'Unknown';
  if (zones.every((zone) => zone.state === 'Unknown')) return 'Unknown';
  const impaired = zones.some((zone) => zone.state === 'Failed' || zone.state === 'Degraded');
  if (impaired || probes.failing > 0 || pastLimits(probes, rules) !== undefined) return 'Degraded';
  return isUnproven(seen) ? 'Unknown' : 'Healthy';
}

/** Tells whether there are probes that were to tell how users are served, and none ever could. */
function isUnproven({ zones, probes }: Seen): boolean {
  const all = [probes, ...zones.map((zone) => zone.probes)];
  return all.some(({ unproven }) => unproven.length > 0) && all.every(({ passing }) => passing === 0);
}
