/** The preflight checks that stop an execution with their own message, or make it wait. */
import { textAt } from '../../../api/fields.ts';
import { controllerOf, objectKey } from '../../../api/object.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { seconds } from '../../../domain/base/time.ts';
import { inStoreOf } from '../../../domain/data/points/point-data.ts';
import { storageClassFor } from '../../../domain/data/volumes/provisioning.ts';
import { describeOnlyCopies, describeUncopied } from '../../../domain/data/volumes/uncopied-data.ts';
import { NO_PROVISIONER } from '../../../domain/data/volumes/volume-binding.ts';
import { SKIP_PREFLIGHT_HINT } from '../../../domain/executions/admission/move-obstacle.ts';
import { onlyCopiesIn, uncopiedDataOf } from '../../../domain/executions/protection/inventory.ts';
import { neededToRestart } from '../../../domain/executions/restore-checks.ts';
import { storageClassOf } from '../../../domain/objects/storage-class.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { describeFinding } from '../../../domain/records/scenario/feasibility-finding.ts';
import { isPvcKey } from '../../../recovery/fencing/divergence/leftover-objects.ts';
import { describeIsolated, isolatedPods } from '../../../recovery/fencing/isolate-pods.ts';
import { isAllowed } from '../../../recovery/fencing/rbac.ts';
import { livePods } from '../../../recovery/fencing/stop-pods.ts';
import { missingAmong } from '../../../recovery/pvc-restore/preflight.ts';
import { restoreObstacle } from '../../../recovery/pvc-restore/unsettled.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import { checkStoreWritable } from '../../../replication/points/store-checks.ts';
import { renamedBy } from '../../../replication/points/wanted-point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { listOf } from '../../../system/kube/requests.ts';
import { STORAGE_CLASSES } from '../../../system/kube/resource-types.ts';
import { regionFacts } from '../../dr-execution/gather.ts';
import type { RestoreContext } from '../../dr-execution/steps/in-region.ts';
import { controllerProblems } from '../../dr-execution/steps/move-controllers.ts';

/** It stops an execution with its own message, or makes it wait. It runs once all rows of the table before it have passed. */
export type Guard = (context: RestoreContext, signal: AbortSignal) => Promise<Observation | undefined>;
type SourceGuard = (source: Cluster, ...rest: Parameters<Guard>) => ReturnType<Guard>;

export const inSource =
  (guard: SourceGuard): Guard =>
  async (context, signal) => {
    const access = context.deps.clusters.region(context.world.plan.sourceRegion);
    return access.kind === 'available'
      ? guard(access.cluster, context, signal)
      : { kind: 'blocked', message: access.message };
  };

/** @throws KubeError */
export const autoscalingOf = async ({ world, deps }: RestoreContext, signal: AbortSignal) =>
  (await regionFacts(world.plan.recoveryRegion, deps.cachedObjective, signal)).autoscaling;

export const cannotTakeOver = ({ name }: Cluster, problems: readonly string[]): Observation | undefined =>
  problems.length === 0
    ? undefined
    : {
        kind: 'failed',
        message: `${name} cannot take over: ${firstFew(problems, 2, '; ')}. ${SKIP_PREFLIGHT_HINT}`,
      };

/** @throws StoreError */
export const checkStore: Guard = async ({ world, identity, deps }, signal) => {
  await checkStoreWritable(deps.store(inStoreOf(world.acceptedSpec, world.plan.store)), identity, signal);
  return undefined;
};

export const moveChecksHint = (region: string): string =>
  `Checks with beforeDNS need the chart value recovery.moveChecks=true in ${region}`;

/** A Job needs no additional permission. @throws KubeError */
export const checkMoveChecks: Guard = async ({ world, target }, signal) => {
  if (world.plan.checks?.some(({ job }) => job === undefined) !== true) return undefined;
  // Only recovery.moveChecks grants this verb, so it also shows that no policy restricts checks to DR tests.
  const exec = { group: '', resource: 'pods', subresource: 'exec' };
  if (await isAllowed(target, 'update', exec, signal)) return undefined;
  return { kind: 'failed', message: moveChecksHint(target.name) };
};

/** The rollback of an interrupted restore gets this long to end. */
const ROLLBACK_TIME = seconds(30);

/** Half-swapped PVCs would be captured, or swapped back later, so this check cannot be skipped. @throws KubeError */
export const checkNoSwap: Guard = async ({ world: { plan, acceptedSpec }, identity, deps, age }, signal) => {
  const active = { region: plan.recoveryRegion, namespaces: acceptedSpec.resources.namespaces };
  for (const { region, namespaces } of plan.move ? [plan.move.from, plan.move.to] : [active]) {
    const access = deps.clusters.region(region);
    if (access.kind === 'unavailable') return { kind: 'blocked', message: access.message };
    const place = { cluster: access.cluster, scenario: identity };
    const message = await restoreObstacle(place, namespaces, signal);
    if (message !== undefined) return { kind: age < ROLLBACK_TIME ? 'blocked' : 'failed', message };
  }
  return undefined;
};

export const checkPvcClasses: Guard = async ({ world, point, target }, signal) =>
  world.plan.move?.fenced === true
    ? cannotTakeOver(target, await unprovisionablePvcs(point, target, signal))
    : undefined;

/**
 * When the application returns to a region, the mover fills new volumes before any StorageClass is restored. The dry
 * run accepts a PVC that never gets one.
 * @throws KubeError
 */
export async function unprovisionablePvcs(
  point: OpenPoint,
  target: Cluster,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const pvcs = (point.manifest.volumes ?? []).flatMap(
    ({ claim, restic }) => (restic && point.object(claim)) ?? [],
  );
  if (pvcs.length === 0) return [];
  const classes = await listOf(target, STORAGE_CLASSES, {}, signal);
  return pvcs.flatMap((pvc) => {
    const found = storageClassFor(pvc, classes, target.name);
    if (found.kind === 'class' && textAt(found.object, 'provisioner') !== NO_PROVISIONER) return [];
    return describeFinding({
      object: objectKey(pvc),
      message: `its data needs a new volume, but its StorageClass "${storageClassOf(pvc)?.name ?? ''}" is missing or has no provisioner`,
      remedy: 'create the StorageClass with a provisioner, or fail back manually',
    });
  });
}

/**
 * Finds needed objects that were deleted since the last capture. The final point would lack them, so neither region
 * could start the stopped Pods. Admission has covered the objects that the last point lacks.
 * @throws KubeError
 */
export const checkSource: SourceGuard = async (source, { world: { plan }, point }, signal) => {
  if (plan.move === undefined) return undefined;
  const { from } = plan.move;
  const renamed = renamedBy(plan.transforms ?? []);
  const needed = (await livePods(source, from, signal))
    .filter((pod) => pod.metadata.deletionTimestamp === undefined && controllerOf(pod)?.kind !== 'Job')
    .flatMap(neededToRestart)
    .filter((key) => point.object(renamed(key)) !== undefined);
  const missing = await missingAmong(source, needed, signal);
  if (missing.length === 0) return undefined;
  return {
    kind: 'failed',
    message: `${firstFew(missing, 3)} was deleted in ${from.region}, so the Pods that use it would not start again in either region. Restore it from recovery point ${plan.recoveryPoint}, or run kubectl dr capture if it is no longer needed. ${SKIP_PREFLIGHT_HINT}`,
  };
};

/** @throws KubeError */
export const checkPlatform: SourceGuard = async (source, context, signal) => {
  const { point, target } = context;
  const isAutoscaled = (await autoscalingOf(context, signal)) !== undefined;
  return cannotTakeOver(target, [
    ...unfencedData(point.captured),
    ...(await controllerProblems(source, context, isAutoscaled, signal)),
  ]);
};

/** A planned move promises to lose nothing, but it stops no component of the cluster. */
export const unfencedData = ({ objects, volumesWithoutData }: OpenPoint['manifest']): readonly string[] =>
  objects
    .filter(({ key, isSpared }) => isPvcKey(key) && isSpared && !volumesWithoutData.includes(key))
    .map(
      ({ key }) =>
        `${key} would lose writes, because a fence spares the cluster's components: exclude it, or move its workload to a namespace of its own`,
    );

/**
 * The preflight check that keeps a planned move from destroying or abandoning data outside PVCs.
 * Admission has covered the data that the last capture found. @throws KubeError
 */
export const checkUncopiedData: SourceGuard = async (source, { world, point }, signal) => {
  const { plan, execution, acceptedSpec } = world;
  if (plan.move === undefined || execution.spec.kind === 'Failover') return undefined;
  const isolated = await isolatedPods(source, plan.move.from, signal);
  if (isolated.length > 0)
    return { kind: 'failed', message: describeIsolated(isolated, plan.move.from.region) };
  const pods = await livePods(source, plan.move.from, signal);
  const staying = new Set(point.captured.leftOut.map(({ key }) => key));
  const abandoned = uncopiedDataOf(pods, acceptedSpec.replication).filter(
    ({ workload }) => !staying.has(workload),
  );
  const message =
    describeOnlyCopies(onlyCopiesIn(pods, acceptedSpec.replication)) ?? describeUncopied(abandoned);
  return message === undefined ? undefined : { kind: 'failed', message };
};
