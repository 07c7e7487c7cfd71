/** Whether a region can be the target of a failover. Pure. */

import type { RegionHealthStatus, Verdict } from '../../../api/v1alpha1/region-health.ts';
import type { Unparsed } from '../../../api/v1alpha1/stored.ts';
import { findCondition } from '../../base/conditions.ts';

/** Whether a region's verdict is `Unknown` only because nothing runs there yet, which is normal for a recovery region. */
export const isUnused = ({ conditions = [] }: Unparsed<RegionHealthStatus>): boolean =>
  ['NoProbePassedYet', 'ScaledToZero'].includes(findCondition(conditions, 'Healthy')?.reason ?? '');

export const canTakeOver = ({
  verdict,
  isUnproven,
}: {
  readonly verdict: Verdict;
  readonly isUnproven?: boolean;
}): boolean => verdict === 'Healthy' || verdict === 'Degraded' || isUnproven === true;
