/** Reads all inputs of one scenario reconcile from the objective cluster. */

import type { KubeObject } from '../../api/object.ts';
import { type DRScenarioSpec, drScenarioKind } from '../../api/v1alpha1/dr-scenario.ts';
import { parseResource } from '../../api/v1alpha1/parse.ts';
import type { Placement } from '../../api/v1alpha1/placement.ts';
import { regionHealthKind } from '../../api/v1alpha1/region-health.ts';
import { millis, parseDuration } from '../../domain/base/time.ts';
import { asHistory, inStoreOf, wasVerified } from '../../domain/data/points/point-data.ts';
import { regionFactsOf } from '../../domain/executions/admission/admission-facts.ts';
import { testedPoints } from '../../domain/executions/dr-test/results.ts';
import { describeUnsavedKey } from '../../domain/objects/point-format/recovery-key.ts';
import { type InstalledStores, locateStore, storeFor } from '../../domain/records/scenario/defaults.ts';
import { effectiveSpec } from '../../domain/records/scenario/reverse-replication.ts';
import { listPublishedRecords } from '../../recovery/dns/external-dns.ts';
import type { Key } from '../../system/kube/controller/reconciler.ts';
import { REGIONS, SCENARIOS } from '../../system/kube/resource-types.ts';
import { StoreError } from '../../system/store/store.ts';
import type { Deps } from '../deps.ts';
import { type ExecutionView, executionsOf } from '../executions.ts';
import { type KnownPoints, knownPoints, readPointObjects } from '../recovery-point/known-points.ts';
import { isGone } from '../resources.ts';
import type { RegionView, ScenarioInputs } from './inputs.ts';
import { withInheritedLoss } from './points/source-intact-condition.ts';

export interface GatherDeps
  extends Deps<'cachedObjective' | 'objectiveRegion' | 'accessPolicy' | 'keyring' | 'namespace'> {
  readonly stores: InstalledStores;
}

/** @throws KubeError when the objective cluster cannot be read */
export async function gather(
  key: Key,
  deps: GatherDeps,
  signal: AbortSignal,
): Promise<ScenarioInputs | { readonly kind: 'gone' }> {
  const { cachedObjective: objective, objectiveRegion, accessPolicy, stores } = deps;
  const object = await objective.get(SCENARIOS, key, signal);
  if (object === undefined || isGone(object)) return { kind: 'gone' };
  const identity = { namespace: key.namespace ?? '', name: key.name };
  const { parsed, storeProblem } = withStore(parseResource(object, drScenarioKind), stores);
  const [regions, executions, points, names, region, keyring] = await Promise.all([
    objective.list(REGIONS, {}, signal),
    executionsOf(identity, objective, signal),
    readPointObjects(objective, identity, signal),
    hasDnsRecords(parsed) ? listPublishedRecords(objective, identity, signal) : [],
    objectiveRegion(signal),
    deps.keyring(signal).catch((error: unknown) => {
      if (error instanceof StoreError) return error.message;
      throw error;
    }),
  ]);
  return withInheritedLoss({
    kind: 'present',
    object,
    parsed,
    storeProblem,
    regions: new Map(regions.items.flatMap(regionView)),
    objectiveRegion: region,
    accessPolicy,
    keyring,
    ...(typeof keyring === 'object' &&
      keyring.unsaved !== undefined && { unsavedKey: describeUnsavedKey(deps.namespace) }),
    points: withDrTestResults(
      withFinalCapture(
        knownPoints(points, parsed.status, acceptedOf(effectiveSpec(parsed.status))),
        parsed.status.placement,
      ),
      executions,
    ),
    executions,
    names: new Map(names.map((name) => [name.hostname, name])),
  });
}

/** The accepted spec names its store, so its points are still found after the installation's store has changed. */
function withStore(
  written: ScenarioInputs['parsed'],
  stores: InstalledStores,
): Pick<ScenarioInputs, 'parsed' | 'storeProblem'> {
  const { acceptedSpec: accepted } = written.status;
  const acceptedSpec = accepted && inStoreOf(accepted, locateStore(accepted.replication.store, stores));
  const parsed = { ...written, status: { ...written.status, ...(acceptedSpec && { acceptedSpec }) } };
  if (parsed.kind === 'invalid') return { parsed };
  const store = storeFor(parsed.spec.replication.store, stores);
  return typeof store === 'string'
    ? { parsed, storeProblem: store }
    : { parsed: { ...parsed, spec: inStoreOf(parsed.spec, store) } };
}

/** A move has verified its final capture before it started the application in the other region. */
function withFinalCapture(known: KnownPoints, placement: Placement | undefined): KnownPoints {
  if (placement?.departure === undefined) return known;
  const { departure, startedAt } = placement;
  if ((departure.lossless ?? departure.failoverCapture) !== true) return known;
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
const acceptedOf = (acceptedSpec: DRScenarioSpec | undefined) =>
  acceptedSpec && { sourceRegion: acceptedSpec.source.region, store: acceptedSpec.replication.store };

/** Most scenarios have no DNS records, which saves a request. */
function hasDnsRecords(parsed: ScenarioInputs['parsed']): boolean {
  const specs = [parsed.status.acceptedSpec, parsed.kind === 'valid' ? parsed.spec : undefined];
  return specs.some((spec) => spec !== undefined && spec.dns.records.length > 0);
}

function regionView(object: KubeObject): readonly (readonly [string, RegionView])[] {
  const parsed = parseResource(object, regionHealthKind);
  if (parsed.kind === 'invalid') return [];
  const { spec, status } = parsed;
  const view: RegionView = {
    providerRegion: spec.region,
    // Two more health checks let failing probes mark it Failed first, so that an automatic failover pages nobody.
    lostAfter: millis((parseDuration(spec.failure.for) ?? 0) + 2 * (parseDuration(spec.interval) ?? 0)),
    ...(spec.managementCluster && { managementCluster: spec.managementCluster }),
    ...regionFactsOf(status, spec),
    // The spec of a new cluster can arrive here before its client exists, which would fail the first restores.
    ...(status.absent && { isAbsent: true }),
  };
  return [[object.metadata.name, view]];
}
