/**
 * Searches the other namespaces when a command has not found its object. A command that only reads continues in the
 * one namespace that has it. A command that writes only names the namespace, because it may be another team's.
 */
import { firstFew } from '../../domain/base/first-few.ts';
import type { Cluster, ResourceType } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { unlessForbidden } from '../../system/kube/requests.ts';
import { EXECUTIONS, SCENARIOS } from '../../system/kube/resource-types.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { type Missing, type Outcome, type Problem, problem } from '../output/outcome.ts';
import type { ScenarioKey } from './read-scenario.ts';

const noObject = (type: ResourceType, { namespace, name }: ScenarioKey): Problem => ({
  ...problem(`there is no ${type.kind} ${namespace}/${name}`),
  missing: { types: [type], matches: ({ metadata }) => metadata.name === name },
});

export const noScenario = (key: ScenarioKey): Problem => noObject(SCENARIOS, key);
export const noExecution = (key: ScenarioKey): Problem => noObject(EXECUTIONS, key);

/** For commands that do not need to read the scenario: if it cannot be read, the operator checks it. */
export async function isScenarioAbsent(
  objective: Cluster,
  key: ScenarioKey,
  signal: AbortSignal,
): Promise<boolean> {
  return (await unlessForbidden(objective.get(SCENARIOS, key, signal), 'unknown')) === undefined;
}

interface Search {
  readonly objective: Cluster;
  readonly namespace: string;
  /** The command only reads, and the user has not passed -n. */
  readonly maySwitch: boolean;
  readonly stderr: (text: string) => void;
  readonly signal: AbortSignal;
}

/** Runs a command in `namespace`, and at most once more in another one. */
export async function findingNamespace(
  { objective, namespace, maySwitch, stderr, signal }: Search,
  run: (namespace: string) => Promise<Outcome>,
): Promise<Outcome> {
  const outcome = await run(namespace);
  if (outcome.kind === 'done' || outcome.missing === undefined) return outcome;
  const { missing, ...failure } = outcome;
  const found = await orError(namespacesWith(missing, objective, signal), KubeError);
  const [only, ...others] = found instanceof KubeError ? [] : found;
  if (maySwitch && only !== undefined && others.length === 0) {
    stderr(`note: using namespace ${only}\n`);
    return run(only);
  }
  return { ...failure, message: `${failure.message}. ${advice(found, missing)}` };
}

async function namespacesWith(
  { types, matches }: Missing,
  objective: Cluster,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const lists = await Promise.all(types.map((type) => objective.list(type, { keep: matches }, signal)));
  return [
    ...new Set(lists.flatMap(({ items }) => items.flatMap(({ metadata }) => metadata.namespace ?? []))),
  ].toSorted();
}

function advice(found: readonly string[] | KubeError, { types, acceptsAll }: Missing): string {
  if (found instanceof KubeError)
    return found.code === 'Forbidden'
      ? 'You may not search all namespaces: choose one with -n'
      : `The other namespaces could not be searched (${found.message}): choose one with -n`;
  if (found.length === 0)
    return `No other namespace has one: check the name with kubectl get ${types.map(({ resource }) => resource).join(',')} -A`;
  return found.length === 1
    ? `Namespace ${found[0]} has one: pass -n ${found[0]}`
    : `Several namespaces have one (${firstFew(found, 10)}): choose with -n${acceptsAll ? ', or pass -A' : ''}`;
}
