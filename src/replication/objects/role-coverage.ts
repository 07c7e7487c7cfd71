/**
 * Checks whether a role or role binding grants at least as much as another, following the API server's wildcard rules.
 * See `Covers` in k8s.io/component-helpers/auth/rbac/validation.
 */
import { arrayAt, at, textAt, textsAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { canonicalJson } from './digest.ts';

/** The smallest permission that a rule grants: one verb on one resource or path. */
interface Grant {
  readonly verb: string;
  /** The group and the resource with its subresource. Both are absent for a non-resource path. */
  readonly group?: string;
  readonly resource?: string;
  /** Restricts the grant to one object. */
  readonly name?: string;
  readonly path?: string;
}

/** @returns a description of the first permission that `existing` lacks; undefined if it lacks none */
export function findMissingGrant(captured: KubeObject, existing: KubeObject): string | undefined {
  // Both are aggregated roles, which collect their rules from their own cluster.
  const [inSource, inTarget] = [captured, existing].map((role) => at(role, 'aggregationRule'));
  if (inSource !== undefined && canonicalJson(inSource) === canonicalJson(inTarget)) return undefined;
  const rules = arrayAt(existing, 'rules');
  const missing = arrayAt(captured, 'rules')
    .flatMap(grantsOf)
    .find((grant) => !rules.some((rule) => allows(rule, grant)));
  return missing && describe(missing);
}

function grantsOf(rule: unknown): readonly Grant[] {
  const verbs = textsAt(rule, 'verbs');
  const names = textsAt(rule, 'resourceNames');
  const targets: readonly Omit<Grant, 'verb'>[] = [
    ...textsAt(rule, 'nonResourceURLs').map((path) => ({ path })),
    ...textsAt(rule, 'apiGroups').flatMap((group) =>
      textsAt(rule, 'resources').flatMap((resource) =>
        names.length === 0 ? [{ group, resource }] : names.map((name) => ({ group, resource, name })),
      ),
    ),
  ];
  return verbs.flatMap((verb) => targets.map((target) => ({ verb, ...target })));
}

function allows(rule: unknown, { verb, group, resource, name, path }: Grant): boolean {
  if (!includesOrWildcard(textsAt(rule, 'verbs'), verb)) return false;
  if (path !== undefined) return textsAt(rule, 'nonResourceURLs').some((url) => coversPath(url, path));
  if (group === undefined || resource === undefined) return false;
  const names = textsAt(rule, 'resourceNames');
  const subresource = resource.includes('/') ? `*${resource.slice(resource.indexOf('/'))}` : resource;
  const resources = textsAt(rule, 'resources');
  return (
    includesOrWildcard(textsAt(rule, 'apiGroups'), group) &&
    (includesOrWildcard(resources, resource) || resources.includes(subresource)) &&
    (names.length === 0 || (name !== undefined && names.includes(name)))
  );
}

const coversPath = (url: string, path: string): boolean =>
  url === path || (url.endsWith('*') && path.startsWith(url.slice(0, -1)));

const includesOrWildcard = (list: readonly string[], item: string): boolean =>
  list.includes(item) || list.includes('*');

function describe({ verb, group, resource, name, path }: Grant): string {
  if (path !== undefined) return `${verb} ${path}`;
  const kind = group === '' ? resource : `${resource}.${group}`;
  return name === undefined ? `${verb} ${kind}` : `${verb} ${kind} ${name}`;
}

/** @returns why `existing` does not bind the same role to all of `captured`'s subjects; undefined if it does */
export function findMissingBinding(captured: KubeObject, existing: KubeObject): string | undefined {
  const [inSource, inTarget] = [captured, existing].map((item) => textAt(item, 'roleRef', 'name'));
  if (inSource !== inTarget) return `binds ${inTarget} instead of ${inSource}`;
  const bound = new Set(arrayAt(existing, 'subjects').map(subject));
  const missing = arrayAt(captured, 'subjects')
    .map(subject)
    .find((item) => !bound.has(item));
  return missing && `does not bind its role to ${missing}`;
}

function subject(item: unknown): string {
  const [kind, namespace, name] = ['kind', 'namespace', 'name'].map((field) => textAt(item, field));
  return namespace === undefined ? `${kind} ${name}` : `${kind} ${namespace}/${name}`;
}
