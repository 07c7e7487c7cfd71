/**
 * The one definition of a scenario's objects: those in its namespaces, and the cluster-scoped ones that
 * `resources.include` selects. Other objects of a recovery point are dependencies, which it shares with others. Pure.
 */

import { arrayAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, type ObjectRef, parseRefKey } from '../../../api/object.ts';
import { aggregationSelectors } from '../../graph/infer/access.ts';
import { reachable } from '../../graph/ordering/topology.ts';
import { isInfrastructureKind } from '../../graph/selection/cluster-components.ts';
import { isSystemPermission } from '../../graph/selection/cluster-supplied.ts';
import { patternMatcher } from '../../graph/selection/exclusion.ts';
import { granteesOf } from '../../objects/inventory.ts';
import { isCustom, kindOf, kindOfRef } from '../../objects/kinds.ts';
import { matches } from '../../objects/labels.ts';
import type { PointObject } from '../../objects/point-format/point.ts';

export interface Scope {
  /** Under their names in the region that is examined. */
  readonly namespaces: readonly string[];
  /** As a manifest records it. */
  readonly include?: readonly string[] | undefined;
}

/** A manifest, or a preview of one. */
interface Listing extends Pick<Scope, 'include'> {
  readonly objects: readonly Pick<PointObject, 'key' | 'isSpared'>[];
}

/** The scenario's own Namespace objects only hold its objects, so they do not count. */
export function scopeMatcher({ namespaces, include }: Scope): (key: string) => boolean {
  const isIncluded = patternMatcher(include);
  return (key) => {
    const ref = parseRefKey(key);
    if (ref?.namespace !== undefined) return namespaces.includes(ref.namespace);
    return ref !== undefined && isIncluded(ref) && !namespaces.some((name) => key === `Namespace/${name}`);
  };
}

export const scenarioKeys = ({ objects, include }: Listing, namespaces: readonly string[]): string[] =>
  objects.map(({ key }) => key).filter(scopeMatcher({ namespaces, include }));

/** The scenario's objects that a move stops or replaces while their region is fenced. */
export const fencedKeys = ({ objects }: Listing, namespaces: readonly string[]): string[] =>
  scenarioKeys({ objects: objects.filter(({ isSpared }) => isSpared !== true) }, namespaces);

/**
 * The objects that stay in effect in a fenced region: the scenario's cluster-scoped and spared objects, and the
 * bindings that give its ServiceAccounts permissions outside its namespaces.
 */
export function unfencedKeys({ objects, include }: Listing, namespaces: readonly string[]): string[] {
  const isOwn = scopeMatcher({ namespaces, include });
  const fenced = new Set(fencedKeys({ objects }, namespaces));
  return objects
    .map(({ key }) => key)
    .filter((key) => !fenced.has(key) && (isOwn(key) || isWideBinding(key)));
}

function isWideBinding(key: string): boolean {
  const ref = parseRefKey(key);
  if (ref === undefined) return false;
  return kindOfRef(ref) === CLUSTER_ROLE_BINDING || (ref.kind === 'RoleBinding' && isSystemPermission(ref));
}

const CLUSTER_ROLE = 'ClusterRole.rbac.authorization.k8s.io';
const CLUSTER_ROLE_BINDING = 'ClusterRoleBinding.rbac.authorization.k8s.io';

export const grantsClusterAccess = (ref: ObjectRef): boolean =>
  [CLUSTER_ROLE, CLUSTER_ROLE_BINDING].includes(kindOfRef(ref));

/** Matches custom kinds that are shared by naming convention, such as ClusterIssuer and ClusterSecretStore. */
export const isSharedByConvention = ({ group, kind }: ObjectRef): boolean =>
  isCustom(group) && /^Cluster[A-Z]|Class$/.test(kind);

/**
 * Whether a cluster-scoped object of this kind can belong to one scenario. The whole cluster relies on the other kinds,
 * such as CRDs, Namespaces, classes and admission policies, so a move never takes them over or deletes them.
 */
export const isOwnableKind = (ref: ObjectRef): boolean =>
  grantsClusterAccess(ref) ||
  (isCustom(ref.group) && !isSharedByConvention(ref) && !isInfrastructureKind(kindOfRef(ref)));

/** The included cluster-scoped objects whose changes follow the application from region to region. */
export function ownableMatcher({ include }: Pick<Scope, 'include'>): (key: string) => boolean {
  const isIncluded = scopeMatcher({ namespaces: [], include });
  return (key) => {
    const ref = parseRefKey(key);
    return ref !== undefined && isOwnableKind(ref) && isIncluded(key);
  };
}

/**
 * Whether deleting an ownable object could affect applications that have not moved with the scenario.
 * @param access the region's ClusterRoles and all its bindings, which matter only for a ClusterRole
 */
export function mayServeOthers(
  object: KubeObject,
  namespaces: readonly string[],
  access: readonly KubeObject[],
): boolean {
  const bindings = isClusterRole(object) ? bindingsOf(object, access) : [];
  return (
    // Its controller may delete namespaces or cloud resources with it.
    (object.metadata.finalizers ?? []).length > 0 ||
    bindings.some(bindsAllAccounts) ||
    [object, ...bindings]
      .flatMap(granteesOf)
      .some((account) => !namespaces.includes(account.split('/')[0] ?? ''))
  );
}

const bindsAllAccounts = (binding: KubeObject): boolean =>
  arrayAt(binding, 'subjects').some((one) =>
    /^system:(serviceaccounts|authenticated)$/.test(textAt(one, 'name') ?? ''),
  );

export const isClusterRole = (object: KubeObject): boolean => kindOf(object) === CLUSTER_ROLE;

/** The bindings that grant a ClusterRole, directly or through the roles that aggregate it. */
function bindingsOf(role: KubeObject, access: readonly KubeObject[]): readonly KubeObject[] {
  const aggregating = ({ metadata: { labels = {} } }: KubeObject) =>
    access.filter((other) => aggregationSelectors(other).some((selector) => matches(selector, labels)));
  const reached = new Set([...reachable([role], aggregating)].map(({ metadata }) => metadata.name));
  return access.filter(
    (one) =>
      textAt(one, 'roleRef', 'kind') === role.kind && reached.has(textAt(one, 'roleRef', 'name') ?? ''),
  );
}
