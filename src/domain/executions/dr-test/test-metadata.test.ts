import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { testNamespaceMetadata, untracked } from './test-metadata.ts';

test('a test namespace copies Pod Security labels and the requested keys, and nothing else', () => {
  const labels = {
    'pod-security.kubernetes.io/enforce': 'baseline',
    'cost-centre': '4711',
    tier: 'production',
  };
  const annotations = { owner: 'payments', 'iam.amazonaws.com/permitted': '.*' };
  const source = anObject('Namespace', 'shop', { metadata: { labels, annotations } });

  expect(testNamespaceMetadata(source, ['cost-centre', 'owner', 'absent'])).toEqual({
    labels: { 'pod-security.kubernetes.io/enforce': 'baseline', 'cost-centre': '4711' },
    annotations: { owner: 'payments' },
  });
});

test('the tracking labels and annotations of deployment tools are removed', () => {
  const labels = {
    app: 'web',
    'argocd.argoproj.io/instance': 'shop',
    'kustomize.toolkit.fluxcd.io/name': 'shop',
  };
  const annotations = { 'argocd.argoproj.io/tracking-id': 'shop:/Service:shop/web' };

  const { metadata } = untracked(anObject('Service', 'shop/web', { metadata: { labels, annotations } }));

  expect([metadata.labels, metadata.annotations]).toEqual([{ app: 'web' }, undefined]);
});

test.each([
  ['Secret', 'app.kubernetes.io/instance'],
  ['Pod', 'argocd.argoproj.io/instance'],
])('a %s keeps the label %s, which may be selected, and opts out of pruning', (kind, label) => {
  const labels = { [label]: 'shop' };

  expect(untracked(anObject(kind, 'shop/web', { metadata: { labels } })).metadata).toMatchObject({
    labels,
    annotations: { 'argocd.argoproj.io/sync-options': 'Prune=false' },
  });
});
