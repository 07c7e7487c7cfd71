/** Determines which probes are expected to fail because Antipode has fenced the application that answers them. Pure. */

import type { KubeObject } from '../../../api/object.ts';
import { storedScenario } from '../../../api/v1alpha1/stored.ts';
import { isProvided } from '../../records/scenario/facts.ts';

/** The scenarios that have an application in one region, as `namespace/name`. */
export interface Tenancy {
  readonly fenced: readonly string[];
  readonly active: readonly string[];
}

export function tenancyOf(region: string, scenarios: readonly KubeObject[]): Tenancy {
  const all = scenarios.map(storedScenario).map(({ metadata, status }) => ({
    name: `${metadata.namespace}/${metadata.name}`,
    isFenced: status?.gates?.some(
      (fence) => fence.region === region && fence.state !== undefined && fence.state !== 'Open',
    ),
    // An add-on that both regions have stays behind when the applications move.
    isActive: status?.activeRegion === region && !isProvided({ status }),
    // A planned move fences its source before the scenario's status shows it.
    isMoving: status?.phase === 'FailingOver' && status.lastExecution?.kind !== 'Failover',
  }));
  const isStopped = ({ isFenced, isActive, isMoving }: (typeof all)[number]): boolean =>
    isFenced === true || (isActive && isMoving);
  const fenced = all.filter(isStopped);
  const active = all.filter((scenario) => scenario.isActive && !isStopped(scenario));
  return { fenced: fenced.map(({ name }) => name), active: active.map(({ name }) => name) };
}

/** @param scenario the scenario that the probe names, if any */
export const isAnsweredByFenced = (scenario: string | undefined, { fenced, active }: Tenancy): boolean =>
  scenario === undefined ? fenced.length > 0 && active.length === 0 : fenced.includes(scenario);
