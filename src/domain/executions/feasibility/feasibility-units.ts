/** Relates findings to the plan of a recovery: whether there can be one, and which of its units each finding blocks. */

import { firstFew } from '../../base/first-few.ts';
import { reachable } from '../../graph/ordering/topology.ts';
import type { PointView } from '../../objects/point-format/point.ts';
import { conflictsOf } from '../../records/journal/conflicts.ts';
import type { Finding } from '../../records/scenario/feasibility-finding.ts';
import { type PlanInput, planSteps } from '../plan.ts';

type Point = PointView<'units' | 'edges'>;

/** Only this many findings get a list of units. The status only counts the rest. */
const MAX_DETAILED_FINDINGS = 64;
const MAX_LISTED_UNITS = 5;

/** @param region name of the recovery region */
export function withUnits(findings: readonly Finding[], point: Point, region: string): readonly Finding[] {
  const dependents = Map.groupBy(point.manifest.edges, ({ to }) => to);
  const dependentsOf = (unit: string) => dependents.get(unit)?.map(({ from }) => from);
  return findings.map((finding, index) => {
    if (index >= MAX_DETAILED_FINDINGS) return finding;
    const { object: key, message, isForeign } = finding;
    const kind = isForeign === true ? 'foreign' : 'refused';
    const { failed, held } = conflictsOf([{ kind, key, message }], point, region);
    const blocked = reachable([...failed.keys(), ...held.keys()], dependentsOf);
    if (blocked.size === 0) return finding;
    const units = firstFew([...blocked], MAX_LISTED_UNITS);
    return { ...finding, message: `${message}; this blocks recovery of ${units}` };
  });
}

/**
 * Checks in advance whether an execution could be planned for the protected resources.
 * @param hostnames the DNS records that a failover switches
 */
export function planFindings(graph: PlanInput, hostnames: readonly string[]): readonly Finding[] {
  const planned = planSteps(graph, hostnames);
  if (planned.kind === 'planned') return [];
  const { object, cause, remedy } = planned;
  return [{ object, reason: 'Unplannable', message: cause, remedy }];
}
