/**
 * Removes a recovery point whose object was deleted. Waits until it can no longer be chosen and nothing needs it,
 * deletes it from its store and both regions, and then releases the object. Data is deleted only if this one object
 * was deleted, not its namespace or the CRD. If in doubt the data stays, and the object is recreated like a lost one.
 */

import type { KubeObject } from '../../api/object.ts';
import {
  type DRScenarioSpec,
  type DRScenarioStatus,
  drScenarioSpec,
} from '../../api/v1alpha1/dr-scenario.ts';
import type { RecoveryPointReason } from '../../api/v1alpha1/reasons/recovery-point.ts';
import {
  POINT_FINALIZER,
  type RecoveryPointStatus,
  recoveryPointKind,
} from '../../api/v1alpha1/recovery-point.ts';
import { seconds } from '../../domain/base/time.ts';
import { awaitsConfirmation, keptPoints } from '../../domain/data/points/last-good-data.ts';
import { inStoreOf, isVerified } from '../../domain/data/points/point-data.ts';
import { mayDelete, type Permit } from '../../domain/executions/deletion/may-delete.ts';
import type { ScenarioIdentity, ScenarioName } from '../../replication/scenario.ts';
import type { Cluster, ResourceType } from '../../system/kube/cluster.ts';
import { after, done, keyText, type Next } from '../../system/kube/controller/reconciler.ts';
import { ifPermitted, removeFinalizers } from '../../system/kube/requests.ts';
import { CRDS, NAMESPACES, RECOVERY_POINTS } from '../../system/kube/resource-types.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { StoreError } from '../../system/store/store.ts';
import { departurePoint } from '../departure-point.ts';
import type { Deps } from '../deps.ts';
import { executionsOf, pointsUsedBy } from '../executions.ts';
import { type PointObject, readPointObjects } from './known-points.ts';
import { publishPointStatus } from './publish-points.ts';

export interface RemovalDeps extends Deps<'objective' | 'clusters' | 'engine' | 'points' | 'events' | 'log'> {
  /** `namespace/name` of the points that this process has removed. An earlier listing of the store may include them. */
  readonly removed: Set<string>;
}

export interface Point extends Omit<PointObject, 'isDeleted'> {
  readonly scenarioKey: ScenarioName;
  /** Undefined if the scenario has been deleted. */
  readonly scenario: { readonly object: KubeObject; readonly status: DRScenarioStatus } | undefined;
}

const RETRY_SOON = after(seconds(2));
const RETRY_LATER = after(seconds(15));

export async function removePoint(point: Point, deps: RemovalDeps, signal: AbortSignal): Promise<Next> {
  const { object, status, keep, scenario } = point;
  const kept =
    status.foreign === true ? FOREIGN_MESSAGE : await cascadeReason(object, deps.objective, signal);
  if (kept !== undefined) return release(point, 'DataKept', kept, deps, signal);
  const { name } = object.metadata;
  const isHeld = scenario !== undefined && awaitsConfirmation(name, keep, keptPoints(scenario.status));
  const isListed = listedIn(scenario?.status).includes(name);
  const isLast = (scenario?.status.recoveryPoints ?? []).filter(isVerified).every((one) => one.name === name);
  // The scenario drops a deleted point from its list at its next reconcile, unless it is the last verified one.
  if (!isHeld && isListed && !isLast) return RETRY_SOON;
  const need = await reasonInUse(point, deps.objective, signal);
  const verdict = mayDelete(name, { kind: 'Point', isHeld, isListed, need });
  if (!verdict.isGranted) return wait(point, verdict.because, deps, signal);
  const next = await orError(deleteData(point, verdict, deps, signal), StoreError, signal);
  return next instanceof StoreError ? wait(point, next.message, deps, signal) : next;
}

const listedIn = ({ recoveryPoints = [], missingPoints = [] }: DRScenarioStatus = {}): readonly string[] =>
  [...recoveryPoints, ...missingPoints].map(({ name }) => name);

const FOREIGN_MESSAGE =
  'the recovery point belongs to another objective cluster, so its data is kept. Delete it from that cluster';

/** Why the deletion may not have targeted this object. Undefined if it did. */
async function cascadeReason(
  { metadata: { namespace = '' } }: KubeObject,
  objective: Cluster,
  signal: AbortSignal,
): Promise<string | undefined> {
  const crdName = `${recoveryPointKind.plural}.antipode.dev`;
  const checkParent = async (type: ResourceType, name: string): Promise<string | undefined> => {
    const parent = await objective.get(type, { name }, signal);
    return parent === undefined || parent.metadata.deletionTimestamp !== undefined
      ? `${type.kind} ${name} is being deleted, so the stored data is kept`
      : undefined;
  };
  return ifPermitted(
    async () => (await checkParent(NAMESPACES, namespace)) ?? checkParent(CRDS, crdName),
    (denial) =>
      `the data is kept, because Antipode cannot check whether the namespace or the CRD is being deleted: ${denial}`,
  );
}

/** Why the point is still needed, according to the current state of the objective cluster. */
async function reasonInUse(
  { object, scenarioKey, scenario }: Point,
  objective: Cluster,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { name } = object.metadata;
  if (scenario !== undefined && departurePoint(scenario.status) === name)
    return 'a failback needs it, so it is kept until the application moves again';
  const { inUse, undecided } = pointsUsedBy(await executionsOf(scenarioKey, objective, signal), []);
  const user = inUse.get(name) ?? undecided;
  return user === undefined ? undefined : `${user} needs it`;
}

async function wait(
  { object, status }: Point,
  message: string,
  { objective, events }: RemovalDeps,
  signal: AbortSignal,
): Promise<Next> {
  if (status.message === message) return RETRY_LATER;
  await publishPointStatus({ ...status, message }, object, objective, signal);
  events.record(object, 'Warning', 'RemovalWaits' satisfies RecoveryPointReason, message);
  return RETRY_LATER;
}

/** @throws StoreError, KubeError */
async function deleteData(
  point: Point,
  permit: Permit<string>,
  deps: RemovalDeps,
  signal: AbortSignal,
): Promise<Next> {
  const { object, scenarioKey, scenario, status } = point;
  const { name } = object.metadata;
  const spec = inStoreOf(scenario?.status.acceptedSpec ?? specOf(status), status.store);
  const engine = deps.engine(spec, scenarioKey);
  const manifest =
    scenario === undefined ? await deps.points(spec, scenarioKey).manifest(name, signal) : undefined;
  if (manifest?.archive.objects !== undefined) {
    const message = `the data is kept, because it is a Velero backup and DRScenario ${scenarioKey.name} no longer exists. Remove it with \`velero backup delete ${name}\``;
    return release(point, 'DataKept', message, deps, signal);
  }
  const uid = scenario?.object.metadata.uid ?? manifest?.scenario.uid ?? '';
  deps.removed.add(`${scenarioKey.namespace}/${name}`);
  if (!(await engine.remove({ ...scenarioKey, uid }, permit, signal)))
    return release(point, 'DataKept', FOREIGN_MESSAGE, deps, signal);
  const left = await deleteVolumeData(point, spec, { ...scenarioKey, uid }, deps, signal);
  // If the scenario still exists, its garbage collection deletes the leftovers.
  if (left !== undefined && scenario === undefined) return wait(point, left, deps, signal);
  return release(point, 'PointRemoved', 'removed with its data', deps, signal);
}

/** A minimal spec that lets an engine remove the point of a deleted scenario. */
function specOf({ sourceRegion = 'unknown', dataRegion = 'none' }: RecoveryPointStatus): DRScenarioSpec {
  return drScenarioSpec.parse({
    source: { region: sourceRegion },
    recovery: { region: dataRegion },
    objectives: { rpo: '1h', rto: '1h' },
    resources: { namespaces: ['none'] },
  });
}

/** Deletes the point's volume data from the regions. @returns why some of it remains */
async function deleteVolumeData(
  { object, scenario, status }: Point,
  spec: DRScenarioSpec,
  identity: ScenarioIdentity,
  { clusters, engine, objective }: RemovalDeps,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (status.claimsWithData === 0) return undefined;
  const others = (await readPointObjects(objective, identity, signal)) ?? [];
  const listed = new Set([...listedIn(scenario?.status), ...others.map(({ metadata }) => metadata.name)]);
  listed.delete(object.metadata.name);
  const regions = new Set([spec.source.region, spec.recovery.region]);
  const problems = await Promise.all(
    [...regions].map(async (region) => {
      const access = clusters.region(region, identity);
      if (access.kind === 'available')
        return engine(spec, identity).collectGarbage(identity, access.cluster, listed, signal);
      return access.reason === 'RegionNotFound' ? undefined : `${region}: ${access.message}`;
    }),
  );
  return problems.find((problem) => problem !== undefined);
}

async function release(
  { object, scenarioKey }: Point,
  reason: RecoveryPointReason,
  message: string,
  { objective, events, log }: RemovalDeps,
  signal: AbortSignal,
): Promise<Next> {
  events.record(object, 'Normal', reason, message);
  log.info({ scenario: keyText(scenarioKey), point: object.metadata.name, reason }, message);
  await removeFinalizers(objective, RECOVERY_POINTS, object, (one) => one === POINT_FINALIZER, signal);
  return done;
}
