import { describe, expect, it } from 'vitest';
import {
  condition,
  context,
  formatVerdict,
  plain,
  type ReadinessRow,
} from '../../../test/support/graph/readiness.ts';
import { anObject } from '../../../test/support/objects.ts';
import { readinessOf } from './readiness.ts';

const ADMISSION = 'admissionregistration.k8s.io/v1';
/** @param services the Services of the webhooks; a trailing question mark sets `failurePolicy: Ignore` */
const webhooks = (...services: readonly string[]) =>
  anObject('MutatingWebhookConfiguration', 'x', {
    apiVersion: ADMISSION,
    webhooks: services.map((service) => ({
      clientConfig: { service: { namespace: 'shop', name: service.replace('?', '') } },
      ...(service.endsWith('?') ? { failurePolicy: 'Ignore' } : {}),
    })),
  });
const elsewhere = {
  apiVersion: ADMISSION,
  webhooks: [{ clientConfig: { url: 'https://policy.example.com' } }],
};

const rows: readonly ReadinessRow[] = [
  [
    'CRD, served',
    plain('CustomResourceDefinition', {}, { conditions: [condition('Established', 'True')] }),
    'ready',
  ],
  ['CRD, new', plain('CustomResourceDefinition', {}, {}), 'progressing: not established yet'],
  [
    'CRD, name taken',
    plain(
      'CustomResourceDefinition',
      {},
      { conditions: [condition('NamesAccepted', 'False', { message: 'taken by y' })] },
    ),
    'failed: taken by y',
  ],
  [
    'APIService, available',
    plain('APIService', {}, { conditions: [condition('Available', 'True')] }),
    'ready',
  ],
  [
    'APIService, no endpoints',
    plain(
      'APIService',
      {},
      { conditions: [condition('Available', 'False', { reason: 'MissingEndpoints' })] },
    ),
    'progressing: MissingEndpoints',
  ],
  ['webhooks, backend ready', webhooks('up'), 'ready'],
  [
    'webhooks, one backend not ready',
    webhooks('up', 'down'),
    'progressing: Service/shop/down has no ready endpoints yet',
  ],
  ['webhooks, Service missing', webhooks('nowhere'), 'ready'],
  ['webhooks, failurePolicy Ignore', webhooks('down?'), 'ready'],
  ['webhooks, called by URL', anObject('ValidatingWebhookConfiguration', 'x', elsewhere), 'ready'],
];

describe('readinessOf', () => {
  it.each(rows)('%s', (_, object, expected) => {
    expect(formatVerdict(readinessOf(object, context))).toBe(expected);
  });
});
