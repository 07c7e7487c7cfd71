/**
 * Evaluates one zone from its nodes and probes. If the API server is unreachable, the probes alone decide; with neither
 * the state is Unknown. Nodes never fail a zone that has a passing probe: probes reflect what users see, and a control
 * plane that has lost contact with its nodes reports them as not ready even while they serve traffic.
 */
import type { ZoneState } from '../../../api/v1alpha1/region-health.ts';
import { formatDuration, type Millis } from '../../base/time.ts';
import { distinctCauses, summarizeCauses } from './causes.ts';
import {
  allFail,
  CONFIRM_FAILURES,
  describeUnproven,
  namedCause,
  type ProbeHistory,
  type ProbeTally,
  tally,
} from './probe-history.ts';

export type NodeEvidence =
  /** The API server could not be queried. */
  | { readonly kind: 'unknown' }
  /** The zone has no nodes. It is known only from a probe, or from labels that have since been removed. */
  | { readonly kind: 'none' }
  /** `total` is 0 if the zone had nodes and the whole cluster now has no ready node. */
  | { readonly kind: 'counted'; readonly ready: number; readonly total: number };

export interface ZoneEvidence {
  readonly name: string;
  readonly nodes: NodeEvidence;
  readonly probes: readonly ProbeHistory[];
}

export interface ZoneRules {
  /** The zone fails if a smaller percentage (0 to 100) of its nodes is ready. */
  readonly minReadyPercent: number;
  /** Probes slower than this make the zone degraded; undefined means no limit. */
  readonly maxLatency: Millis | undefined;
  /** Probes that fail more often than this, in percent, make the zone degraded. Default: no limit. */
  readonly maxErrorPercent?: number | undefined;
}

export interface ZoneVerdict {
  readonly name: string;
  readonly state: ZoneState;
  readonly message: string;
  /** A short form of `message` without probe names, so that zones with the same cause can be grouped. */
  readonly cause: string;
  readonly nodes: NodeEvidence;
  readonly probes: ProbeTally;
}

export function zoneVerdict(
  zone: ZoneEvidence,
  rules: ZoneRules,
  confirmAfter = CONFIRM_FAILURES,
): ZoneVerdict {
  const probes = tally(zone.probes, confirmAfter);
  const findings = [
    unlessServing(nodeFinding(zone.nodes, rules), probes),
    probeFinding(probes, rules),
  ].filter((finding) => finding.state !== 'Unknown');
  const worst = STATES.find((state) => findings.some((finding) => finding.state === state));
  const base = { name: zone.name, nodes: zone.nodes, probes };
  if (worst === undefined) {
    const message = whyUnknown(zone, probes);
    return { ...base, state: 'Unknown', message, cause: message };
  }
  const decisive = findings.filter((finding) => finding.state === worst);
  const parts = [...decisive.map((finding) => finding.message), describeUnproven(probes.unproven)];
  return {
    ...base,
    state: worst,
    message: parts.filter((part) => part !== '').join('; '),
    cause: decisive.map((finding) => finding.cause ?? finding.message).join(', '),
  };
}

/** The worst state comes first. */
const STATES = ['Failed', 'Degraded', 'Healthy'] as const;

interface Finding {
  readonly state: ZoneState;
  readonly message: string;
  /** Default: `message`. */
  readonly cause?: string;
}

/**
 * True if the nodes corroborate failing probes. Zero ready nodes does so even with a threshold of 0%, where nodes never
 * fail a zone on their own.
 */
export const hasLostNodes = (nodes: NodeEvidence, rules: ZoneRules): boolean =>
  nodes.kind === 'counted' && (nodes.ready === 0 || nodeFinding(nodes, rules).state === 'Failed');

function nodeFinding(nodes: NodeEvidence, rules: ZoneRules): Finding {
  if (nodes.kind !== 'counted') return { state: 'Unknown', message: '' };
  const { ready, total } = nodes;
  if (total === 0) {
    // 0% ready is not below a threshold of 0%, with which nodes never fail a zone.
    return { state: rules.minReadyPercent > 0 ? 'Failed' : 'Degraded', message: 'no nodes remain' };
  }
  const count = `${ready} of ${total} nodes ready`;
  if (ready * 100 < rules.minReadyPercent * total) return { state: 'Failed', message: count };
  return { state: ready < total ? 'Degraded' : 'Healthy', message: count };
}

function unlessServing(nodes: Finding, { passing, total }: ProbeTally): Finding {
  if (nodes.state !== 'Failed' || passing === 0) return nodes;
  const message = `${nodes.message}, but ${passing} of ${total} probes passing, so traffic is being served`;
  return { state: 'Degraded', message };
}

function probeFinding(probes: ProbeTally, rules: ZoneRules): Finding {
  if (probes.failing > 0) {
    const count = `${probes.failing} of ${probes.total} probes failing`;
    const message = `${count} (${summarizeCauses(probes.failures)})`;
    const cause = distinctCauses(probes.failures);
    return allFail(probes)
      ? { state: 'Failed', message, cause }
      : { state: 'Degraded', message, cause: `${count}, ${cause}` };
  }
  if (probes.passing === 0) return { state: 'Unknown', message: '' };
  const exceeded = exceededLimits(probes, rules);
  if (exceeded !== undefined) return { state: 'Degraded', message: exceeded };
  return { state: 'Healthy', message: `${probes.passing} of ${probes.total} probes passing` };
}

/**
 * Describes the latency and error limits that the probes exceed, or returns undefined. Measured values are omitted
 * because they change with every observation.
 */
export function exceededLimits(
  probes: ProbeTally,
  { maxLatency, maxErrorPercent = 100 }: ZoneRules,
): string | undefined {
  const isSlow = maxLatency !== undefined && probes.latency !== undefined && probes.latency > maxLatency;
  const exceeded = [
    ...(isSlow ? [`take longer than ${formatDuration(maxLatency)}`] : []),
    ...(probes.errorPercent > maxErrorPercent ? [`fail in more than ${maxErrorPercent}% of attempts`] : []),
  ];
  return exceeded.length === 0 ? undefined : `probes ${exceeded.join(' and ')}`;
}

function whyUnknown(zone: ZoneEvidence, { unproven }: ProbeTally): string {
  if (unproven.length > 0) return describeUnproven(unproven);
  const unsettled = zone.probes.map(namedCause);
  if (unsettled.length > 0) return `probes are inconclusive (${summarizeCauses(unsettled)})`;
  return zone.nodes.kind === 'unknown'
    ? 'node status is unavailable and the zone has no probes'
    : 'the zone has no nodes and no probes';
}
