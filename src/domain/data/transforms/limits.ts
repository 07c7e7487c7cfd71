/**
 * Limits the transforms of a scenario that lacks `patches`. Antipode writes with more permissions than the team has,
 * so a changed role, command or host path would give the team what the source cluster never did. Pure.
 */

import { groupOf, type KubeObject } from '../../../api/object.ts';
import type { Denial } from '../../base/denial.ts';
import type { Path } from '../../objects/field-path.ts';
import { allows, denialOf, mayWriteIn, type Passage, TO_PATCH, toUse } from '../../records/access/grant.ts';
import type { Mapping } from './names.ts';

export interface TransformLimits {
  /** Why a change is not made. */
  readonly denial: Denial;
  /** The only renames that apply to guarded objects: from one of the team's namespaces to another. */
  readonly ownNamespaces: Mapping;
}

/** @returns undefined if the transforms may change anything */
export function transformLimits(
  { source, target }: Passage,
  namespaces: Mapping,
): TransformLimits | undefined {
  const denial = denialOf(target, TO_PATCH);
  if (target === undefined || denial === undefined) return undefined;
  const own = [...namespaces].filter(
    ([from, to]) => allows(source, toUse(from, 'namespaces')) && mayWriteIn(target, to),
  );
  return { denial, ownNamespaces: new Map(own) };
}

export const isRbac = ({ apiVersion }: KubeObject): boolean =>
  groupOf(apiVersion) === 'rbac.authorization.k8s.io';

/** Whether an object is restored as it was captured, apart from the names of the team's namespaces. */
export const isGuarded = (object: KubeObject): boolean =>
  object.metadata.namespace === undefined || isRbac(object);

/** Whether `text` may change this field: an annotation, ConfigMap data or an environment value. */
export const isSetting = ({ apiVersion, kind }: KubeObject, path: Path): boolean =>
  (path.at(-3) === 'metadata' && path.at(-2) === 'annotations') ||
  (apiVersion === 'v1' && kind === 'ConfigMap' && path[0] === 'data') ||
  (path.at(-3) === 'env' && path.at(-1) === 'value');
