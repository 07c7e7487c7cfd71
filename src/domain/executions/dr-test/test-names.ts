/**
 * Decides how each object of a DR test finds the others. A workload keeps its original names if it can. The rest
 * resolve names through the cluster's DNS, so the Service addresses in them and in their settings are rewritten. Pure.
 */
import { arrayAt, at, type Fields, fieldsAt, isFields, numberAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey, withMetadata } from '../../../api/object.ts';
import { firstFew } from '../../base/first-few.ts';
import { owningCustomResource } from '../../data/operators/operator-managed.ts';
import { withField } from '../../data/standby/inert.ts';
import { mapFields, mapItems } from '../../data/transforms/rewrite.ts';
import { ruleMatchesOf } from '../../graph/references.ts';
import { type Path, pathText } from '../../objects/field-path.ts';
import { bindingsOfWorkload, buildInventory, type Inventory } from '../../objects/inventory.ts';
import { isCustomResource } from '../../objects/kinds.ts';
import { containersOf, mountsPvcs, podTemplatesOf } from '../../objects/pod-template.ts';
import {
  type ApiAccess,
  apiAccessOf,
  apiNamespaceVariables,
  isApiSetting,
  withTestSecrets,
} from './api-clients.ts';
import { WRITE_NAMES_PROGRAM } from './embedded-programs.ts';
import { canGuard, fromHelperConfig, toolContainer } from './isolation-guard.ts';
import { HELPER_ADDRESS, PINNED_HOSTS } from './program-contract.ts';
import type { Readdress } from './rewrite-service-addresses.ts';

export interface NamingInput {
  /** All objects of the test, in their test namespaces. */
  readonly objects: readonly KubeObject[];
  /** By test namespace: its name in the source, and after a failover. */
  readonly namespaces: ReadonlyMap<string, { readonly source: string; readonly recovery: string }>;
  readonly rewrite: Readdress;
  /** The image of the init container. Undefined if the test has no DNS proxy. */
  readonly image: string | undefined;
}

export interface TestNames {
  readonly apply: (object: KubeObject) => KubeObject;
  /** The changed fields of the workloads with PVCs that have any, by source key. */
  readonly changed: ReadonlyMap<string, readonly string[]>;
  /** The workloads that have a Role, by their key in the test. */
  readonly apiClients: ReadonlyMap<string, ApiAccess>;
}

type Naming =
  /** It uses the cluster's DNS, so it needs the addresses of the test. */
  | { readonly kind: 'Rewritten' }
  /** It resolves the original names through the proxy, but the downward API reports its test namespace. */
  | { readonly kind: 'OriginalHosts'; readonly image: string }
  /** The downward API also reports the original namespace. */
  | { readonly kind: 'OriginalHostsAndNamespace'; readonly image: string };

function namingOf(object: KubeObject, inventory: Inventory, image: string | undefined): Naming {
  if (image === undefined || !canKeepNames(object)) return { kind: 'Rewritten' };
  // An operator recreates its workloads, without our changes.
  if (owningCustomResource(object, { object: (key) => inventory.objects.get(key) }) !== undefined)
    return { kind: 'Rewritten' };
  const hasRole = bindingsOfWorkload(object, inventory).length > 0;
  // A client of the API server needs the namespace in which it has permissions, but its data may need the other.
  return { kind: hasRole && !mountsPvcs(object) ? 'OriginalHosts' : 'OriginalHostsAndNamespace', image };
}

export function testNames({ objects, namespaces, rewrite, image }: NamingInput): TestNames {
  const inventory = buildInventory(objects);
  const namesOf = ({ metadata: { namespace = '' } }: KubeObject) =>
    namespaces.get(namespace) ?? { source: namespace, recovery: namespace };
  const settingsOf = (object: KubeObject): readonly KubeObject[] =>
    [...new Set(ruleMatchesOf(object, inventory, true).map(({ key }) => key))]
      .filter((key) => /^(ConfigMap|Secret)\//.test(key))
      .flatMap((key) => inventory.objects.get(key) ?? []);
  const withSettings = (object: KubeObject) => [object, ...settingsOf(object)].map(objectKey);
  const keeps = (object: KubeObject): boolean => namingOf(object, inventory, image).kind !== 'Rewritten';
  const readers = objects.filter((object) => podTemplatesOf(object).length > 0 || isCustomResource(object));
  const kept = new Set(readers.filter(keeps).flatMap(withSettings));
  // Rewritten addresses work for every reader, and original ones only through the proxy.
  for (const key of readers.filter((object) => !keeps(object)).flatMap(withSettings)) kept.delete(key);
  const readdress: Readdress = (object) => (kept.has(objectKey(object)) ? object : rewrite(object));
  const apiClients = new Map(
    readers
      .map((object) => [objectKey(object), apiAccessOf(object, inventory)] as const)
      .filter(([, access]) => access !== 'none'),
  );
  const apiVariables = (object: KubeObject): readonly string[] =>
    apiClients.has(objectKey(object)) && keeps(object) && !insistsOnNames(object)
      ? apiNamespaceVariables(object, settingsOf(object), namesOf(object).recovery)
      : [];
  const changed = readers.filter(mountsPvcs).flatMap((workload) => {
    const { source, recovery } = namesOf(workload);
    const seesSourceNamespace = keeps(workload) && source === recovery;
    const fields = [
      ...changedNameFields(workload, { settings: settingsOf(workload), readdress, seesSourceNamespace }),
      ...apiVariables(workload).flatMap((name) => (isApiSetting(name) ? [] : `the variable ${name}`)),
    ];
    const key = objectKey(withMetadata(workload, { namespace: source }));
    return fields.length === 0 ? [] : [[key, fields] as const];
  });
  const roles = objects.filter(({ kind }) => kind === 'Role');
  return {
    changed: new Map(changed),
    apiClients,
    apply: (object) => {
      if (object.kind === 'ConfigMap')
        return withTestSecrets(readdress(object), roles, namesOf(object).source);
      const naming = namingOf(object, inventory, image);
      if (naming.kind === 'Rewritten') return readdress(object);
      const { recovery } = namesOf(object);
      const named = withOriginalHostNames(object, recovery, naming.image);
      return naming.kind === 'OriginalHosts'
        ? named
        : withOriginalNamespace(named, recovery, apiVariables(object));
    },
  };
}

// Finds the fields through which a workload with data sees other names in a DR test than in the source. Such a
// workload may ignore its data and still become ready, so readiness does not prove it.

/** The kubelet writes the actual namespace into this file. */
const NAMESPACE_FILE = /serviceaccount\/namespace/;
const OWN_NAME = /^metadata\.namespace$|\bhostname\s+(-[fd]|--fqdn|--long|--domain)\b/;

export interface NameUse {
  /** The ConfigMaps and Secrets that the workload reads. */
  readonly settings: readonly KubeObject[];
  /** Rewrites an object as the test does. */
  readonly readdress: Readdress;
  /** Whether its host names and the downward API have the source namespace. */
  readonly seesSourceNamespace: boolean;
}

/** Returns field paths, never values. */
function changedNameFields(
  workload: KubeObject,
  { settings, readdress, seesSourceNamespace }: NameUse,
): readonly string[] {
  const changedIn = (object: KubeObject): readonly string[] =>
    ['spec', 'data'].flatMap((part) => changedBelow(object[part], readdress(object)[part], [part]));
  const changedBelow = (before: unknown, after: unknown, path: Path): readonly string[] => {
    if (Array.isArray(before))
      return before.flatMap((item, index) => changedBelow(item, arrayAt(after)[index], [...path, index]));
    if (isFields(before))
      return Object.keys(before).flatMap((name) =>
        changedBelow(before[name], at(after, name), [...path, name]),
      );
    const isChanged =
      typeof before === 'string'
        ? before !== after || NAMESPACE_FILE.test(before) || (!seesSourceNamespace && OWN_NAME.test(before))
        : // The kernel's host name then contains the actual namespace.
          before === true && path.at(-1) === 'setHostnameAsFQDN';
    return isChanged ? [pathText(path)] : [];
  };
  const hasPeers =
    Boolean(textAt(workload, 'spec', 'serviceName')) && (numberAt(workload, 'spec', 'replicas') ?? 1) > 1;
  return [
    ...(hasPeers && !seesSourceNamespace ? ['the host names under spec.serviceName'] : []),
    ...changedIn(workload),
    ...settings.flatMap((object) =>
      changedIn(object).map((field) => `${field} of ${object.kind} ${object.metadata.name}`),
    ),
  ];
}

const MAX_LISTED = 8;

/** @param changed the fields by workload */
export const changedNameWarnings = (changed: ReadonlyMap<string, readonly string[]>): readonly string[] =>
  [...changed].map(
    ([key, fields]) =>
      `${key} ran under other names than in the source region, so only a data check shows that it uses its data. Changed: ${firstFew(fields, MAX_LISTED)}.`,
  );

// Makes the Pods of a DR test see the namespace that they would have after a failover, because databases store their
// own and their peers' host names.
//
// An init container copies the kubelet's /etc/hosts and /etc/resolv.conf with that namespace and the test's DNS proxy,
// and the other containers mount the copies. `hostAliases` and `dnsConfig` cannot do this: `hostname -f` takes the
// first line with the Pod's name, whose address is not known in advance.

const RENAMED_ANNOTATION = 'antipode.dev/test-renamed';
const NAMESPACE_ANNOTATION = 'antipode.dev/original-namespace';
/** The name of the init container and of its volume. */
const NAME = 'antipode-names';
const FILES = ['hosts', 'resolv.conf'];
const MOUNTS = FILES.map((file) => ({ name: NAME, mountPath: `/etc/${file}`, subPath: file }));

const insistsOnNames = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[RENAMED_ANNOTATION] === 'false';

/** A Pod that manages its own name resolution is left alone. */
const canKeepNames = (object: KubeObject): boolean =>
  canGuard(object) &&
  object.metadata.annotations?.[RENAMED_ANNOTATION] !== 'true' &&
  podTemplatesOf(object).every(
    (template) =>
      (textAt(template.spec, 'dnsPolicy') ?? 'ClusterFirst').startsWith('ClusterFirst') &&
      !containersOf(template)
        .flatMap(({ container }) => arrayAt(container, 'volumeMounts'))
        .some((mount) => /^\/etc(\/|\/hosts|\/resolv\.conf)?$/.test(textAt(mount, 'mountPath') ?? '')),
  );

/** @param from the directory with the kubelet's files. @param to the directory for the copies */
export const namesCommand = (
  from: string,
  to: string,
  actual: string,
  original: string,
): readonly string[] => ['node', '-e', WRITE_NAMES_PROGRAM, from, to, actual, original];

/** @param object a workload in its test namespace, for which {@link canKeepNames} is true */
function withOriginalHostNames(object: KubeObject, namespace: string, image: string): KubeObject {
  const [template] = podTemplatesOf(object);
  if (template === undefined) return object;
  const { spec } = template;
  const mounting = (list: string): readonly Fields[] =>
    arrayAt(spec, list)
      .filter(isFields)
      .map((one) => ({ ...one, volumeMounts: [...arrayAt(one, 'volumeMounts'), ...MOUNTS] }));
  const writer = {
    ...toolContainer(image, spec),
    name: NAME,
    command: namesCommand('/etc', `/${NAME}`, object.metadata.namespace ?? '', namespace),
    env: [HELPER_ADDRESS, PINNED_HOSTS].map(fromHelperConfig),
    volumeMounts: [{ name: NAME, mountPath: `/${NAME}` }],
  };
  return withFields(object, template.path.split('.'), {
    initContainers: [writer, ...mounting('initContainers')],
    containers: mounting('containers'),
    volumes: [...arrayAt(spec, 'volumes'), { name: NAME, emptyDir: {} }],
  });
}

/**
 * Makes the downward API report `namespace`. A file cannot have a literal value, so it gets that of an annotation.
 * @param except the variables that get the actual namespace
 */
function withOriginalNamespace(object: KubeObject, namespace: string, except: readonly string[]): KubeObject {
  const [template] = podTemplatesOf(object);
  if (template === undefined) return object;
  const isNamespace = (source: unknown) => textAt(source, 'fieldRef', 'fieldPath') === 'metadata.namespace';
  const replace = (value: unknown): unknown => {
    if (Array.isArray(value)) return mapItems(value, replace);
    if (!isFields(value)) return value;
    // A client of the API server reads its namespace beside its token.
    if (arrayAt(value, 'sources').some((source) => fieldsAt(source, 'serviceAccountToken'))) return value;
    if (except.includes(textAt(value, 'name') ?? '') && ('value' in value || 'valueFrom' in value))
      return { name: value['name'], value: object.metadata.namespace };
    if (isNamespace(value['valueFrom'])) return { name: value['name'], value: namespace };
    if (!isNamespace(value)) return mapFields(value, (_, inner) => replace(inner));
    const fieldPath = `metadata.annotations['${NAMESPACE_ANNOTATION}']`;
    return { ...value, fieldRef: { apiVersion: 'v1', fieldPath } };
  };
  const path = template.path.split('.');
  const spec = mapFields(template.spec, (_, value) => replace(value));
  const result = withFields(object, path, spec);
  if (spec['volumes'] === template.spec['volumes']) return result;
  const metadataPath = [...path.slice(0, -1), 'metadata'];
  const metadata = fieldsAt(object, ...metadataPath) ?? {};
  const annotations = { ...fieldsAt(metadata, 'annotations'), [NAMESPACE_ANNOTATION]: namespace };
  // A Job's template may have no metadata yet.
  return withFields(withField(result, metadataPath, metadata), metadataPath, { annotations });
}

const withFields = (object: KubeObject, path: readonly string[], fields: Fields): KubeObject =>
  Object.entries(fields).reduce((result, [name, value]) => withField(result, [...path, name], value), object);
