/**
 * This file finds webhooks of the source that change the Pods of what is copied and are not
 * copied themselves: injectors of Vault, Istio, Linkerd or Dapr, whose server is in a
 * namespace of its own. Their Pods start without what they add, and nothing tells.
 */
import { arrayAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { counted } from '../../counted.ts';
import { kindOf } from '../../graph/kinds.ts';
import { type Labels, matches, selectorAt } from '../../graph/labels.ts';
import { podTemplatesOf } from '../../graph/pod-template.ts';
import type { Lack } from './lack.ts';

/** A workload of the copy makes Pods like this. */
interface Made {
  readonly by: string;
  readonly labels: Labels;
  readonly namespace: string;
}

/**
 * @param objects what is copied
 * @param webhooks MutatingWebhookConfigurations that are not
 * @param recovery name of the region
 */
export function missingInjectors(
  objects: readonly KubeObject[],
  webhooks: readonly KubeObject[],
  recovery: string,
): readonly Lack[] {
  if (webhooks.length === 0) return [];
  const labels = namespaceLabels(objects);
  const pods = objects.flatMap(podsOf);
  return webhooks.flatMap((configuration) => {
    const reviewing = arrayAt(configuration, 'webhooks').filter((webhook) =>
      arrayAt(webhook, 'rules').some(reviewsPods),
    );
    const changed = pods.filter((pod) => reviewing.some((webhook) => isMeant(webhook, pod, labels)));
    const [first] = changed;
    if (first === undefined) return [];
    return lackOf(configuration, first.by, new Set(changed.map(({ by }) => by)).size - 1, objects, recovery);
  });
}

/** A Pod that is copied itself has been changed already. */
function podsOf(object: KubeObject): readonly Made[] {
  const { namespace } = object.metadata;
  if (namespace === undefined || kindOf(object) === 'Pod') return [];
  return podTemplatesOf(object).map(({ labels }) => ({ by: objectKey(object), labels, namespace }));
}

function namespaceLabels(objects: readonly KubeObject[]): ReadonlyMap<string, Labels> {
  const namespaces = objects.filter((object) => kindOf(object) === 'Namespace');
  return new Map(namespaces.map(({ metadata }) => [metadata.name, metadata.labels ?? {}]));
}

/** Tells whether a rule is about Pods that are created, by the semantics of admissionregistration.k8s.io/v1. */
function reviewsPods(rule: unknown): boolean {
  const has = (field: string, ...values: readonly string[]): boolean =>
    arrayAt(rule, field).some((value) => values.some((one) => one === value));
  return (
    has('operations', 'CREATE', '*') &&
    has('apiGroups', '', '*') &&
    has('apiVersions', 'v1', '*') &&
    has('resources', 'pods', '*', '*/*') &&
    textAt(rule, 'scope') !== 'Cluster'
  );
}

/** Its conditions in CEL, which may ask for anything, are taken to be met. */
function isMeant(webhook: unknown, pod: Made, labels: ReadonlyMap<string, Labels>): boolean {
  const ofNamespace = { ...labels.get(pod.namespace), 'kubernetes.io/metadata.name': pod.namespace };
  return (
    matches(selectorAt(webhook, 'namespaceSelector') ?? {}, ofNamespace) &&
    matches(selectorAt(webhook, 'objectSelector') ?? {}, pod.labels)
  );
}

function lackOf(
  configuration: KubeObject,
  workload: string,
  others: number,
  objects: readonly KubeObject[],
  recovery: string,
): Lack {
  const copied = new Set(objects.map((object) => objectKey(object)));
  const servers = arrayAt(configuration, 'webhooks').flatMap((webhook) => {
    const namespace = textAt(webhook, 'clientConfig', 'service', 'namespace');
    const name = textAt(webhook, 'clientConfig', 'service', 'name');
    return namespace === undefined || name === undefined
      ? []
      : { namespace, key: `Service/${namespace}/${name}` };
  });
  const missing = servers.filter(({ key }) => !copied.has(key));
  const keys = [...new Set(missing.map(({ key }) => key))].join(', ');
  const places = [...new Set(missing.map(({ namespace }) => namespace))].join(', ');
  const who = others === 0 ? workload : `${workload} and ${counted(others, 'other workload')}`;
  const why =
    keys === '' ? 'and is not copied' : `and is not copied, since ${keys} that answers for it is not`;
  const install = `install it in ${recovery}`;
  return {
    object: objectKey(configuration),
    message: `it may change the Pods of ${who}, ${why}: in ${recovery} they start without what it adds`,
    remedy: places === '' ? install : `add ${places} to spec.resources.namespaces, or ${install}`,
  };
}
