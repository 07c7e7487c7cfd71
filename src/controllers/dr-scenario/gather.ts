/** Reads all inputs of one scenario reconcile from the objective cluster. */

import type { KubeObject } from '../../api/object.ts';
import {
  type DRScenarioSpec,
  drScenarioKind,
  drScenarioSpec,
  drScenarioStatus,
} from '../../api/v1alpha1/dr-scenario.ts';
import type { StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { parseResource } from '../../api/v1alpha1/parse.ts';
import { type Placement } from '../../api/v1alpha1/placement.ts';
import { regionHealthKind, regionHealthSpec, regionHealthStatus } from '../../api/v1alpha1/region-health.ts';
import type { AccessPolicy } from '../../domain/access/grant.ts';
import { testedPoints } from '../../domain/dr-test/results.ts';
import { regionFactsOf } from '../../domain/execution/admission/admission-facts.ts';
import { knownClusterUid } from '../../domain/health/cluster-identity.ts';
import { asHistory, wasVerified } from '../../domain/points/point-data.ts';
import { effectiveSpec } from '../../domain/scenario/reverse-replication.ts';
import { listPublishedRecords } from '../../recovery/dns/external-dns.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import type { Key } from '../../system/kube/controller/reconciler.ts';
import { type KeyringReader, StoreError } from '../../system/store/store.ts';
import { type ExecutionView, executionsOf } from '../executions.ts';
import { isGone } from '../fencing-finalizer.ts';
import { type KnownPoints, knownPoints, readPointObjects } from '../recovery-point/known-points.ts';
import { resourceOf } from '../resources.ts';
import type { RegionView, ScenarioInputs } from './inputs.ts';
import { withInheritedLoss } from './points/source-intact-condition.ts';

export interface GatherDeps {
  readonly objective: Cluster;
  /** The same cluster, read through its watches. It always shows this process's writes. Default: `objective`. */
  readonly cachedObjective?: Cluster;
  /** The region that the operator runs in, from its node labels. Undefined if the nodes have none. */
  readonly objectiveRegion: (signal: AbortSignal) => Promise<string | undefined>;
  readonly accessPolicy: AccessPolicy;
  /** Default: no recovery key is installed. */
  readonly keyring?: KeyringReader;
  /** Resolves a scenario's store, with defaults filled in. */
  readonly storePlace: (spec: DRScenarioSpec) => StoreSpec;
}

/** @throws KubeError when the objective cluster cannot be read */
export async function gather(
  key: Key,
  deps: GatherDeps,
  signal: AbortSignal,
): Promise<ScenarioInputs | { readonly kind: 'gone' }> {
  const { objectiveRegion, accessPolicy, storePlace } = deps;
  const objective = deps.cachedObjective ?? deps.objective;
  const object = await objective.get(resourceOf(drScenarioKind), key, signal);
  if (object === undefined || isGone(object)) return { kind: 'gone' };
  const identity = { namespace: key.namespace ?? '', name: key.name };
  const parsed = parseResource(object, { spec: drScenarioSpec, status: drScenarioStatus });
  const [regions, executions, points, names, region, keyring] = await Promise.all([
    objective.list(resourceOf(regionHealthKind), {}, signal),
    executionsOf(identity, objective, signal),
    readPointObjects(objective, identity, signal),
    hasDnsRecords(parsed) ? listPublishedRecords(objective, identity, signal) : [],
    objectiveRegion(signal),
    parsed.status.recoveryKey &&
      deps.keyring?.(signal).catch((error: unknown) => {
        if (error instanceof StoreError) return error.message;
        throw error;
      }),
  ]);
  return withInheritedLoss({
    kind: 'present',
    object,
    parsed,
    regions: new Map(regions.items.flatMap(regionView)),
    objectiveRegion: region,
    accessPolicy,
    keyring,
    points: withDrTestResults(
      withFinalCapture(
        knownPoints(points, parsed.status, acceptedOf(effectiveSpec(parsed.status), storePlace)),
        parsed.status.placement,
      ),
      executions,
    ),
    executions,
    names: new Map(names.map((name) => [name.hostname, name])),
  });
}

/** A planned move has verified its final capture before it started the application in the other region. */
function withFinalCapture(known: KnownPoints, placement: Placement | undefined): KnownPoints {
  if (placement?.departure?.lossless !== true) return known;
  const { departure, startedAt } = placement;
  const offered = known.offered.map((point) =>
    point.name === departure.recoveryPoint && !wasVerified(point) && point.damage === undefined
      ? asHistory({ ...point, verifiedAt: startedAt > point.capturedAt ? startedAt : point.capturedAt })
      : point,
  );
  return { ...known, offered };
}

/** Adds the time of the last successful DR test to each point. */
function withDrTestResults(known: KnownPoints, executions: readonly ExecutionView[]): KnownPoints {
  const testedAtByDigest = testedPoints(executions);
  if (testedAtByDigest.size === 0) return known;
  const offered = known.offered.map((point) => {
    const provenAt = testedAtByDigest.get(point.digest);
    return provenAt === undefined || point.damage !== undefined ? point : { ...point, provenAt };
  });
  return { ...known, offered };
}

/** Uses the accepted spec, because a newer one may never take effect. */
const acceptedOf = (acceptedSpec: DRScenarioSpec | undefined, storePlace: GatherDeps['storePlace']) =>
  acceptedSpec && { sourceRegion: acceptedSpec.source.region, store: storePlace(acceptedSpec) };

/** Most scenarios have no DNS records, which saves a request. */
function hasDnsRecords(parsed: ScenarioInputs['parsed']): boolean {
  const specs = [parsed.status.acceptedSpec, parsed.kind === 'valid' ? parsed.spec : undefined];
  return specs.some((spec) => spec !== undefined && spec.dns.records.length > 0);
}

function regionView(object: KubeObject): readonly (readonly [string, RegionView])[] {
  const parsed = parseResource(object, { spec: regionHealthSpec, status: regionHealthStatus });
  if (parsed.kind === 'invalid') return [];
  const { spec, status } = parsed;
  const view: RegionView = {
    providerRegion: spec.region,
    clusterUid: knownClusterUid(object),
    ...(spec.managementCluster && { managementCluster: spec.managementCluster }),
    ...regionFactsOf(status, spec),
    // The spec of a new cluster can arrive here before its client exists, which would fail the first restores.
    ...(status.absent && { isAbsent: true }),
  };
  return [[object.metadata.name, view]];
}
