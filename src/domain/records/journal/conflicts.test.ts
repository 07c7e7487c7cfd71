import { describe, expect, it } from 'vitest';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { conflictsOf, type PermanentConflict } from './conflicts.ts';

const units: Readonly<Record<string, readonly KubeObject[]>> = {
  db: [aWorkload('StatefulSet', 'shop/db'), anObject('Service', 'shop/db'), anObject('Secret', 'shop/db')],
  web: [aWorkload('Deployment', 'shop/web'), anObject('ConfigMap', 'shop/web')],
  texts: [anObject('ConfigMap', 'shop/texts'), anObject('ConfigMap', 'shop/more')],
  blog: [aWorkload('Deployment', 'blog/blog')],
  fast: [anObject('StorageClass', 'fast')],
  pg: [
    anObject('Cluster', 'data/pg', { apiVersion: 'postgresql.cnpg.io/v1', spec: { instances: 3 } }),
    anObject('Secret', 'data/pg'),
  ],
  api: [aWorkload('Deployment', 'data/api')],
  certificate: [anObject('Certificate', 'blog/tls', { apiVersion: 'cert-manager.io/v1' })],
};
const byKey = new Map(
  Object.values(units)
    .flat()
    .map((object) => [objectKey(object), object]),
);
const point = {
  manifest: {
    units: Object.entries(units).map(([id, objects]) => ({ id, objects: objects.map(objectKey) })),
  },
  object: (key: string) => byKey.get(key),
};
const aConflict = (kind: PermanentConflict['kind'], key: string): PermanentConflict => ({
  kind,
  key,
  message: `${key} is there`,
});

describe('a conflicting object', () => {
  const rows: readonly (readonly [
    what: string,
    PermanentConflict,
    failed: readonly string[],
    held: readonly string[],
  ])[] = [
    [
      'that is a foreign Service holds back all workloads in its namespace',
      aConflict('foreign', 'Service/shop/db'),
      ['db'],
      ['web'],
    ],
    [
      'that is a foreign workload holds them back too',
      aConflict('foreign', 'Deployment.apps/shop/web'),
      ['web'],
      ['db'],
    ],
    [
      'whose operator runs Pods for it holds them back too',
      aConflict('foreign', 'Cluster.postgresql.cnpg.io/data/pg'),
      ['pg'],
      ['api'],
    ],
    [
      'that serves no traffic stops only its own unit',
      aConflict('foreign', 'ConfigMap/shop/web'),
      ['web'],
      [],
    ],
    [
      'of a custom kind that runs nothing stops only its own unit',
      aConflict('foreign', 'Certificate.cert-manager.io/blog/tls'),
      ['certificate'],
      [],
    ],
    ['that the cluster refuses stops only its own unit', aConflict('refused', 'Service/shop/db'), ['db'], []],
    [
      'in a unit of unrelated objects is left to its step',
      aConflict('foreign', 'ConfigMap/shop/texts'),
      [],
      [],
    ],
    [
      'that is cluster-scoped stops only its own unit',
      aConflict('foreign', 'StorageClass.storage.k8s.io/fast'),
      ['fast'],
      [],
    ],
  ];
  it.each(rows)('%s', (_what, conflict, failed, held) => {
    const found = conflictsOf([conflict], point, 'eu-north');
    expect([[...found.failed.keys()], [...found.held.keys()]]).toEqual([failed, held]);
  });

  it('is reported with the settings that resolve it', () => {
    const { failed, held } = conflictsOf([aConflict('foreign', 'Service/shop/db')], point, 'eu-north');
    expect(failed.get('db')).toBe('Service/shop/db is there');
    expect(held.get('web')).toMatch(
      /Service\/shop\/db in eu-north .*spec\.replication\.transforms.*spec\.leaveOut/,
    );
  });
});
