/**
 * Finds mutating webhooks that modify replicated Pods but are not replicated themselves, such as the Vault, Istio,
 * Linkerd or Dapr injectors, which run in their own namespace. After a recovery, Pods would silently start without them.
 */

import { type KubeObject, objectKey, refKey } from '../../../api/object.ts';
import { counted } from '../../base/first-few.ts';
import { reviewsPods, type Webhook, webhooksOf } from '../../graph/infer/admission.ts';
import { backendsOf } from '../../graph/infer/extension.ts';
import { kindOf } from '../../objects/kinds.ts';
import { type Labels, matches } from '../../objects/labels.ts';
import { podTemplatesOf } from '../../objects/pod-template.ts';
import type { MissingDependency } from './missing-dependency.ts';

/** The Pods that a replicated workload creates. */
interface PodSource {
  readonly by: string;
  readonly labels: Labels;
  readonly namespace: string;
}

/**
 * @param objects the replicated objects
 * @param webhooks the MutatingWebhookConfigurations that are not replicated
 * @param recovery name of the region
 */
export function missingInjectors(
  objects: readonly KubeObject[],
  webhooks: readonly KubeObject[],
  recovery: string,
): readonly MissingDependency[] {
  if (webhooks.length === 0) return [];
  const labels = namespaceLabels(objects);
  const pods = objects.flatMap(podsOf);
  return webhooks.flatMap((configuration) => {
    const all = webhooksOf(configuration);
    const changed = pods.filter((pod) => all.some((webhook) => selectsPod(webhook, pod, labels)));
    const [first] = changed;
    if (first === undefined) return [];
    return missingInjector(
      configuration,
      first.by,
      new Set(changed.map(({ by }) => by)).size - 1,
      objects,
      recovery,
    );
  });
}

/** A bare Pod is skipped, because it was captured after the webhook modified it. */
function podsOf(object: KubeObject): readonly PodSource[] {
  const { namespace } = object.metadata;
  if (namespace === undefined || kindOf(object) === 'Pod') return [];
  return podTemplatesOf(object).map(({ labels }) => ({ by: objectKey(object), labels, namespace }));
}

function namespaceLabels(objects: readonly KubeObject[]): ReadonlyMap<string, Labels> {
  const namespaces = objects.filter((object) => kindOf(object) === 'Namespace');
  return new Map(namespaces.map(({ metadata }) => [metadata.name, metadata.labels ?? {}]));
}

/** CEL match conditions are not evaluated and are assumed to be met. */
function selectsPod(webhook: Webhook, pod: PodSource, labels: ReadonlyMap<string, Labels>): boolean {
  const labelsOfNamespace = { ...labels.get(pod.namespace), 'kubernetes.io/metadata.name': pod.namespace };
  return reviewsPods(webhook, pod.labels) && matches(webhook.namespaces, labelsOfNamespace);
}

function missingInjector(
  configuration: KubeObject,
  workload: string,
  others: number,
  objects: readonly KubeObject[],
  recovery: string,
): MissingDependency {
  const copied = new Set(objects.map((object) => objectKey(object)));
  const missing = backendsOf(configuration).flatMap(({ to }) => (copied.has(refKey(to)) ? [] : to));
  const keys = [...new Set(missing.map(refKey))].join(', ');
  const namespaces = [...new Set(missing.map(({ namespace }) => namespace))].join(', ');
  const who = others === 0 ? workload : `${workload} and ${counted(others, 'other workload')}`;
  const why =
    keys === ''
      ? 'but is not replicated'
      : `but is not replicated because its backend ${keys} is not protected`;
  const install = `install it in ${recovery}`;
  return {
    object: objectKey(configuration),
    ...(missing[0]?.namespace !== undefined && { providedBy: missing[0].namespace }),
    message: `it may modify the Pods of ${who}, ${why}: in ${recovery} they will start without its changes`,
    remedy: namespaces === '' ? install : `add ${namespaces} to spec.resources.namespaces, or ${install}`,
  };
}
