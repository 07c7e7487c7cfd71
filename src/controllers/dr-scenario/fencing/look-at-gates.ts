/** Reads the gates of a scenario, and finds the newest word on where it runs: its own, that of a gate, or a person's. */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { Placement, Side } from '../../../api/v1alpha1/placement.ts';
import type { Sight } from '../../../domain/fencing/keep.ts';
import { newestOf, placementSaid } from '../../../domain/fencing/placement.ts';
import { type Clock, seconds } from '../../../domain/time.ts';
import { type GatePlace, readGate } from '../../../fencing/fence.ts';
import type { GateRights } from '../../../fencing/rbac.ts';
import type { Cluster, Clusters } from '../../../kube/cluster.ts';
import { DeadlineExceededError, withinDeadline } from '../../../kube/deadline.ts';
import { KubeError } from '../../../kube/errors.ts';
import type { Log } from '../../../kube/log.ts';
import type { Engine } from '../../../replication/engine.ts';
import type { Store } from '../../../store/store.ts';
import type { GateRegion, GateRequest } from './request.ts';

export interface KeeperDeps {
  readonly objective: Cluster;
  readonly clusters: Pick<Clusters, 'region'>;
  readonly engine: (spec: DRScenarioSpec) => Engine;
  readonly store: (spec: DRScenarioSpec) => Store;
  readonly rights: GateRights;
  readonly clock: Clock;
  readonly log: Log;
  readonly assertLeading: () => void;
}

export interface Seen extends Sight {
  readonly place: GatePlace;
}

/** A region that hangs is asked anew after this, and may be back by then. */
const PATIENCE = seconds(5);

/** By region, of those that answer. */
export async function lookAtGates(
  request: GateRequest,
  deps: KeeperDeps,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Seen>> {
  const isAsked = ({ verdict }: GateRegion) =>
    request.placement !== undefined || (verdict !== 'Failed' && verdict !== 'Unreachable');
  const look = async ({ region, forbidden }: GateRegion): Promise<readonly (readonly [string, Seen])[]> => {
    const access = deps.clusters.region(region);
    if (access.kind === 'unavailable') return [];
    const place = { cluster: access.cluster, scenario: request.scenario, assertLeading: deps.assertLeading };
    try {
      return await withinDeadline(deps.clock, PATIENCE, signal, async (bounded) => {
        const denied = forbidden ?? (await deps.rights(access.cluster, bounded));
        const gate = await readGate(place, bounded).catch((error: unknown) => {
          if (denied === undefined || !(error instanceof KubeError) || error.code !== 'Forbidden')
            throw error;
          return undefined;
        });
        return [[region, { place, gate, denied }]];
      });
    } catch (error) {
      signal.throwIfAborted();
      // Why it does not answer is for its RegionHealth to say.
      if (error instanceof KubeError || error instanceof DeadlineExceededError) return [];
      throw error;
    }
  };
  return new Map((await Promise.all(request.regions.filter(isAsked).map(look))).flat());
}

/** @param found by the last look, which status may not tell yet */
export function newestPlacement(
  request: GateRequest,
  found: Placement | undefined,
  sights: ReadonlyMap<string, Sight>,
): Placement | undefined {
  // Whoever can write a gate in one region must not have anything else closed by it.
  const isOwn = (side: Side | undefined) =>
    side === undefined ||
    request.regions.some(
      ({ region, namespaces }) =>
        region === side.region && side.namespaces.every((one) => namespaces.includes(one)),
    );
  const gates = [...sights.values()]
    .flatMap(({ gate }) => gate ?? [])
    .filter(({ active, left }) => isOwn(active) && isOwn(left));
  const ended = gates.filter(({ state }) => state !== 'Moving');
  const known = newestOf([found, request.placement, ...ended.filter(({ settled }) => settled), ...ended]);
  return placementSaid(request.said, [known, request.aim, ...gates]) ?? known;
}
