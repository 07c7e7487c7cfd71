/** Builds the request for a feasibility check: can the newest point be recovered with the spec in effect? Pure. */

import { createHash } from 'node:crypto';
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { Departure } from '../../../api/v1alpha1/placement.ts';
import type { Autoscaling, ManagementCluster } from '../../../api/v1alpha1/region-health.ts';
import { findCondition } from '../../../domain/base/conditions.ts';
import { specToRead } from '../../../domain/data/points/point-data.ts';
import { essenceOf } from '../../../domain/data/readiness-baseline/pods.ts';
import { mayClear } from '../../../domain/executions/fencing/decisions.ts';
import { adoptionOf } from '../../../domain/graph/gitops/adoption.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import type { RegionAccess } from '../../../domain/records/access/grant.ts';
import { failsRecovery } from '../../../domain/records/scenario/feasibility-finding.ts';
import { reversalOf } from '../../../domain/records/scenario/reverse-replication.ts';
import type { RestoringScenario } from '../../../replication/scenario.ts';
import { departureToRevert } from '../../departure-point.ts';
import type { CaptureOutcome } from '../capture/outcome.ts';
import type { Decision } from '../decide.ts';
import { isAwaitingFence, isPreviousRegion } from '../fencing/view.ts';
import { identityOf, newestPointOf, outageOf, type ScenarioInputs } from '../inputs.ts';

/** The recovery point and spec to check. Rebuilt on every reconcile of the scenario. */
export interface FeasibilityRequest {
  readonly scenario: RestoringScenario;
  /** Refers to the store that holds the point. */
  readonly spec: DRScenarioSpec;
  /** The store of new points. */
  readonly store: DRScenarioSpec['replication']['store'];
  readonly generation: number;
  /** Name of the newest point. */
  readonly point: string;
  /** Identifies the point's content. Only set right after this process captured the point. */
  readonly fingerprint: string | undefined;
  /** The provider's name of the source region, when it is known. */
  readonly provider: string | undefined;
  readonly recoveryProvider?: string | undefined;
  /** The UID of the recovery region's cluster, if it has one. A result says nothing about another cluster. */
  readonly recoveryCluster?: string | undefined;
  /** True while replication is reversed, so that `spec` has the inverses of the user's transforms. */
  readonly isReversed?: boolean;
  readonly departure?: Departure | undefined;
  /** Set if the recovery region adds nodes on demand. */
  readonly autoscaling?: Autoscaling | undefined;
  readonly managementCluster?: ManagementCluster | undefined;
  /** The kinds whose operator the last passed DR test did not need. */
  readonly withoutOperator?: readonly string[] | undefined;
  /** From the status, if its result is for this generation. */
  readonly dryRunAt?: string | undefined;
  /** The access rules of both regions. */
  readonly access?: readonly RegionAccess[];
  /** Set if the recovery region is known to be down, in which case it is not queried. */
  readonly outage: string | undefined;
  /** Set while the source is down. `needsWorkload`: a missing controller ran inside it, so a CRD alone is no fix. */
  readonly sourceOutage?: { readonly needsWorkload: boolean; readonly hasFinding: boolean } | undefined;
}

/** Whether a change in the recovery region, such as installing an add-on, would change the prediction. */
const awaitsFix = ({ feasibility, platform }: DRScenarioStatus, isSourceFailed: boolean): boolean =>
  feasibility !== undefined &&
  ((isSourceFailed && feasibility.accepted === undefined) ||
    feasibility.findings.some(failsRecovery) ||
    platform?.needs !== undefined ||
    platform?.addOn === 'Portable');

/** @returns undefined if there is no recovery point yet, or a failover is imminent or running */
export function feasibilityRequestOf(
  inputs: ScenarioInputs,
  { effectiveSpec, capture, acceptedGeneration }: Decision,
  captured: CaptureOutcome | undefined,
  isGroupBusy: () => boolean = () => false,
): FeasibilityRequest | undefined {
  const manifest = captured?.kind === 'succeeded' ? captured.point.manifest : undefined;
  const { status } = inputs.parsed;
  const newest = newestPointOf(inputs);
  const point = manifest?.name ?? newest?.name;
  if (effectiveSpec === undefined || point === undefined) return undefined;
  if (capture.kind === 'held' && capture.reason !== 'SourceFailed') return undefined;
  const verdict = inputs.regions.get(effectiveSpec.source.region)?.verdict;
  const isSourceDown = verdict === 'Unreachable' || verdict === 'Failed';
  // Keep the recovery cluster idle for the failover, unless a user may be preparing it.
  if (
    isSourceDown &&
    (effectiveSpec.failover.mode === 'Automatic' || !awaitsFix(status, verdict === 'Failed') || isGroupBusy())
  )
    return undefined;
  const hasFinding = status.feasibility?.findings.some(failsRecovery) === true;
  const needsWorkload = status.platform?.needs?.some(({ registry }) => registry !== true) === true;
  const { region } = effectiveSpec.recovery;
  const recovery = inputs.regions.get(region);
  const replacesPvcs = mayClear(status.gates, status.placement, region);
  const fenced = replacesPvcs && isPreviousRegion(status, region) ? status.placement?.left : undefined;
  const excluded = fenced && status.placement?.departure?.exclude;
  const feasible = findCondition(status.conditions ?? [], 'Feasible');
  return {
    dryRunAt: feasible?.observedGeneration === acceptedGeneration ? status.feasibility?.dryRunAt : undefined,
    scenario: {
      ...identityOf(inputs),
      adoption: adoptionOf(effectiveSpec, { replacesPvcs, fenced, excluded }),
    },
    spec:
      manifest === undefined ? specToRead(newest ?? {}, status.acceptedSpec, effectiveSpec) : effectiveSpec,
    store: effectiveSpec.replication.store,
    generation: acceptedGeneration ?? 0,
    point,
    fingerprint: manifest === undefined ? undefined : fingerprintOf(manifest),
    provider: inputs.regions.get(effectiveSpec.source.region)?.providerRegion,
    recoveryProvider: recovery?.providerRegion,
    recoveryCluster: recovery?.isAbsent === true ? undefined : recovery?.clusterUid,
    isReversed: reversalOf(status.acceptedSpec ?? effectiveSpec, status.placement) !== undefined,
    departure: departureToRevert(status),
    autoscaling: recovery?.autoscaling,
    withoutOperator: status.proven?.withoutOperator,
    managementCluster: recovery?.managementCluster,
    access: [inputs.regions.get(effectiveSpec.source.region)?.access, recovery?.access],
    sourceOutage: isSourceDown ? { needsWorkload, hasFinding } : undefined,
    outage:
      outageOf(inputs, region) ??
      (isAwaitingFence(status, region) ? `the dry run starts once ${region} is fenced` : undefined),
  };
}

export function fingerprintOf({ objects, lacks = [], addresses }: PointManifest): string {
  const hash = createHash('sha256').update(JSON.stringify([lacks, addresses]));
  for (const { key, digest, identity, pods, stood } of objects)
    hash.update(JSON.stringify([key, digest, identity, essenceOf(pods), stood?.available]));
  return hash.digest('hex');
}
