/** The inputs of a region verdict (one observation and the user's rules) and the result of evaluating them. */
import type { Verdict } from '../../../api/v1alpha1/region-health.ts';
import type { ProbeHistory, ProbeTally } from './probe-history.ts';
import type { ZoneEvidence, ZoneRules, ZoneVerdict } from './zone.ts';

export interface RegionEvidence {
  /** The cloud provider's region name, for messages. */
  readonly region: string;
  readonly controlPlane:
    | {
        readonly kind: 'answers';
        readonly regionsSeen: readonly string[];
        /** True if the cluster has nodes in this region. */
        readonly found: boolean;
        /** True if it is not the cluster that the region is known to be. */
        readonly another: boolean;
        /** True if the cluster is scaled to zero nodes. */
        readonly isIdle?: boolean;
      }
    | {
        readonly kind: 'silent';
        /** Completes "the API server …", for example `is unreachable`. */
        readonly why: string;
        /** True if a region outage would look the same. False if access was denied or no request was sent. */
        readonly indicatesOutage: boolean;
        /** True if no request can be sent, so an outage would not change what is observed. */
        readonly unasked?: boolean;
      };
  /** Whether the zones were read from the region's nodes at least once, now or earlier in the same cluster. */
  readonly zonesDiscovered: boolean;
  /** The zones from the last discovery, plus those that probes name. */
  readonly zones: readonly ZoneEvidence[];
  /** Region-level probes, which have no zone. */
  readonly probes: readonly ProbeHistory[];
  /** The names of failing probes that do not count, because their application is not meant to run here. */
  readonly ignoredProbes?: readonly string[];
}

export type ZoneThreshold =
  /** A count above the number of known zones means all of them. */
  | { readonly kind: 'count'; readonly count: number }
  /** 1 to 100, rounded up to whole zones. */
  | { readonly kind: 'percent'; readonly percent: number };

export interface RegionRules extends ZoneRules {
  readonly zones: ZoneThreshold;
  /** If true, failing probes need no corroboration. */
  readonly probesSuffice: boolean;
}

export interface RegionView {
  readonly verdict: Verdict;
  readonly zones: readonly ZoneVerdict[];
  readonly zonesFailed: number;
  /** The number of failed zones whose failure is corroborated by more than probes. */
  readonly zonesLost: number;
  /** The number of lost zones at which the region fails. */
  readonly zonesNeeded: number;
  readonly probes: ProbeTally;
}

/** The region-level probes, and those of each zone. */
export const talliesOf = ({ zones, probes }: Pick<RegionView, 'zones' | 'probes'>): readonly ProbeTally[] => [
  probes,
  ...zones.map((zone) => zone.probes),
];
