import { expect, test } from 'vitest';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { untestedFindings } from './untested-objects.ts';

const findings = (objects: readonly KubeObject[], hasFailed = false) =>
  untestedFindings(
    new Map(objects.map((object) => [objectKey(object), 'a reason'])),
    { object: (key) => objects.find((object) => objectKey(object) === key) },
    hasFailed,
  );
const custom = (kind: string, spec = {}) => anObject(kind, 'shop/a', { apiVersion: 'mq.example/v1', spec });

test('objects that run no Pods are notes', () => {
  expect(findings([anObject('Namespace', 'shop'), anObject('Ingress', 'shop/a'), custom('Topic')])).toEqual({
    warnings: [],
    notes: ['Not tested: Ingress.networking.k8s.io/shop/a, Topic.mq.example/shop/a; a reason.'],
  });
});

test('workloads are warnings, each with the remedy that applies to it', () => {
  const agent = aWorkload('DaemonSet', 'shop/agent', { hostNetwork: true, containers: [{ name: 'a' }] });
  expect(findings([agent, custom('Broker'), custom('Pool', { replicas: 3 })]).warnings).toEqual([
    expect.stringMatching(/agent.*switchover/),
    expect.stringMatching(/Broker.*Pool.*customResources/),
  ]);
});

test('after a failure, every custom resource is a warning', () => {
  expect(findings([custom('Topic')], true)).toEqual({
    warnings: [expect.stringContaining('Topic')],
    notes: [],
  });
});

test('a StorageClass is tested through its PVCs', () => {
  expect(findings([anObject('StorageClass', 'fast')])).toEqual({ warnings: [], notes: [] });
});

test('a custom resource whose Pods ran is a note, without advice to restore it', () => {
  const pool = custom('Pool', { replicas: 3 });
  const key = objectKey(pool);
  expect(
    untestedFindings(new Map([[key, 'a reason']]), { object: () => pool }, false, new Set([key])),
  ).toEqual({
    warnings: [],
    notes: [expect.stringMatching(/Pool.*a failover leaves that to its operator\.$/)],
  });
});
