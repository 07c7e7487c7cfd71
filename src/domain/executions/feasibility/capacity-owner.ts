/**
 * Matches pods in the recovery cluster to the workloads of a recovery point, so that pods from an earlier recovery are
 * not counted twice.
 */
import {
  groupOf,
  type KubeObject,
  mainOwnerOf,
  objectKey,
  parseRefKey,
  refKey,
} from '../../../api/object.ts';
import { groupBy } from '../../base/group-by.ts';
import { matches } from '../../objects/labels.ts';
import type { Demand } from './capacity-demand.ts';

/** @returns a function that finds a pod's workload; if several match, the one with the most labels wins */
export function ownerAmong(demands: readonly Demand[]): (pod: KubeObject) => Demand | undefined {
  const byKey = new Map(demands.map((demand) => [demand.key, demand]));
  const byNamespace = groupBy(
    demands.filter(matchesByLabels).toSorted((a, b) => labelCount(b) - labelCount(a)),
    ({ namespace }) => namespace,
  );
  return (pod) =>
    byKey.get(objectKey(pod)) ??
    byKey.get(ownerKeyOf(pod)) ??
    byNamespace
      .get(pod.metadata.namespace)
      ?.find(({ labels }) => matches({ matchLabels: labels }, pod.metadata.labels ?? {}));
}

function ownerKeyOf(pod: KubeObject): string {
  const { apiVersion = '', kind = '', name = '' } = mainOwnerOf(pod) ?? {};
  return refKey({ group: groupOf(apiVersion), kind, name, namespace: pod.metadata.namespace ?? '' });
}

/** A bare Pod is matched by name only. */
const matchesByLabels = (demand: Demand): boolean =>
  labelCount(demand) > 0 && parseRefKey(demand.key)?.kind !== 'Pod';

const labelCount = ({ labels }: Demand): number => Object.keys(labels).length;
