/**
 * Removes the Pods, PVCs, snapshots and namespaces that interrupted work has left in a region, and reports the volumes that it
 * keeps. It starts from the region's objects, so it needs no finalizer, and also works after an outage or a crash.
 */

import type { KubeObject } from '../api/object.ts';
import {
  KEPT_LABEL,
  parseScenarioLabel,
  RECOVERY_POINT_ANNOTATION,
  scenarioLabel,
} from '../api/ownership.ts';
import type { RegionHealthReason } from '../api/v1alpha1/reasons/region-health.ts';
import { storedExecution } from '../api/v1alpha1/stored.ts';
import { firstFew } from '../domain/base/first-few.ts';
import { between, minutes, type Tick } from '../domain/base/time.ts';
import { type Fate, fateOf, GRACE, ownerStateOf } from '../domain/data/mover/leftovers.ts';
import { drTestId, drTestIdentity } from '../domain/data/transforms/test-namespaces.ts';
import { reclaimPolicyOf, releaseCommand } from '../domain/executions/deletion/may-delete.ts';
import { MOVER_NAMESPACE } from '../domain/objects/own-names.ts';
import { isEndPhase } from '../domain/records/journal/ended.ts';
import { listDrTestNamespaces, removeDrTest } from '../recovery/dr-test/remove.ts';
import { listRestoreRecords } from '../recovery/pvc-restore/record.ts';
import { removeAbandonedStandIns } from '../replication/restore/dry-run/stand-in-namespace.ts';
import { type LateContents, lateContents } from '../replication/volumes/clean/late-contents.ts';
import {
  describeFailed,
  GROUPED,
  removeLateContents,
  SINGLE,
  tryEach,
} from '../replication/volumes/clean/remove-snapshots.ts';
import { creatorOf } from '../replication/volumes/kinds.ts';
import { settingsIn } from '../replication/volumes/mover/access.ts';
import {
  type FoundTemporary,
  findTemporaries,
  removeAbandonedClones,
  removeTemporary,
} from '../replication/volumes/mover/cleanup.ts';
import { findAttachedAliases } from '../replication/volumes/persistent-volumes.ts';
import type { Cluster, Clusters } from '../system/kube/cluster.ts';
import { after, done, keyText, type Reconcile } from '../system/kube/controller/reconciler.ts';
import { listOf } from '../system/kube/requests.ts';
import { EXECUTIONS, PERSISTENT_VOLUMES, RECOVERY_POINTS, SCENARIOS } from '../system/kube/resource-types.ts';
import type { Deps, Watched } from './deps.ts';

export interface LeftoversDeps extends Deps<'objectiveUid' | 'watched' | 'events' | 'clock' | 'log'> {
  readonly clusters: Clusters;
}

interface Sweep extends LeftoversDeps {
  readonly region: Cluster;
  readonly health: KubeObject;
  readonly late: LateContents;
  /** By region: since when each object has had its fate. */
  readonly sightings: Map<string, ReadonlyMap<string, Tick>>;
}

const INTERVAL = minutes(2);

/** The reconciler's keys are region names. */
export function leftoversReconciler(deps: LeftoversDeps): Reconcile {
  const memory: Pick<Sweep, 'late' | 'sightings'> = { late: lateContents(deps.clock), sightings: new Map() };
  return async ({ name }, signal) => {
    const health = deps.watched.regions().find(({ metadata }) => metadata.name === name);
    // Without the UID, nothing is known to be ours.
    if (health === undefined || deps.objectiveUid === undefined) {
      memory.sightings.delete(name);
      return done;
    }
    const access = deps.clusters.region(name);
    if (access.kind === 'unavailable') return after(INTERVAL);
    const sweep = { ...deps, ...memory, health, region: access.cluster };
    const failed = await tryEach([() => sweepRegion(sweep, signal)], signal);
    if (failed.length > 0)
      deps.log.info({ cluster: name, error: describeFailed(failed) }, 'leftovers are removed later');
    return after(INTERVAL);
  };
}

/** @throws KubeError */
async function sweepRegion(sweep: Sweep, signal: AbortSignal): Promise<void> {
  const { region, clock, late, sightings, objectiveUid } = sweep;
  const found = await findTemporaries(region, signal);
  const judge = judgeIn(region.name, sweep.watched);
  const seen = new Map<string, Tick>();
  const due: Record<'remove' | 'report', FoundTemporary[]> = { remove: [], report: [] };
  for (const one of found.filter(({ object }) => creatorOf(object).objective === objectiveUid)) {
    const fate = judge(one);
    if (fate.kind === 'leave') continue;
    const key = `${one.object.metadata.uid} ${fate.kind} ${fate.after}`;
    const since = sightings.get(region.name)?.get(key) ?? clock.tick();
    seen.set(key, since);
    if (between(since, clock.tick()) >= fate.after) due[fate.kind].push(one);
  }
  sightings.set(region.name, seen);
  reportKept(due.report, sweep);
  const objects = due.remove.map(({ object }) => object);
  const isAttached = await findAttachedAliases(objects, region, signal);
  const unneeded = await withoutNeeded(
    due.remove.filter(({ object }) => !isAttached(object)),
    sweep,
    signal,
  );
  for (const { object, scenario: owner } of unneeded)
    sweep.log.info({ cluster: region.name, owner, object: describe(object) }, 'removing a leftover');
  const executions = new Set(unneeded.flatMap((one) => executionIdOf(one) ?? []));
  const steps = [
    ...unneeded
      .filter((one) => executionIdOf(one) === undefined)
      .map((one) => () => removeTemporary(one, { region, late, now: clock.now() }, signal)),
    ...[...executions].map((id) => async () => {
      await removeDrTest(region, id, signal);
    }),
    () => reportRetained(sweep, signal),
    () => removeAbandonedStandIns(region, signal),
    ...[GROUPED, SINGLE].map((family) => () => removeLateContents(family, region, late, signal)),
    async () => {
      if ((await settingsIn(region, signal)) !== undefined) await removeAbandonedClones(region, signal);
    },
  ];
  const failed = await tryEach(steps, signal);
  if (failed.length > 0)
    sweep.log.warn(
      { cluster: region.name, error: describeFailed(failed) },
      'cannot remove leftovers, will retry',
    );
}

/** DR tests and PVC restores create their objects under an identity of their own. */
function executionIdOf({ object, scenario }: FoundTemporary): string | undefined {
  const { uid = '' } = creatorOf(object);
  return scenario === scenarioLabel(drTestIdentity(uid)) ? uid : undefined;
}

const labelOf = ({ metadata: { namespace = '', name } }: KubeObject): string =>
  scenarioLabel({ namespace, name });

function judgeIn(region: string, watched: Omit<Watched, 'regions'>): (found: FoundTemporary) => Fate {
  const scenarios = new Map(watched.scenarios().map((one) => [labelOf(one), one]));
  const executing = new Set(
    watched
      .executions()
      .map(storedExecution)
      .filter(({ status }) => !isEndPhase(status?.phase))
      .flatMap(({ metadata: { namespace = '', uid = '' }, spec }) => [
        { namespace, name: spec?.scenario ?? '' },
        ...[uid, spec?.partOf?.uid ?? uid].map((one) => drTestIdentity(drTestId(one))),
      ])
      .map(scenarioLabel),
  );
  return (found) => {
    const { object, purpose } = found;
    if (executing.has(found.scenario)) return fateOf({ ...found, owner: 'executing' });
    if (executionIdOf(found) !== undefined) return { kind: 'remove', after: GRACE };
    // An application's PVC may still be waiting for this snapshot.
    if (purpose === 'restore') return { kind: 'leave' };
    const side = ['point', 'backup', 'reader'].includes(purpose) ? 'from' : 'to';
    const scenario = scenarios.get(found.scenario);
    // A recreated scenario adopts the staging volumes, but continues no capture.
    const isOrphan = side === 'from' && scenario?.metadata.uid !== creatorOf(object).uid;
    return fateOf({ ...found, owner: isOrphan ? 'gone' : ownerStateOf(scenario, region, side) });
  };
}

/** @throws KubeError */
async function withoutNeeded(
  candidates: readonly FoundTemporary[],
  { region, clusters: { objective } }: Sweep,
  signal: AbortSignal,
): Promise<readonly FoundTemporary[]> {
  const unneeded: FoundTemporary[] = [];
  for (const [id, objects] of Map.groupBy(candidates, executionIdOf)) {
    if (id !== undefined && (await awaitsCleanup(id, region, signal))) continue;
    for (const one of objects) if (!(await isBaseOfPoint(one, objective, signal))) unneeded.push(one);
  }
  if (unneeded.length === 0) return [];
  // The watches may be stale, so only a direct read shows that an owner is absent.
  const scenarios = await objective.list(SCENARIOS, {}, signal);
  const executions = await objective.list(EXECUTIONS, {}, signal);
  const judge = judgeIn(region.name, {
    scenarios: () => scenarios.items,
    executions: () => executions.items,
  });
  return unneeded.filter((one) => judge(one).kind === 'remove');
}

/** The snapshot of a finished capture is the base for the next copy, and is deleted with its RecoveryPoint. */
async function isBaseOfPoint(
  { object, scenario, purpose }: FoundTemporary,
  objective: Cluster,
  signal: AbortSignal,
): Promise<boolean> {
  if (purpose !== 'point') return false;
  const name = object.metadata.annotations?.[RECOVERY_POINT_ANNOTATION];
  const { namespace } = parseScenarioLabel(scenario);
  const options = { ...(namespace !== undefined && { namespace }), fieldSelector: `metadata.name=${name}` };
  return name === undefined || (await objective.list(RECOVERY_POINTS, options, signal)).items.length > 0;
}

/** dr-test-cleanup.ts comes first, because a kept copy or a rollback may still need the execution's objects. */
async function awaitsCleanup(id: string, region: Cluster, signal: AbortSignal): Promise<boolean> {
  if ((await listDrTestNamespaces(region, id, signal)).length > 0) return true;
  return (await listRestoreRecords(region, signal)).some((record) => record.id === id);
}

const describe = ({ kind, metadata }: KubeObject): string => `${kind} ${keyText(metadata)}`;

function reportKept(kept: readonly FoundTemporary[], { events, health, region }: Sweep): void {
  if (kept.length === 0) return;
  const names = kept.map(({ object, scenario }) => `${describe(object)} (${scenario})`);
  events.record(
    health,
    'Normal',
    'VolumesKept' satisfies RegionHealthReason,
    `no scenario updates these volumes, and they are kept because they may be the last copy of their data: ${firstFew(names, 4)}. To use them, repeat the unfinished execution, or recreate or resume the scenario. Otherwise delete those that no application uses. To list them, run in ${region.name}: kubectl -n ${MOVER_NAMESPACE} get pvc,pv -l antipode.dev/volume-purpose=staging -L antipode.dev/scenario`,
  );
}

/** A scenario lists its retained volumes itself, until it is deleted. @throws KubeError */
async function reportRetained(
  { region, watched, events, health }: Sweep,
  signal: AbortSignal,
): Promise<void> {
  const known = new Set<string | undefined>(watched.scenarios().map(labelOf));
  const names = (await listOf(region, PERSISTENT_VOLUMES, { labelSelector: KEPT_LABEL }, signal))
    .filter((one) => reclaimPolicyOf(one) === 'Retain' && !known.has(one.metadata.labels?.[KEPT_LABEL]))
    .map(({ metadata }) => metadata.name);
  if (names.length === 0) return;
  events.record(
    health,
    'Normal',
    'VolumesRetained' satisfies RegionHealthReason,
    `these PersistentVolumes were retained for a scenario that no longer exists, and may have writes that exist nowhere else: ${firstFew(names, 4)}. To list them, run in ${region.name}: kubectl get pv -l ${KEPT_LABEL} -L ${KEPT_LABEL}. To release one: ${releaseCommand('NAME')}`,
  );
}
