import { expect, test } from 'vitest';
import { anObject } from '../../../test/support/objects.ts';
import type { KubeObject } from '../../api/object.ts';
import type { TransformSpec } from '../../api/v1alpha1/dr-scenario-transforms.ts';
import { isolated } from '../../domain/executions/dr-test/isolate-object.ts';
import { compiledTransforms, transformForRecovery } from '../points/transformed-point.ts';
import { takeOverPatch } from '../restore/existing-object.ts';
import { droppedChoices, withChoices } from './choices.ts';
import { objectDigest } from './digest.ts';

const owning = (...names: string[]) => Object.fromEntries(names.map((name) => [`f:${name}`, {}]));
const managed = (kind: string, spec: object, owned: object, manager = 'helm'): KubeObject =>
  anObject(kind, 'shop/a', {
    metadata: { managedFields: [{ manager, operation: 'Update', fieldsV1: { 'f:spec': owned } }] },
    spec,
  });
const ASSIGNED = {
  clusterIP: 'fd00::9',
  clusterIPs: ['fd00::9'],
  ipFamilies: ['IPv6'],
  ipFamilyPolicy: 'SingleStack',
  healthCheckNodePort: 30001,
};
const dropped = (captured: KubeObject, written = withChoices(captured)) =>
  droppedChoices(captured, written, true)?.message;

test.each(Object.entries(ASSIGNED))(
  '%s is written only if it has a manager, and is in no digest',
  (name, value) => {
    const [chosen, assigned] = [managed('Service', ASSIGNED, owning(name)), managed('Service', ASSIGNED, {})];
    expect(withChoices(chosen)['spec']).toEqual({ [name]: value });
    expect(withChoices(assigned)['spec']).toEqual({});
    expect(objectDigest(chosen)).toBe(objectDigest(anObject('Service', 'shop/a', { spec: {} })));
    expect([dropped(chosen), dropped(assigned)]).toEqual([undefined, undefined]);
    expect(dropped(chosen, withChoices(assigned))).toContain(`spec.${name} ${String(value)}`);
    expect(takeOverPatch(withChoices(chosen), assigned)).toMatchObject({ spec: { [name]: value } });
  },
);

test('a PVC reports the immutable fields of its manifest that it was restored without', () => {
  const spec = { dataSource: { kind: 'VolumeSnapshot', name: 'gone' }, volumeName: 'share' };
  const pvc = managed('PersistentVolumeClaim', spec, owning('dataSource', 'volumeName'));
  expect(dropped(pvc, pvc)).toBeUndefined();
  expect(dropped(pvc, { ...pvc, spec: { volumeName: 'pvc-1' } })).toMatch(
    /share \(now pvc-1\).*dataSource.*gone/,
  );
  const restored = managed('PersistentVolumeClaim', spec, owning('dataSource'), 'antipode');
  expect(dropped(restored, { ...pvc, spec: {} })).toBeUndefined();
});

test('the fields that a first apply found are no choices', () => {
  const service = managed('Service', ASSIGNED, owning('clusterIP'), 'before-first-apply');
  expect(withChoices(service)['spec']).toEqual({});
});

test('without field sets, only IPv6 is kept', () => {
  expect(withChoices(anObject('Service', 'shop/a', { spec: ASSIGNED }))['spec']).toEqual({
    ipFamilies: ['IPv6'],
  });
});

test("a DR test leaves production's cluster IP free", () => {
  const copy = isolated(managed('Service', ASSIGNED, owning('clusterIP', 'clusterIPs')), new Set());
  expect(copy.kind === 'isolated' && withChoices(copy.object)['spec']).toEqual({});
});

const balanced = anObject('Service', 'shop/a', { spec: { loadBalancerIP: '192.0.2.1' } });

test('a load balancer address is kept in its own region, and reported in another', () => {
  expect(withChoices(balanced, true)['spec']).toEqual({ loadBalancerIP: '192.0.2.1' });
  expect(dropped(balanced)).toContain('spec.loadBalancerIP 192.0.2.1');
});

test.each<[Omit<TransformSpec, 'name'>, string | undefined]>([
  [{ text: [{ from: '192.0.2.1', to: '198.51.100.1' }] }, '198.51.100.1'],
  [{ text: [{ from: '192.0.2.1', to: '192.0.2.1' }] }, '192.0.2.1'],
  [
    { match: 'true', patch: [{ op: 'add', path: '/spec/loadBalancerIP', value: '"192.0.2.1"' }] },
    '192.0.2.1',
  ],
  [{ text: [{ from: 'other', to: 'other' }] }, undefined],
])('a transform chooses the load balancer address: %j', (transform, loadBalancerIP) => {
  const { outcomes } = transformForRecovery([balanced], compiledTransforms([{ name: 'a', ...transform }]));
  const [outcome] = outcomes.values();
  expect(outcome?.kind === 'transformed' && withChoices(outcome.object)).toEqual({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { namespace: 'shop', name: 'a' },
    spec: { loadBalancerIP },
  });
});

test.each([
  ['NodePort', {}, true],
  ['LoadBalancer', { 'f:ports': { 'k:{"port":80}': owning('port') } }, false],
  ['LoadBalancer', { 'f:ports': { 'k:{"port":81}': {}, 'k:{"port":80}': owning('nodePort') } }, true],
])('a changed node port of a %s Service with %j is reported: %s', (type, owned, isReported) => {
  const [before, after] = [30080, 31000].map((nodePort) =>
    managed('Service', { type, ports: [{ port: 80, nodePort }] }, owned),
  );
  expect(before && dropped(before, after)).toBe(
    isReported ? 'was restored without spec.ports[0].nodePort 30080 (now 31000)' : undefined,
  );
});

test.each([
  ['kubectl-create', true],
  ['kube-controller-manager', false],
  ['antipode', false],
])('a volumeName from %s is reported: %s', (manager, isReported) => {
  const pvc = managed('PersistentVolumeClaim', { volumeName: 'pv' }, owning('volumeName'), manager);
  expect(dropped(pvc) !== undefined).toBe(isReported);
  expect(dropped(pvc, pvc)).toBeUndefined();
});

test('a chosen node is offered unless the Pod has a PVC', () => {
  const spec = { nodeName: 'node-1', serviceAccount: 'a', serviceAccountName: 'a' };
  const owned = owning(...Object.keys(spec));
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
  expect(dropped(managed('Pod', spec, owned))).toBeUndefined();
  expect(dropped(managed('Pod', { ...spec, volumes }, owned))).toBe(
    'was restored without spec.nodeName node-1',
  );
  expect(withChoices(managed('Pod', spec, {}))['spec']).toEqual({ serviceAccountName: 'a' });
});
