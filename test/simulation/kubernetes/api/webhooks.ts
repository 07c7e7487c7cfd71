/** Validating webhooks. One with a ready endpoint admits everything, so only its availability is modelled. */
import { NotModelled } from '../../kernel/scheduler.ts';
import { at, isList } from '../json.ts';
import { Refusal } from '../objects.ts';
import type { ResourceType } from './resource-types.ts';
import type { Storage } from './storage.ts';

interface Webhook {
  readonly name: string;
  readonly failurePolicy?: string;
  readonly clientConfig: { readonly service: { readonly namespace: string; readonly name: string } };
  readonly rules: readonly Record<'apiGroups' | 'resources' | 'operations', readonly string[]>[];
}

const covers = (list: readonly string[], value: string): boolean =>
  list.includes(value) || list.includes('*');

/** @throws Refusal */
export function callWebhooks(storage: Storage, type: ResourceType, operation: 'CREATE' | 'UPDATE'): void {
  for (const webhook of storage
    .all('ValidatingWebhookConfiguration')
    .flatMap((one) => one['webhooks'] as Webhook[])) {
    const { name, failurePolicy, rules, clientConfig } = webhook;
    if (['namespaceSelector', 'objectSelector', 'matchConditions'].some((field) => field in webhook))
      throw new NotModelled(`the selectors of the webhook ${name}`);
    const isCalled = rules.some(
      ({ apiGroups, resources, operations }) =>
        covers(apiGroups, type.group) && covers(resources, type.resource) && covers(operations, operation),
    );
    if (isCalled && failurePolicy !== 'Ignore' && !hasEndpoint(storage, clientConfig.service))
      throw new Refusal(
        500,
        'InternalError',
        `Internal error occurred: failed calling webhook "${name}": failed to call webhook: no endpoints available for service "${clientConfig.service.name}"`,
      );
  }
}

const hasEndpoint = (storage: Storage, { namespace, name }: Webhook['clientConfig']['service']): boolean =>
  storage
    .all('EndpointSlice', namespace)
    .some(
      ({ metadata, endpoints }) =>
        metadata.labels?.['kubernetes.io/service-name'] === name &&
        isList(endpoints) &&
        endpoints.some((endpoint) => at(endpoint, 'conditions', 'ready') === true),
    );
