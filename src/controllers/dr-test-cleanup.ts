/**
 * Deletes the leftovers of finished or deleted DR tests and PVC restores from a region. They remain if they were to be
 * kept, the region was unreachable at the end, a failover interrupted the execution, or it was deleted.
 */

import type { KubeObject } from '../api/object.ts';
import { between, type Millis, millis, seconds, type Tick } from '../domain/base/time.ts';
import { DR_TEST_LABEL } from '../domain/executions/dr-test/network-policies.ts';
import { copyKeptUntil } from '../domain/executions/dr-test/timing.ts';
import { hasEnded } from '../domain/records/journal/ended.ts';
import { rollbackPoll } from '../domain/records/journal/pacing.ts';
import { drTestOwnerOf } from '../recovery/dr-test/ownership.ts';
import { listDrTestNamespaces, removeDrTest } from '../recovery/dr-test/remove.ts';
import { listRestoreRecords } from '../recovery/pvc-restore/record.ts';
import { releasePvcs } from '../recovery/pvc-restore/swap.ts';
import type { Cluster, Clusters } from '../system/kube/cluster.ts';
import { after, done, type Reconcile } from '../system/kube/controller/reconciler.ts';
import { KubeError } from '../system/kube/errors.ts';
import { removeOne } from '../system/kube/requests.ts';
import { EXECUTIONS, SCENARIOS } from '../system/kube/resource-types.ts';
import type { Deps } from './deps.ts';
import { scenarioOfStep } from './dr-execution/group/members.ts';
import { executionsOf, executionView, startedSince } from './executions.ts';

interface DrTestCleanupDeps extends Deps<'cachedObjective' | 'objectiveUid' | 'log' | 'clock'> {
  readonly clusters: Clusters;
}

interface Sweep extends DrTestCleanupDeps {
  /** By region: since when each rollback has had its current obstacle. */
  readonly waits: Map<string, ReadonlyMap<string, Tick>>;
}

/** The interval while a deletion is in progress. */
const POLL_INTERVAL = seconds(5);
/** The interval while the region is unreachable, or has something that will expire. */
const RETRY_DELAY = seconds(30);

/** The reconciler's keys are region names. */
export function drTestCleanupReconciler(deps: DrTestCleanupDeps): Reconcile {
  const waits: Sweep['waits'] = new Map();
  return async ({ name: region }, signal) => {
    const access = deps.clusters.region(region);
    if (access.kind === 'unavailable') return done;
    const delays: Millis[] = [];
    for (const sweep of [sweepRestores, sweepTests]) {
      try {
        delays.push(...(await sweep(access.cluster, { ...deps, waits }, signal)));
      } catch (error) {
        if (!(error instanceof KubeError)) throw error;
        // Without these permissions, no such execution can have run in this region.
        if (error.denial === 'rbac') continue;
        deps.log.info({ cluster: region, error: error.message }, 'leftovers are removed later');
        delays.push(RETRY_DELAY);
      }
    }
    return delays.length === 0 ? done : after(millis(Math.min(...delays)));
  };
}

/** @returns when to look again. @throws KubeError */
async function sweepTests(
  cluster: Cluster,
  deps: DrTestCleanupDeps,
  signal: AbortSignal,
): Promise<readonly Millis[]> {
  const tests = new Map<string, Fate>();
  for (const namespace of await listDrTestNamespaces(cluster, undefined, signal)) {
    const id = namespace.metadata.labels?.[DR_TEST_LABEL] ?? '';
    if (!tests.has(id)) tests.set(id, await fateOf(namespace, deps, signal));
  }
  for (const [id, fate] of tests) {
    if (fate !== 'leftover') continue;
    const deleting = await removeDrTest(cluster, id, signal);
    deps.log.info(
      { cluster: cluster.name, drill: id, going: deleting },
      'removing the leftovers of a DR test',
    );
  }
  return [...tests.values()].flatMap(
    (fate) => ({ 'in-use': [], kept: [RETRY_DELAY], leftover: [POLL_INTERVAL] })[fate],
  );
}

/** @returns when to look again. @throws KubeError */
async function sweepRestores(cluster: Cluster, deps: Sweep, signal: AbortSignal): Promise<readonly Millis[]> {
  const delays: Millis[] = [];
  const waits = new Map<string, Tick>();
  for (const record of await listRestoreRecords(cluster, signal)) {
    if ((await fateOf(record.object, deps, signal)) !== 'leftover') continue;
    const place = { cluster, scenario: record.scenario };
    const waiting = await releasePvcs(place, record, deps.clock.now(), signal).catch((error: unknown) => {
      // Pods are down, so a failed request must delay neither this rollback nor those of other scenarios.
      if (!(error instanceof KubeError)) throw error;
      return error.message;
    });
    if (waiting === undefined) await removeOne(cluster, record.object, signal);
    else {
      deps.log.info({ cluster: cluster.name, waiting }, 'rolling back an interrupted restore of PVCs');
      const [key, now] = [`${record.id} ${waiting}`, deps.clock.tick()];
      const since = deps.waits.get(cluster.name)?.get(key) ?? now;
      waits.set(key, since);
      delays.push(rollbackPoll(between(since, now)));
    }
  }
  deps.waits.set(cluster.name, waits);
  return delays;
}

type Fate = 'in-use' | 'kept' | 'leftover';

async function fateOf(
  object: KubeObject,
  { clusters: { objective }, cachedObjective, objectiveUid, clock }: DrTestCleanupDeps,
  signal: AbortSignal,
): Promise<Fate> {
  const owner = drTestOwnerOf(object);
  if (owner === undefined || owner.objective !== objectiveUid) return 'in-use';
  const execution = await objective.get(EXECUTIONS, owner, signal);
  if (execution?.metadata.uid !== owner.uid) return 'leftover';
  const ended = executionView(execution).find(hasEnded);
  if (ended === undefined) return 'in-use';
  const { spec, status } = ended;
  if ((copyKeptUntil(spec, status.steps) ?? 0) <= clock.now()) return 'leftover';
  const scenarios =
    spec.group === undefined
      ? [{ namespace: owner.namespace ?? '', name: spec.scenario }]
      : (status.steps ?? []).filter(({ kind }) => kind === 'Scenario').map(scenarioOfStep);
  let hasScenario = false;
  for (const scenario of scenarios) {
    // The application needs the capacity that its copy takes.
    if (startedSince(status, await executionsOf(scenario, cachedObjective, signal)) !== undefined)
      return 'leftover';
    hasScenario ||= (await cachedObjective.get(SCENARIOS, scenario, signal)) !== undefined;
  }
  return hasScenario ? 'kept' : 'leftover';
}
