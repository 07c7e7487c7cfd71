/**
 * Between executions: whether the region that was left is closed, and the active one opened.
 * Closing the one that users are served from would be an outage, so in doubt a person decides. Pure.
 */
import type { Placement, Side } from '../../api/v1alpha1/placement.ts';
import { isOpenIn } from './epochs.ts';

/** What a region has answered. */
export interface Sight {
  readonly gate: Placement | undefined;
  /** Why Antipode may not write gates there; undefined when it may. */
  readonly denied: string | undefined;
}

export interface KeepFacts {
  readonly placement: Placement;
  /** By region, of those that answer. */
  readonly sights: ReadonlyMap<string, Sight>;
  /** Regions that are judged Failed. */
  readonly failed: readonly string[];
  /** Regions that its names answer with. */
  readonly named: readonly string[];
  /** Whether it has Pods in the region that it left, and none where it is to run. */
  readonly runsOnlyInLeft: boolean;
}

export type Closing =
  | { readonly kind: 'close'; readonly gate: Placement }
  | { readonly kind: 'unreachable' }
  | { readonly kind: 'denied' | 'doubt'; readonly why: string };

export const isClosed = (sight: Sight | undefined, region: string): boolean =>
  sight?.gate !== undefined && !isOpenIn(sight.gate, region);

export function decideClosing(facts: KeepFacts, { region, tooMany }: Side): Closing {
  const { placement, sights } = facts;
  const sight = sights.get(region);
  if (sight === undefined) return { kind: 'unreachable' };
  if (sight.denied !== undefined) return { kind: 'denied', why: sight.denied };
  if (tooMany === true) return { kind: 'denied', why: TOO_MANY };
  const { gate } = sight;
  const later = gate !== undefined && gate.epoch > placement.epoch ? gate : undefined;
  if (isClosed(sight, region)) return { kind: 'close', gate: later ?? placement };
  const why = later
    ? `DRExecution ${later.execution} has opened it, and did not succeed`
    : doubtOf(facts, region);
  return why === undefined ? { kind: 'close', gate: placement } : { kind: 'doubt', why };
}

export const TOO_MANY =
  'the scenario has more workloads, custom resources and claims than a gate can name: split it into several';

function doubtOf(
  { placement, sights, failed, named, runsOnlyInLeft }: KeepFacts,
  left: string,
): string | undefined {
  const { region: active } = placement.active;
  if (placement.closedAt !== undefined) return 'somebody has removed its gate';
  // A person has decided; or a move is being undone, and nothing opens before this is closed.
  if (placement.execution === undefined || isClosed(sights.get(active), active)) return undefined;
  if (named.includes(left)) return 'names answer with it';
  if (failed.includes(active)) return `${active} is Failed`;
  return runsOnlyInLeft ? `the application runs there, and not in ${active}` : undefined;
}

/**
 * Closed before open: but a region that is lost cannot be waited for.
 * @param isLeftEmpty whether the region that was left is closed, and its Pods were seen ended
 */
export function mayOpen({ placement, sights, failed }: KeepFacts, isLeftEmpty: boolean): boolean {
  const { active, left, execution } = placement;
  const sight = sights.get(active.region);
  if (sight === undefined || sight.denied !== undefined) return false;
  if (left === undefined || isLeftEmpty || !isClosed(sight, active.region)) return true;
  return !sights.has(left.region) && (failed.includes(left.region) || execution === undefined);
}
