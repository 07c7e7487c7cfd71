import { describe, expect, it } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { anObject, aWorkload } from '../../../test/support/objects.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import { excludedKeys, type RestoreExclusions, unmatchedNames } from './exclusions.ts';

const objects = [
  anObject('Namespace', 'shop'),
  aWorkload('Deployment', 'shop/report'),
  anObject('Service', 'shop/report'),
  anObject('ConfigMap', 'shop/loose-1'),
  anObject('ConfigMap', 'shop/loose-2'),
  anObject('ConfigMap', 'blog/texts'),
];
const byKey = new Map<string, KubeObject>(objects.map((object) => [objectKey(object), object]));
const point = {
  manifest: {
    ...manifestOf(),
    objects: [...byKey.keys()].map((key) => ({
      key,
      apiVersion: 'v1',
      digest: '',
      resourceVersion: '',
      bytes: 0,
    })),
    units: [
      { id: 'Namespace/shop', objects: ['Namespace/shop'] },
      { id: 'Deployment.apps/shop/report', objects: ['Deployment.apps/shop/report', 'Service/shop/report'] },
      { id: 'ConfigMap/shop/loose-1', objects: ['ConfigMap/shop/loose-1', 'ConfigMap/shop/loose-2'] },
      { id: 'ConfigMap/blog/texts', objects: ['ConfigMap/blog/texts'] },
    ],
  },
  object: (key: string) => byKey.get(key),
};
const moved = (key: string) => key.replace('/shop/', '/shop-dr/');

describe('a restore from an existing point omits', () => {
  const rows: readonly (readonly [string, RestoreExclusions, readonly string[]])[] = [
    ['nothing by default', {}, []],
    [
      'the single object that the scenario excludes',
      { exclude: ['Deployment/shop/report'] },
      ['Deployment.apps/shop/report'],
    ],
    ['every object of an excluded kind', { excludeKinds: ['Service'] }, ['Service/shop/report']],
    [
      'an object that is listed by its name in the recovery region',
      { exclude: ['Service/shop-dr/report'] },
      ['Service/shop/report'],
    ],
    [
      'the whole unit of a workload in leaveOut',
      { leaveOut: ['Deployment.apps/shop/report'] },
      ['Deployment.apps/shop/report', 'Service/shop/report'],
    ],
    [
      'one of several objects that share a unit without needing each other',
      { leaveOut: ['ConfigMap/shop/loose-1'] },
      ['ConfigMap/shop/loose-1'],
    ],
    [
      'everything in a namespace in leaveOut',
      { leaveOut: ['Namespace/shop'] },
      [...byKey.keys()].filter((key) => key.includes('shop')),
    ],
  ];
  it.each(rows)('%s', (_what, leavingOut, expected) => {
    expect([...excludedKeys(point, leavingOut, moved)].toSorted()).toEqual(expected.toSorted());
  });
});

it('finds the names that are not in the point', () => {
  const named = ['Service/shop/report', 'Service/shop-dr/report', 'Service/shop/reports'];
  expect(unmatchedNames(named, point, moved)).toEqual(['Service/shop/reports']);
});

describe('a Restore of selected objects restores', () => {
  const keys = [...byKey.keys()];
  const restored = (named: readonly string[], leaving: RestoreExclusions = {}) => {
    const left = excludedKeys(needing, { ...leaving, objects: [...named] }, moved);
    return keys.filter((key) => !left.has(key));
  };
  const because = [
    { from: 'Deployment.apps/shop/report', to: 'ConfigMap/shop/loose-1' },
    { from: 'ConfigMap/blog/texts', to: 'Service/shop/report' },
  ].map((edge) => ({ ...edge, rule: '', field: '', certainty: 'certain' as const }));
  const needing = { ...point, manifest: { ...point.manifest, edges: [{ from: '', to: '', because }] } };

  it.each([
    [
      'a single object with its namespace',
      ['ConfigMap/shop/loose-2'],
      ['Namespace/shop', 'ConfigMap/shop/loose-2'],
    ],
    [
      'a workload with its unit and its dependencies',
      ['Deployment/shop-dr/report'],
      ['Namespace/shop', 'Deployment.apps/shop/report', 'Service/shop/report', 'ConfigMap/shop/loose-1'],
    ],
    [
      'the whole unit of a dependency',
      ['ConfigMap/blog/texts'],
      keys.filter((key) => key !== 'ConfigMap/shop/loose-2'),
    ],
    ['everything in a namespace', ['Namespace/shop'], keys.filter((key) => key !== 'ConfigMap/blog/texts')],
  ])('%s', (_what, named, expected) => {
    expect(restored(named)).toEqual(expected);
  });

  it('nothing that the scenario excludes, unless it is named explicitly', () => {
    const exclude = ['Service/shop/report', 'ConfigMap/shop/loose-1'];
    expect(restored(['Deployment/shop/report', 'ConfigMap/shop/loose-1'], { exclude })).toEqual([
      'Namespace/shop',
      'Deployment.apps/shop/report',
      'ConfigMap/shop/loose-1',
    ]);
  });
});

describe('a Restore also brings back what no unit waits for', () => {
  const binding = (kind: string, where: string, role: string) =>
    anObject(`${kind}Binding`, where, {
      roleRef: { kind, name: role },
      subjects: [{ kind: 'ServiceAccount', namespace: 'shop', name: 'db' }],
    });
  const paths = ['db', 'old'].map((name) => ({ backend: { service: { name } } }));
  const needed = [
    anObject('Namespace', 'shop'),
    aWorkload(
      'StatefulSet',
      'shop/db',
      { serviceAccountName: 'db' },
      { volumeClaimTemplates: [{ metadata: { name: 'data' } }] },
    ),
    anObject('PersistentVolumeClaim', 'shop/data-db-0', { spec: { storageClassName: 'fast' } }),
    anObject('StorageClass', 'fast'),
    anObject('ServiceAccount', 'shop/db', { imagePullSecrets: [{ name: 'registry' }] }),
    anObject('Secret', 'shop/registry'),
    binding('Role', 'shop/db', 'leader'),
    anObject('Role', 'shop/leader'),
    binding('ClusterRole', 'db', 'nodes'),
    anObject('ClusterRole', 'nodes'),
    anObject('Service', 'shop/db', { spec: { selector: { app: 'db' } } }),
    anObject('Ingress', 'shop/all', { spec: { rules: [{ http: { paths } }] } }),
    anObject('ValidatingWebhookConfiguration', 'db', {
      apiVersion: 'admissionregistration.k8s.io/v1',
      webhooks: [{ clientConfig: { service: { namespace: 'shop', name: 'db' } } }],
    }),
  ];
  const others = [
    anObject('ClusterRole', 'other'),
    aWorkload('Deployment', 'shop/old'),
    anObject('Service', 'shop/old', { spec: { selector: { app: 'old' } } }),
  ];
  const all = new Map([...needed, ...others].map((object) => [objectKey(object), object]));
  const entries = [...all.keys()].map((key) => ({
    key,
    apiVersion: 'v1',
    digest: '',
    resourceVersion: '',
    bytes: 0,
  }));
  const whole = {
    manifest: { objects: entries, units: [], edges: [] },
    object: (key: string) => all.get(key),
  };

  it.each([
    ['StatefulSet/shop/db', others],
    ['Namespace/shop', others.slice(0, 1)],
  ])('for %s', (name, omitted) => {
    expect([...excludedKeys(whole, { objects: [name] }, moved)]).toEqual(
      omitted.map((object) => objectKey(object)),
    );
  });
});
