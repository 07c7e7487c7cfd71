/** Shares one decision about the owners of all applications between the reconciles of their scenarios. */

import type { KubeObject } from '../api/object.ts';
import { parseScenarioLabel, scenarioLabel } from '../api/ownership.ts';
import { drExecutionKind } from '../api/v1alpha1/dr-execution.ts';
import { parseResource } from '../api/v1alpha1/parse.ts';
import { storedExecution, storedScenario } from '../api/v1alpha1/stored.ts';
import { between, type Clock, millis } from '../domain/base/time.ts';
import { decideOwners, type Shortfall, type Standing } from '../domain/executions/ownership/owners.ts';
import type { Resources } from '../domain/graph/selection/select.ts';
import { isOpen } from '../domain/records/journal/control.ts';
import { moves } from '../domain/records/journal/plan-kind.ts';
import { subjectOf } from '../domain/records/journal/step-kinds.ts';
import { specOf } from '../domain/records/scenario/facts.ts';
import type { ScenarioName } from '../replication/scenario.ts';
import type { Cluster } from '../system/kube/cluster.ts';
import { type Key, keyText } from '../system/kube/controller/reconciler.ts';
import type { WorkQueue } from '../system/kube/controller/work-queue.ts';
import { SCENARIOS } from '../system/kube/resource-types.ts';
import type { Watched } from './deps.ts';
import { parsedScenarios } from './region-order.ts';

export interface FenceHolder extends ScenarioName {
  readonly resources: Resources | undefined;
  /** `namespace/name` of the scenario that takes its application over. */
  readonly successor: string | undefined;
  /** Its status records that, so it no longer writes its fences or admits a move. */
  readonly hasGivenWay: boolean;
}

export type ScenarioOwners = ReturnType<typeof createScenarioOwners>;

const findByLabel = (scenarios: readonly KubeObject[], label: string): KubeObject | undefined =>
  scenarios.find(({ metadata: { namespace = '', name } }) => scenarioLabel({ namespace, name }) === label);

const isTakenOver = (scenario: KubeObject): boolean =>
  storedScenario(scenario).status?.ownership?.state === 'TakenOver';

/** Whether the scenario is deleted or taken over. The watch may be stale, so this reads it directly. @throws KubeError */
export async function hasReleasedFences(
  label: string,
  objective: Cluster,
  signal: AbortSignal,
): Promise<boolean> {
  const { namespace, name } = parseScenarioLabel(label);
  const scenario =
    namespace !== undefined && name !== undefined
      ? await objective.get(SCENARIOS, { namespace, name }, signal)
      : findByLabel((await objective.list(SCENARIOS, {}, signal)).items, label);
  return scenario === undefined || isTakenOver(scenario);
}

/** The keys of the scenarios that a running group has yet to move. */
export const queuedToMove = (executions: readonly KubeObject[]): ReadonlySet<string> =>
  new Set(
    executions.flatMap((object) => {
      const { spec, status } = storedExecution(object);
      if (spec?.group === undefined || status?.phase !== 'Running' || !moves(spec.kind ?? 'Failover'))
        return [];
      const { steps = [] } = parseResource(object, drExecutionKind).status;
      return steps.filter((step) => step.kind === 'Scenario' && isOpen(step)).map(subjectOf);
    }),
  );

/** A decision takes longer with more scenarios, so it is reused for longer. */
const MAX_AGE_PER_SCENARIO = millis(5);

/** @param queue receives the scenarios whose standing has changed */
export function createScenarioOwners(
  watched: Pick<Watched, 'scenarios' | 'executions'>,
  queue: Pick<WorkQueue, 'add'>,
  clock: Clock,
) {
  let owners = decideOwners([]);
  let [decidedAt, count] = [clock.tick(), 0];
  const standingOf = (scenario: Key): Standing | undefined => {
    if (between(decidedAt, clock.tick()) >= count * MAX_AGE_PER_SCENARIO) {
      const [before, all] = [owners, parsedScenarios(watched.scenarios())];
      owners = decideOwners(all, queuedToMove(watched.executions()));
      [decidedAt, count] = [clock.tick(), all.length];
      for (const part of ['standings', 'shortfalls'] as const)
        for (const key of [...before[part].keys(), ...owners[part].keys()])
          if (before[part].get(key)?.message !== owners[part].get(key)?.message) queue.add(key);
    }
    return owners.standings.get(keyText(scenario));
  };
  return {
    standingOf,
    /** As of the last call of `standingOf`. */
    shortfallOf: (scenario: Key): Shortfall | undefined => owners.shortfalls.get(keyText(scenario)),
    successorAsOf: (scenario: Key): string | undefined => owners.successorTimes.get(keyText(scenario)),
    /** @returns undefined if no scenario has this label */
    holderOf: (label: string): FenceHolder | undefined => {
      const object = findByLabel(watched.scenarios(), label);
      if (object === undefined) return undefined;
      const { namespace = '', name } = object.metadata;
      const { state, owner } = standingOf(object.metadata) ?? {};
      return {
        namespace,
        name,
        resources: parsedScenarios([object]).map(specOf)[0]?.resources,
        successor: state === 'TakenOver' ? owner && keyText(owner) : undefined,
        hasGivenWay: isTakenOver(object),
      };
    },
  };
}
