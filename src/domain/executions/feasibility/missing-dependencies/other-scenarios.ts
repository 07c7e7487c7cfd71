/** Judges a missing dependency across the region: a recovery point cannot know what other scenarios bring. Pure. */

import { parseRefKey } from '../../../../api/object.ts';
import { indexBy } from '../../../base/alike.ts';
import {
  currentNamespaces,
  directionOf,
  isProvided,
  type ScenarioObject,
  scenarioKeyOf,
  specOf,
} from '../../../records/scenario/facts.ts';
import { describeFinding, type MissingDependency } from '../../../records/scenario/feasibility-finding.ts';

/** Returns the keys of the other scenarios that protect the dependency's namespace between the same two regions. */
export type Providers = (dependency: Pick<MissingDependency, 'object' | 'providedBy'>) => readonly string[];

export function providerFinder(
  scenarios: readonly ScenarioObject[],
): (own: ScenarioObject | undefined) => Providers {
  const owners = indexBy(scenarios, (scenario) => {
    if (isProvided(scenario)) return [];
    const namespaces = new Set([...specOf(scenario).resources.namespaces, ...currentNamespaces(scenario)]);
    return [...namespaces].map((namespace) => placeOf(scenario, namespace));
  });
  return (own) => (dependency) => {
    const namespace = providingNamespace(dependency);
    if (own === undefined || namespace === undefined) return [];
    const keys = (owners.get(placeOf(own, namespace)) ?? []).map((one) => scenarioKeyOf(one));
    return keys.includes(scenarioKeyOf(own)) ? [] : keys;
  };
}

/** Ignores the direction, which is reversed for a scenario that has already moved. */
function placeOf(scenario: ScenarioObject, namespace: string): string {
  const { from, to } = directionOf(scenario);
  return [...[from, to].toSorted(), namespace].join('/');
}

/** The recovery points of version 0.3.0 have no `providedBy`. */
function providingNamespace({ object, providedBy }: Parameters<Providers>[0]): string | undefined {
  const ref = parseRefKey(object);
  return providedBy ?? (ref?.kind === 'Service' ? ref.namespace : undefined);
}

/**
 * Builds the warnings of a move. They name no other scenario, which may be another team's.
 * @param coming the scenarios that the same operation on a region has yet to finish; it reports their failures itself
 */
export function missingWarnings(
  missing: readonly MissingDependency[],
  providersOf: Providers,
  coming: ReadonlySet<string>,
): readonly string[] {
  return missing.flatMap((dependency) => {
    // A denial by the access rules is always reported as such.
    const providers = dependency.providedBy === undefined ? [] : providersOf(dependency);
    if (providers.length === 0) return `Missing: ${describeFinding(dependency)}.`;
    return providers.some((key) => coming.has(key))
      ? []
      : `Missing: ${dependency.object}: another scenario protects namespace ${dependency.providedBy}, but has not restored it here (move that scenario too, or check its report).`;
  });
}
