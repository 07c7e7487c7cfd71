/**
 * Maps changes in watched objects to queue keys. A missed or extra trigger only costs time, because every reconcile
 * reads its own inputs. A controller's status writes must not trigger that controller, so a key is queued only when
 * something that it depends on has changed.
 */

import type { KubeObject } from '../api/object.ts';
import { ALL_SCENARIOS } from '../api/v1alpha1/dr-execution-group.ts';
import { TEST_ANNOTATION } from '../api/v1alpha1/notification-test.ts';
import { RUNS_IN_ANNOTATION } from '../api/v1alpha1/placement.ts';
import { storedExecution, storedPoint, storedRegion } from '../api/v1alpha1/stored.ts';
import type { Watched } from '../controllers/deps.ts';
import { failoverSource } from '../controllers/fence-agent/supervisor.ts';
import { isAutomatic } from '../domain/executions/admission/admit.ts';
import { priorityOf } from '../domain/executions/failover-queue/snapshot.ts';
import { agentAnswers } from '../domain/executions/health/region-facts.ts';
import { isEndPhase } from '../domain/records/journal/ended.ts';
import { isHalfRestored, recaptureStart } from '../domain/records/journal/restore-frame.ts';
import { homeRegionOf } from '../domain/records/scenario/shards.ts';
import { notificationsOf } from '../domain/views/notify/from-status.ts';
import { RECORD_LABEL } from '../recovery/dns/external-dns.ts';
import type { Cluster, Informer, ResourceType } from '../system/kube/cluster.ts';
import { type Key, keyText } from '../system/kube/controller/reconciler.ts';
import type { WorkQueue } from '../system/kube/controller/work-queue.ts';
import {
  EXECUTIONS,
  POLICIES,
  RECOVERY_POINTS,
  REGIONS,
  SCENARIOS,
  SERVICES,
} from '../system/kube/resource-types.ts';

export interface Queues {
  readonly regions: WorkQueue;
  readonly scenarios: WorkQueue;
  readonly points: WorkQueue;
  readonly executions: WorkQueue;
  /** Cleans up after DR tests. Its keys are region names. */
  readonly drills: WorkQueue;
  /** Removes what interrupted copies left. Its keys are region names. */
  readonly leftovers: WorkQueue;
  /** Supervises the fence agents. Its keys are region names. */
  readonly agents: WorkQueue;
  readonly news: WorkQueue;
}

export interface Triggers {
  /** Resolves when the initial lists of RegionHealths, DRScenarios and DRExecutions are complete. */
  synced(signal: AbortSignal): Promise<void>;
  /** Call when the connection to a region changes or is removed. */
  regionChanged(name: string): void;
  /** Call when this shard begins to work on a region. */
  readonly regionGained: (name: string) => void;
  /** The informers' caches. */
  readonly watched: Watched;
}

/**
 * Starts informers for all kinds, until `signal` aborts. Nothing waits for the RecoveryPoint informer, because that CRD
 * may not be installed or readable.
 */
export function startTriggers(
  objective: Cluster,
  queues: Readonly<Record<keyof Queues, Pick<WorkQueue, 'add'>>>,
  signal: AbortSignal,
): Triggers {
  const { regions, scenarios, points, executions, drills, leftovers, agents, news } = queues;
  const notifyReaction: Reaction = { of: noticeIds, act: () => news.add('all') };
  const everyScenario = (): void => addAll(byPriority(scenarioInformer.list()), scenarios);
  const scenarioChanged = (key: Key): void => {
    scenarios.add(keyText(key));
    // An execution may have been waiting for its scenario.
    for (const execution of executionInformer.list()) {
      const isOwn =
        execution.metadata.namespace === key.namespace &&
        storedExecution(execution).spec?.scenario === key.name;
      if (isOwn) executions.add(keyText(execution.metadata));
    }
  };
  const executionChanged = (key: Key, object: KubeObject | undefined): void => {
    const kind = object && storedExecution(object).spec?.kind;
    if (kind === undefined || kind === 'Test' || kind === 'Restore') addAll(regionInformer.list(), drills);
    const scenario = object && storedExecution(object).spec?.scenario;
    if (scenario !== undefined && scenario !== ALL_SCENARIOS && !isJustCreatedByScenario(object))
      scenarios.add(keyText({ ...key, name: scenario }));
  };
  const regionChanged = (key: Key): void => {
    for (const queue of [regions, drills, leftovers, agents]) queue.add(keyText(key));
    everyScenario();
  };
  const scenarioInformer = watch(objective, SCENARIOS, signal, [
    { of: generation, act: scenarioChanged },
    { of: (scenario) => `${runsIn(scenario)} ${homeRegionOf(scenario)}`, act: scenarioChanged },
    notifyReaction,
    { ...notifyReaction, of: generation },
    { ...notifyReaction, of: testRequest },
  ]);
  const executionInformer = watch(objective, EXECUTIONS, signal, [
    { of: generationAndEnd, act: (key) => executions.add(keyText(key)) },
    { of: generation, act: executionChanged },
    { of: phase, act: executionChanged },
    { of: restoreStage, act: executionChanged },
    { of: failoverSource, act: () => addAll(regionInformer.list(), agents) },
    notifyReaction,
  ]);
  const pointChanged = (key: Key, object: KubeObject | undefined): void => {
    points.add(keyText(key));
    const scenario = object && storedPoint(object).spec?.scenario;
    if (scenario !== undefined) scenarios.add(keyText({ ...key, name: scenario }));
  };
  const pointInformer = watch(objective, RECOVERY_POINTS, signal, [{ of: userChanges, act: pointChanged }]);
  // Triggers nothing. It lets scenarios read their DNS records from the cache.
  objective.informer(SERVICES, { labelSelector: RECORD_LABEL }, signal);
  const regionInformer = watch(objective, REGIONS, signal, [
    { of: generation, act: regionChanged },
    { of: health, act: everyScenario },
    notifyReaction,
    { ...notifyReaction, of: testRequest },
  ]);
  return {
    async synced(waiting) {
      const informers = [scenarioInformer, executionInformer, regionInformer];
      await Promise.all(informers.map((informer) => informer.synced(waiting)));
    },
    regionChanged(name) {
      regionChanged({ name });
      addAll(executionInformer.list(), executions);
    },
    regionGained: (name) => {
      regionChanged({ name });
      addAll(executionInformer.list(), executions);
      addAll(pointInformer.list(), points);
    },
    watched: {
      regions: () => regionInformer.list(),
      scenarios: () => scenarioInformer.list(),
      executions: () => executionInformer.list(),
    },
  };
}

/** Nothing waits for this informer, because the CRD may not be installed. */
export const triggerPolicies = (objective: Cluster, policies: WorkQueue, signal: AbortSignal): Informer =>
  watch(objective, POLICIES, signal, [{ of: generation, act: (key) => policies.add(keyText(key)) }]);

/** The only trigger in observer mode. */
export const triggerRegions = (objective: Cluster, regions: WorkQueue, signal: AbortSignal): Informer =>
  watch(objective, REGIONS, signal, [{ of: generation, act: (key) => regions.add(keyText(key)) }]);

function addAll(objects: readonly KubeObject[], queue: Pick<WorkQueue, 'add'>): void {
  for (const { metadata } of objects) queue.add(keyText(metadata));
}

const byPriority = (scenarios: readonly KubeObject[]): readonly KubeObject[] =>
  scenarios.toSorted((a, b) => priorityOf(b) - priorityOf(a));

const generation = (object: KubeObject): string => String(object.metadata.generation);
/** The RecoveryPoint fields that users change. The operator writes all others. */
const userChanges = (object: KubeObject): string =>
  JSON.stringify([object.metadata.deletionTimestamp, storedPoint(object).spec?.keep]);
/** The IDs of the notifications that the object's state implies. */
const noticeIds = (object: KubeObject): string =>
  notificationsOf(object)
    .map(({ id }) => id)
    .join(' ');
const runsIn = ({ metadata }: KubeObject): string => metadata.annotations?.[RUNS_IN_ANNOTATION] ?? '';
const testRequest = ({ metadata }: KubeObject): string => metadata.annotations?.[TEST_ANNOTATION] ?? '';
/** A region that is still `Failed` may run again, and its scenarios' data loss then grows. */
function health(region: KubeObject): string {
  const { status } = storedRegion(region);
  return [status?.verdict, !status?.withheld, agentAnswers(status), status?.outage?.downSince].join();
}
const phase = (object: KubeObject): string => storedExecution(object).status?.phase ?? '';
const restoreStage = (object: KubeObject): string =>
  `${isHalfRestored(storedExecution(object))} ${recaptureStart(storedExecution(object))}`;
const generationAndEnd = (execution: KubeObject): string =>
  `${generation(execution)} ${isEndPhase(phase(execution))}`;
const isJustCreatedByScenario = (execution: KubeObject | undefined): boolean =>
  execution !== undefined && isAutomatic(execution) && phase(execution) === '';

/** Calls `act` when the object is created or deleted, or when the value of `of` changes. */
interface Reaction {
  readonly of: (object: KubeObject) => string;
  readonly act: (key: Key, object: KubeObject | undefined) => void;
}

function watch(
  objective: Cluster,
  type: ResourceType,
  signal: AbortSignal,
  reactions: readonly Reaction[],
): Informer {
  /** The last value of each reaction's `of`, by key. */
  const lastValues = new Map<string, readonly string[]>();
  const informer: Informer = objective.informer(
    type,
    {
      onChange({ name, namespace }) {
        const key: Key = namespace === undefined ? { name } : { namespace, name };
        const object = informer.get(key);
        const before = lastValues.get(keyText(key)) ?? [];
        const now =
          object === undefined ? [] : reactions.map(({ of }) => `${object.metadata.uid} ${of(object)}`);
        if (object === undefined) lastValues.delete(keyText(key));
        else lastValues.set(keyText(key), now);
        for (const [index, { act }] of reactions.entries()) {
          if (object === undefined || before[index] !== now[index]) act(key, object);
        }
      },
    },
    signal,
  );
  return informer;
}
