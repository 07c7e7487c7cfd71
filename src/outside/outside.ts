/**
 * Everything by which the operator and the CLI reach other processes and machines. The entry points pass in
 * `system-outside.ts`, and the simulator passes in its models.
 */

import type { ReadSnapshot } from '../replication/inspect/read-files.ts';
import type { CheapKeyFor, OpenRepository } from '../replication/points/restic-format.ts';
import type { OpenBucket } from '../replication/replicators/bucket/bucket-access.ts';
import type { Authority } from '../system/dns/authoritative.ts';
import type { AddressesOf, HostResolver } from '../system/dns/resolver.ts';
import type { OpenPool } from '../system/kube/client/connection-pool.ts';
import type { IssueToken } from '../system/kube/regions/region-logins.ts';
import type { GetLocal, Network } from '../system/probes/network.ts';
import type { Listen } from '../system/server/listen.ts';
import type { KeyTexts } from '../system/signing/keys.ts';
import type { AwsCredentials } from '../system/store/secrets.ts';
import type { OpenStore } from '../system/store/stores.ts';

export interface Outside {
  /** Connects to an API server. Retries, deadlines and informers are built on top of it. */
  readonly openPool: OpenPool;
  /** Obtains a short-lived token for a region, with the operator's own identity. */
  readonly issueToken: IssueToken;
  readonly openStore: OpenStore;
  /** Opens an application's bucket, for the bucket replicator. */
  readonly openBucket: OpenBucket;
  /** Resolves the user's AWS profile or single sign-on. It rejects if there are no credentials. */
  readonly awsCredentials: (region: string) => Promise<AwsCredentials>;
  /** Carries probes, address checks, notifications and the calls of webhook replicators. */
  readonly network: Network;
  readonly authority: Authority;
  readonly resolveHost: HostResolver;
  /** Finds the replicas of an Alertmanager. */
  readonly addressesOf: AddressesOf;
  /** Serves the health and metrics endpoints, and downloads. */
  readonly listen: Listen;
  readonly getLocal: GetLocal;
  readonly readSnapshot: ReadSnapshot;
  /** Decodes the files that restic writes. It does no I/O, but the simulator's restic has a format of its own. */
  readonly openRepository: OpenRepository;
  readonly cheapKeyFor: CheapKeyFor;
  /** Generates the Ed25519 key pair that signs reports. */
  readonly makeKeyPair: () => KeyTexts;
}
