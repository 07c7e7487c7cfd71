/** Decides what another scenario's fence means for a scenario of the same namespaces: it inherits it, or is blocked by it. Pure. */
import { isDeepStrictEqual } from 'node:util';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { Placement, Side } from '../../../api/v1alpha1/placement.ts';
import { sideOf } from '../fencing/pod-membership.ts';

export const sideIn = ({ active, left, earlier = [] }: Placement, region: string): Side | undefined =>
  [active, left, ...earlier].find((side) => side?.region === region);

/** Each scenario counts its own epochs, so they order only the placements of one move. */
const isLater = (a: Placement, b: Placement): boolean =>
  (Date.parse(a.startedAt) - Date.parse(b.startedAt) || a.epoch - b.epoch) > 0;

/** @returns undefined if one fence cannot express both */
function joined(side: Side, other: Side | undefined): Side | undefined {
  if (other?.region !== side.region) return side;
  const namespaces = [...new Set([...side.namespaces, ...other.namespaces])];
  const whole = [side, other].find(
    (one) => one.members === undefined && one.namespaces.length === namespaces.length,
  );
  if (whole !== undefined) return whole;
  if (side.members === undefined && other.members === undefined) return { ...side, namespaces };
  return (
    side.members && other.members && sideOf(side.region, namespaces, [...side.members, ...other.members])
  );
}

/** The heir may have no access to another store, so it looks for the departure point in its own. */
function inOwnStore(placement: Placement): Placement {
  if (placement.departure === undefined) return placement;
  const { store: _store, ...departure } = placement.departure;
  return { ...placement, departure };
}

/**
 * The placement with which a scenario replaces a fence. It is open or closed in the same regions, so that only the usual
 * rules of decisions.ts start or stop anything.
 * @param own the scenario's newest placement
 * @returns undefined if the fence would move only a part of the scenario's application
 */
export function inheritedPlacement(
  fence: Placement,
  own: Placement | undefined,
  spec: DRScenarioSpec,
): Placement | undefined {
  const given = inOwnStore(fence);
  const epoch = Math.max(given.epoch, (own?.epoch ?? 0) + 1);
  if (given.active.region !== (own?.active.region ?? spec.source.region)) {
    if (own !== undefined && !isLater(given, own))
      return { ...given, epoch: Math.min(given.epoch, own.epoch - 1) };
    const home = sideIn(given, spec.source.region);
    const isWhole =
      home?.members === undefined &&
      spec.resources.namespaces.every((name) => home?.namespaces.includes(name));
    return isWhole ? { ...given, epoch } : undefined;
  }
  if (own === undefined) return given;
  const [newer, older] = isLater(given, own) ? [given, own] : [own, given];
  const active = joined(newer.active, older.active);
  const left = newer.left === undefined ? older.left : joined(newer.left, older.left);
  if (active === undefined || (left === undefined && newer.left !== undefined)) return undefined;
  const both = { ...newer, active, ...(left && { left }) };
  return isDeepStrictEqual(both, own) ? own : { ...both, epoch };
}

export interface FenceFacts {
  /** The side that the fence keeps stopped. */
  readonly closed: Side;
  /** The scenario's active region. */
  readonly active: string;
  /** The scenario's namespaces in the closed region. */
  readonly namespaces: readonly string[];
  readonly selectsEveryWorkload: boolean;
  /** `Wider`: it selects all that the scenario does. `Leaving`: it is deleted, or gives way to the scenario. */
  readonly holder: 'Wider' | 'Leaving' | 'Other';
}

/** Scenarios that only share a namespace, or divide one by labels, do not block each other. */
export function obstacleOf(facts: FenceFacts): 'RunsElsewhere' | 'Blocked' | undefined {
  const { closed, active, namespaces, holder } = facts;
  const shared = namespaces.filter((name) => closed.namespaces.includes(name)).length;
  if (shared === 0 || (holder === 'Other' && shared < namespaces.length)) return undefined;
  if (closed.members === undefined || holder === 'Wider')
    return closed.region === active && shared === namespaces.length ? 'RunsElsewhere' : 'Blocked';
  const deniesPods = facts.selectsEveryWorkload && closed.members.length > 0;
  // A scenario that has moved some of the workloads protects them, and the rest can follow.
  return deniesPods && (closed.region !== active || holder === 'Leaving') ? 'Blocked' : undefined;
}
