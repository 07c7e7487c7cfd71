/**
 * Finds the Services that a workload calls by name in its environment, command lines, ConfigMaps and Secrets. The
 * edges are only likely, because a text may name a Service that is never called.
 */

import { arrayAt, at, fieldsAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, type ObjectRef, objectKey, refKey } from '../../../api/object.ts';
import { uniqueBy } from '../../base/alike.ts';
import { memoize } from '../../base/memoize.ts';
import { buildInventory, type Inventory, perInventory } from '../../objects/inventory.ts';
import { labelsAt } from '../../objects/labels.ts';
import { containersOf, type PodTemplate, podTemplatesOf } from '../../objects/pod-template.ts';
import {
  type Host,
  hostOf,
  hostsIn,
  hostsInCommand,
  isHostSetting,
  isNonConnecting,
  MAX_SCANNED_LENGTH,
  resolveServiceName,
} from './host-names.ts';
import { POD_KINDS } from './pods.ts';
import { defineRule, type FoundReference, type Rule, serviceWithBackends } from './rule.ts';
import { activeText, addressSettingsOf, commandsOf, environmentOf } from './settings.ts';

/** A host and the field in which it was found. */
interface HostMention {
  readonly host: Host;
  readonly field: string;
}

type Reader = (object: KubeObject, template: PodTemplate, inventory: Inventory) => readonly HostMention[];

function callRule(name: string, subject: string, read: Reader): Rule {
  return defineRule(name, POD_KINDS, {
    certainty: 'likely',
    description: `${subject} names a Service, so the workload calls it and the workloads behind it.`,
    findAmong: (object, inventory) => namesIn(object, inventory, read),
  });
}

function namesIn(object: KubeObject, inventory: Inventory, read: Reader): readonly FoundReference[] {
  const { namespace } = object.metadata;
  if (namespace === undefined) return [];
  return podTemplatesOf(object).flatMap((template) =>
    read(object, template, inventory).flatMap(({ host, field }) => {
      const to = resolveServiceName(host.name, namespace, inventory);
      if (to === undefined || isApiServer(to) || !listensOn(to, host, inventory)) return [];
      const service = { to, field, matched: host.matched, optional: true };
      return serviceWithBackends(service, inventory, calledThrough(refKey(to), inventory));
    }),
  );
}

/** A database's primary gets a label at run time, so its Service selects one that the StatefulSet's template lacks. */
function calledThrough(service: string, inventory: Inventory): readonly string[] {
  const [behind, object] = [inventory.workloadsBehind(service), inventory.objects.get(service)];
  const labels = Object.entries(labelsAt(object, 'spec', 'selector'));
  if (behind.length > 0 || labels.length < 2) return behind;
  return labels
    .map(([key], index) => ({
      matchLabels: Object.fromEntries(labels.toSpliced(index, 1)),
      matchExpressions: [{ key, operator: 'DoesNotExist' }],
    }))
    .flatMap((selector) => inventory.workloadsMatching(object?.metadata.namespace ?? '', selector))
    .filter((key) => key.startsWith('StatefulSet.apps/'));
}

export interface OutsideCall {
  readonly namespace: string;
  readonly service: string;
  /** Never quotes a value. */
  readonly evidence: string;
  /** Otherwise the name may be a domain or part of a password, and counts only if that namespace is known to exist. */
  readonly isCertain: boolean;
  /** Only a controller calls it, so the application's Pods may well start without it. */
  readonly isOptional?: boolean;
}

/** Finds the Services in other namespaces that these objects may call, once for Pods and once for controllers. */
export function outsideCalls(objects: readonly KubeObject[], own: readonly string[]): readonly OutsideCall[] {
  const inventory = buildInventory(objects);
  const readers = [environment, commands, configuration('ConfigMap'), configuration('Secret')];
  const calls = objects.flatMap((object) => {
    const alias = hostOf((textAt(object, 'spec', 'externalName') ?? '').replace(/\.$/, ''));
    const mentions =
      alias === undefined
        ? podTemplatesOf(object).flatMap((template) =>
            readers.flatMap((read) => read(object, template, inventory)),
          )
        : [{ host: alias, field: 'spec.externalName' }];
    return [...mentions, ...controllerMentions(object)].flatMap(({ host, field }, index) => {
      const from = object.metadata.namespace ?? '';
      // `db-0.db` is a Pod of a local Service, even if there is a namespace `db`.
      const local = resolveServiceName(host.name, from, inventory);
      const to =
        local !== undefined && inventory.objects.has(refKey(local))
          ? local
          : resolveServiceName(host.name, from, { hasNamespace: () => true });
      if (to?.namespace === undefined || to.namespace === '' || own.includes(to.namespace) || isApiServer(to))
        return [];
      return {
        namespace: to.namespace,
        service: to.name,
        evidence: `${objectKey(object)}: ${field}`,
        isCertain: /\.svc(\.cluster\.local)?$/.test(host.name),
        ...(index >= mentions.length && { isOptional: true }),
      };
    });
  });
  const certainLast = calls.toSorted((a, b) => Number(a.isCertain) - Number(b.isCertain));
  return uniqueBy(certainLast, (call) => `${call.namespace}/${call.service}/${call.isOptional}`);
}

const controllerMentions = (object: KubeObject): readonly HostMention[] =>
  addressSettingsOf(object).flatMap(({ name, value, field }) =>
    hostsOfSetting(name, value).map((host) => ({ host, field })),
  );

const isApiServer = ({ namespace, name }: ObjectRef): boolean =>
  namespace === 'default' && name === 'kubernetes';

/** A Service matches only if it exposes the named port. A headless Service matches any port. */
function listensOn(to: ObjectRef, { port }: Host, inventory: Inventory): boolean {
  const service = inventory.objects.get(refKey(to));
  const ports = arrayAt(service, 'spec', 'ports');
  if (port === undefined || ports.length === 0 || at(service, 'spec', 'clusterIP') === 'None') return true;
  return ports.some((known) => [at(known, 'port'), at(known, 'targetPort')].includes(port));
}

/** Returns the hosts in a setting. A bare word counts only if the setting's name indicates a host. */
function hostsOfSetting(name: string, value: string): readonly Host[] {
  if (isNonConnecting(name)) return [];
  const bare = isHostSetting(name) ? value.split(',').flatMap((entry) => hostOf(entry.trim()) ?? []) : [];
  const known = new Set(bare.map(({ matched }) => matched));
  return [...bare, ...hostsIn(value).filter(({ matched }) => !known.has(matched))];
}

const environment: Reader = (object, template) =>
  environmentOf(object, template).flatMap(({ name, value, field }) =>
    hostsOfSetting(name, activeText(name, value)).map((host) => ({ host, field })),
  );

const commands: Reader = (object, template) =>
  commandsOf(object, template).flatMap(({ name, value, field }) => {
    const hosts = name === '' ? hostsInCommand(activeText(name, value)) : hostsOfSetting(name, value);
    return hosts.map((host) => ({ host, field }));
  });

const decode = (kind: string, value: string): string =>
  kind === 'Secret' ? Buffer.from(value.slice(0, 2 * MAX_SCANNED_LENGTH), 'base64').toString() : value;

/** Caches the hosts in each entry, so that it is scanned once however many workloads use it. */
const entryHosts = perInventory(() =>
  memoize(({ kind, data }: KubeObject) =>
    Object.entries(fieldsAt(data) ?? {}).map(([item, value]) => ({
      item,
      hosts: typeof value === 'string' ? hostsOfEntry(item, decode(kind, value)) : [],
    })),
  ),
);

/** Scans a script like a command line, and any other entry as a setting and as a configuration file. */
function hostsOfEntry(name: string, value: string): readonly Host[] {
  const text = activeText(name, value);
  if (name.endsWith('.sh') || value.startsWith('#!')) return hostsInCommand(text);
  return uniqueBy([...hostsOfSetting(name, text), ...hostsOfFile(text)], ({ matched }) => matched);
}

/** Matches a setting in YAML, JSON, TOML or a properties file: `host: db`, `db.host = db`, `{ "address": "db" }`. */
const IN_FILE =
  /(?<![\w.-])([\w.-]{1,64})["']?[ \t]{0,8}[:=][ \t]{0,8}["']?([a-z][-a-z0-9.]{0,252})["']?(?=[ \t]{0,8}(?:[,;}\]#\r\n]|$))/gi;

const hostsOfFile = (text: string): readonly Host[] =>
  [...text.slice(0, MAX_SCANNED_LENGTH).matchAll(IN_FILE)].flatMap(([, name = '', value = '']) =>
    isHostSetting(name) ? (hostOf(value) ?? []) : [],
  );

function configuration(kind: 'ConfigMap' | 'Secret'): Reader {
  // `source` is the volume type. With `Ref` and `KeyRef`, it is also the name of the environment sources.
  const [source, nameInVolume] = kind === 'Secret' ? ['secret', 'secretName'] : ['configMap', 'name'];
  return (object, template, inventory) => {
    const { namespace } = object.metadata;
    const entry = (name: string | undefined, only?: string): readonly HostMention[] => {
      const key = `${kind}/${namespace}/${name}`;
      const settings = name === undefined ? undefined : inventory.objects.get(key);
      return (settings === undefined ? [] : entryHosts(inventory)(settings))
        .filter(({ item }) => only === undefined || item === only)
        .flatMap(({ item, hosts }) => hosts.map((host) => ({ host, field: `data["${item}"] of ${key}` })));
    };
    // The variable name may indicate a host even if the key does not.
    const renamed = (config: string, key: string, variable: unknown): readonly HostMention[] => {
      const value = textAt(inventory.objects.get(config), 'data', key) ?? '';
      const hosts = hostsOfSetting(textAt(variable, 'name') ?? '', activeText(key, decode(kind, value)));
      return hosts.map((host) => ({ host, field: `data["${key}"] of ${config}` }));
    };
    const inEnvironment = containersOf(template).flatMap(({ container }) => [
      ...arrayAt(container, 'envFrom').flatMap((from) => entry(textAt(from, `${source}Ref`, 'name'))),
      ...arrayAt(container, 'env').flatMap((variable) => {
        const ref = at(variable, 'valueFrom', `${source}KeyRef`);
        const [name, key] = [textAt(ref, 'name') ?? '', textAt(ref, 'key') ?? ''];
        return [...entry(name, key), ...renamed(`${kind}/${namespace}/${name}`, key, variable)];
      }),
    ]);
    const mounted = arrayAt(template.spec, 'volumes').flatMap((volume) => [
      ...entry(textAt(volume, source, nameInVolume)),
      ...arrayAt(volume, 'projected', 'sources').flatMap((part) => entry(textAt(part, source, 'name'))),
    ]);
    // Several containers often read the same entry: that is one piece of evidence.
    return uniqueBy([...inEnvironment, ...mounted], ({ field, host }) => `${field} ${host.matched}`);
  };
}

export const serviceNameRules: readonly Rule[] = [
  callRule('service-name-in-environment', 'An environment variable', environment),
  callRule('service-name-in-command', 'A command line', commands),
  callRule('service-name-in-config-map', 'A ConfigMap that a workload reads', configuration('ConfigMap')),
  defineRule('service-name-in-secret', POD_KINDS, {
    certainty: 'likely',
    description:
      'A Secret that a workload reads names a replicated Service, so the workload calls it and the workloads behind it.',
    // Part of a password can look like a host. The text is therefore never quoted, and a name that matches no known
    // Service is dropped, because it would be looked up and reported.
    findAmong: (object, inventory) =>
      namesIn(object, inventory, configuration('Secret'))
        .filter(({ to }) => inventory.objects.has(refKey(to)))
        .map(({ to, field }) => ({ to, field, optional: true })),
  }),
];
