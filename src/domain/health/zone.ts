/**
 * This file gives the verdict on one zone from its nodes and its probes. Nodes count only while they
 * can be read: with the control plane unreachable the probes decide alone, and
 * without either nothing is claimed. Nodes never fail a zone of which a probe
 * passes: a probe is what users see, and a control plane that lost touch with
 * its nodes reports them all as not ready while they serve.
 */
import type { ZoneState } from '../../api/v1alpha1/region-health.ts';
import { formatDuration, type Millis } from '../time.ts';
import { allFail, CONFIRM_FAILURES, type ProbeHistory, type ProbeTally, tally } from './probe-history.ts';

export type NodeEvidence =
  /** The control plane cannot be asked. */
  | { readonly kind: 'unknown' }
  /** It answers, and this zone is not one that has nodes: known from a probe, or from labels that are gone. */
  | { readonly kind: 'none' }
  /** With `total` 0 it had nodes, and no ready one is left in the whole cluster. */
  | { readonly kind: 'counted'; readonly ready: number; readonly total: number };

export interface ZoneEvidence {
  readonly name: string;
  readonly nodes: NodeEvidence;
  readonly probes: readonly ProbeHistory[];
}

export interface ZoneRules {
  /** With a smaller share of ready nodes, in percent from 0 to 100, the zone is failed. */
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
  readonly nodes: NodeEvidence;
  readonly probes: ProbeTally;
}

export function zoneVerdict(
  zone: ZoneEvidence,
  rules: ZoneRules,
  confirmAfter = CONFIRM_FAILURES,
): ZoneVerdict {
  const probes = tally(zone.probes, confirmAfter);
  const found = [unlessServing(nodeFinding(zone.nodes, rules), probes), probeFinding(probes, rules)].filter(
    (finding) => finding.state !== 'Unknown',
  );
  const worst = STATES.find((state) => found.some((finding) => finding.state === state));
  const base = { name: zone.name, nodes: zone.nodes, probes };
  if (worst === undefined) return { ...base, state: 'Unknown', message: whyUnknown(zone, probes) };
  const told = found.filter((finding) => finding.state === worst).map((finding) => finding.message);
  return { ...base, state: worst, message: [...told, ...probes.unproven].join('; ') };
}

/** The worst state comes first. */
const STATES = ['Failed', 'Degraded', 'Healthy'] as const;

interface Finding {
  readonly state: ZoneState;
  readonly message: string;
}

/**
 * Tells whether its nodes say so too when its probes fail. None that is ready says it even
 * where nodes never fail a zone by themselves.
 */
export const hasLostNodes = (nodes: NodeEvidence, rules: ZoneRules): boolean =>
  nodes.kind === 'counted' && (nodes.ready === 0 || nodeFinding(nodes, rules).state === 'Failed');

function nodeFinding(nodes: NodeEvidence, rules: ZoneRules): Finding {
  if (nodes.kind !== 'counted') return { state: 'Unknown', message: '' };
  const { ready, total } = nodes;
  if (total === 0) {
    // This is a share of 0 %, which is not below a threshold of 0 %: then nodes never fail a zone.
    return { state: rules.minReadyPercent > 0 ? 'Failed' : 'Degraded', message: 'none of its nodes is left' };
  }
  const count = `${ready} of ${total} nodes ready`;
  if (ready * 100 < rules.minReadyPercent * total) return { state: 'Failed', message: count };
  return { state: ready < total ? 'Degraded' : 'Healthy', message: count };
}

function unlessServing(nodes: Finding, { passing, total }: ProbeTally): Finding {
  if (nodes.state !== 'Failed' || passing === 0) return nodes;
  return {
    state: 'Degraded',
    message: `${nodes.message}, but ${passing} of ${total} probes pass, so users are served`,
  };
}

function probeFinding(probes: ProbeTally, rules: ZoneRules): Finding {
  const why = probes.failures.join(', ');
  if (allFail(probes)) {
    const all =
      probes.unproven.length > 0 ? `${probes.failing} probes that ever passed` : `${probes.total} probes`;
    return { state: 'Failed', message: `all ${all} fail (${why})` };
  }
  if (probes.failing > 0) {
    return { state: 'Degraded', message: `${probes.failing} of ${probes.total} probes fail (${why})` };
  }
  if (probes.passing === 0) return { state: 'Unknown', message: '' };
  const poor = pastLimits(probes, rules);
  if (poor !== undefined) return { state: 'Degraded', message: poor };
  return { state: 'Healthy', message: `${probes.passing} of ${probes.total} probes pass` };
}

/**
 * Says which limits of latency and errors the probes are past, and not the measured values,
 * which move with every observation; undefined when none.
 */
export function pastLimits(
  probes: ProbeTally,
  { maxLatency, maxErrorPercent = 100 }: ZoneRules,
): string | undefined {
  const isSlow = maxLatency !== undefined && probes.latency !== undefined && probes.latency > maxLatency;
  const past = [
    ...(isSlow ? [`take longer than ${formatDuration(maxLatency)}`] : []),
    ...(probes.errorPercent > maxErrorPercent
      ? [`fail in more than ${maxErrorPercent}% of their tries`]
      : []),
  ];
  return past.length === 0 ? undefined : `probes ${past.join(' and ')}`;
}

function whyUnknown(zone: ZoneEvidence, { unproven }: ProbeTally): string {
  if (unproven.length > 0) return unproven.join('; ');
  const unsettled = zone.probes.map(({ name, last }) =>
    last.kind === 'failed' ? `${name}: ${last.message}` : name,
  );
  if (unsettled.length > 0) return `its probes tell nothing (${unsettled.join(', ')})`;
  return zone.nodes.kind === 'unknown'
    ? 'its nodes cannot be read and it has no probe'
    : 'it has neither nodes nor probes';
}
