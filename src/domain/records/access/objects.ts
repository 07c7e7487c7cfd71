/**
 * Decides which objects a scenario may copy and restore. A namespaced object needs its namespace. A cluster-scoped one
 * must belong with those namespaces: their objects use it, and it does not serve only other teams. Pure.
 */

import { arrayAt } from '../../../api/fields.ts';
import { type KubeObject, type ObjectRef, objectKey, refKey, refOf } from '../../../api/object.ts';
import type { Denial } from '../../base/denial.ts';
import { backendsOf, WEBHOOK_KINDS } from '../../graph/infer/extension.ts';
import { OWNER_RULE } from '../../graph/infer/structure.ts';
import { isSystemPermission, KUBE_SYSTEM } from '../../graph/selection/cluster-supplied.ts';
import { inclusions } from '../../graph/selection/supporting-objects.ts';
import type { Reference } from '../../graph/types.ts';
import { userRuleName } from '../../graph/user-rules/apply.ts';
import { granteesOf } from '../../objects/inventory.ts';
import { definedKinds } from '../../objects/kind-names.ts';
import { type KindLookup, kindOf } from '../../objects/kinds.ts';
import { allows, denialOf, type Grant, type Passage, toUse, toUseShared } from './grant.ts';

/** The namespace that an object is in, or is. */
export const homeOf = ({ group, kind, namespace, name }: ObjectRef): string | undefined =>
  group === '' && kind === 'Namespace' ? name : namespace;

/** A team can point its own rules and owner references at any object, so they do not show that it uses one. */
const isArbitrary = (rule: string): boolean => rule === OWNER_RULE || rule.startsWith(userRuleName(''));

/** Returns why a capture may not follow a reference. @param selected the namespaces that it has already read */
export function referenceDenial(
  { to, rule }: Pick<Reference, 'to' | 'rule'>,
  source: Grant | undefined,
  selected: readonly string[],
  lookup: KindLookup,
): Denial | undefined {
  if (source === undefined) return undefined;
  const home = homeOf(to);
  // The API server ignores the namespace in a reference to a cluster-scoped kind.
  const isMisplaced = to.namespace !== undefined && lookup(to.group, to.kind)?.namespaced === false;
  if (home !== undefined && !isMisplaced)
    return selected.includes(home) ? undefined : denialOf(source, toUse(home, 'namespaces'));
  return isMisplaced || isArbitrary(rule)
    ? denialOf(source, toUseShared(refKey(to), 'namespaces'))
    : undefined;
}

/** Whether a cluster-scoped object is a binding of other teams only, or a webhook or API that others serve. */
export function servesOthers(object: KubeObject, isOwn: (namespace: string) => boolean): boolean {
  const kind = kindOf(object);
  if (kind === 'ClusterRoleBinding.rbac.authorization.k8s.io')
    return !granteesOf(object).some((grantee) => isOwn(grantee.slice(0, grantee.indexOf('/'))));
  const own = (): number => backendsOf(object).filter(({ to }) => isOwn(to.namespace ?? '')).length;
  if (kind === 'APIService.apiregistration.k8s.io') return own() === 0;
  return WEBHOOK_KINDS.includes(kind) && own() < arrayAt(object, 'webhooks').length;
}

/** Returns why an object that a capture has found may not be copied. */
export function captureDenial(object: KubeObject, source: Grant | undefined): Denial | undefined {
  const denial = isSystemPermission(refOf(object))
    ? denialOf(source, toUse(KUBE_SYSTEM, 'namespaces'))
    : undefined;
  // Access to kube-system would give a team the whole cluster.
  if (denial !== undefined) return { ...denial, remedy: CREATE_PERMISSION };
  return servesOthers(object, (name) => allows(source, toUse(name, 'namespaces')))
    ? denialOf(source, toUseShared(objectKey(object), 'namespaces'))
    : undefined;
}

export const CREATE_PERMISSION =
  'have an administrator create it and its role in the recovery region, then list it in spec.resources.exclude';

/**
 * Returns the objects of a recovery point that may not be restored, by key. It trusts nothing that the capture has
 * decided, because the point may be older than the rules.
 * @param renamed gives a namespace's name in the target
 */
export function deniedObjects(
  objects: readonly KubeObject[],
  { source, target }: Passage,
  renamed: (namespace: string) => string,
): ReadonlyMap<string, Denial> {
  const denialIn = (name: string): Denial | undefined =>
    denialOf(source, toUse(name, 'namespaces')) ?? denialOf(target, toUse(renamed(name), 'into'));
  const denied = new Map<string, Denial>();
  const doubtful = new Map<string, Denial>();
  for (const object of objects) {
    const [key, home] = [objectKey(object), homeOf(refOf(object))];
    const denial =
      home === undefined
        ? (denialOf(source, toUseShared(key, 'namespaces')) ?? denialOf(target, toUseShared(key, 'into')))
        : denialIn(home);
    if (denial === undefined) continue;
    const isCertain = home !== undefined || servesOthers(object, (name) => denialIn(name) === undefined);
    (isCertain ? denied : doubtful).set(key, denial);
  }
  if (doubtful.size === 0) return denied;
  const rest = objects.filter((object) => !denied.has(objectKey(object)));
  const own = new Set(rest.map(objectKey).filter((key) => !doubtful.has(key)));
  const used = inclusions(rest, own, {
    infer: true,
    lookup: definedKinds(rest),
    follows: (rule) => !isArbitrary(rule),
  });
  return new Map([...denied, ...[...doubtful].filter(([key]) => !used.has(key))]);
}
