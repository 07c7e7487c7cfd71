/** What the transforms of a scenario call its namespaces. Pure, and fit for browsers. */
import type { DRScenarioSpec } from '../api/v1alpha1/dr-scenario.ts';

/** Returns a function that finds the name of a namespace in the recovery region. */
export function renaming({ replication }: DRScenarioSpec): (name: string) => string {
  const to = new Map(
    replication.transforms.flatMap(({ namespaces = [] }) =>
      namespaces.map((one) => [one.from, one.to] as const),
    ),
  );
  return (name) => to.get(name) ?? name;
}
