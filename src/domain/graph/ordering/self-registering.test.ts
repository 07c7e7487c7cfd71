import { expect, it } from 'vitest';
import { graph, service, WEB, web } from '../../../../test/support/graph/shop-objects.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { objectKey } from '../../../api/object.ts';

it.each([
  ['patch', 'db.example', true],
  ['get', 'db.example', false],
  ['patch', 'apps', false],
])('with the permission to %s a webhook for %s, its backend starts with it: %s', (verb, group, expected) => {
  const configuration = anObject('MutatingWebhookConfiguration', 'web', {
    apiVersion: 'admissionregistration.k8s.io/v1',
    webhooks: [
      { clientConfig: { service: { namespace: 'shop', name: 'web' } }, rules: [{ apiGroups: [group] }] },
    ],
  });

  const { units } = graph([
    web(),
    service('web'),
    configuration,
    anObject('ClusterRole', 'web', {
      rules: [{ resources: ['mutatingwebhookconfigurations'], verbs: [verb] }],
    }),
    anObject('ClusterRoleBinding', 'web', {
      roleRef: { kind: 'ClusterRole', name: 'web' },
      subjects: [{ kind: 'ServiceAccount', namespace: 'shop', name: 'default' }],
    }),
  ]);

  expect(units.find(({ id }) => id === WEB)?.objects.includes(objectKey(configuration))).toBe(expected);
});
