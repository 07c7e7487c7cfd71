import { describe, expect, it } from 'vitest';
import { anObject, controlledBy, type ObjectParts } from '../../../../test/support/objects.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { omissionChecker } from './omitted-objects.ts';

function outcomeOf(object: KubeObject, ...neighbours: readonly KubeObject[]): string {
  const get = (key: string) => neighbours.find((other) => objectKey(other) === key);
  return omissionChecker({ get })(object) ?? 'copied';
}

const custom = (apiVersion: string, kind: string, parts: ObjectParts = {}) =>
  anObject(kind, 'shop/x', { apiVersion, ...parts });
const labelled = (label: string) => ({ metadata: { labels: { [label]: 'web' } } });

describe('a TargetGroupBinding', () => {
  it.each([
    ['elbv2.k8s.aws/v1beta1', 'ingress.k8s.aws/stack-name'],
    ['elbv2.k8s.aws/v1beta1', 'ingress.k8s.aws/stack'],
    ['elbv2.k8s.aws/v1beta1', 'service.k8s.aws/stack-name'],
    ['elbv2.k8s.aws/v1beta1', 'gateway.k8s.aws.alb/stack-name'],
    ['eks.amazonaws.com/v1', 'ingress.eks.amazonaws.com/stack-name'],
  ])('of %s with the label %s is left to its controller', (apiVersion, label) => {
    expect(outcomeOf(custom(apiVersion, 'TargetGroupBinding', labelled(label)))).toBe(
      'GeneratedByController',
    );
  });

  it('that a user wrote is copied', () => {
    expect(outcomeOf(custom('elbv2.k8s.aws/v1beta1', 'TargetGroupBinding', labelled('app')))).toBe('copied');
  });
});

it.each([
  ['networking.k8s.aws/v1alpha1', 'PolicyEndpoint', 'GeneratedByController'],
  ['networking.gke.io/v1beta1', 'ServiceNetworkEndpointGroup', 'GeneratedByController'],
  ['authorization.openshift.io/v1', 'RoleBinding', 'ClusterOwned'],
  ['authorization.openshift.io/v1', 'Role', 'ClusterOwned'],
  ['image.openshift.io/v1', 'ImageStreamTag', 'ClusterOwned'],
  ['image.openshift.io/v1', 'ImageTag', 'ClusterOwned'],
  ['build.openshift.io/v1', 'Build', 'ClusterOwned'],
  ['authorization.openshift.io/v1', 'RoleBindingRestriction', 'copied'],
  ['image.openshift.io/v1', 'ImageStream', 'copied'],
  ['build.openshift.io/v1', 'BuildConfig', 'copied'],
  ['route.openshift.io/v1', 'Route', 'copied'],
  ['networking.gke.io/v1', 'ManagedCertificate', 'copied'],
  ['operators.coreos.com/v1alpha1', 'ClusterServiceVersion', 'copied'],
])('%s %s: %s', (apiVersion, kind, outcome) => {
  expect(outcomeOf(custom(apiVersion, kind))).toBe(outcome);
});

describe('on OpenShift', () => {
  it.each([
    ['route.openshift.io/v1', 'Route', { metadata: controlledBy(anObject('Ingress', 'shop/web')) }],
    [
      'v1',
      'ReplicationController',
      { metadata: controlledBy(custom('apps.openshift.io/v1', 'DeploymentConfig')) },
    ],
    ['operators.coreos.com/v1alpha1', 'ClusterServiceVersion', labelled('olm.copiedFrom')],
  ])('a generated %s %s is left to its controller', (apiVersion, kind, parts) => {
    expect(outcomeOf(custom(apiVersion, kind, parts))).toBe('GeneratedByController');
  });

  it('a serving certificate is issued again, but a copy of one is replicated', () => {
    const annotations = { 'service.beta.openshift.io/originating-service-name': 'web' };
    const secret = (where: string) => anObject('Secret', where, { metadata: { annotations } });
    const service = anObject('Service', 'shop/web', {
      metadata: { annotations: { 'service.beta.openshift.io/serving-cert-secret-name': 'tls' } },
    });

    const outcomes = ['shop/tls', 'shop/copy', 'other/tls'].map((where) => outcomeOf(secret(where), service));

    expect(outcomes).toEqual(['ClusterOwned', 'copied', 'copied']);
  });

  it("only the internal registry's pull secrets are omitted", () => {
    const secret = (annotations: Record<string, string>) =>
      anObject('Secret', 'shop/pull', { type: 'kubernetes.io/dockercfg', metadata: { annotations } });

    const outcomes = [
      secret({ 'openshift.io/internal-registry-auth-token.service-account': 'default' }),
      secret({ 'openshift.io/token-secret.name': 'default-token-abcde' }),
      secret({}),
    ].map((object) => outcomeOf(object));

    expect(outcomes).toEqual(['ClusterOwned', 'ClusterOwned', 'copied']);
  });

  it("a project's default RoleBinding is omitted unless a user added a subject", () => {
    const binding = (...names: readonly string[]) =>
      anObject('RoleBinding', 'shop/system:image-pullers', {
        subjects: names.map((name) => ({ kind: 'Group', name: `system:serviceaccounts:${name}` })),
      });

    expect([outcomeOf(binding('shop')), outcomeOf(binding('shop', 'ci'))]).toEqual([
      'ClusterOwned',
      'copied',
    ]);
  });
});
