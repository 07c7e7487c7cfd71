/**
 * Chooses the apiVersion in which to write an object. If the target's CRD lists the captured version but no longer
 * serves it, a served version is used, provided that the conversion strategy is `None` (the API server then converts
 * by changing only `apiVersion`). Any other substitution would be a guess, so it is refused with an explanation.
 */
import { arrayAt, textAt } from '../../api/fields.ts';
import { groupOf, type KubeObject } from '../../api/object.ts';
import { isCustom } from '../../domain/graph/kinds.ts';
import type { Cluster, ResourceType } from '../../kube/cluster.ts';

export type ServedType =
  | { readonly kind: 'served'; readonly type: ResourceType; readonly apiVersion: string }
  /** The kind is served only in a version that cannot replace the captured one. */
  | { readonly kind: 'otherwise'; readonly apiVersion: string }
  | { readonly kind: 'not-at-all' };

/** @throws KubeError */
export async function servedType(
  cluster: Cluster,
  object: KubeObject,
  signal: AbortSignal,
): Promise<ServedType> {
  const { apiVersion, kind } = object;
  const type = await cluster.typeFor(object, signal);
  if (type !== undefined) return { kind: 'served', type, apiVersion };
  const group = groupOf(apiVersion);
  const other = await cluster.typeFor({ group, kind }, signal);
  if (other === undefined) return { kind: 'not-at-all' };
  const otherVersion = group === '' ? other.version : `${group}/${other.version}`;
  return isCustom(group) && (await differsByNameOnly(cluster, object, other, signal))
    ? { kind: 'served', type: other, apiVersion: otherVersion }
    : { kind: 'otherwise', apiVersion: otherVersion };
}

async function differsByNameOnly(
  cluster: Cluster,
  { apiVersion }: KubeObject,
  { group, resource }: ResourceType,
  signal: AbortSignal,
): Promise<boolean> {
  const crdKind = { group: 'apiextensions.k8s.io', kind: 'CustomResourceDefinition' };
  const type = await cluster.typeFor(crdKind, signal);
  const crd = type && (await cluster.get(type, { name: `${resource}.${group}` }, signal));
  if (crd === undefined) return false;
  const version = apiVersion.slice(group.length + 1);
  const isKnown = arrayAt(crd, 'spec', 'versions').some((candidate) => textAt(candidate, 'name') === version);
  return isKnown && (textAt(crd, 'spec', 'conversion', 'strategy') ?? 'None') === 'None';
}
