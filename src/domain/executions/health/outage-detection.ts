/** Predicts whether a region outage would be detected, by evaluating the region as if all of it were down. Pure. */
import { millis } from '../../base/time.ts';
import type { RegionEvidence, RegionRules } from './evidence.ts';
import { describeNeverPassed, NEVER_DISCOVERED } from './explain.ts';
import { CONFIRM_FAILURES, type ProbeHistory } from './probe-history.ts';
import { type RawVerdict, regionVerdict } from './region.ts';

/**
 * Returns why a total outage would not mark the region Failed, and so would not start an automatic failover. Returns
 * undefined if it would.
 */
export function whyOutageUndetectable(evidence: RegionEvidence, rules: RegionRules): string | undefined {
  const lost = regionVerdict(simulateOutage(evidence), rules);
  return lost.verdict === 'Failed' ? undefined : reasonOf(evidence, rules, lost);
}

function reasonOf(evidence: RegionEvidence, rules: RegionRules, lost: RawVerdict): string {
  const { controlPlane, zonesDiscovered } = evidence;
  if (!zonesDiscovered) return NEVER_DISCOVERED;
  const tallies = [lost.probes, ...lost.zones.map((zone) => zone.probes)];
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

function simulateOutage(evidence: RegionEvidence): RegionEvidence {
  const { controlPlane, zones, probes } = evidence;
  const isUnasked = controlPlane.kind === 'silent' && controlPlane.unasked === true;
  return {
    ...evidence,
    controlPlane: isUnasked ? controlPlane : { kind: 'silent', why: 'is unreachable', indicatesOutage: true },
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
  probe.proof === 'passed'
    ? {
        ...probe,
        failures: CONFIRM_FAILURES,
        last: { kind: 'failed', latency: millis(0), reason: 'timeout', message: 'timed out' },
      }
    : probe;
