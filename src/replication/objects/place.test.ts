import { expect, test } from 'vitest';
import { anObject } from '../../../test/support/objects.ts';
import { placeDifference } from './place.ts';

const namespace = (labels: object, annotations: object = {}) =>
  anObject('Namespace', 'shop', { metadata: { labels: { ...labels }, annotations: { ...annotations } } });

test('labels and annotations that are missing are told with their values, and those that differ by name', () => {
  const source = namespace(
    { 'mesh.example/inject': 'enabled', team: 'shop', 'pod-security.kubernetes.io/enforce': 'baseline' },
    { 'linkerd.io/inject': 'enabled' },
  );
  const there = namespace({ team: 'quota', more: 'x', 'pod-security.kubernetes.io/enforce': 'baseline' });

  expect(placeDifference(source, there)).toEqual({
    lacking: {
      labels: { 'mesh.example/inject': 'enabled' },
      annotations: { 'linkerd.io/inject': 'enabled' },
    },
    differing: ['team'],
  });
});

test('what tells a tool of the other cluster that the namespace is its own never counts', () => {
  const marks = { 'argocd.argoproj.io/instance': 'shop', 'field.cattle.io/projectId': 'p-1' };
  const source = namespace(marks, { 'openshift.io/sa.scc.uid-range': '1000/10' });

  expect(placeDifference(source, namespace({}))).toEqual({
    lacking: { labels: {}, annotations: {} },
    differing: [],
  });
});
