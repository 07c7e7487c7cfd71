/** Warns of PVCs that a policy has seen and no capture has: they are newer than the point, or not selected. Pure. */
import type { RegionCoverage } from '../../../api/v1alpha1/dr-policy.ts';
import { groupBy } from '../../base/group-by.ts';
import { describeAtRisk } from '../../data/volumes/data-at-risk.ts';
import { pvcNameFromKey } from '../../data/volumes/unprotected.ts';
import { currentNamespaces, type ScenarioObject } from '../../records/scenario/facts.ts';

export const capturedPvcs = (scenarios: readonly ScenarioObject[]): readonly string[] =>
  scenarios
    .flatMap(({ status }) => status.volumes ?? [])
    .flatMap(({ claim, hasData }) => (hasData === false ? [] : pvcNameFromKey(claim)));

export function uncopiedPvcFinder(
  entries: RegionCoverage['entries'],
  scenarios: readonly ScenarioObject[],
): (scenario: ScenarioObject) => readonly string[] {
  const captured = new Set(capturedPvcs(scenarios));
  const unseen = groupBy(
    entries.flatMap(({ name, state }) =>
      state === 'Unprotected' && name.includes('/') && !captured.has(name) ? name : [],
    ),
    (name) => name.slice(0, name.indexOf('/')),
  );
  return (scenario) => {
    const pvcs = currentNamespaces(scenario).flatMap((namespace) => unseen.get(namespace) ?? []);
    return pvcs.length === 0 ? [] : [describeAtRisk(pvcs)];
  };
}
