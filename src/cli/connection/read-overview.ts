/** Reads the scenarios, executions, groups and regions from the objective cluster. */
import type { KubeObject } from '../../api/object.ts';
import { drExecutionKind } from '../../api/v1alpha1/dr-execution.ts';
import { drScenarioKind } from '../../api/v1alpha1/dr-scenario.ts';
import { isDraft } from '../../api/v1alpha1/draft-name.ts';
import { type Parsed, parseResource } from '../../api/v1alpha1/parse.ts';
import { listRegions } from '../../controllers/resources.ts';
import { alike } from '../../domain/base/alike.ts';
import { isEndPhase } from '../../domain/records/journal/ended.ts';
import { MOVES } from '../../domain/records/journal/plan-kind.ts';
import type {
  ExecutionObject,
  OverviewFacts,
  RegionObject,
  ScenarioObject,
} from '../../domain/records/scenario/facts.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { ifPermitted } from '../../system/kube/requests.ts';
import { EXECUTIONS, SCENARIOS } from '../../system/kube/resource-types.ts';
import { orError } from '../../system/runtime/deadline.ts';

export interface Read<Value> {
  readonly value: Value;
  /** What could not be read, and why. */
  readonly notes: readonly string[];
}

export interface Selection {
  /** Undefined for all. */
  readonly namespace: string | undefined;
  /** Selects one scenario, whose last execution and last DR test are then read too. Default: all. */
  readonly name?: string | undefined;
}

/** @throws KubeError */
export async function readFacts(
  objective: Cluster,
  { namespace, name }: Selection,
  signal: AbortSignal,
): Promise<Read<Omit<OverviewFacts, 'now'>>> {
  const [{ items }, regions] = await Promise.all([
    objective.list(SCENARIOS, namespace === undefined ? {} : { namespace }, signal),
    readRegions(objective, signal),
  ]);
  const parsed = items
    .filter(({ metadata }) => (name === undefined ? !isDraft(metadata) : metadata.name === name))
    .map((object) => withName(object, parseResource(object, drScenarioKind)));
  const scenarios = parsed.flatMap((one) => {
    // The operator continues with the accepted spec, so the scenario can still fail over.
    const spec = one.kind === 'valid' ? one.spec : one.status.acceptedSpec;
    return spec === undefined ? [] : { ...one, spec };
  });
  const executions = await Promise.all(
    scenarios.flatMap((scenario) =>
      executionsToRead(scenario, name !== undefined).map((execution) =>
        objective.get(EXECUTIONS, { namespace: scenario.namespace, name: execution }, signal),
      ),
    ),
  );
  return {
    value: {
      scenarios,
      executions: executions.flatMap((object) => (object && executionOf(object)) ?? []),
      regions: regions.value,
    },
    notes: [
      ...regions.notes,
      ...parsed.flatMap((one) =>
        one.kind === 'invalid' ? [`${one.namespace}/${one.name} cannot be read: ${one.message}`] : [],
      ),
    ],
  };
}

/** An execution can be 1 MiB large, so only those that are displayed are read. */
function executionsToRead({ status }: ScenarioObject, isDetailed: boolean): readonly string[] {
  const { lastExecution, proven } = status;
  const names = [
    ...(lastExecution !== undefined && (isDetailed || affectsOverview(lastExecution))
      ? [lastExecution.name]
      : []),
    ...(isDetailed && proven !== undefined ? [proven.execution] : []),
  ];
  return [...new Set(names)];
}

/** An execution affects the overview if it is still running, or is a move that did not succeed. */
const affectsOverview = ({ kind, phase }: NonNullable<ScenarioObject['status']['lastExecution']>): boolean =>
  !isEndPhase(phase) || (MOVES.some((move) => move === kind) && phase !== 'Succeeded');

export type ReadExecution = ExecutionObject & { readonly object: KubeObject };

/** Undefined when it is of a version that cannot be read. */
export function executionOf(object: KubeObject): ReadExecution | undefined {
  const found = withName(object, parseResource(object, drExecutionKind));
  return found.kind === 'valid' ? found : undefined;
}

const withName = <Spec, Status>(object: KubeObject, parsed: Parsed<Spec, Status>) => ({
  ...parsed,
  namespace: object.metadata.namespace ?? '',
  name: object.metadata.name,
  uid: object.metadata.uid,
  labels: object.metadata.labels,
  ...(object.metadata.deletionTimestamp !== undefined && { isBeingDeleted: true }),
});

/** RegionHealths are cluster-scoped, so a user who may read scenarios may still be forbidden to read them. */
function readRegions(objective: Cluster, signal: AbortSignal): Promise<Read<readonly RegionObject[]>> {
  const read = (): ReturnType<typeof readRegions> =>
    listRegions(objective, signal).then((value) => ({ value, notes: [] }));
  return ifPermitted(read, (message) => ({ value: [], notes: [`region health is not shown: ${message}`] }));
}

/** Reads the executions of whole regions that the scenarios' own executions are part of. */
export async function readGroups(
  objective: Cluster,
  members: readonly ExecutionObject[],
  signal: AbortSignal,
): Promise<Read<readonly ExecutionObject[]>> {
  const keys = alike(
    members.flatMap(({ spec }) => spec.partOf ?? []),
    ({ uid }) => [uid],
  );
  const objects = await orError(
    Promise.all(keys.map(([key]) => objective.get(EXECUTIONS, key, signal))),
    KubeError,
  );
  // A team may not read the execution that moves all teams.
  if (objects instanceof KubeError)
    return { value: [], notes: [`the region's execution is not shown: ${objects.message}`] };
  return { value: objects.flatMap((object) => (object && executionOf(object)) ?? []), notes: [] };
}
