/**
 * The one answer to "is this application protected now?". It compares what the workloads need with what the newest
 * recovery point and the recovery region were last seen to have. Every caller passes its own time, so a status that no
 * operator updates any more stops being green. Pure.
 */

import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { VolumeStatus } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { findCondition } from '../../base/conditions.ts';
import { counted } from '../../base/first-few.ts';
import { formatBytes } from '../../base/progress.ts';
import { elapsed, formatDuration, fromRfc3339, type Instant, minutes, rpoOf } from '../../base/time.ts';
import { checkPeriodOf, isOverdue } from '../../data/mover/rotation.ts';
import { isRecentlySeen } from '../../data/mover/volume-evidence.ts';
import { currentAsOf } from '../../data/points/point-age.ts';
import { lagOf } from '../../data/replicators/lag.ts';
import { describeAtRisk, summarizePvcData } from '../../data/volumes/data-at-risk.ts';
import { isCopied } from '../../data/volumes/storage.ts';
import { predictDownload } from '../../data/volumes/transfer-time.ts';
import { describeUncopied } from '../../data/volumes/uncopied-data.ts';
import { byReason, pvcNameFromKey, type Unprotected } from '../../data/volumes/unprotected.ts';
import { NOT_RECAPTURED } from '../../records/journal/restore-frame.ts';
import {
  describeFinding,
  failsRecovery,
  isCertainFailure,
} from '../../records/scenario/feasibility-finding.ts';
import { observedProblem, SOURCE_LOST } from '../../records/scenario/observed-problems.ts';
import { isPointUsable } from '../../records/scenario/summary-conditions.ts';
import { fencingStateOf } from '../fencing/state.ts';
import { describeAbsent, describeWrongCluster } from '../health/cluster-identity.ts';
import { describeRejection, isRejecting, type RegionFacts } from '../health/region-facts.ts';
import { rpoState } from './capture-schedule.ts';
import { describeMissingPermissions, describeUncheckedPermissions } from './permissions.ts';

/** One cause for which an application is not protected. */
export interface Gap {
  /** A label value of the metric `antipode_protection_gap`. */
  readonly kind:
    | 'Suspended'
    | 'NoUsablePoint'
    | 'Expired'
    | 'UnmetNeeds'
    | 'DeletionUnconfirmed'
    | 'SourceLost'
    | 'RecoveryRegionLost'
    | 'PermissionMissing'
    | 'PermissionsUnchecked'
    | 'NotFenced'
    | 'NoStandby'
    | 'WrongCluster'
    | 'StoreUnreachable'
    | 'NoBucket'
    | 'KeyNotSaved'
    | 'PreflightFailed'
    | 'RestoreUnsettled'
    | 'DNSDiverted'
    | 'PointIncomplete'
    | 'WeakerThanPolicy'
    | 'VolumeDataNotCopied'
    | 'DataNotCopied'
    | Unprotected['reason'];
  readonly message: string;
  /** As `namespace/name`. Absent if the gap concerns the whole application. */
  readonly pvcs?: readonly string[];
  /** It was not observed, and can be wrong. */
  readonly isEstimate?: boolean;
}

/** The gaps that the loss of the source causes, also for a scenario created since. They say nothing about a recovery. */
export const isOutageGap = ({ kind }: { readonly kind: string }): boolean =>
  kind === 'SourceLost' || kind === 'PermissionsUnchecked';

export interface Evidence {
  /** The spec in effect, in the current direction of replication. */
  readonly spec: DRScenarioSpec;
  readonly status: DRScenarioStatus;
  /** Undefined if the caller cannot read the recovery region's health. */
  readonly recovery: Pick<RegionFacts, 'verdict' | 'since' | 'otherCluster' | 'isRejected'> | undefined;
  /** Undefined if the caller cannot read the source region's health. */
  readonly source?: Pick<RegionFacts, 'otherCluster'> | undefined;
  readonly now: Instant;
}

/** @returns the gaps, most urgent first. The application is protected only if there are none. */
export function protectionGaps(evidence: Evidence): readonly Gap[] {
  const { spec, status } = evidence;
  const { weakerThanPolicy: weaker } = status;
  return [
    ...identityGaps(evidence),
    // Only the operator knows the region's `failure.for`, so its observation decides.
    ...gapIf('SourceLost', observedProblem(status, ...SOURCE_LOST)?.message),
    ...pointGaps(evidence),
    ...contentGaps(evidence),
    ...regionGaps(evidence),
    ...gapIf('StoreUnreachable', observedProblem(status, 'StoreUnreachable')?.message),
    ...directoryGaps(evidence),
    ...fenceGaps(evidence),
    ...gapIf('PermissionMissing', !spec.suspend && describeMissingPermissions(spec, status)),
    ...gapIf('PermissionsUnchecked', !spec.suspend && describeUncheckedPermissions(spec, status)),
    ...gapIf('DataNotCopied', describeUncopied(status.uncopiedData)),
    ...volumeGaps(evidence),
    ...preflightGaps(evidence),
    ...gapIf('WeakerThanPolicy', weaker?.hasTakenOver === true && weaker.message),
    ...gapIf('KeyNotSaved', status.unsavedKey),
    ...recoveryClusterGaps(evidence),
  ];
}

const gapIf = (kind: Gap['kind'], message: string | false | undefined): Gap[] =>
  typeof message === 'string' ? [{ kind, message }] : [];

const CHECK_OPERATOR = 'Check that the operator is running and that the clocks agree: kubectl dr doctor';

/** It comes first, because it also causes the other gaps. */
function identityGaps(evidence: Evidence): Gap[] {
  if (evidence.spec.suspend) return [];
  return (['source', 'recovery'] as const).flatMap((role) => {
    const found = evidence[role]?.otherCluster;
    return gapIf('WrongCluster', found && describeWrongCluster(evidence.spec[role].region, found));
  });
}

/** Only the operator knows of a missing key or an unconfirmed move, so its `Protected` condition has a veto. */
function pointGaps(evidence: Evidence): Gap[] {
  const { spec, status } = evidence;
  if (spec.suspend) return gapIf('Suspended', 'it is suspended');
  const published = findCondition(status.conditions, 'Protected');
  const accepted = findCondition(status.conditions, 'Accepted');
  const expired = whyExpired(evidence);
  if (status.recoveryPoint !== undefined && (published === undefined || isPointUsable(published)))
    return gapIf('Expired', expired && `${expired}. ${CHECK_OPERATOR}`);
  const cause = [published, accepted].find((one) => one !== undefined && !isPointUsable(one));
  const message = cause?.message ?? 'it has no recovery point yet';
  return gapIf(expired === undefined ? 'NoUsablePoint' : 'Expired', message);
}

function whyExpired({ spec: { objectives }, status, now }: Evidence): string | undefined {
  const { recoveryPoint, replicators } = status;
  if (recoveryPoint === undefined) return undefined;
  const rpo = rpoOf({ objectives });
  const asOf = currentAsOf(recoveryPoint);
  if (asOf === undefined || rpoState(elapsed(asOf, now), rpo) !== 'held')
    return `recovery point ${recoveryPoint.name} was not seen to match the source within the RPO of ${objectives.rpo}`;
  const late = replicators?.find((one) => rpoState(lagOf(one, now), rpo) !== 'held');
  return late && `replicator ${late.name} was not seen to be current within the RPO of ${objectives.rpo}`;
}

function contentGaps({ status }: Evidence): Gap[] {
  const { recoveryPoint: point, vanished, volumes, unsettledRestore, dnsState } = status;
  // `volumes` is from the last capture. An older point takes its place if that one is lost, or the status is new.
  const needed = volumes?.filter(isCopied).length ?? point?.claims ?? 0;
  const unseen = volumes === undefined ? needed : needed - (point?.claimsWithData ?? needed);
  const isDamageListed =
    volumes?.filter(isCopied).some(({ readBack }) => readBack?.problem === 'Damaged') === true;
  return [
    ...gapIf(
      'RestoreUnsettled',
      unsettledRestore &&
        (unsettledRestore.obstacle ??
          `${NOT_RECAPTURED}. Wait for the capture, or fix what the Replicated condition reports`),
    ),
    ...gapIf(
      'DNSDiverted',
      dnsState === 'Diverted' &&
        'DNS sends users to a region whose writes are not captured: see the DNSReady condition',
    ),
    ...gapIf('UnmetNeeds', point?.unmetNeeds),
    ...gapIf(
      'DeletionUnconfirmed',
      vanished?.point && 'a mass deletion is unconfirmed: see the SourceIntact condition',
    ),
    ...gapIf('VolumeDataDamaged', !isDamageListed && point?.damage),
    ...gapIf(
      'PointIncomplete',
      unseen > 0 &&
        `recovery point ${point?.name} is not known to have the data of ${counted(unseen, 'PVC')}: run kubectl dr capture`,
    ),
  ];
}

/** Longer than the restart of a control plane. Without probes, a lost region is never marked Failed. */
const MAX_UNREACHABLE = minutes(5);

function regionGaps({ spec, recovery, now }: Evidence): Gap[] {
  const { verdict, since = now } = recovery ?? {};
  const { region } = spec.recovery;
  const lost = (why: string): Gap[] => gapIf('RecoveryRegionLost', `recovery region ${why}`);
  if (recovery !== undefined && isRejecting(recovery, now))
    return lost(describeRejection(region, 'nothing can be restored there'));
  const isUnseen = verdict === 'Unreachable' && elapsed(since, now) > MAX_UNREACHABLE;
  if (verdict !== 'Failed' && !isUnseen) return [];
  return lost(`${region} is ${verdict}: bring it back, or choose another recovery region`);
}

/** It comes last: if it is the first gap, the application is backed up. */
function recoveryClusterGaps({ spec, status: { noStandby, volumes = [] } }: Evidence): Gap[] {
  if (noStandby !== true) return [];
  const { bytes, time } = predictDownload(volumes);
  const download =
    bytes === 0
      ? ''
      : `. A recovery would first download ${formatBytes(bytes)}, in about ${formatDuration(time)}`;
  const message = `it is backed up, but has no standby${download}; ${describeAbsent(spec.recovery.region)}`;
  return gapIf('NoStandby', message);
}

function fenceGaps({ status }: Evidence): Gap[] {
  const fenced = fencingStateOf(status);
  const { left, closedAt } = status.placement ?? {};
  const fence = status.gates?.find(({ region }) => region === left?.region);
  const isBroken = closedAt !== undefined && fence?.closable === true && fence.state !== 'Closed';
  return gapIf('NotFenced', (fenced?.kind === 'Unfenceable' || isBroken) && fenced?.message);
}

/** A directory is on the operator's volume. It is lost with the operator's region, and `antipode recover` cannot reach it. */
function directoryGaps({ spec, status }: Evidence): Gap[] {
  const isHome = spec.source.region === (status.acceptedSpec ?? spec).source.region;
  const isBeside =
    observedProblem(status, isHome ? 'OperatorInSourceRegion' : 'OperatorInRecoveryRegion') !== undefined;
  return gapIf(
    'NoBucket',
    spec.replication.store.filesystem !== undefined &&
      (isBeside || status.noStandby === true) &&
      `its recovery points are on the operator's volume${isBeside ? `, which would be lost with ${spec.source.region}` : ', and it has no recovery cluster'}: set the chart value store.s3, store.azure or store.gcs to a bucket`,
  );
}

function preflightGaps({ status }: Evidence): Gap[] {
  // The most serious finding comes first.
  const [first, ...others] = status.feasibility?.findings.filter(failsRecovery) ?? [];
  if (first === undefined) return [];
  return [first, ...others.filter(isCertainFailure).slice(0, 4)].map((finding) => ({
    kind: 'PreflightFailed',
    message: describeFinding(finding),
    isEstimate: !isCertainFailure(finding),
  }));
}

function volumeGaps(evidence: Evidence): Gap[] {
  const { spec, status } = evidence;
  const { atRisk, unprotected } = summarizePvcData(status, spec);
  const reported = new Set(unprotected.map(({ claim }) => claim));
  const message = `a check of its copy is overdue. ${CHECK_OPERATOR}`;
  const overdue = (status.volumes ?? [])
    .filter((volume) => isCheckExpired(volume, evidence))
    .map(({ claim }): Unprotected => ({ claim: pvcNameFromKey(claim), reason: 'CheckOverdue', message }))
    .filter(({ claim }) => !reported.has(claim));
  const ofCopies = byReason([...unprotected, ...overdue]);
  return atRisk.length === 0
    ? ofCopies
    : [{ kind: 'VolumeDataNotCopied', message: describeAtRisk(atRisk), pvcs: atRisk }, ...ofCopies];
}

function isCheckExpired(volume: VolumeStatus, { spec, now }: Evidence): boolean {
  const { readBack, repository, restored, prefill } = volume;
  if (prefill?.seenAt !== undefined && !isRecentlySeen(fromRfc3339(prefill.seenAt), now)) return true;
  // A repository whose state could never be read has no due time, so its first restore is the last evidence.
  const due = fromRfc3339(readBack?.nextAt ?? (repository && restored?.at));
  return due !== undefined && isOverdue(due, checkPeriodOf(spec.replication.volumes), now);
}
