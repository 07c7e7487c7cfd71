/**
 * Decides until when a region may have accepted writes, which is where every data loss figure ends. Writes count as
 * possible whenever the region was not observed to be down. A Failed verdict is no such observation: it outlasts a
 * return, survives a stopped operator, and can be reached while some nodes still run. Pure.
 */
import type { RegionHealthStatus } from '../../../api/v1alpha1/region-health.ts';
import { fromRfc3339, type Instant, instant, laterBy, type Millis } from '../../base/time.ts';
import type { RegionEvidence } from './evidence.ts';
import type { Suspicion } from './hysteresis.ts';

export interface ObservedOutage {
  /** The first of an unbroken series of checks that found nothing running. Undefined if the last one found something. */
  readonly downSince: Instant | undefined;
  /** The series is broken unless another check begins by then. */
  readonly validUntil: Instant;
}

export const outageIn = ({ outage }: RegionHealthStatus): ObservedOutage | undefined =>
  outage && {
    downSince: fromRfc3339(outage.downSince),
    validUntil: fromRfc3339(outage.validUntil) ?? instant(0),
  };

interface Check {
  readonly begun: Instant;
  readonly evidence: RegionEvidence;
  readonly suspicion: Suspicion;
  readonly isIsolated: boolean;
}

/** Failing probes do not stop jobs and queue consumers, so a ready node may still write. */
function hasNoSignOfLife({ controlPlane, zones, probes }: RegionEvidence): boolean {
  if ([...probes, ...zones.flatMap((zone) => zone.probes)].some(({ last }) => last.kind === 'passed'))
    return false;
  return controlPlane.kind === 'silent'
    ? controlPlane.indicatesOutage
    : !controlPlane.another && zones.every(({ nodes }) => nodes.kind !== 'counted' || nodes.ready === 0);
}

export function outageAfter(
  before: ObservedOutage | undefined,
  { begun, evidence, suspicion, isIsolated }: Check,
  maxGap: Millis,
): ObservedOutage {
  const validUntil = laterBy(begun, maxGap);
  if (isIsolated || !hasNoSignOfLife(evidence)) return { downSince: undefined, validUntil };
  const continued = before !== undefined && begun <= before.validUntil ? before.downSince : undefined;
  return { downSince: continued ?? (suspicion === 'none' ? undefined : begun), validUntil };
}

export interface RegionTimes {
  readonly verdict: string;
  readonly since?: Instant | undefined;
  /** For a failed region: when the failure was first observed, which precedes the verdict. */
  readonly failingSince?: Instant | undefined;
  readonly outage?: ObservedOutage | undefined;
  /** The region is back, and stays marked Failed only until `failure.recoverAfter` has passed. */
  readonly hasReturned?: boolean;
  /** When the region was last observed serving traffic, if ever. */
  readonly lastServed?: Instant | undefined;
  /** Only its fence agent answers, which shows that the region still runs Pods. */
  readonly isCutOff?: boolean;
}

/**
 * @param declaredAt applies to a verdict without any times, which `antipode recover` gives on the user's word
 * @returns undefined if the region may still accept writes
 */
export function writesEndOf(region: RegionTimes, now: Instant, declaredAt = now): Instant | undefined {
  const { verdict, outage, hasReturned, isCutOff, since } = region;
  const { failingSince = since ?? declaredAt, lastServed = failingSince } = region;
  if (verdict !== 'Failed' || hasReturned === true || isCutOff === true) return undefined;
  if (outage !== undefined) return now <= outage.validUntil ? outage.downSince : undefined;
  // `antipode recover` has only these times, and so has a region whose outage is not yet recorded.
  return since !== undefined && lastServed > since ? undefined : instant(Math.max(failingSince, lastServed));
}

/**
 * Until when a loss counts against `failover.maxDataLoss`. Unlike {@link writesEndOf}, it leaves out the time in which
 * the region was not seen to serve or to run its fence agent. Otherwise an operator's downtime would prevent a failover.
 */
export function servedUntil(region: RegionTimes, now: Instant): Instant {
  const { verdict, since, failingSince = since, lastServed, isCutOff = false } = region;
  return verdict === 'Failed' && !isCutOff ? instant(Math.max(failingSince ?? now, lastServed ?? 0)) : now;
}

/** The earliest time at which users may have lost the region. Undefined if it is not lost, or no time is recorded. */
export function outageStartOf(region: RegionTimes): Instant | undefined {
  const { verdict, since, failingSince = since, lastServed } = region;
  if (verdict === 'Unreachable') return lastServed ?? failingSince;
  if (verdict !== 'Failed' || failingSince === undefined) return undefined;
  return instant(Math.min(lastServed ?? failingSince, failingSince));
}
