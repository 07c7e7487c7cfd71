import { expect, it } from 'vitest';
import { ADDED, aBinding, COMPONENTS, SEALER, writtenBy } from '../../../../test/support/cluster-level.ts';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import { objectKey } from '../../../api/object.ts';
import { unheldObjects } from './object-coverage.ts';

it('suggests what no application or ignored add-on holds, without dependencies, admission rules and regional settings', () => {
  const webhook = anObject('ValidatingWebhookConfiguration', 'audit', {
    apiVersion: 'admissionregistration.k8s.io/v1',
  });
  const pool = anObject('RunnerPool', 'west', { apiVersion: 'ci.example/v1' });
  const accounted = [
    anObject('CustomResourceDefinition', 'volumesnapshots.snapshot.storage.k8s.io', {
      apiVersion: 'apiextensions.k8s.io/v1',
    }),
    aWorkload('Deployment', 'shop/web'),
    aBinding('kube-system/web', 'reader', 'shop/default'),
    aBinding('ci', 'ci', 'ci/runner'),
    anObject('ClusterRole', 'ci', { rules: [{ apiGroups: ['ci.example'], verbs: ['*'] }] }),
  ];

  const { keys, include } = unheldObjects(
    [...COMPONENTS, ...SEALER, ...ADDED, webhook, pool, ...accounted],
    new Set(['shop']),
    ['ci'],
  );

  expect(keys).toEqual([...SEALER, ...ADDED, webhook, pool].map((object) => objectKey(object)).toSorted());
  expect(include).toEqual([
    'ClusterRoleBinding.rbac.authorization.k8s.io/on-call',
    'Deployment.apps/kube-system/sealer',
    'GlobalPolicy.net.example/deny',
    'Secret/kube-system/key*',
    'Tenant.teams.example/acme',
  ]);
});

it('uses a wildcard only if the names do not fit, because it also selects the roles of ignored add-ons', () => {
  const includeOf = (length: number) =>
    unheldObjects(
      Array.from({ length }, (_, index) => anObject('ClusterRole', `role-${index}`)),
      new Set(),
      [],
    ).include;

  expect(includeOf(40)).toHaveLength(40);
  expect(includeOf(300)).toEqual(['ClusterRole.rbac.authorization.k8s.io/*']);
});

it.each([
  [{ hostNetwork: true }, 'hostNetwork'],
  [{ containers: [{ volumeMounts: [{ mountPropagation: 'Bidirectional' }] }] }, 'a Bidirectional mount'],
  [{ priorityClassName: 'system-cluster-critical' }, 'a system- PriorityClass'],
])('names a workload that only %j makes a component, and does not suggest it', (spec, cause) => {
  const objects = [
    aWorkload('Deployment', 'kube-system/mailer', spec),
    aWorkload('DaemonSet', 'kube-system/net', { ...spec, volumes: [{ hostPath: { path: '/etc/cni' } }] }),
  ].map((object) => writtenBy('helm', object));

  expect(unheldObjects(objects, new Set(), [])).toEqual({
    keys: [],
    include: [],
    presumedComponents: { 'Deployment.apps/kube-system/mailer': cause },
  });
});
