/**
 * Splits a graph into the units that users select (workloads, custom resources and volumes) and the dependencies that
 * are included with them, and edits the exclusions. Pure.
 */

import { parseRefKey } from '../../../src/api/object.ts';
import type { GraphRecord } from '../../../src/domain/graph/render/record.ts';
import { exclusionMatcher } from '../../../src/domain/graph/selection/exclusion.ts';
import { partsOf } from '../../parts/names.ts';

export interface Service {
  /** The ID of the unit. */
  readonly id: string;
  readonly group: Group;
}
export type Group = 'Workloads' | 'Custom resources' | 'Volumes';
export const GROUPS: readonly Group[] = ['Workloads', 'Custom resources', 'Volumes'];

export interface Support {
  readonly id: string;
  /** The first object that needs it, and the referencing field. Absent if no known object needs it. */
  readonly by?: { readonly object: string; readonly field: string };
  /** The number of other units that need it. */
  readonly others: number;
}

const WORKLOADS = new Set(['Deployment', 'StatefulSet', 'DaemonSet', 'CronJob', 'Job', 'ReplicaSet', 'Pod']);
/** The built-in API groups. Their kinds are dependencies, except for workloads. */
const BUILT_IN = /^(apps|batch|autoscaling|policy|extensions|.*\.k8s\.io)$/;

function groupOf(id: string): Group | undefined {
  const [type = ''] = id.split('/');
  const [kind = '', ...group] = type.split('.');
  if (WORKLOADS.has(kind)) return 'Workloads';
  if (kind === 'PersistentVolumeClaim') return 'Volumes';
  const isBuiltIn = group.length === 0 || BUILT_IN.test(group.join('.'));
  return isBuiltIn || partsOf(id).namespace === '' ? undefined : 'Custom resources';
}

/** By namespace, each sorted by name. */
export function servicesIn({ units }: Pick<GraphRecord, 'units'>): ReadonlyMap<string, readonly Service[]> {
  const services = units.flatMap(({ id }): readonly Service[] => {
    const group = groupOf(id);
    return group === undefined ? [] : [{ id, group }];
  });
  const byName = services.toSorted((a, b) => partsOf(a.id).name.localeCompare(partsOf(b.id).name));
  return Map.groupBy(byName, ({ id }) => partsOf(id).namespace);
}

/** The dependencies of the services that are not excluded, each with the reason for including it. */
export function supportIn(
  { units, edges }: Pick<GraphRecord, 'units' | 'edges'>,
  isOut: (key: string) => boolean,
): readonly Support[] {
  const users = Map.groupBy(
    edges.filter(({ from }) => !isOut(from)),
    ({ to }) => to,
  );
  // A cluster-scoped object is replicated only if something needs it.
  const isCopied = (id: string): boolean => partsOf(id).namespace !== '' || isOut(id) || users.has(id);
  return units
    .filter(({ id }) => groupOf(id) === undefined && !id.startsWith('Namespace/') && isCopied(id))
    .map(({ id }) => {
      const [first, ...others] = users.get(id) ?? [];
      const [why] = first?.because ?? [];
      return first === undefined
        ? { id, others: 0 }
        : { id, by: { object: why?.from ?? first.from, field: why?.field ?? '' }, others: others.length };
    });
}

/** The included units that depend on the excluded unit `id`. */
export function missing(
  { edges }: Pick<GraphRecord, 'edges'>,
  id: string,
  isOut: (key: string) => boolean,
): readonly string[] {
  return edges.flatMap(({ from, to }) => (to === id && !isOut(from) ? [from] : []));
}

// Reads and edits the `resources.exclude` list of a scenario.

/** @param exclude entries such as `Secret/shop/old` or `secrets/shop/old` */
export function leftOut(exclude: readonly string[]): (key: string) => boolean {
  const isExcluded = exclusionMatcher({ exclude: [...exclude] });
  return (key) => {
    const ref = parseRefKey(key);
    return ref !== undefined && isExcluded(ref);
  };
}

/** Adds the objects to the list, or removes them in whatever notation they were written. */
export function withObjects(
  exclude: readonly string[],
  objects: readonly string[],
  isOut: boolean,
): readonly string[] {
  const others = exclude.filter((text) => !objects.some(leftOut([text])));
  return isOut ? [...others, ...objects] : others;
}
