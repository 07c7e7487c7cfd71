import { expect, test } from 'vitest';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import { outsideCalls } from './service-names.ts';

const URL = 'http://api.metrics.svc:9090';
const custom = (spec: object) => anObject('Scaler', 'shop/a', { apiVersion: 'a.example/v1', spec });

test.each([
  ['a trigger', custom({ triggers: [{ metadata: { serverAddress: URL } }] })],
  ['a named value', custom({ metadata: [{ name: 'redisHost', value: 'api.metrics:6379' }] })],
  [
    'an Ingress',
    anObject('Ingress', 'shop/a', {
      metadata: { namespace: 'shop', name: 'a', annotations: { 'a.example/auth-url': URL } },
    }),
  ],
])('an address in %s is an optional call', (_what, object) => {
  expect(outsideCalls([object], ['shop'])).toMatchObject([
    { namespace: 'metrics', service: 'api', isOptional: true },
  ]);
});

test('queries, links and comments are no calls', () => {
  const script = aWorkload('Deployment', 'shop/web', {
    containers: [{ name: 'a', command: ['sh', '-c', `# curl ${URL}\nrun`] }],
  });
  expect(outsideCalls([script, custom({ expr: `up{at="${URL}"}`, runbook_url: URL })], ['shop'])).toEqual([]);
});
