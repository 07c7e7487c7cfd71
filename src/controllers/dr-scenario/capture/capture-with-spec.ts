/** Captures a recovery point with one spec, verifies it against the source and prunes. capture.ts chooses the spec. */

import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { type StoreSpec } from '../../../api/v1alpha1/dr-scenario-store.ts';
import type { DRScenarioReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import { fromRfc3339, type Instant, instant, seconds, toRfc3339 } from '../../../domain/base/time.ts';
import { secondCopyOf } from '../../../domain/data/mover/repository-health.ts';
import { inStoreOf, pointStoreUpdater } from '../../../domain/data/points/point-data.ts';
import { type Judgement, lossesIn } from '../../../domain/data/points/source-losses.ts';
import { copyErrorsOf } from '../../../domain/data/volumes/carry-forward.ts';
import { isCaptureRequested } from '../../../domain/executions/protection/requested-capture.ts';
import { describeCycle, describeUnknownEdge } from '../../../domain/graph/types.ts';
import { InvalidRulesError } from '../../../domain/graph/user-rules/compile.ts';
import { captureObstacle, UnsettledRestoreError } from '../../../recovery/pvc-restore/unsettled.ts';
import type { CaptureResult, PublishedPoint } from '../../../replication/engine.ts';
import { NewestKeyMissingError, summaryOf } from '../../../replication/points/list.ts';
import { readClusterUid } from '../../../system/kube/cluster-uid.ts';
import { rulesOf } from '../../../system/kube/confined-cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { unlessForbidden } from '../../../system/kube/requests.ts';
import { ScenarioTooLargeError } from '../../../system/memory/size-limits.ts';
import { StoreError } from '../../../system/store/store.ts';
import type { Deps } from '../../deps.ts';
import { identityOf, outageOf, type ScenarioInputs } from '../inputs.ts';
import { storedAfterPrune } from '../points/prune.ts';
import { holdOnMassDeletion, type Outlines } from './hold-deleted-objects.ts';
import type { CaptureAttempt, CaptureFailure } from './outcome.ts';

const failure = (reason: DRScenarioReason, message: string): CaptureFailure => ({
  kind: 'failed',
  reason,
  message,
});

export interface CaptureDeps
  extends Deps<'clusters' | 'engine' | 'points' | 'store' | 'objective' | 'clock'> {
  readonly outlines: Outlines;
}

export interface CaptureSpec {
  /** With source and recovery in the current direction of replication. */
  readonly spec: DRScenarioSpec;
  /** The same spec as the user wrote it, which the point records. Default: `spec`. */
  readonly written?: DRScenarioSpec | undefined;
}

export const captureWithSpec = (
  inputs: ScenarioInputs,
  specs: CaptureSpec,
  deps: CaptureDeps,
  signal: AbortSignal,
): Promise<CaptureAttempt> =>
  captureAndVerify(inputs, specs, deps, signal).catch((error: unknown) =>
    toCaptureFailure(error, specs.spec),
  );

async function captureAndVerify(
  inputs: ScenarioInputs,
  { spec, written = spec }: CaptureSpec,
  deps: CaptureDeps,
  signal: AbortSignal,
): Promise<CaptureAttempt> {
  const scenario = identityOf(inputs);
  const points = deps.points(spec, scenario);
  const noKey = await deps.store(spec, scenario).ensureKey?.(signal);
  if (noKey !== undefined) {
    // This throws if the scenario's own points need a key, which the status then names.
    await points.list(scenario, signal);
    return failure('RecoveryKeyMissing', noKey);
  }
  const access = deps.clusters.region(spec.source.region, scenario);
  if (access.kind === 'unavailable') return failure('SourceUnavailable', access.message);
  const recovery = deps.clusters.region(spec.recovery.region, scenario);
  const { unsettledRestore, recoveryPoint } = inputs.parsed.status;
  const assertSettled = async (): Promise<void> => {
    if (unsettledRestore === undefined && recoveryPoint !== undefined && !recoveryPoint.claims) return;
    const place = { cluster: access.cluster, scenario };
    const { namespaces } = spec.resources;
    const isRestoreKnown = unsettledRestore !== undefined;
    const obstacle = await captureObstacle(place, { namespaces, isRestoreKnown }, signal);
    if (obstacle !== undefined) throw new UnsettledRestoreError(obstacle);
  };
  await assertSettled();
  const isRecoveryUp = recovery.kind === 'available' && outageOf(inputs, spec.recovery.region) === undefined;
  // Each request to a region that is cut off would hold the capture for a minute.
  const isSilent = !isRecoveryUp && inputs.regions.get(spec.recovery.region)?.isUnreachable === true;
  const regions = {
    beforePublish: assertSettled,
    source: access.cluster,
    notBefore: awaitedSince(inputs),
    recovery: recovery.kind === 'available' && !isSilent ? recovery.cluster : undefined,
    isSourceHealthy: inputs.regions.get(spec.source.region)?.verdict === 'Healthy',
    secondCopyOf: (claim: string) => secondCopyOf(inputs.parsed.status, spec, claim, isRecoveryUp),
    isRequested:
      unsettledRestore !== undefined ||
      isCaptureRequested(inputs.executions, inputs.parsed.status, deps.clock.now()),
  };
  const engine = deps.engine(spec, scenario);

  const pruneInput = { inputs, scenario, spec, engine, objective: deps.objective };
  const prune = (verifiedPoint?: PublishedPoint, vanished?: Judgement) =>
    storedAfterPrune({ ...pruneInput, vanished }, verifiedPoint && summaryOf(verifiedPoint), signal);
  const { placement } = inputs.parsed.status;
  const record = { spec: written, placement, sourceRules: rulesOf(access.cluster) };
  const subject = { ...scenario, record, verified: recoveryPoint?.digest };
  const result = await engine.capture(subject, spec, regions, signal).catch((error: unknown) => {
    if (error instanceof StoreError && error.code === 'StoreFull') return { kind: 'full', error } as const;
    throw error;
  });
  // Only pruning can make room, for example after the user has lowered spec.replication.keep.
  if (result.kind === 'full') return { ...toCaptureFailure(result.error, spec), stored: await prune() };
  if (result.kind === 'unchanged' && isNewestVerified(inputs, spec, result.point))
    return { ...result, stored: await prune(result.point) };
  if (result.kind !== 'captured' && result.kind !== 'unchanged') return refusedCapture(result);
  const { point } = result;
  const verification = await points
    .verify(point, spec, regions, signal)
    .catch((error: unknown) => toCaptureFailure(error, spec));
  // Prune after a failed verification too, or unverified points and their snapshots would accumulate.
  if (verification.kind === 'failed') return { ...verification, stored: await prune() };
  if (verification.kind === 'mismatch') {
    const message = `recovery point ${point.manifest.name} failed verification and will not be used: ${verification.differences.slice(0, 5).join('; ')}`;
    return { ...failure('VerificationFailed', message), stored: await prune() };
  }
  const { at: verifiedAt, warnings, restored } = verification;
  const sourceCluster = await unlessForbidden(readClusterUid(access.cluster, signal), undefined);
  const comparison = { inputs, spec, points, sourceCluster, outlines: deps.outlines, now: verifiedAt };
  const isAdopting = inputs.points.offered.length === 0 && (point.manifest.sequence ?? 0) > 1;
  const elsewhere = {
    unlisted: isAdopting ? await points.list(scenario, signal) : undefined,
    pointsIn: (store: StoreSpec) => deps.points(inStoreOf(spec, store), scenario),
    // Captures must continue while the recovery region is down.
    copies: isRecoveryUp
      ? regions.recovery && engine.regionalCopies?.(scenario, regions.recovery)
      : undefined,
  };
  const vanished = await holdOnMassDeletion(point.manifest, { ...comparison, ...elsewhere }, signal);
  // An objective cluster that has lost its status would not know that this point lacks the deleted objects.
  if (lossesIn(vanished).length === 0)
    await points.recordVerification(
      point.manifest.name,
      { at: toRfc3339(verifiedAt), digest: point.digest, sourceCluster },
      signal,
    );
  const stored = await prune(point, vanished);
  const copiedBefore = inputs.parsed.status.recoveryPoint?.claimsWithData ?? 0;
  const isInitialCopy = (summaryOf(point).claimsWithData ?? 0) > copiedBefore;
  return {
    kind: 'succeeded',
    point,
    verifiedAt,
    restored,
    isInitialCopy,
    isNewMethod:
      point.manifest.volumes?.some(({ slowSnapshots }) => slowSnapshots?.isAvoided) === true &&
      inputs.parsed.status.volumes?.some((one) => one.strategy === 'Mover' && one.snapshotDriver) === true,
    isPartial: copyErrorsOf(point.manifest).length > 0,
    warnings,
    stored,
    vanished,
    sourceCluster,
  };
}

/**
 * A first point must show the application as it was when its scenario was created, or when its move ended.
 * @returns undefined for a later point, or if that time is unknown
 */
function awaitedSince({ object, parsed: { status }, executions }: ScenarioInputs): Instant | undefined {
  const { recoveryPoint, placement, replication } = status;
  const text =
    placement === undefined
      ? (replication?.lastFinishedAt ?? object.metadata.creationTimestamp)
      : executions.find(({ name }) => name === placement.execution)?.status.finishedAt;
  const since = recoveryPoint === undefined ? fromRfc3339(text ?? '') : undefined;
  // A creation time is rounded down to the second.
  return since === undefined ? undefined : instant(since + seconds(1));
}

/** Whether the status lists this point as the newest verified one. If not, it must be verified again. */
function isNewestVerified(
  { parsed }: ScenarioInputs,
  spec: DRScenarioSpec,
  { manifest, digest }: PublishedPoint,
): boolean {
  const { recoveryPoint } = parsed.status;
  if (recoveryPoint?.name !== manifest.name || recoveryPoint.digest !== digest) return false;
  // A copy in a newly configured store has not been read back yet.
  return pointStoreUpdater(parsed.status.acceptedSpec, spec)(recoveryPoint).store === undefined;
}

export function refusedCapture(
  result: Exclude<CaptureResult, { kind: 'captured' | 'unchanged' }>,
): CaptureFailure {
  if (result.kind === 'incomplete') {
    const reason = result.isDatabaseLocked ? 'DatabaseLocked' : 'CaptureFailed';
    return { ...failure(reason, result.messages.slice(0, 5).join('; ')), copyErrors: result.copyErrors };
  }
  if (result.kind === 'nothing-selected') {
    const { missingNamespaces: missing } = result;
    const message =
      missing.length === 0
        ? 'no object matches spec.resources'
        : `the source has no namespace ${missing.join(', ')}. Correct spec.resources.namespaces or, if the namespace was deleted by mistake, restore it with a DRExecution of kind Restore`;
    return { ...failure('NothingSelected', message), missing };
  }
  const { problem } = result;
  switch (problem.kind) {
    case 'cycle':
      return failure('DependencyCycle', describeCycle(problem));
    case 'refused-rules':
      return failure('InvalidRule', problem.messages.slice(0, 10).join('; '));
    case 'unknown-edge':
      return { ...failure('UnknownDependency', describeUnknownEdge(problem)), unknown: problem.edge };
  }
}

/** Converts an expected error into a failure. Rethrows any other error, which the worker loop retries. */
export function toCaptureFailure(error: unknown, { source, recovery }: DRScenarioSpec): CaptureFailure {
  if (error instanceof UnsettledRestoreError)
    return { ...failure('RestoreIncomplete', error.message), restoreObstacle: error.message };
  if (error instanceof NewestKeyMissingError)
    return { ...failure('CaptureFailed', error.message), missingKey: error.keyId };
  if (error instanceof StoreError || error instanceof ScenarioTooLargeError)
    return failure('CaptureFailed', error.message);
  if (error instanceof InvalidRulesError) return failure('InvalidRule', error.message);
  if (error instanceof KubeError) {
    const isUnavailable =
      error.code === 'Unreachable' || error.code === 'UntrustedCertificate' || error.code === 'Unauthorized';
    if (isUnavailable && error.cluster === source.region) return failure('SourceUnavailable', error.message);
    if (isUnavailable && error.cluster === recovery.region)
      return failure('RecoveryUnavailable', error.message);
    return failure('CaptureFailed', error.message);
  }
  throw error;
}
