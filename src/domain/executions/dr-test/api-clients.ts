/**
 * Recognises the workloads of a DR test that use the Kubernetes API, as Patroni does to elect a leader. Their copy has
 * permissions only in the test's namespaces, so it must know its actual namespace and reach the API server. Pure.
 */
import { arrayAt, at, isFields, textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey, refKey } from '../../../api/object.ts';
import { mapFields } from '../../data/transforms/rewrite.ts';
import { bindingsOfWorkload, type Inventory } from '../../objects/inventory.ts';
import { kindOf } from '../../objects/kinds.ts';
import { matches } from '../../objects/labels.ts';
import { containersOf, podTemplatesOf } from '../../objects/pod-template.ts';
import { type PodGroup } from './network-policies.ts';

/** `confined`: its Roles cannot start a Pod, change a NetworkPolicy or make an operator act. */
export type ApiAccess = 'none' | 'confined' | 'wide';

const RBAC = 'rbac.authorization.k8s.io';
const READS: readonly unknown[] = ['get', 'list', 'watch', 'use'];
/** What an election changes. Pods are labelled with their role. */
const ELECTION_RESOURCES: readonly unknown[] = [
  'configmaps',
  'endpoints',
  'endpoints/restricted',
  'events',
  'leases',
  'services',
  'pods',
];
const ELECTION_GROUPS: readonly unknown[] = ['', 'coordination.k8s.io', 'events.k8s.io'];

function isConfined(rule: unknown): boolean {
  const [verbs, resources] = [arrayAt(rule, 'verbs'), arrayAt(rule, 'resources')];
  return (
    verbs.every((verb) => READS.includes(verb)) ||
    (arrayAt(rule, 'apiGroups').every((group) => ELECTION_GROUPS.includes(group)) &&
      resources.every((resource) => ELECTION_RESOURCES.includes(resource)) &&
      !(resources.includes('pods') && (verbs.includes('create') || verbs.includes('*'))))
  );
}

/**
 * A test creates no ClusterRole, and the recovery region may lack one or have other rules in it. A RoleBinding grants
 * the same with a Role, so it gets one if the rules are confined.
 * @returns the Role and the changed binding, or nothing for any other object
 */
export function bindingWithOwnRole(
  binding: KubeObject,
  object: (key: string) => KubeObject | undefined,
): readonly KubeObject[] {
  if (kindOf(binding) !== `RoleBinding.${RBAC}` || textAt(binding, 'roleRef', 'kind') !== 'ClusterRole')
    return [];
  const shared = textAt(binding, 'roleRef', 'name');
  const rules = arrayAt(object(`ClusterRole.${RBAC}/${shared}`), 'rules');
  // A Role cannot have rules for URLs.
  const fitsRole = rules.every((rule) => isConfined(rule) && at(rule, 'nonResourceURLs') === undefined);
  if (rules.length === 0 || !fitsRole) return [];
  const { namespace = '' } = binding.metadata;
  const name = `antipode:${binding.metadata.name}`;
  return [
    { apiVersion: binding.apiVersion, kind: 'Role', metadata: { namespace, name }, rules },
    { ...binding, roleRef: { apiGroup: RBAC, kind: 'Role', name } },
  ];
}

/** @param inventory the objects of the test */
export function apiAccessOf(workload: KubeObject, inventory: Inventory): ApiAccess {
  const { objects } = inventory;
  const roles = bindingsOfWorkload(workload, inventory).flatMap((binding) => {
    const [kind = '', name = ''] = ['kind', 'name'].map((field) =>
      textAt(objects.get(refKey(binding)), 'roleRef', field),
    );
    // OpenShift binds these to ServiceAccounts that never send a request.
    if (kind === 'ClusterRole' && /^system:(image-puller$|openshift:scc:)/.test(name)) return [];
    return [objects.get(refKey({ ...binding, kind, name }))];
  });
  // A ClusterRole is that of the recovery region, so its rules are not known.
  if (roles.includes(undefined)) return 'wide';
  const rules = roles.flatMap((role) => arrayAt(role, 'rules'));
  if (rules.every((rule) => arrayAt(rule, 'verbs').every((verb) => verb === 'use'))) return 'none';
  return rules.every(isConfined) ? 'confined' : 'wide';
}

/** Whether the variable is a program's setting for API requests, such as `VAULT_K8S_NAMESPACE`, and names no data. */
export const isApiSetting = (name: string): boolean => /._(K8S|KUBERNETES)_NAMESPACE$/.test(name);

/**
 * Lists the variables with the namespace that are not seen in a host name, which a database would have stored.
 * @param settings the ConfigMaps and Secrets that the workload reads
 * @param original its namespace outside the test
 */
export function apiNamespaceVariables(
  workload: KubeObject,
  settings: readonly KubeObject[],
  original: string,
): readonly string[] {
  const text = JSON.stringify([workload['spec'], ...settings.map((object) => object['data'])]);
  const inHostNames = new Set([...text.matchAll(/\.(?:\\")?\$+[({]?(\w+)/g)].map(([, name]) => name));
  const names = podTemplatesOf(workload)
    .flatMap(containersOf)
    .flatMap(({ container }) => arrayAt(container, 'env'))
    .flatMap((variable) => {
      const name = textAt(variable, 'name') ?? '';
      const hasNamespace =
        textAt(variable, 'valueFrom', 'fieldRef', 'fieldPath') === 'metadata.namespace' ||
        (isApiSetting(name) && at(variable, 'value') === original);
      return hasNamespace && !inHostNames.has(name) ? name : [];
    });
  return [...new Set(names)];
}

/**
 * A file that names a Secret which a Role grants by name says where the API has it, as Strimzi's do. Its
 * `NAMESPACE/SECRET` and `namespace=NAMESPACE` get the test's namespace, and its host names stay.
 */
export function withTestSecrets(
  object: KubeObject,
  roles: readonly KubeObject[],
  source: string,
): KubeObject {
  const { namespace = '' } = object.metadata;
  const secrets = roles
    .flatMap((role) => (role.metadata.namespace === namespace ? arrayAt(role, 'rules') : []))
    .filter((rule) => arrayAt(rule, 'resources').includes('secrets'))
    .flatMap((rule) => arrayAt(rule, 'resourceNames').map(String))
    .filter((name) => /^[\w.-]+$/.test(name));
  if (secrets.length === 0 || !isFields(object['data'])) return object;
  const place = String.raw`(?<![\w./-])${source}(?=/(${secrets.join('|')})\b)|(?<=^namespace=)${source}$`;
  const rewrite = (text: string) =>
    secrets.some((name) => text.includes(name)) ? text.replaceAll(new RegExp(place, 'gm'), namespace) : text;
  return { ...object, data: mapFields(object['data'], (_, text) => rewrite(String(text))) };
}

export const API_CLIENT_HINT =
  'it has a RoleBinding: if its logs show failed API requests, add { service: default/kubernetes, port: 443 } to spec.verification.allowEgress, or annotate it with antipode.dev/test-renamed=true to give it the namespace of the test';

/** The Pods that may reach the API server without an entry in `allowEgress`. Their labels must select no wider client. */
export function confinedClients(
  workloads: readonly KubeObject[],
  access: ReadonlyMap<string, ApiAccess>,
): readonly PodGroup[] {
  const groupsWith = (wanted: ApiAccess): readonly PodGroup[] =>
    workloads
      .filter((workload) => access.get(objectKey(workload)) === wanted)
      .flatMap((one) =>
        podTemplatesOf(one).map(({ labels }) => ({ namespace: one.metadata.namespace ?? '', labels })),
      );
  const wide = groupsWith('wide');
  return groupsWith('confined').filter(
    ({ namespace, labels }) =>
      Object.keys(labels).length > 0 &&
      !wide.some((other) => other.namespace === namespace && matches({ matchLabels: labels }, other.labels)),
  );
}
