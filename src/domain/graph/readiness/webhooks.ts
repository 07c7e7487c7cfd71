/** Readiness of webhook configurations, which is determined by the backends that they name. */
import { arrayAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { ReadinessRule } from '../types.ts';
import { progressing, ready } from './verdict.ts';

/**
 * While a required webhook has no ready backend, the API server rejects the requests that it reviews. A webhook
 * whose Service does not exist is not waited for, because no later step would create it.
 */
export const webhooks: ReadinessRule = (object, context) => {
  const unready = backendsOf(object).find(
    ({ namespace, name }) => context.hasReadyEndpoint(namespace, name) === false,
  );
  return unready === undefined
    ? ready
    : progressing(`Service/${unready.namespace}/${unready.name} has no ready endpoints yet`);
};

/** Returns the Services of the required webhooks in a configuration (those without `failurePolicy: Ignore`). */
export function backendsOf(
  configuration: KubeObject,
): readonly { readonly namespace: string; readonly name: string }[] {
  return arrayAt(configuration, 'webhooks').flatMap((webhook) => {
    const namespace = textAt(webhook, 'clientConfig', 'service', 'namespace');
    const name = textAt(webhook, 'clientConfig', 'service', 'name');
    const isOptional = textAt(webhook, 'failurePolicy') === 'Ignore';
    return namespace === undefined || name === undefined || isOptional ? [] : [{ namespace, name }];
  });
}
