/**
 * Finds mutating webhooks that modify replicated Pods but are not replicated themselves, such as the Vault, Istio,
 * Linkerd or Dapr injectors, which run in their own namespace. After a recovery, Pods would silently start without them.
 */

import { definedFields } from '../../../api/fields.ts';
import { type KubeObject, objectKey, refKey } from '../../../api/object.ts';
import { counted } from '../../base/first-few.ts';
import { reviewsPods, type Webhook, webhooksOf } from '../../graph/infer/admission.ts';
import { backendsOf } from '../../graph/infer/extension.ts';
import { kindOf } from '../../objects/kinds.ts';
import { matches } from '../../objects/labels.ts';
import { podTemplatesOf } from '../../objects/pod-template.ts';
import type { MissingDependency } from '../../records/scenario/feasibility-finding.ts';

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
  const byKey = new Map(objects.map((object) => [objectKey(object), object]));
  // CEL match conditions are not evaluated and are assumed to be met.
  const isModified = (object: KubeObject, webhook: Webhook): boolean => {
    const { namespace } = object.metadata;
    // A bare Pod is skipped, because it was captured after the webhook modified it.
    if (namespace === undefined || kindOf(object) === 'Pod') return false;
    const ofNamespace = {
      ...byKey.get(`Namespace/${namespace}`)?.metadata.labels,
      'kubernetes.io/metadata.name': namespace,
    };
    return podTemplatesOf(object).some(
      ({ labels }) => reviewsPods(webhook, labels) && matches(webhook.namespaces, ofNamespace),
    );
  };
  return webhooks.flatMap((configuration) => {
    const all = webhooksOf(configuration);
    const [first, ...others] = objects
      .filter((object) => all.some((one) => isModified(object, one)))
      .map(objectKey);
    if (first === undefined) return [];
    const missing = backendsOf(configuration).flatMap(({ to }) => (byKey.has(refKey(to)) ? [] : to));
    const keys = [...new Set(missing.map(refKey))].join(', ');
    const namespaces = [...new Set(missing.map(({ namespace }) => namespace))].join(', ');
    const who = others.length === 0 ? first : `${first} and ${counted(others.length, 'other workload')}`;
    const why = `but is not replicated${keys && ` because its backend ${keys} is not protected`}`;
    const install = `install it in ${recovery}`;
    return {
      object: objectKey(configuration),
      ...definedFields({ providedBy: missing[0]?.namespace }),
      message: `it may modify the Pods of ${who}, ${why}: in ${recovery} they will start without its changes`,
      remedy: namespaces === '' ? install : `add ${namespaces} to spec.resources.namespaces, or ${install}`,
    };
  });
}
