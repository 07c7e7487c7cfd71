/**
 * Distinguishes a region outage from an isolated observer. An isolated observer sees every region fail at once, so a
 * region is marked Failed only if some other region has responded since the incident began.
 */
import { between, type Millis, type Tick } from '../../base/time.ts';

/** The result of this process's latest check of a region. */
export interface RegionObservation {
  readonly region: string;
  readonly at: Tick;
  /** True if a probe passed or the API server returned any response. */
  readonly contact: boolean;
  /** The observation counts as current for this long. */
  readonly freshFor: Millis;
}

export type OtherRegions =
  /** No other region is monitored, so an outage cannot be distinguished from isolation. */
  | { readonly kind: 'alone' }
  | { readonly kind: 'contact'; readonly region: string }
  /** No region has responded, but some have not been checked since the incident began. */
  | { readonly kind: 'waiting'; readonly regions: readonly string[] }
  | { readonly kind: 'nothing'; readonly regions: readonly string[] };

/** @param since when the incident in `region` began; older observations of other regions are ignored */
export function checkOtherRegions(
  observations: Iterable<RegionObservation>,
  region: string,
  since: Tick | undefined,
  now: Tick,
): OtherRegions {
  const others = [...observations].filter((observation) => observation.region !== region);
  if (others.length === 0) return { kind: 'alone' };
  const current = others.filter(
    ({ at, freshFor }) => between(at, now) <= freshFor && (since === undefined || at >= since),
  );
  const alive = current.find((observation) => observation.contact);
  if (alive !== undefined) return { kind: 'contact', region: alive.region };
  const missing = others.filter((observation) => !current.includes(observation));
  const names = (missing.length > 0 ? missing : others).map((observation) => observation.region);
  return { kind: missing.length > 0 ? 'waiting' : 'nothing', regions: names.toSorted() };
}

/** True if the observer is probably isolated: it monitors at least two regions and none of them responds. */
export function isolationSuspected(own: RegionObservation, elsewhere: OtherRegions): boolean {
  return !own.contact && elsewhere.kind === 'nothing';
}
