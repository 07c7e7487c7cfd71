/** What the operator gives to its controllers and their jobs. Each names the members that it uses. */

import type { KubeObject } from '../api/object.ts';
import type { Clock } from '../domain/base/time.ts';
import type { Platform } from '../domain/data/platform/controllers.ts';
import type { Ping } from '../domain/executions/fencing/orders.ts';
import type { AccessPolicy } from '../domain/records/access/grant.ts';
import type { DnsPublisher } from '../recovery/dns/external-dns.ts';
import type { Transfers } from '../replication/volumes/transfers.ts';
import type { Authority } from '../system/dns/authoritative.ts';
import type { HostResolver } from '../system/dns/resolver.ts';
import type { Cluster, ScenarioClusters } from '../system/kube/cluster.ts';
import type { EventRecorder } from '../system/kube/controller/events.ts';
import type { SharedRead } from '../system/kube/shared-read.ts';
import type { Log } from '../system/runtime/log.ts';
import type { KeyringReader, Store } from '../system/store/store.ts';
import type { ScenarioAccess } from './scenario-access.ts';

/** The cached resources of the objective cluster, of all namespaces and shards. */
export interface Watched {
  readonly regions: () => readonly KubeObject[];
  readonly scenarios: () => readonly KubeObject[];
  readonly executions: () => readonly KubeObject[];
}

interface Provided extends Omit<ScenarioAccess, 'clusters'> {
  readonly clusters: Pick<ScenarioClusters, 'region'>;
  readonly objective: Cluster;
  /** The objective cluster, read through its watches. It always shows this process's writes. */
  readonly cachedObjective: Cluster;
  /** Undefined if it could not be read. Other installations may use the same regions. */
  readonly objectiveUid: string | undefined;
  /** The region that the operator runs in. Undefined if its nodes are not labelled. @throws KubeError */
  readonly objectiveRegion: (signal: AbortSignal) => Promise<string | undefined>;
  /** The operator's namespace. */
  readonly namespace: string;
  readonly watched: Watched;
  readonly accessPolicy: AccessPolicy;
  readonly keyring: KeyringReader;
  /** The installation's bucket, only for the folders of the fence agents. Undefined if it has none. */
  readonly agentStore: Store | undefined;
  /** By cluster UID. A failover waits only for what remains of an agent's time to answer. */
  readonly agentPings: Map<string, Ping>;
  /** All scenarios are fenced at once when a region returns, so they share one read of its controllers. */
  readonly platforms: SharedRead<Platform>;
  readonly announcer: DnsPublisher;
  readonly authority: Authority;
  readonly resolveHost: HostResolver;
  readonly transfers: Pick<Transfers, 'of'>;
  readonly events: EventRecorder;
  readonly clock: Clock;
  readonly log: Log;
  /** Aborts when this replica stops or loses leadership. It ends work that outlasts a reconcile. */
  readonly lifetime: AbortSignal;
}

export type Deps<Name extends keyof Provided> = Pick<Provided, Name>;
