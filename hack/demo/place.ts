/** The environment in which the demo runs: local processes (`processes.ts`) or containers (`containers.ts`). */
import type { Clusters } from '../lab/types.ts';

export interface Place {
  readonly clusters: Clusters;
  /** Timeouts for the region to be marked Failed, and for the failover to finish. */
  readonly seconds: { readonly verdict: number; readonly failover: number };
  /** Kills the source region, and everything that writes to its database. */
  readonly loseSource: () => Promise<void>;
  /** Undefined if replication cannot be reversed. */
  readonly restartSource: (() => Promise<void>) | undefined;
  /** Compares both databases. @throws Error if the recovered data is not a prefix of the written data */
  readonly count: () => Promise<Count>;
  /** The IP address to which the shop's hostname must resolve after the failover. */
  readonly recoveryAddress: () => Promise<string>;
  /** The operator's metrics, in Prometheus text format. */
  readonly metrics: () => Promise<string>;
  /** Extra commands to suggest when the demo ends. */
  readonly afterwards: readonly string[];
}

export interface Count {
  readonly message: string;
  /** The time from the first missing entry to the last entry written. */
  readonly missingMillis: number;
}
