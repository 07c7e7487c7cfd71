/**
 * Decides whether a single failover waits for another scenario. An inferred dependency is only likely, so it delays a
 * failover only while its own is making progress. Every wait is for an earlier scenario, so none is circular. Pure.
 */

import { isActive } from '../../executions/ownership/owners.ts';
import { activeRegionOf, isProvided } from '../../records/scenario/facts.ts';
import {
  type Dependency,
  isRequired,
  lacksRoom,
  MAX_PLATFORM_WAIT,
  type Ordered,
} from '../../records/scenario/order.ts';

interface WaitFacts {
  readonly order: ReadonlyMap<string, Ordered>;
  readonly isRecovering: (key: string) => boolean;
  readonly isAutomatic: boolean;
  /** The age of the execution. */
  readonly waitedMillis?: number;
  readonly createdAt?: number;
}

/** @returns the key of the scenario, and why it comes first */
export function awaitedScenario(
  { key, scenario, after, cycle, dependencies }: Ordered,
  { order, isRecovering, isAutomatic, waitedMillis = 0, createdAt }: WaitFacts,
): Pick<Dependency, 'key' | 'evidence'> | undefined {
  // Another execution has overtaken this one, which would pause captures and hold up dependents while it waited.
  if (createdAt !== undefined && Date.parse(scenario.status.placement?.startedAt ?? '') > createdAt)
    return undefined;
  const isStillHere = (other: string): boolean => {
    const found = order.get(other)?.scenario;
    return (
      found !== undefined &&
      isActive(found) &&
      !isProvided(found) &&
      found.status.ownership === undefined &&
      activeRegionOf(found) === activeRegionOf(scenario)
    );
  };
  const needed = after
    .map(
      (other): Dependency =>
        dependencies.find((one) => one.key === other) ?? {
          key: other,
          evidence: 'a scenario in the same cycle needs it',
          isDeclared: false,
        },
    )
    .filter((one) => isRequired(one) || waitedMillis < MAX_PLATFORM_WAIT)
    .find((one) => isRecovering(one.key) || (isAutomatic && one.isDeclared && isStillHere(one.key)));
  if (needed !== undefined || !isAutomatic || !lacksRoom(scenario)) return needed;
  const all = [...order.values()];
  const position = all.findIndex((one) => one.key === key);
  const earlier = all
    .slice(0, position)
    .find(
      (one) =>
        !cycle.includes(one.key) && !lacksRoom(one.scenario) && isStillHere(one.key) && isRecovering(one.key),
    );
  return earlier && { key: earlier.key, evidence: 'the recovery region has no capacity for both' };
}
