/** Reads the state of any object: its conditions and Events, and the phase of a Pod. Pure. */
import { arrayAt, numberAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';

export function conditionOf(object: KubeObject | undefined, type: string): StatusCondition | undefined {
  const found = arrayAt(object, 'status', 'conditions').find(
    (condition) => textAt(condition, 'type') === type,
  );
  return found === undefined ? undefined : readCondition(found);
}

export const readCondition = (found: unknown) => ({
  status: textAt(found, 'status'),
  reason: textAt(found, 'reason'),
  message: textAt(found, 'message'),
  observedGeneration: numberAt(found, 'observedGeneration'),
  lastTransitionTime: textAt(found, 'lastTransitionTime'),
});
export type StatusCondition = Readonly<ReturnType<typeof readCondition>>;

/**
 * Selects the Kubernetes Events about one object.
 * Returns them oldest first. It filters by uid, because an earlier object may have had the same name.
 */
export function eventsFor(
  { metadata: { uid } }: KubeObject,
  events: readonly KubeObject[],
): readonly KubeObject[] {
  return events
    .filter((event) => textAt(event, 'involvedObject', 'uid') === uid)
    .toSorted((a, b) => timeOf(a).localeCompare(timeOf(b)));
}

const timeOf = (event: KubeObject): string =>
  textAt(event, 'lastTimestamp') ?? textAt(event, 'eventTime') ?? event.metadata.creationTimestamp ?? '';

/** A terminated Pod runs nothing and uses no node capacity, and quotas do not count its requests. */
export const hasTerminated = (pod: KubeObject): boolean =>
  ['Succeeded', 'Failed'].includes(textAt(pod, 'status', 'phase') ?? '');

/** Whether a Pod has a node and has not terminated, so its containers may be running. */
export const isScheduled = (pod: KubeObject): boolean =>
  !hasTerminated(pod) && textAt(pod, 'spec', 'nodeName') !== undefined;
