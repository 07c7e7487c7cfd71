/** Dependencies that the parts of the scenario controller share. */

import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { Clock } from '../../domain/base/time.ts';
import type { DnsPublisher } from '../../recovery/dns/external-dns.ts';
import type { Cluster, Principal } from '../../system/kube/cluster.ts';
import type { ScenarioAccess } from '../scenario-access.ts';
import type { Outlines } from './capture/hold-deleted-objects.ts';

export interface CaptureDeps extends Pick<ScenarioAccess, 'clusters' | 'engine' | 'points'> {
  /** Creates a missing recovery key. @returns why there is none. @throws StoreError, KubeError */
  readonly ensureKey: (
    spec: DRScenarioSpec,
    scenario: Principal,
    signal: AbortSignal,
  ) => Promise<string | undefined>;
  readonly objective: Cluster;
  readonly outlines: Outlines;
  readonly clock: Clock;
}

export interface ReplicationDeps extends CaptureDeps, Pick<ScenarioAccess, 'restorer' | 'mover' | 'store'> {
  readonly announcer: DnsPublisher;
}
