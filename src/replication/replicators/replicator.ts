/**
 * A replicator keeps a replica of one database, bucket or other system in the other region, and swaps the roles in
 * a move. Unlike a volume's replication method it has no copy per recovery point, only a present state. Every call
 * returns quickly and may be repeated.
 */

import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { ReplicatorStatus } from '../../api/v1alpha1/dr-scenario-replicators.ts';
import type { Clock, Instant, Millis } from '../../domain/base/time.ts';
import type { Guard } from '../../domain/data/points/last-good-data.ts';
import type { ReadSecret } from '../../reporting/notify/receiver-secrets.ts';
import type { Cluster, ScenarioClusters } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import type { Network } from '../../system/probes/network.ts';
import type { Random } from '../../system/runtime/backoff.ts';
import type { SecretReader } from '../../system/store/secrets.ts';
import type { ScenarioName } from '../scenario.ts';
import type { OpenBucket } from './bucket/bucket-access.ts';

/** All methods throw KubeError and StoreError. */
export interface Replicator {
  /** Creates, rebuilds and measures the replica. Called repeatedly between moves, on the same instance. */
  replicate(overwritable: Overwritable, signal: AbortSignal): Promise<Observed>;
  /** Runs while the application still serves. It fails if the handover cannot work. */
  prepareDemotion(signal: AbortSignal): Promise<Progress>;
  /** Done once the primary accepts no more writes. In a rollback, it may not have finished its promotion. */
  demote(options: { readonly isRollback: boolean }, signal: AbortSignal): Promise<Progress>;
  /** Requests the promotion while the replica's region is still fenced and the primary is lost. `promote` completes it. */
  startPromotion?(signal: AbortSignal): Promise<Progress>;
  /** Done once the replica accepts writes. */
  promote(promotion: Promotion, signal: AbortSignal): Promise<Progress>;
  /** Checks the replica for a DR test, without promoting it. */
  test(drTestId: string, signal: AbortSignal): Promise<Progress>;
}

/**
 * What may be overwritten in the replica's region. Unused: anything but a primary. Fenced: also a former primary.
 * InDoubt: nothing, because the application may be writing there.
 */
export type Overwritable = 'Unused' | 'Fenced' | 'InDoubt';

export interface Promotion {
  /** The state of the old primary. */
  readonly from: 'Demoted' | 'Running' | 'Lost';
  readonly token?: string | undefined;
}

export type Progress =
  | { readonly kind: 'done'; readonly message: string; readonly token?: string | undefined }
  | { readonly kind: 'waiting'; readonly message: string }
  | { readonly kind: 'failed'; readonly message: string };

export const finished = (message: string, token?: string): Progress => ({ kind: 'done', message, token });
export const waiting = (message: string): Progress => ({ kind: 'waiting', message });
export const failed = (message: string): Progress => ({ kind: 'failed', message });

export interface Observed
  extends Pick<ReplicatorStatus, 'state' | 'message' | 'estimated' | 'history' | 'warning'> {
  readonly safeAsOf?: Instant | undefined;
  /** The time until the next call. Default: a few seconds. */
  readonly again?: Millis;
}

export const initializing = (message: string): Observed => ({ state: 'Initializing', message });
export const stalled = (message: string): Observed => ({ state: 'Stalled', message });

export interface Subject {
  readonly scenario: ScenarioName;
  /** Its source region has the primary, and its recovery region the replica. */
  readonly spec: DRScenarioSpec;
  readonly name: string;
  readonly epoch: number;
  /** No execution has made the source region active, so it may have only a replica. */
  readonly isActivatedManually?: boolean;
  readonly guard?: Guard;
}

export interface ReplicatorServices {
  /** Reads Secrets of the operator's namespace. */
  readonly secrets: SecretReader;
  readonly signingKey: ReadSecret;
  /** The URL prefixes that the scenarios of a namespace may call. Undefined allows any. */
  readonly allowedUrls: (namespace: string) => readonly string[] | undefined;
  readonly random: Random;
  readonly network: Network;
  readonly openBucket: OpenBucket;
  /** The UID of the objective cluster, if known. */
  readonly objectiveUid: string | undefined;
}

export interface ReplicatorDeps {
  readonly clusters: ScenarioClusters;
  readonly clock: Clock;
  readonly replicatorServices: ReplicatorServices;
}

/** @throws KubeError */
export function clusterOf(
  region: string,
  scenario: ScenarioName,
  { clusters }: Pick<ReplicatorDeps, 'clusters'>,
): Cluster {
  const access = clusters.region(region, scenario);
  if (access.kind === 'available') return access.cluster;
  throw new KubeError('Unreachable', `${region} cannot be reached: ${access.message}`, { cluster: region });
}

export const describeDoubt = ({ spec }: Subject): string =>
  `the application may have written in ${spec.recovery.region}, so nothing is overwritten until that region is fenced. See the Fenced condition`;
