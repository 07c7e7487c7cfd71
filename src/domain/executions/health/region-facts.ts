/** What a decision needs to know about the health of a region. */
import type { Autoscaling, RegionHealthStatus, Verdict } from '../../../api/v1alpha1/region-health.ts';
import type { Unparsed } from '../../../api/v1alpha1/stored.ts';
import { findCondition } from '../../base/conditions.ts';
import { elapsed, type Instant, seconds } from '../../base/time.ts';
import type { RegionAccess } from '../../records/access/grant.ts';
import type { RegionTimes } from './observed-outage.ts';

export interface RegionFacts extends RegionTimes {
  readonly verdict: Verdict;
  /** When that verdict began. */
  readonly since: Instant | undefined;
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
  readonly clusterUid?: string | undefined;
  /** Its fence agent answered the last ping, or that could not be checked. */
  readonly isSelfFencing?: boolean;
  readonly message: string;
  /** What the region's owner allows scenarios to do. */
  readonly access?: RegionAccess;
  readonly autoscaling?: Autoscaling | undefined;
}

/** An API server that is starting can reject valid credentials. Another cluster at its address keeps doing so. */
const MAX_REJECTED = seconds(20);

export const isRejecting = (
  { verdict, since, isRejected }: Pick<RegionFacts, 'verdict' | 'since' | 'isRejected'>,
  now: Instant,
): boolean => isRejected === true && verdict === 'Unreachable' && elapsed(since ?? now, now) > MAX_REJECTED;

export const describeRejection = (region: string, consequence: string): string =>
  `${region} rejects the operator's credentials or has an untrusted certificate, so ${consequence}. Run kubectl dr region add ${region} --context CONTEXT, with --replace if the cluster was rebuilt`;

/** Whether a region's verdict is `Unknown` only because nothing runs there yet, which is normal for a recovery region. */
export const isUnused = ({ conditions = [] }: Unparsed<RegionHealthStatus>): boolean =>
  ['NoProbePassedYet', 'ScaledToZero'].includes(findCondition(conditions, 'Healthy')?.reason ?? '');

export const agentAnswers = (status: Unparsed<RegionHealthStatus> | undefined): boolean =>
  findCondition(status?.conditions, 'SelfFencing')?.status === 'True';

export const canTakeOver = ({ verdict, isUnproven }: Pick<RegionFacts, 'verdict' | 'isUnproven'>): boolean =>
  verdict === 'Healthy' || verdict === 'Degraded' || isUnproven === true;
