/** The data loss that a failover may cause without explicit approval: `failover.maxDataLoss`, or twice the RPO. */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { type Millis, millis, parseDuration } from '../../base/time.ts';

export const allowedDataLoss = ({
  failover,
  objectives,
}: Pick<DRScenarioSpec, 'failover' | 'objectives'>): Millis =>
  parseDuration(failover.maxDataLoss ?? '') ?? millis(2 * (parseDuration(objectives.rpo) ?? 0));
