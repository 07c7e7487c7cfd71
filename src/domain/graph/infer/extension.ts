/**
 * Rules for API server extensions: admission webhooks, conversion webhooks and aggregated APIs. Each is registered
 * by an object that names a Service. If it is registered before its backend is ready, the API server rejects the
 * requests that the extension would have reviewed, converted or served.
 */

import { at, textAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject, objectKey, refKey } from '../../../api/object.ts';
import { valuesAt } from '../../objects/field-path.ts';
import type { Inventory } from '../../objects/inventory.ts';
import {
  CUSTOM,
  clusterWide,
  defineRule,
  type FoundReference,
  type Rule,
  serviceWithBackends,
} from './rule.ts';

const ADMISSION = 'admissionregistration.k8s.io';
const CRD_KIND = 'CustomResourceDefinition.apiextensions.k8s.io';

export const WEBHOOK_KINDS: readonly string[] = [
  `ValidatingWebhookConfiguration.${ADMISSION}`,
  `MutatingWebhookConfiguration.${ADMISSION}`,
];
const POLICY_BINDINGS = ['Validating', 'Mutating'].map(
  (type) => `${type}AdmissionPolicyBinding.${ADMISSION}`,
);

/** The rule whose edges lead from a webhook configuration to its backend. */
export const WEBHOOK_RULE = 'webhook-backend';

export const extensionRules: readonly Rule[] = [
  defineRule(WEBHOOK_RULE, WEBHOOK_KINDS, {
    protectedNamespacesOnly: true,
    description: 'A webhook is registered once the workloads behind its Service are ready.',
    findAmong: servingBackends,
  }),
  defineRule('api-service-backend', ['APIService.apiregistration.k8s.io'], {
    protectedNamespacesOnly: true,
    description: 'An aggregated API is registered once the workloads behind its Service are ready.',
    findAmong: servingBackends,
  }),
  // The CRD does not wait: its converter is usually the operator, which cannot start without the CRD.
  defineRule('conversion-service', [CRD_KIND], {
    only: 'search',
    protectedNamespacesOnly: true,
    description: 'A CRD with several versions names the Service that converts between them.',
    find: backendsOf,
  }),
  defineRule('conversion-webhook', [CUSTOM], {
    protectedNamespacesOnly: true,
    description: 'A custom resource can be applied once the conversion webhook of its kind is ready.',
    findAmong: conversion,
  }),
  defineRule('admission-policy', POLICY_BINDINGS, {
    description: 'A binding activates an admission policy.',
    find: ({ kind, spec }) =>
      clusterWide(ADMISSION, kind.replace(/Binding$/, ''), at(spec, 'policyName'), 'spec.policyName'),
  }),
];

const CLIENT_CONFIGS = new Map([
  ['APIService', ['spec']],
  ['CustomResourceDefinition', ['spec', 'conversion', 'webhook', 'clientConfig']],
]);

function servingBackends(object: KubeObject, inventory: Inventory): readonly FoundReference[] {
  return backendsOf(object).flatMap((reference) => serviceWithBackends(reference, inventory));
}

/**
 * Returns the Services that an extension calls, without the workloads behind them. The list is empty for an
 * extension that is reached by URL, and for any other object.
 */
export function backendsOf(object: KubeObject): readonly FoundReference[] {
  const configs = valuesAt(object, CLIENT_CONFIGS.get(object.kind) ?? ['webhooks', '[*]', 'clientConfig']);
  return configs.flatMap(({ value: config, path }) => {
    const namespace = textAt(config, 'service', 'namespace');
    const name = textAt(config, 'service', 'name');
    if (namespace === undefined || name === undefined) return [];
    return [{ to: { group: '', kind: 'Service', namespace, name }, field: `${path}.service.name` }];
  });
}

/**
 * The operator's own objects need no exemption: if it needed one of them to start, that object could never have
 * been created.
 */
function conversion(object: KubeObject, inventory: Inventory): readonly FoundReference[] {
  const definition = inventory.definitionOf(groupOf(object.apiVersion), object.kind);
  const crd = definition === undefined ? undefined : inventory.objects.get(refKey(definition));
  if (crd === undefined) return [];
  return servingBackends(crd, inventory).map((reference) => ({
    ...reference,
    field: `${reference.field} of ${objectKey(crd)}`,
    optional: true,
  }));
}
