import { expect, test } from 'vitest';
import { anObject } from '../../../test/support/objects.ts';
import { namespaceDifference } from './existing-namespace.ts';

const namespace = (labels: object, annotations: object = {}) =>
  anObject('Namespace', 'shop', { metadata: { labels: { ...labels }, annotations: { ...annotations } } });

test('missing labels and annotations are returned with their values, and differing ones by key', () => {
  const source = namespace(
    { 'mesh.example/inject': 'enabled', team: 'shop', 'pod-security.kubernetes.io/enforce': 'baseline' },
    { 'linkerd.io/inject': 'enabled' },
  );
  const there = namespace({ team: 'quota', more: 'x', 'pod-security.kubernetes.io/enforce': 'baseline' });

  expect(namespaceDifference(source, there)).toEqual({
    lacking: {
      labels: { 'mesh.example/inject': 'enabled' },
      annotations: { 'linkerd.io/inject': 'enabled' },
    },
    differing: ['team'],
  });
});

test('cluster-specific tracking keys are ignored', () => {
  const marks = { 'argocd.argoproj.io/instance': 'shop', 'field.cattle.io/projectId': 'p-1' };
  const source = namespace(marks, { 'openshift.io/sa.scc.uid-range': '1000/10' });

  expect(namespaceDifference(source, namespace({}))).toEqual({
    lacking: { labels: {}, annotations: {} },
    differing: [],
  });
});

test('reports an OpenShift ID range that differs, and never changes it', () => {
  const ranged = (range: string) => namespace({}, { 'openshift.io/sa.scc.uid-range': range });
  expect(namespaceDifference(ranged('1000/10'), ranged('2000/10'))).toEqual({
    lacking: { labels: {}, annotations: {} },
    differing: ['openshift.io/sa.scc.uid-range'],
  });
});
