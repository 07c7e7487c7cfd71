/** Finds the scenarios that do not fit into a recovery region when all of a source region fails over. Pure. */
import type { Autoscaling } from '../../../api/v1alpha1/region-health.ts';
import { amountsAt, formatAmount, plus } from '../../base/quantity.ts';
import { capacityInOrder, type NodeCapacity } from '../../executions/feasibility/capacity.ts';
import { totalRequests } from '../../executions/feasibility/capacity-autoscaling.ts';
import type { Demand } from '../../executions/feasibility/capacity-demand.ts';
import type { Finding } from '../../records/scenario/feasibility-finding.ts';

export interface RegionCapacity {
  readonly region: string;
  readonly nodes: readonly NodeCapacity[];
  readonly autoscaling: Autoscaling | undefined;
}

/** @param applications in the order of their recovery. @returns the findings of each, which name no other application */
export function regionShortages(
  applications: readonly (readonly Demand[])[],
  { region, nodes, autoscaling }: RegionCapacity,
): readonly (readonly Finding[])[] {
  let total = plus(...nodes.map(({ requested }) => requested));
  return capacityInOrder(applications, nodes).map(([unplaced], index): readonly Finding[] => {
    total = plus(total, totalRequests(applications[index] ?? [], nodes));
    // The scenario's own check reports a region without nodes, and an application that does not even fit alone.
    if (unplaced === undefined || index === 0 || (nodes.length === 0 && autoscaling === undefined)) return [];
    const finding = { object: `RegionHealth.antipode.dev/${region}`, reason: 'RegionTooSmall' } as const;
    const lacks = `${region} lacks the capacity for it after the scenarios that start earlier`;
    if (autoscaling === undefined)
      return [
        {
          ...finding,
          message: `${lacks}: for ${unplaced.object}, ${unplaced.message}`,
          remedy: `add nodes to ${region}, or raise spec.priority`,
        },
      ];
    return [...amountsAt(autoscaling, 'limits')]
      .filter(([resource, limit]) => (total.get(resource) ?? 0) > limit)
      .map(([resource, limit]) => ({
        ...finding,
        message: `${lacks}: together they request ${formatAmount(resource, total.get(resource) ?? 0)} ${resource}, and it grows only to ${formatAmount(resource, limit)}`,
        remedy: `raise the autoscaler's limit and spec.autoscaling.limits.${resource}, or raise spec.priority`,
      }));
  });
}
