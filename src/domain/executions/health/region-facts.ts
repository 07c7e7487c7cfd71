/** What a decision needs to know about the health of a region. */
import type { Autoscaling, Verdict } from '../../../api/v1alpha1/region-health.ts';
import type { Instant } from '../../base/time.ts';
import type { RegionAccess } from '../../records/access/grant.ts';
import type { ObservedOutage } from './observed-outage.ts';

export interface RegionFacts {
  readonly verdict: Verdict;
  /** When that verdict began. */
  readonly since: Instant | undefined;
  /** For a failed region: when the failure was first observed, which precedes the verdict. */
  readonly failingSince?: Instant | undefined;
  readonly outage?: ObservedOutage | undefined;
  /** The region is back, and stays marked Failed only until `failure.recoverAfter` has passed. */
  readonly hasReturned?: boolean;
  /** When the region was last observed serving traffic, if ever. */
  readonly lastServed?: Instant | undefined;
  /** Why a failure of this region would not trigger an automatic failover. Undefined if it would. */
  readonly withheld?: string | undefined;
  /** The verdict is `Unknown` only because nothing runs there: no probe has ever passed, or it is scaled to zero. */
  readonly isUnproven?: boolean;
  /** The UID of another cluster that answers in the region's place. */
  readonly otherCluster?: string | undefined;
  /** Its API server did not answer the last check. */
  readonly isUnreachable?: boolean;
  /** It has no cluster, on purpose. */
  readonly isAbsent?: boolean | undefined;
  /** Its API server answers, but rejects the operator or has an untrusted certificate. */
  readonly isRejected?: boolean | undefined;
  readonly message: string;
  /** What the region's owner allows scenarios to do. */
  readonly access?: RegionAccess;
  readonly autoscaling?: Autoscaling | undefined;
}
