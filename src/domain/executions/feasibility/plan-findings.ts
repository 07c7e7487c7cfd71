/** Checks in advance whether an execution could be planned for the protected resources. */

import type { Finding } from '../../records/scenario/feasibility-finding.ts';
import { type PlanInput, planSteps } from '../plan.ts';

/** @param hostnames the DNS records that a failover switches */
export function planFindings(graph: PlanInput, hostnames: readonly string[]): readonly Finding[] {
  const planned = planSteps(graph, hostnames);
  if (planned.kind === 'planned') return [];
  const { object, cause, remedy } = planned;
  return [{ object, reason: 'Unplannable', message: cause, remedy }];
}
