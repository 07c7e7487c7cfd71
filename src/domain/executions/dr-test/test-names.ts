/**
 * Decides how each object of a DR test finds the others. A workload keeps its original names if it can. The rest
 * resolve names through the cluster's DNS, so the Service addresses in them and in their settings are rewritten. Pure.
 */

import { arrayAt, at, isFields, numberAt, textAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject, objectKey } from '../../../api/object.ts';
import { firstFew } from '../../base/first-few.ts';
import { owningCustomResource } from '../../data/operators/operator-managed.ts';
import { ruleMatchesOf } from '../../graph/references.ts';
import { type Path, pathText } from '../../objects/field-path.ts';
import { buildInventory, type Inventory } from '../../objects/inventory.ts';
import { isCustom } from '../../objects/kinds.ts';
import { mountsPvcs, podTemplatesOf, serviceAccountOf } from '../../objects/pod-template.ts';
import {
  type ApiAccess,
  apiAccessOf,
  apiNamespaceVariables,
  isApiSetting,
  withTestSecrets,
} from './api-clients.ts';
import {
  canKeepNames,
  insistsOnNames,
  withOriginalHostNames,
  withOriginalNamespace,
} from './original-names.ts';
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
  const hasRole = podTemplatesOf(object).some(
    (template) =>
      inventory.bindingsOf(object.metadata.namespace ?? '', serviceAccountOf(template)).length > 0,
  );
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
  const readers = objects.filter(
    (object) => podTemplatesOf(object).length > 0 || isCustom(groupOf(object.apiVersion)),
  );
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
    const key = objectKey({ ...workload, metadata: { ...workload.metadata, namespace: source } });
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
