/** What the parts of a world can see of it. `world.ts` creates them, so they cannot import it. */
import type { HttpRequest } from '../../../src/system/kube/client/connection-pool.ts';
import type { RequestHandler } from '../../../src/system/server/listen.ts';
import type { Bucket } from '../data/bucket.ts';
import type { ModelReplicator } from '../data/replicator.ts';
import type { Check } from '../invariants/checks.ts';
import type { Dice } from '../kernel/random.ts';
import type { Process, Scheduler } from '../kernel/scheduler.ts';
import type { Timeline } from '../kernel/timeline.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { Setup } from '../sequence.ts';
import type { Client } from './client.ts';
import type { Dns } from './dns.ts';
import type { Faults } from './faults.ts';
import type { Truth } from './truth.ts';

export interface Surroundings {
  readonly setup: Setup;
  readonly scheduler: Scheduler;
  readonly now: number;
  readonly dice: Dice;
  readonly timeline: Timeline;
  readonly faults: Faults;
  readonly truth: Truth;
  readonly objective: ModelCluster;
  readonly regions: readonly [west: ModelCluster, north: ModelCluster];
  readonly bucket: Bucket;
  readonly operatorVolume: Bucket;
  readonly replicator: ModelReplicator;
  readonly database: {
    shellOf(region: ModelCluster, namespace: string, pod: string): ((command: Command) => void) | undefined;
  };
  readonly dns: Dns;
  readonly strangers: {
    route(host: string, client: Client, request: HttpRequest): ModelCluster | undefined;
  };
  readonly operators: readonly { readonly isStopped: boolean }[];
  readonly listeners: ({ readonly handle: RequestHandler; readonly process: Process } | undefined)[];
  readonly laptop: Map<string, string>;
  readonly queueMillis: ((cluster: ModelCluster, request: HttpRequest) => number) | undefined;
  readonly writeListeners: readonly ((cluster: ModelCluster, request: HttpRequest) => void)[];
  readonly agentListeners: Surroundings['writeListeners'];
  readonly removalListeners: readonly ((key: string) => void)[];
  cluster(name: string | undefined): ModelCluster;
  judge(check: Check, problem: string | false | undefined): void;
  violate(check: Check, message: string): void;
  notModelled(what: string): never;
}

/** As in a container runtime, a command outlives its connection. */
export interface Command {
  readonly arguments: readonly string[];
  print(line: string): void;
  exit(code: number): void;
  /** `run` is called when the client sends a line or hangs up. A client that is killed or cut off does neither. */
  onInput(run: () => void): void;
}
