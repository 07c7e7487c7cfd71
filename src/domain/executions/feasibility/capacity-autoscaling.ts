/**
 * Reinterprets a lack of nodes for a region that declares an autoscaler. The nodes that it would add are unknown, so
 * only the total requests are compared with the declared limits.
 */

import type { Autoscaling } from '../../../api/v1alpha1/region-health.ts';
import { firstFew } from '../../base/first-few.ts';
import { type Amounts, amountsAt, formatAmount, plus, times } from '../../base/quantity.ts';
import { type Millis, millis } from '../../base/time.ts';
import type { Finding, MissingDependency } from '../../records/scenario/feasibility-finding.ts';
import { capacityFindings, type NodeCapacity } from './capacity.ts';
import type { Demand } from './capacity-demand.ts';
import type { Estimate, Forecast } from './forecast.ts';

export interface NodeCheck {
  readonly findings: readonly Finding[];
  /** Set if a recovery needs new nodes, and they are within the limits. */
  readonly scaleUp?: MissingDependency;
}

const MAX_NAMED = 3;

export function autoscaledCapacity(
  demands: readonly Demand[],
  nodes: readonly NodeCapacity[],
  region: string,
  autoscaling: Autoscaling,
): NodeCheck {
  // New nodes do not make room for a DaemonSet on the existing ones.
  const daemonSets = new Set(demands.filter(({ pods }) => pods === 'each-node').map(({ key }) => key));
  const shortages = capacityFindings(demands, nodes);
  const findings = shortages.filter(({ object }) => daemonSets.has(object));
  const waiting = shortages.filter(({ object }) => !daemonSets.has(object)).map(({ object }) => object);
  if (waiting.length === 0) return { findings };
  const object = `RegionHealth.antipode.dev/${region}`;
  const total = plus(...nodes.map(({ requested }) => requested), totalRequests(demands, nodes));
  const exceeded = [...amountsAt(autoscaling, 'limits')].flatMap(([resource, limit]): readonly Finding[] => {
    const needed = total.get(resource) ?? 0;
    if (needed <= limit) return [];
    const message = `the recovered and existing Pods request ${formatAmount(resource, needed)} ${resource}, but ${region} grows only to ${formatAmount(resource, limit)}: some Pods would stay Pending`;
    const remedy = `raise the autoscaler's limit and spec.autoscaling.limits.${resource}, or lower the requests`;
    return [{ object, reason: 'RecoveryTooSmall', message, remedy }];
  });
  if (exceeded.length > 0) return { findings: [...findings, ...exceeded] };
  const scaleUp = {
    object,
    message: `${firstFew(waiting, MAX_NAMED)} cannot run on the current nodes, so a recovery waits for the autoscaler of ${region}`,
    remedy: 'run a DR test to check that it adds suitable nodes',
  };
  return { findings, scaleUp };
}

export const totalRequests = (demands: readonly Demand[], nodes: readonly NodeCapacity[]): Amounts =>
  plus(
    ...demands
      .filter(({ isOccasional }) => !isOccasional)
      .map(({ requests, pods }) => times(requests, pods === 'each-node' ? Math.max(1, nodes.length) : pods)),
  );

/** Adds the start of new nodes to a forecast, unless it has measurements, which already include it. */
export function withNodeStart(forecast: Forecast, nodeStart: Millis): Forecast {
  if (forecast.basis !== 'prior') return forecast;
  const delayed = (one: Estimate): Estimate => ({ ...one, total: millis(one.total + nodeStart) });
  return { ...forecast, p50: delayed(forecast.p50), p95: delayed(forecast.p95) };
}
