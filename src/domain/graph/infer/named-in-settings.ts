/**
 * Finds objects that a workload names in its environment or command line, where the option indicates the kind:
 * `TLS_CA_SECRET_NAME=ca`, `--configmap=ns/settings`, `--target=deployment/web`. Services that are used as hosts
 * are handled in service-names.ts.
 */
import { type KubeObject, type ObjectRef, objectKey, refKey } from '../../../api/object.ts';
import type { Inventory } from '../../objects/inventory.ts';
import { parseKindName } from '../../objects/kinds.ts';
import { type PodTemplate, podTemplatesOf } from '../../objects/pod-template.ts';
import { WEBHOOK_KINDS } from './extension.ts';
import { POD_KINDS } from './pods.ts';
import { defineRule, type FoundReference, type Rule, serviceWithBackends } from './rule.ts';
import { commandsOf, environmentOf, type Setting } from './settings.ts';

export const settingRules: readonly Rule[] = [
  settingRule('named-in-environment', environmentOf, 'An environment variable that is named after a kind'),
  settingRule('named-in-command', commandsOf, 'A command line option that is named after a kind'),
];

function settingRule(
  name: string,
  settingsOf: (object: KubeObject, template: PodTemplate) => readonly Setting[],
  subject: string,
): Rule {
  return defineRule(name, POD_KINDS, {
    certainty: 'likely',
    description: `${subject}, or whose value begins with one, names an object that the workload uses.`,
    findAmong: (object, inventory) =>
      podTemplatesOf(object).flatMap((template) =>
        settingsOf(object, template).flatMap((setting) => namedBy(setting, object, inventory)),
      ),
  });
}

/** Kind prefixes in kubectl's notation, such as `deployment/web`. */
const PREFIXES: ReadonlyMap<string, readonly string[]> = new Map([
  ['deployment', ['Deployment.apps']],
  ['statefulset', ['StatefulSet.apps']],
  ['daemonset', ['DaemonSet.apps']],
  ['configmap', ['ConfigMap']],
]);

/** Maps the last word of an option name (ignoring separators and a trailing `name`) to the kinds that it implies. */
const KINDS_BY_SUFFIX: typeof PREFIXES = new Map([
  ...PREFIXES,
  ['secret', ['Secret']],
  // `--default-ssl-certificate=ns/tls`
  ['certificate', ['Secret']],
]);

/** These words are too generic on their own, and imply a kind only when followed by `name`. */
const KINDS_BY_NAME_SUFFIX: typeof PREFIXES = new Map([
  ['service', ['Service']],
  ['ds', ['DaemonSet.apps']],
  ['webhook', WEBHOOK_KINDS],
]);

/** Matches a name with an optional namespace or kind prefix. */
const NAME = /^(?:([A-Za-z0-9][-A-Za-z0-9]*)\/)?([a-z0-9](?:[-a-z0-9.]{0,251}[a-z0-9])?)$/;

function namedBy(
  { name, value, field }: Setting,
  object: KubeObject,
  inventory: Inventory,
): readonly FoundReference[] {
  const { namespace } = object.metadata;
  const [, prefix, target] = NAME.exec(value) ?? [];
  if (target === undefined || namespace === undefined) return [];
  const byPrefix = PREFIXES.get(prefix?.toLowerCase() ?? '');
  const kinds = byPrefix ?? kindsOfOption(name);
  const targetNamespace = byPrefix === undefined ? (prefix ?? namespace) : namespace;
  return kinds.map(parseKindName).flatMap(({ group, kind }) => {
    const isClusterWide = group === 'admissionregistration.k8s.io';
    const to = { group, kind, name: target, ...(isClusterWide ? {} : { namespace: targetNamespace }) };
    // Only known objects count. The value may be something else, even a password, and must not be sent in a query.
    if (!inventory.objects.has(refKey(to)) || isOwnService(to, object, inventory)) return [];
    const reference = { to, field, optional: true };
    return kind === 'Service' ? serviceWithBackends(reference, inventory) : [reference];
  });
}

function kindsOfOption(name: string): readonly string[] {
  const words = name.toLowerCase().replaceAll(/[^a-z0-9]/g, '');
  const base = words.replace(/name$/, '');
  const table = [...KINDS_BY_SUFFIX, ...(base === words ? [] : KINDS_BY_NAME_SUFFIX)];
  return table.find(([word]) => base.endsWith(word))?.[1] ?? [];
}

/** Workloads are often configured with the name of their own Service, for example in `OTEL_SERVICE_NAME`. */
const isOwnService = (to: ObjectRef, object: KubeObject, inventory: Inventory): boolean =>
  to.kind === 'Service' && inventory.workloadsBehind(refKey(to)).includes(objectKey(object));
