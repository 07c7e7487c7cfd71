/** Compares what two scenarios select within a namespace. A selection that cannot be compared covers nothing. Pure. */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { isSystemNamespace } from '../../graph/selection/cluster-supplied.ts';
import { type Kind, kindMatcher } from '../../objects/kind-names.ts';
import { parseKindName, RBAC_KINDS } from '../../objects/kinds.ts';

type Resources = DRScenarioSpec['resources'];

const kindIn = (name: string): string => name.split('/')[0] ?? '';

/** Common kinds that own no Pods, so excluding them does not change what a fence must cover. */
const PODLESS_KINDS: readonly Kind[] = [
  'ConfigMap',
  'Secret',
  'Service',
  'ServiceAccount',
  'Endpoints',
  'ResourceQuota',
  'LimitRange',
]
  .concat('Ingress.networking.k8s.io', 'NetworkPolicy.networking.k8s.io', RBAC_KINDS)
  .map(parseKindName);

const ownsNoPods = (kind: string): boolean => PODLESS_KINDS.some(kindMatcher([kind]));

/** Whether the scenario selects every current and future Pod and PVC in its namespaces. */
export function selectsAll(resources: Resources): boolean {
  const { namespaces, labelSelector, includeKinds, excludeKinds = [], exclude = [] } = resources;
  if (namespaces.some(isSystemNamespace)) return false;
  const excludedKinds = [...excludeKinds, ...exclude.map(kindIn)];
  return labelSelector === undefined && includeKinds === undefined && excludedKinds.every(ownsNoPods);
}

/** Single settings, such as a Secret that differs by region, may be excluded without giving up the application. */
export function selectsAllOf(wider: Resources, other: Resources): boolean {
  const { labelSelector, includeKinds, excludeKinds = [], exclude = [] } = wider;
  return (
    (labelSelector === undefined || JSON.stringify(labelSelector) === JSON.stringify(other.labelSelector)) &&
    (includeKinds === undefined ||
      other.includeKinds?.every((kind) => includeKinds.includes(kind)) === true) &&
    (other.include ?? []).every((name) => wider.include?.includes(name)) &&
    excludeKinds.every((kind) => other.excludeKinds?.includes(kind)) &&
    exclude.every((name) => ownsNoPods(kindIn(name)) || other.exclude?.includes(name))
  );
}

export const contains = (wider: Resources, other: Resources): boolean =>
  other.namespaces.every((name) => wider.namespaces.includes(name)) && selectsAllOf(wider, other);

export const selectsOnlySettings = ({ includeKinds }: Resources): boolean =>
  includeKinds?.every(ownsNoPods) === true;

/** @param intended the exclusions of the policy that asks. Excluded PVCs do not count, because coverage lists each. */
export function selectsEveryWorkload(
  resources: Resources,
  intended: Pick<Resources, 'exclude' | 'excludeKinds'> = {},
): boolean {
  const isGap = (name: string): boolean =>
    !kindMatcher([kindIn(name)])({ group: '', kind: 'PersistentVolumeClaim' }) &&
    ![...(intended.exclude ?? []), ...(intended.excludeKinds ?? [])].includes(name);
  return selectsAll({
    ...resources,
    namespaces: [],
    exclude: resources.exclude?.filter(isGap),
    excludeKinds: resources.excludeKinds?.filter(isGap),
  });
}
