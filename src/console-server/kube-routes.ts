/**
 * The allowlist of requests that the console forwards to the API server: only those that its pages need.
 * Paths are compared exactly as sent. Nothing decodes or resolves them, so `..`, `%2f` and `//` match nothing.
 */

import { DRAFT_PREFIX } from '../api/v1alpha1/draft-name.ts';
import { REPORT_CONFIG_MAP_PREFIX } from '../api/v1alpha1/report-config-map.ts';
import { leaseNameOf } from '../domain/records/scenario/shards.ts';
import type { ApiRequest } from '../system/kube/client/api-request.ts';

export type KubeRoute =
  | { readonly kind: 'allowed'; readonly request: ApiRequest; readonly lasts: boolean }
  | { readonly kind: 'unknown' }
  /** The path is allowed, but the request is invalid for the reason in `message`. */
  | { readonly kind: 'wrong'; readonly status: 400 | 415; readonly message: string };

type Method = 'GET' | 'POST' | 'PATCH' | 'DELETE';
interface Allowed {
  readonly method: Method;
  readonly path: RegExp;
}

/** @param path with `*` for each name */
const allow = (method: Method, path: string): Allowed => ({
  method,
  path: new RegExp(`^${path.replaceAll('.', '\\.').replaceAll('*', '[a-z0-9](?:[-.a-z0-9]*[a-z0-9])?')}$`),
});

const ANTIPODE = '/apis/antipode.dev/v1alpha1';

const ALLOWED: readonly Allowed[] = [
  allow('GET', '/version'),
  allow('GET', `${ANTIPODE}/regionhealths`),
  allow('GET', `${ANTIPODE}/regionhealths/*`),
  ...['drpolicies', 'drscenarios', 'recoverypoints', 'drexecutions'].flatMap((resource) => [
    allow('GET', `${ANTIPODE}/${resource}`),
    allow('GET', `${ANTIPODE}/namespaces/*/${resource}`),
    allow('GET', `${ANTIPODE}/namespaces/*/${resource}/*`),
  ]),
  allow('GET', '/api/v1/namespaces/*/configmaps/antipode-graph-*'),
  allow('GET', `/api/v1/namespaces/*/configmaps/${REPORT_CONFIG_MAP_PREFIX}*`),
  ...[undefined, '*'].map((shard) =>
    allow('GET', `/apis/coordination.k8s.io/v1/namespaces/*/leases/${leaseNameOf(shard)}`),
  ),
  allow('POST', `${ANTIPODE}/namespaces/*/drscenarios`),
  allow('POST', `${ANTIPODE}/namespaces/*/drexecutions`),
  allow('PATCH', `${ANTIPODE}/namespaces/*/drscenarios/*`),
  allow('PATCH', `${ANTIPODE}/namespaces/*/drexecutions/*`),
  // Confirms a mass deletion.
  allow('PATCH', `${ANTIPODE}/namespaces/*/recoverypoints/*`),
  // The wizard creates drafts to preview a source region, and deletes them afterwards.
  allow('DELETE', `${ANTIPODE}/namespaces/*/drscenarios/${DRAFT_PREFIX}*`),
  allow('POST', '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews'),
  allow('POST', '/apis/authentication.k8s.io/v1/selfsubjectreviews'),
];

const PARAMETERS: ReadonlySet<string> = new Set([
  'watch',
  'resourceVersion',
  'allowWatchBookmarks',
  'limit',
  'continue',
  'fieldSelector',
  'labelSelector',
  'timeoutSeconds',
  'dryRun',
  'fieldManager',
  'fieldValidation',
]);

const CONTENT_TYPES: Readonly<Partial<Record<string, string>>> = {
  POST: 'application/json',
  PATCH: 'application/merge-patch+json',
  DELETE: 'application/json',
};

export interface KubeRequest {
  readonly method: string;
  /** The path below the API server's URL, exactly as sent. */
  readonly path: string;
  readonly query: string;
  readonly accept: string | undefined;
  readonly contentType: string | undefined;
}

export function kubeRouteOf({ method, path, query, accept, contentType }: KubeRequest): KubeRoute {
  const rule = ALLOWED.find((candidate) => candidate.method === method && candidate.path.test(path));
  if (rule === undefined) return { kind: 'unknown' };
  const parameters = new URLSearchParams(query);
  // Refuse unknown parameters: dropping a mistyped `dryRun` would turn a dry run into a real write.
  const unknownParameter = [...parameters.keys()].find((name) => !PARAMETERS.has(name));
  if (unknownParameter !== undefined)
    return {
      kind: 'wrong',
      status: 400,
      message: `the console does not forward the parameter ${unknownParameter}`,
    };
  // Only a DELETE may come without a body.
  const isBare = method === 'DELETE' && contentType === undefined;
  const expected = isBare ? undefined : CONTENT_TYPES[method];
  if (expected !== undefined && contentType?.split(';')[0]?.trim().toLowerCase() !== expected)
    return { kind: 'wrong', status: 415, message: `the content-type of a ${method} must be ${expected}` };
  const lasts = method === 'GET' && isWatch(parameters);
  const request = {
    verb: lasts ? 'watch' : method.toLowerCase(),
    method: rule.method,
    path: parameters.size === 0 ? path : `${path}?${parameters.toString()}`,
    kind: path,
    repeat: 'once',
    ...(accept === undefined ? {} : { accept }),
  } as const;
  return { kind: 'allowed', request, lasts };
}

/** Follows the API server: any value except `false` and `0` is true. */
function isWatch(parameters: URLSearchParams): boolean {
  const value = parameters.get('watch');
  return value !== null && !/^(false|0)$/i.test(value);
}
