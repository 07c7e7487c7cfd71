/**
 * The administrators' ClusterRoleBindings, which the scenario `dr/access` includes by wildcard, and the objects that
 * other owners have in the recovery cluster.
 */
import { arrayAt, type Fields, textAt } from '../../../src/api/fields.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { ApiObject, Manifest } from '../kubernetes/objects.ts';
import { ADMIN_NAMESPACE } from './installation.ts';
import { type Scenario, scenarios } from './resources.ts';
import type { World } from './world.ts';

export const ACCESS = 'access';
export const BINDING_PREFIX = 'staff-';
/** Every object of another owner has this text in its content. */
export const FOREIGN_MARK = 'of-north';

/** Objects that Antipode must leave alone, and what users have done to the bindings. */
export interface ObjectFacts {
  /** By UID. Their owner removes an entry before deleting the object. */
  readonly foreign: Map<string, ApiObject>;
  /** Users whose binding was deleted or edited, unless an unplanned recovery has since lost that change. */
  readonly revoked: Set<string>;
  /** Those of them that were revoked in the region that the last move has left. */
  readonly revokedBehindFence: Set<string>;
  /** Where the last move has left the bindings. Undefined if something else has changed that since. */
  home: ModelCluster | undefined;
  /** The point of that move, and the users of the region that it left. */
  departure: { readonly point: string; readonly users: readonly string[] } | undefined;
  grants: number;
}

const facts = new WeakMap<World, ObjectFacts>();

export function objectFacts(world: World): ObjectFacts {
  const [home] = world.regions;
  const known = facts.get(world) ?? {
    foreign: new Map(),
    revoked: new Set(),
    revokedBehindFence: new Set(),
    home,
    departure: undefined,
    grants: 0,
  };
  facts.set(world, known);
  return known;
}

export const accessScenario = (world: World): Scenario | undefined =>
  scenarios(world).find(({ metadata }) => metadata.namespace === ADMIN_NAMESPACE && metadata.name === ACCESS);

export const subjectsOf = (users: readonly string[]): Fields[] =>
  users.map((name) => ({ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name }));

export const binding = (name: string, users: readonly string[]): Manifest => ({
  kind: 'ClusterRoleBinding',
  metadata: { name: `${BINDING_PREFIX}${name}` },
  roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
  subjects: subjectsOf(users),
});

export const bindingsIn = ({ api }: ModelCluster): ApiObject[] =>
  api.all('ClusterRoleBinding').filter(({ metadata }) => metadata.name.startsWith(BINDING_PREFIX));

export const usersOf = (object: ApiObject): string[] =>
  arrayAt(object, 'subjects').flatMap((subject) => textAt(subject, 'name') ?? []);

export const usersIn = (region: ModelCluster): string[] => bindingsIn(region).flatMap(usersOf);

const DAY_MILLIS = 86_400_000;

/** The recovery cluster has had it for a day, which is longer than any clock is wrong. */
export function createForeign(world: World, object: Manifest): void {
  const { api } = world.regions[1];
  api.skewMillis -= DAY_MILLIS;
  const created = api.create(object);
  api.skewMillis += DAY_MILLIS;
  objectFacts(world).foreign.set(created.metadata.uid, created);
}

/** The owner agrees that the objects which a message names are not needed. */
export function removeForeign(world: World, message: string): void {
  const { foreign } = objectFacts(world);
  for (const [uid, object] of foreign) {
    const { namespace, name } = object.metadata;
    if (!new RegExp(`${object.kind}[.\\w]*/${namespace}/${name}\\b`).test(message)) continue;
    foreign.delete(uid);
    world.regions[1].api.remove(object);
  }
}
