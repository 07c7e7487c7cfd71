/**
 * Decides, between executions, whether to fence the previous region and unfence the active one. Fencing the region
 * that serves traffic would cause an outage, so any doubt is left to an administrator. Pure.
 */
import type { Placement, Side } from '../../api/v1alpha1/placement.ts';
import { isOpenIn } from './epochs.ts';

/** The fence state that was read from a region. */
export interface Sight {
  readonly gate: Placement | undefined;
  /** Why Antipode may not write fences in the region. Undefined if it may. */
  readonly denied: string | undefined;
}

export interface KeepFacts {
  readonly placement: Placement;
  /** By region, for the reachable regions only. */
  readonly sights: ReadonlyMap<string, Sight>;
  /** The regions that are marked Failed. */
  readonly failed: readonly string[];
  /** The regions that the scenario's DNS records point to. */
  readonly named: readonly string[];
  /** Whether the application has Pods in the previous region and none in the active one. */
  readonly runsOnlyInLeft: boolean;
}

export type Closing =
  | { readonly kind: 'close'; readonly gate: Placement }
  | { readonly kind: 'unreachable' }
  | { readonly kind: 'denied' | 'doubt'; readonly why: string };

export const isClosed = (observation: Sight | undefined, region: string): boolean =>
  observation?.gate !== undefined && !isOpenIn(observation.gate, region);

export function decideClosing(facts: KeepFacts, { region, tooMany }: Side): Closing {
  const { placement, sights } = facts;
  const observation = sights.get(region);
  if (observation === undefined) return { kind: 'unreachable' };
  if (observation.denied !== undefined) return { kind: 'denied', why: observation.denied };
  if (tooMany === true) return { kind: 'denied', why: TOO_MANY };
  const { gate } = observation;
  const later = gate !== undefined && gate.epoch > placement.epoch ? gate : undefined;
  if (isClosed(observation, region)) return { kind: 'close', gate: later ?? placement };
  const why = later
    ? `DRExecution ${later.execution} unfenced it and did not succeed`
    : reasonForDoubt(facts, region);
  return why === undefined ? { kind: 'close', gate: placement } : { kind: 'doubt', why };
}

export const TOO_MANY =
  'the scenario has more workloads, custom resources and PVCs than a fence can list: split it into several scenarios';

function reasonForDoubt(
  { placement, sights, failed, named, runsOnlyInLeft }: KeepFacts,
  left: string,
): string | undefined {
  const { region: active } = placement.active;
  if (placement.closedAt !== undefined) return 'its fence was removed outside Antipode';
  // Either an administrator chose the placement, or a rollback cannot unfence until this region is fenced.
  if (placement.execution === undefined || isClosed(sights.get(active), active)) return undefined;
  if (named.includes(left)) return 'DNS records still point to it';
  if (failed.includes(active)) return `${active} is Failed`;
  return runsOnlyInLeft ? `the application runs there, and not in ${active}` : undefined;
}

/**
 * The previous region must be fenced before the active one is unfenced, unless the previous region is lost.
 * @param isLeftEmpty whether the previous region is fenced and its Pods have terminated
 */
export function mayOpen({ placement, sights, failed }: KeepFacts, isLeftEmpty: boolean): boolean {
  const { active, left, execution } = placement;
  const observation = sights.get(active.region);
  if (observation === undefined || observation.denied !== undefined) return false;
  if (left === undefined || isLeftEmpty || !isClosed(observation, active.region)) return true;
  return !sights.has(left.region) && (failed.includes(left.region) || execution === undefined);
}
