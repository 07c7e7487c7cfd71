/** What has moved each application out of each region, by which the fence agents are judged. */
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { Application } from '../sequence.ts';

/** What has been done to one application in one region. */
interface Departure {
  /** When a failover or `recover` was last taking it from there. */
  orderedAt: number;
  /** When it last ran in the other region. */
  ranAwayAt: number;
  /** A move from there has succeeded, and nothing has started it there since. */
  isComplete: boolean;
  /** An administrator has removed the fence of this move. */
  removed?: string | undefined;
  /** When the agent last wrote its fence. */
  fencedAt: number;
}

export class Departures {
  readonly #all = new Map<string, Departure>();

  of(region: ModelCluster, application: Application): Departure {
    return this.#all.getOrInsert(`${region.name}/${application}`, {
      orderedAt: -Infinity,
      ranAwayAt: -Infinity,
      fencedAt: -Infinity,
      isComplete: false,
    });
  }
}
