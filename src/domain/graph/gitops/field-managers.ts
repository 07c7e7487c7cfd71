/** Reads an object's field managers, and tells people and their deployment tools from controllers. Pure. */
import { arrayAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { FIELD_MANAGER } from '../../../api/ownership.ts';
import { compareText } from '../../base/sorting.ts';

/** Returns the distinct field manager names, sorted. */
export function fieldManagersOf(object: KubeObject): readonly string[] {
  const names = arrayAt(object, 'metadata', 'managedFields')
    .filter((entry) => textAt(entry, 'subresource') !== 'status')
    .flatMap((entry) => textAt(entry, 'manager') ?? []);
  return [...new Set(names)].toSorted(compareText);
}

const EDITOR = /^kubectl-(annotate|edit|label|patch|rollout|set)$/;

/** Returns the field managers that may have created an object, without those that only edit. */
export const creatorsOf = (object: KubeObject): readonly string[] =>
  fieldManagersOf(object).filter((manager) => !EDITOR.test(manager));

/**
 * Prefixes of the field manager names that users write under: CLIs, deployment tools, consoles and client libraries.
 * A client that sets no name gets its user agent up to the first slash.
 */
const USER_MANAGER_PREFIXES: readonly string[] = [
  // CLIs.
  'kubectl',
  'oc',
  'k9s',
  'helm',
  'helmfile',
  'werf',
  'kapp',
  'kustomize',
  'kubecfg',
  'skaffold',
  'tilt',
  'tanka',
  'devspace',
  'kluctl',
  'cdk8s',
  'timoni',
  'velero',
  FIELD_MANAGER,
  // GitOps, CI and infrastructure-as-code tools.
  'argocd',
  'argo-cd',
  'flux',
  'fleet',
  'fleetagent',
  'terraform',
  'tofu',
  'opentofu',
  'hashicorp',
  'pulumi',
  'ansible',
  'spinnaker',
  'gitlab-agent',
  'jenkins',
  'before-first-apply',
  // Consoles.
  'lens',
  'openlens',
  'freelens',
  'headlamp',
  'octant',
  'dashboard',
  'kubernetes-dashboard',
  'node-fetch',
  'mozilla',
  // Scripts.
  'curl',
  'wget',
  'python-requests',
  'python-httpx',
  'openapi-generator',
  'swagger-codegen',
  'kubernetes-client',
  'kubernetes java client',
  'fabric8-kubernetes-client',
  'okhttp',
  'go-http-client',
  'axios',
  'postman',
  'unknown',
];

/** Matches a prefix that is not followed by a letter: `kubectl-create`, `Helm`, `kustomize-controller`. */
const USER_MANAGER = new RegExp(`^(${USER_MANAGER_PREFIXES.join('|')})([^a-z]|$)`, 'i');

export const isUserManager = (manager: string): boolean => USER_MANAGER.test(manager);
