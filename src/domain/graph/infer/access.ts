/** RBAC rules: a binding depends on its role and its subjects, and a ServiceAccount on its Secrets. */

import { arrayAt, at, textAt, textsAt } from '../../../api/fields.ts';
import { type KubeObject, mainOwnerOf, refKey } from '../../../api/object.ts';
import {
  granteesOf,
  type Inventory,
  perInventory,
  serviceAccountOfSubject,
} from '../../objects/inventory.ts';
import { BINDING_KINDS, isCustom, kindOf } from '../../objects/kinds.ts';
import { LabelIndex, type LabelSelector, selectorAt } from '../../objects/labels.ts';
import { reachable } from '../ordering/topology.ts';
import { ACCOUNT_ANNOTATION, isAccountToken, tokenServiceAccountOf } from '../selection/account-token.ts';
import type { ObjectEdge } from '../types.ts';
import {
  clusterWide,
  defineRule,
  type FoundReference,
  inSameNamespace,
  namedAt,
  type Rule,
  referenceByKey,
} from './rule.ts';

const RBAC = 'rbac.authorization.k8s.io';
const [CRD_GROUP, CRD] = ['apiextensions.k8s.io', 'CustomResourceDefinition'];

export const accessRules: readonly Rule[] = [
  defineRule('binding-role', BINDING_KINDS, {
    description: 'A binding grants a Role or ClusterRole.',
    find: roleOf,
  }),
  defineRule('binding-subject', BINDING_KINDS, {
    // A binding may name ServiceAccounts that do not exist or that belong to other applications.
    protectedNamespacesOnly: true,
    description: 'A binding grants permissions to a ServiceAccount, named directly or by its user name.',
    find: subjects,
  }),
  defineRule('aggregated-role', [`ClusterRole.${RBAC}`], {
    description:
      'An aggregated ClusterRole has the permissions of the ClusterRoles that it selects by label.',
    findAmong: aggregated,
  }),
  defineRule('role-definition', [`ClusterRole.${RBAC}`, `Role.${RBAC}`], {
    // `crdEdges` has the order, because only a role that is bound to a ServiceAccount has to wait.
    only: 'search',
    description: 'A role that allows watching a custom kind needs its CRD, even if no such resource exists.',
    findAmong: watchedCrds,
  }),
  defineRule('account-secret', ['ServiceAccount'], {
    description: 'A ServiceAccount may mount a Secret.',
    findAmong: (account, inventory) => accountSecrets(account, 'secrets', inventory),
  }),
  defineRule('token-account', ['Secret'], {
    description: 'The cluster deletes a token Secret whose ServiceAccount does not exist.',
    find: tokenAccount,
  }),
  defineRule('account-image-pull-secret', ['ServiceAccount'], {
    description: 'Pods of a ServiceAccount pull their images with the credentials in a Secret.',
    findAmong: (account, inventory) => accountSecrets(account, 'imagePullSecrets', inventory),
  }),
];

/** Marks roles that are aggregated into user-facing roles. Users do not keep watches open. */
const USER_FACING_ROLE_LABEL = /\/aggregate-to-.*(admin|edit|view|read|browse)/;

/** Lists what a role may watch. The group and the resource can each be `*`. */
const watchedBy = (role: KubeObject) =>
  arrayAt(role, 'rules').flatMap((rule, index) =>
    textsAt(rule, 'verbs').some((verb) => verb === 'watch' || verb === '*')
      ? textsAt(rule, 'apiGroups').flatMap((group) =>
          textsAt(rule, 'resources').map((resource) => ({ group, resource, index })),
        )
      : [],
  );

/**
 * These references are optional, because many operators work without the CRDs of other operators. A role for all
 * groups does not show which CRDs its program uses, and must not pull in every CRD of the cluster.
 */
function watchedCrds(role: KubeObject, { lookup }: Inventory): readonly FoundReference[] {
  if (Object.keys(role.metadata.labels ?? {}).some((label) => USER_FACING_ROLE_LABEL.test(label))) return [];
  return watchedBy(role)
    .filter(({ group, resource }) => group !== '*' && isCustom(group) && !resource.includes('/'))
    .flatMap(({ group, resource, index }) =>
      (resource === '*' ? (lookup.resourcesOf?.(group) ?? []) : [resource]).flatMap((name) =>
        clusterWide(CRD_GROUP, CRD, `${name}.${group}`, `rules[${index}].resources`, true),
      ),
    );
}

/** Edges of this rule are the first to be dropped when they lie on a cycle. See ordering/cycles.ts. */
export const CRDS_FIRST_RULE = 'crds-first';

/**
 * Orders a binding, and so the Pods of its ServiceAccounts, after the CRDs that it allows them to watch. Some operators
 * check only at their start which kinds exist. A CRD with an owner is exempt: it waits until that owner is ready, which
 * may need this very operator.
 */
export function crdEdges(inventory: Inventory): readonly ObjectEdge[] {
  const { objects } = inventory;
  const crds = [...objects].filter(([, one]) => one.kind === CRD && mainOwnerOf(one) === undefined);
  if (crds.length === 0) return [];
  return [...objects].flatMap(([from, binding]) => {
    if (granteesOf(binding).length === 0) return [];
    const among = (found: readonly FoundReference[]) =>
      found.flatMap(({ to }) => objects.get(refKey(to)) ?? []);
    const roles = reachable(among(roleOf(binding)), (role) => among(aggregated(role, inventory)));
    // Every cluster has this role, so no recovery point does.
    const isAdmin = textAt(binding, 'roleRef', 'name') === 'cluster-admin';
    const watched = new Set(
      isAdmin ? ['*.*'] : [...roles].flatMap(watchedBy).map(({ group, resource }) => `${resource}.${group}`),
    );
    const isWatched = (name: string): boolean =>
      [name, name.replace(/^[^.]+/, '*'), name.replace(/\..+/, '.*'), '*.*'].some((one) => watched.has(one));
    const edge = { from, rule: CRDS_FIRST_RULE, field: 'roleRef', certainty: 'certain' } as const;
    return crds.flatMap(([to, { metadata }]) => (isWatched(metadata.name) ? { ...edge, to } : []));
  });
}

function roleOf(binding: KubeObject): readonly FoundReference[] {
  const name = at(binding, 'roleRef', 'name');
  return textAt(binding, 'roleRef', 'kind') === 'Role'
    ? inSameNamespace(binding, { group: RBAC, kind: 'Role', name }, 'roleRef.name')
    : clusterWide(RBAC, 'ClusterRole', name, 'roleRef.name');
}

/** These references are optional: a binding to a missing ServiceAccount is valid and takes effect once it exists. */
function subjects(binding: KubeObject): readonly FoundReference[] {
  return arrayAt(binding, 'subjects').flatMap((subject, index) => {
    const account = serviceAccountOfSubject(subject, binding.metadata.namespace);
    if (account === undefined) return [];
    const to = { group: '', kind: 'ServiceAccount', ...account };
    return [{ to, field: `subjects[${index}].name`, optional: true }];
  });
}

/** The reference to `default` is optional, because every namespace gets that ServiceAccount automatically. */
function tokenAccount(secret: KubeObject): readonly FoundReference[] {
  const name = tokenServiceAccountOf(secret);
  const field = `metadata.annotations["${ACCOUNT_ANNOTATION}"]`;
  return inSameNamespace(secret, { kind: 'ServiceAccount', name }, field, name === 'default');
}

/**
 * A ServiceAccount works without any Secret. It is applied after the listed Secrets that exist, with two
 * exceptions. It does not wait for a token Secret, which itself needs a ServiceAccount (usually this one). Nor
 * does it wait for the producer of a missing Secret: External Secrets may log in as this ServiceAccount to fetch
 * it.
 */
function accountSecrets(
  account: KubeObject,
  list: 'secrets' | 'imagePullSecrets',
  inventory: Inventory,
): readonly FoundReference[] {
  const listedBy = namedAt(`${list}[*].name`, 'Secret');
  return listedBy(account).map((reference) => {
    const secret = inventory.objects.get(refKey(reference.to));
    return secret === undefined || isAccountToken(secret) ? { ...reference, only: 'search' } : reference;
  });
}

const rolesByLabel = perInventory((inventory) => {
  const index = new LabelIndex();
  for (const [key, object] of inventory.objects) {
    if (kindOf(object) === `ClusterRole.${RBAC}`) index.add(key, object.metadata.labels ?? {});
  }
  return index;
});

function aggregated(role: KubeObject, inventory: Inventory): readonly FoundReference[] {
  return aggregationSelectors(role).flatMap((selector, index) =>
    rolesByLabel(inventory)
      .find(selector)
      .flatMap((key) => referenceByKey(key, { field: `aggregationRule.clusterRoleSelectors[${index}]` })),
  );
}

/** Returns the selectors of an aggregated ClusterRole. The list is empty for a role that defines its own rules. */
export function aggregationSelectors(role: KubeObject): readonly LabelSelector[] {
  return arrayAt(role, 'aggregationRule', 'clusterRoleSelectors').flatMap(
    (selector) => selectorAt(selector) ?? [],
  );
}
