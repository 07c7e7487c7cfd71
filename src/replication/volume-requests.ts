/** The requests and results of an engine's work on volume data outside a capture. */

import type { KubeObject } from '../api/object.ts';
import type { DRScenarioSpec } from '../api/v1alpha1/dr-scenario.ts';
import type { VolumesSpec } from '../api/v1alpha1/dr-scenario-volumes.ts';
import type { Instant } from '../domain/base/time.ts';
import type { Location } from '../domain/data/databases/online-backup.ts';
import type { Rotation } from '../domain/data/mover/rotation.ts';
import type { PutBackOperation } from '../domain/data/mover/task.ts';
import type { Guard } from '../domain/data/points/last-good-data.ts';
import type { PointVolume, ResticCopy } from '../domain/objects/point-format/point.ts';
import type { Cluster } from '../system/kube/cluster.ts';
import type { ScenarioIdentity } from './scenario.ts';

export interface MaintenanceTask {
  readonly task: 'Restore' | 'Check' | 'Prune';
  readonly spec: DRScenarioSpec;
  /** Whether data that is not pre-filled is to be restored as a check. A prune then also looks for an earlier one's leftovers. */
  readonly isCheckDue: boolean;
  readonly guard: Guard;
  /** Pre-filled volumes that no Pod has read since then are compared, even if their source is unchanged. */
  readonly seenSince: Instant;
  /** When the last rollback ended. No execution continues a hand-over from before then. */
  readonly rolledBackAt?: Instant | undefined;
  /** Where a prune runs. Default: in the region of the other tasks. */
  readonly pruneIn?: Cluster | undefined;
}

export interface RestoreResult {
  readonly problem: string | undefined;
  readonly isPrefilled: boolean;
  /** How far the content of the pre-filled volume has been compared. */
  readonly rotation?: Rotation;
  /** When a Pod last read it (epoch milliseconds). */
  readonly seenAt?: number | undefined;
  /** The time of its data (RFC 3339), if that is older than the point. */
  readonly asOf?: string | undefined;
}

/** By key of the PVC in the source. */
export type RestoreResults = ReadonlyMap<string, RestoreResult>;

export interface Maintained {
  readonly restores: RestoreResults;
  /** Housekeeping that failed. It does not endanger the data. */
  readonly warnings: readonly string[];
}

export type StagingProgress =
  /** `isProgressing`: a mover is copying, and stops if it stalls. `isBrief`: it waits only for a controller. */
  | {
      readonly kind: 'waiting';
      readonly message: string;
      readonly isProgressing?: true;
      readonly isBrief?: true;
      /** Another volume must be provisioned first, or a Pod must end, which can take minutes. */
      readonly isQueued?: true;
      /** Nothing but a timeout happens until this Pod starts or ends. */
      readonly awaitedPod?: KubeObject | undefined;
    }
  /** The cause and the fix. Calling again starts another attempt. */
  | { readonly kind: 'failed'; readonly message: string; readonly isDamaged?: boolean };

export type HandOverState = StagingProgress | { readonly kind: 'reserved'; readonly volume: KubeObject };

export interface Tending {
  readonly region: Cluster;
  readonly volumes: VolumesSpec | undefined;
  readonly guard: Guard;
  readonly mayUpload: boolean;
  /** Whether the last refresh filled every volume. */
  readonly hasSuccessors: boolean;
  /** False while the store has a point that the status has not judged, as after a restore of the objective cluster. */
  readonly isGuardCurrent: () => Promise<boolean>;
}

export interface SqliteCheck {
  readonly region: Cluster;
  readonly pod: KubeObject;
  readonly files: readonly Location[];
  readonly point: string;
  readonly volumes: VolumesSpec;
}

export type SqliteCheckState =
  | { readonly kind: 'passed' }
  | { readonly kind: 'unavailable' }
  | { readonly kind: 'starting' | 'running' | 'failed'; readonly message: string };

export interface PutBackRequest extends Pick<SqliteCheck, 'region' | 'point' | 'volumes'> {
  readonly scenario: ScenarioIdentity;
  /** The live PVC, and the Pods that use it. */
  readonly claim: KubeObject;
  readonly users: readonly KubeObject[];
  readonly restic: ResticCopy;
  readonly operation: Pick<PutBackOperation, 'id' | 'path' | 'source'>;
}

export interface MoveStart {
  /** The copies of the newest recovery point, as they were captured. */
  readonly copies: readonly PointVolume[];
  readonly volumes: VolumesSpec | undefined;
  /** The repositories for which this move has begun to read ahead. It is added to. */
  readonly readAhead: Set<string>;
}
