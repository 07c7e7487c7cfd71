/**
 * Decides, between executions, whether to fence the previous region and unfence the active one. Fencing the region
 * that serves traffic would cause an outage, so any doubt is left to an administrator. Pure.
 */
import type { FenceStatus } from '../../../api/v1alpha1/dr-scenario-fencing.ts';
import type { Placement, Side } from '../../../api/v1alpha1/placement.ts';
import { isOpenIn } from './epochs.ts';

/** The fence state that was read from a region. */
export interface FenceObservation {
  readonly fence: Placement | undefined;
  /** The policy of a closed fence is there, but its binding is not. */
  readonly isUnbound?: boolean;
  /** Why Antipode may not write fences in the region. Undefined if it may. */
  readonly denied: string | undefined;
}

export interface FenceOutcome {
  /** `failed` means that the fence belongs to a later move. */
  readonly kind: 'done' | 'waiting' | 'failed';
  readonly message: string;
  /** The API server still admits the application's Pods. */
  readonly isUnenforced?: true;
}

export interface FencingFacts {
  readonly placement: Placement;
  /** By region, for the reachable regions only. */
  readonly observations: ReadonlyMap<string, FenceObservation>;
  /** The regions that are marked Failed. */
  readonly failed: readonly string[];
  /** The regions that the scenario's DNS records point to. */
  readonly dnsRegions: readonly string[];
  /** Whether the application has no Pods in the active region, but has some in the previous one, or may have. */
  readonly runsOnlyInLeft: boolean;
}

export type FencingDecision =
  | { readonly kind: 'close'; readonly fence: Placement }
  | { readonly kind: 'unreachable' }
  | { readonly kind: 'denied' | 'doubt'; readonly why: string };

export const isObservedFenced = (observation: FenceObservation | undefined, region: string): boolean =>
  observation?.fence !== undefined && !isOpenIn(observation.fence, region);

/**
 * Whether a move may fence its target and replace what is there. Otherwise a failover restores without that, and reports
 * conflicts. A scenario that was created during the target's outage has seen only the other region's permissions.
 */
export function mayClear(
  fences: readonly FenceStatus[] | undefined,
  placement: Placement | undefined,
  target: string,
): boolean {
  const isPermitted =
    fences?.find(({ region }) => region === target)?.closable ?? fences?.some(({ closable }) => closable);
  return isPermitted === true && placement?.unconfirmed !== true;
}

export function decideFencing(facts: FencingFacts, { region, tooMany }: Side): FencingDecision {
  const { placement, observations } = facts;
  const observation = observations.get(region);
  if (observation === undefined) return { kind: 'unreachable' };
  if (observation.denied !== undefined) return { kind: 'denied', why: observation.denied };
  if (tooMany === true) return { kind: 'denied', why: TOO_MANY_MEMBERS };
  const { fence } = observation;
  const later = fence !== undefined && fence.epoch > placement.epoch ? fence : undefined;
  if (isObservedFenced(observation, region)) return { kind: 'close', fence: later ?? placement };
  const why = later
    ? `DRExecution ${later.execution} unfenced it and did not succeed`
    : reasonForDoubt(facts, region);
  return why === undefined ? { kind: 'close', fence: placement } : { kind: 'doubt', why };
}

export const TOO_MANY_MEMBERS =
  'the scenario has more workloads, custom resources and PVCs than a fence can list: split it into several scenarios';

export function reasonForDoubt(facts: FencingFacts, left: string): string | undefined {
  const { placement, observations, failed, dnsRegions, runsOnlyInLeft } = facts;
  const { region: active } = placement.active;
  if (placement.closedAt !== undefined && observations.get(left)?.isUnbound !== true)
    return 'its fence was removed outside Antipode';
  if (placement.emergency === true && placement.state === 'Partial')
    return `antipode recover has not finished restoring the application in ${active}`;
  // An administrator chose the placement.
  if (placement.execution === undefined && placement.standby !== true) return undefined;
  const inActive = observations.get(active);
  // A rollback cannot unfence until this region is fenced. That helps only if the active region can then take over.
  if (isObservedFenced(inActive, active) && inActive?.denied === undefined && !failed.includes(active))
    return undefined;
  if (dnsRegions.includes(left)) return 'DNS records still point to it';
  if (failed.includes(active)) return `${active} is Failed`;
  return runsOnlyInLeft ? `the application runs there, and not in ${active}` : undefined;
}

/**
 * The previous region must be fenced before the active one is unfenced, unless the previous region is lost.
 * @param isLeftEmpty whether the previous region is fenced and its Pods have terminated
 */
export function mayUnfence({ placement, observations, failed }: FencingFacts, isLeftEmpty: boolean): boolean {
  const { active, left, execution } = placement;
  const observation = observations.get(active.region);
  if (observation === undefined || observation.denied !== undefined) return false;
  if (left === undefined || isLeftEmpty || !isObservedFenced(observation, active.region)) return true;
  return !observations.has(left.region) && (failed.includes(left.region) || execution === undefined);
}
