/** The outcome of one capture of a scenario. */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import type { StoreSpec } from '../../../api/v1alpha1/dr-scenario-store.ts';
import type { DRScenarioReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import { fromRfc3339, type Instant, type Millis, type Tick } from '../../../domain/base/time.ts';
import type { Judgement } from '../../../domain/data/points/source-losses.ts';
import type { PublishedPoint } from '../../../replication/engine.ts';

/** A recovery point as the store lists it. */
export interface PointInStore extends Omit<PointStatus, 'verifiedAt' | 'confirmedAt' | 'store'> {
  /** Why the point is exempt from retention. */
  readonly held?: string;
}

/** The contents of a store after a capture and the prune that follows it. */
export interface StoreContents {
  /** The points that are available from now on, newest first. */
  readonly points: readonly PointInStore[];
  /** Default: the store of the spec in effect. */
  readonly store?: StoreSpec;
  /** Names of points that the store has lost. Default: none. */
  readonly missing?: readonly string[];
  /** Explains points that could not be pruned or are missing. */
  readonly problem?: string;
}

/** The result of trying one generation of the spec. `refused` is set if the spec cannot be applied to the source. */
export interface SpecCheck {
  readonly generation: number;
  readonly refused?: { readonly reason: DRScenarioReason; readonly message: string };
}

export interface CaptureFindings {
  /** How long the capture was queued behind others. */
  readonly waited?: Millis;
  /** Identifies the DNS records that it was to publish. */
  readonly dnsRecords?: string;
  /** Undefined if the capture ended before the spec could be evaluated. */
  readonly specCheck?: SpecCheck | undefined;
  /** Edges ignored because their objects were deleted, and checks that verification could not perform. */
  readonly warnings?: readonly string[];
  /** The warnings that are about ignored edges. */
  readonly edgeWarnings?: readonly string[];
  /** Set unless the bucket has confirmed the server-side encryption that the spec asks for. */
  readonly encryptionProblem?: string;
  /** Selected namespaces that the source does not have. If an edited spec was refused, these are from that spec. */
  readonly missing?: readonly string[] | undefined;
}

interface CaptureSuccess extends CaptureFindings {
  readonly kind: 'succeeded';
  readonly point: PublishedPoint;
  readonly verifiedAt: Instant;
  /** Keys of the PVCs for whose method the recovery region has restored a volume. Default: none. */
  readonly restored?: readonly string[];
  /** Whether the point has the data of more PVCs than the previous one. */
  readonly isInitialCopy?: boolean;
  readonly isPartial?: boolean;
  readonly isNewMethod?: boolean;
  /** What the source has lost since earlier points. */
  readonly vanished?: Judgement | undefined;
  /** The UID of the source cluster, if it can be read. */
  readonly sourceCluster?: string | undefined;
  readonly stored: StoreContents;
}

/** The source still matched the newest verified point at `asOf`. */
interface UnchangedSource extends CaptureFindings {
  readonly kind: 'unchanged';
  readonly point: PublishedPoint;
  readonly asOf: Instant;
  readonly stored: StoreContents;
}

export interface CaptureFailure extends CaptureFindings {
  readonly kind: 'failed';
  readonly reason: DRScenarioReason;
  readonly message: string;
  /** Set if PVCs may be half swapped. */
  readonly restoreObstacle?: string;
  /** Set if the store's newest point needs a recovery key that is not installed. */
  readonly missingKey?: string;
  /** Why each PVC was not copied, by refKey. */
  readonly copyErrors?: ReadonlyMap<string, string> | undefined;
  /** Set if the store was pruned: a point failed verification, or the store is full. */
  readonly stored?: StoreContents;
  /** The dependency edge that refers to an unknown object. */
  readonly unknown?: DRScenarioSpec['dependencies']['edges'][number];
}

export type CaptureAttempt = CaptureSuccess | UnchangedSource | CaptureFailure;

/** When the source was in the state that was captured or confirmed. */
export function stateTimeOf(attempt: CaptureAttempt): Instant | undefined {
  if (attempt.kind === 'failed') return undefined;
  return attempt.kind === 'unchanged' ? attempt.asOf : fromRfc3339(attempt.point.manifest.capturedAt);
}

export type CaptureOutcome = CaptureAttempt & {
  /** The monotonic time of the captured state: the start of the capture or slightly earlier. */
  readonly startedAt: Tick;
  readonly took: Millis;
};
