/**
 * Which change makes which key be looked at. A missed or extra trigger costs
 * time, never correctness: every reconcile reads what it needs. Status written
 * by a controller must not wake that same controller, so a key is queued only
 * when what it depends on has changed.
 */
import { textAt } from './api/fields.ts';
import type { KubeObject } from './api/object.ts';
import { drExecutionKind } from './api/v1alpha1/dr-execution.ts';
import { drScenarioKind } from './api/v1alpha1/dr-scenario.ts';
import type { KindDefinition } from './api/v1alpha1/kind-definition.ts';
import { RUNS_IN_ANNOTATION } from './api/v1alpha1/placement.ts';
import { recoveryPointKind } from './api/v1alpha1/recovery-point.ts';
import { regionHealthKind } from './api/v1alpha1/region-health.ts';
import type { Watched } from './controllers/notifications/audience.ts';
import { resourceOf } from './controllers/resources.ts';
import { AUTOMATIC_LABEL } from './domain/execution/admit.ts';
import { isEndPhase } from './domain/execution/ended.ts';
import { priorityOf } from './domain/failover-queue/sight.ts';
import { saidBy } from './domain/notify/said.ts';
import type { Cluster, Informer } from './kube/cluster.ts';
import { type Key, keyText } from './kube/reconciler.ts';
import type { WorkQueue } from './kube/work-queue.ts';

export interface Queues {
  readonly regions: WorkQueue;
  readonly scenarios: WorkQueue;
  readonly points: WorkQueue;
  readonly executions: WorkQueue;
  /** By names of regions: what tests have left there. */
  readonly drills: WorkQueue;
  readonly news: WorkQueue;
}

export interface Triggers {
  /** Resolves when the first look at RegionHealths, DRScenarios and DRExecutions is complete. */
  synced(signal: AbortSignal): Promise<void>;
  /** To be called when a region can be reached in another way than before, or no longer. */
  regionChanged(name: string): void;
  /** What the informers have seen. */
  readonly watched: Watched;
}

/**
 * Starts informers on all kinds; they stop when `signal` aborts. RecoveryPoint may not be served, or not be
 * allowed to be read, so nothing waits for it.
 */
export function startTriggers(
  objective: Cluster,
  queues: Readonly<Record<keyof Queues, Pick<WorkQueue, 'add'>>>,
  signal: AbortSignal,
): Triggers {
  const { regions, scenarios, points, executions, drills, news } = queues;
  const isNews: Reaction = { of: said, act: () => news.add('all') };
  const everyScenario = (): void => addAll(byPriority(scenarioInformer.list()), scenarios);
  const scenarioChanged = (key: Key): void => {
    scenarios.add(keyText(key));
    // An execution may have been waiting for its scenario.
    for (const execution of executionInformer.list()) {
      const isOwn =
        execution.metadata.namespace === key.namespace && textAt(execution, 'spec', 'scenario') === key.name;
      if (isOwn) executions.add(keyText(execution.metadata));
    }
  };
  const executionChanged = (key: Key, object: KubeObject | undefined): void => {
    const isTest = object === undefined || textAt(object, 'spec', 'kind') === 'Test';
    if (isTest) addAll(regionInformer.list(), drills);
    const scenario = textAt(object, 'spec', 'scenario');
    if (scenario !== undefined && !isJustMadeByScenario(object))
      scenarios.add(keyText({ ...key, name: scenario }));
  };
  const regionChanged = (key: Key): void => {
    regions.add(keyText(key));
    drills.add(keyText(key));
    everyScenario();
  };
  const scenarioInformer = watch(objective, drScenarioKind, signal, [
    { of: generation, act: scenarioChanged },
    { of: runsIn, act: scenarioChanged },
    isNews,
    { ...isNews, of: generation },
  ]);
  const executionInformer = watch(objective, drExecutionKind, signal, [
    { of: askedOrEnded, act: (key) => executions.add(keyText(key)) },
    { of: generation, act: executionChanged },
    { of: phase, act: executionChanged },
    isNews,
  ]);
  const pointChanged = (key: Key, object: KubeObject | undefined): void => {
    points.add(keyText(key));
    const scenario = textAt(object, 'spec', 'scenario');
    if (scenario !== undefined) scenarios.add(keyText({ ...key, name: scenario }));
  };
  watch(objective, recoveryPointKind, signal, [{ of: asked, act: pointChanged }]);
  const regionInformer = watch(objective, regionHealthKind, signal, [
    { of: generation, act: regionChanged },
    { of: verdict, act: everyScenario },
    { of: withheld, act: everyScenario },
    isNews,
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
    watched: {
      regions: () => regionInformer.list(),
      scenarios: () => scenarioInformer.list(),
      executions: () => executionInformer.list(),
    },
  };
}

/** All that wakes an observer. */
export const triggerRegions = (objective: Cluster, regions: WorkQueue, signal: AbortSignal): Informer =>
  watch(objective, regionHealthKind, signal, [{ of: generation, act: (key) => regions.add(keyText(key)) }]);

function addAll(objects: readonly KubeObject[], queue: Pick<WorkQueue, 'add'>): void {
  for (const { metadata } of objects) queue.add(keyText(metadata));
}

const byPriority = (scenarios: readonly KubeObject[]): readonly KubeObject[] =>
  scenarios.toSorted((a, b) => priorityOf(b) - priorityOf(a));

const generation = (object: KubeObject): string => String(object.metadata.generation);
/** What people say of a point; all else of it is written here. */
const asked = (object: KubeObject): string =>
  JSON.stringify([object.metadata.deletionTimestamp, textAt(object, 'spec', 'keep')]);
/** What people may have to be told of. */
const said = (object: KubeObject): string =>
  saidBy(object)
    .map(({ id }) => id)
    .join(' ');
const runsIn = ({ metadata }: KubeObject): string => metadata.annotations?.[RUNS_IN_ANNOTATION] ?? '';
const verdict = (object: KubeObject): string => textAt(object, 'status', 'verdict') ?? '';
const withheld = (object: KubeObject): string => String(textAt(object, 'status', 'withheld') !== undefined);
const phase = (object: KubeObject): string => textAt(object, 'status', 'phase') ?? '';
const askedOrEnded = (execution: KubeObject): string =>
  `${generation(execution)} ${isEndPhase(phase(execution))}`;
const isJustMadeByScenario = (execution: KubeObject | undefined): boolean =>
  execution?.metadata.labels?.[AUTOMATIC_LABEL] === 'true' && phase(execution) === '';

/** What to do when the object appears, goes, or changes in one aspect. */
interface Reaction {
  readonly of: (object: KubeObject) => string;
  readonly act: (key: Key, object: KubeObject | undefined) => void;
}

function watch(
  objective: Cluster,
  kind: KindDefinition,
  signal: AbortSignal,
  reactions: readonly Reaction[],
): Informer {
  /** By key, the aspects as last seen, in the order of `reactions`. */
  const seen = new Map<string, readonly string[]>();
  const informer: Informer = objective.informer(
    resourceOf(kind),
    {
      onChange({ name, namespace }) {
        const key: Key = namespace === undefined ? { name } : { namespace, name };
        const object = informer.get(key);
        const before = seen.get(keyText(key)) ?? [];
        const now =
          object === undefined ? [] : reactions.map(({ of }) => `${object.metadata.uid} ${of(object)}`);
        if (object === undefined) seen.delete(keyText(key));
        else seen.set(keyText(key), now);
        for (const [index, { act }] of reactions.entries()) {
          if (object === undefined || before[index] !== now[index]) act(key, object);
        }
      },
    },
    signal,
  );
  return informer;
}
