import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { whyNotWholeDatabase } from '../../executions/pvc-restore.ts';
import { partialDatabases } from '../../executions/restore-checks.ts';
import type { PointDatabase, PointVolume } from '../../objects/point-format/point.ts';
import {
  canCatchUp,
  consistencyGroups,
  type Member,
  withDependentPvcs,
  workloadGroups,
} from './consistency-groups.ts';

const key = (name: string) => `PersistentVolumeClaim/shop/${name}`;
const member = (name: string, fields: Partial<Member> = {}): Member => ({
  profile: { name: 'ledger' },
  target: { namespace: 'shop', name },
  statefulSet: 'db',
  claims: [key(name)],
  health: { isHealthy: true },
  ...fields,
});
const volume = (name: string, database: Partial<PointDatabase> = {}): PointVolume => ({
  claim: key(name),
  strategy: 'Mover',
  reason: '',
  restic: { repository: name, snapshot: name, key: '', bytes: 1, bytesUploaded: 1, fullReadAt: '' },
  databases: [{ profile: 'ledger', pod: name, container: 'db', mounts: [], paths: [], ...database }],
});
const inCluster = { health: { isHealthy: true, cluster: 'c' } };

test.each([
  ['standalone servers in one StatefulSet', {}, {}, 2],
  ['a StatefulSet with a member in an unknown state', {}, { health: undefined }, 1],
  ['one cluster in two StatefulSets', inCluster, { ...inCluster, statefulSet: 'other' }, 1],
  ['a clone in another namespace', inCluster, { ...inCluster, target: { namespace: 'test', name: 'b' } }, 2],
])('the number of databases in %s', (_what, first, second, count) => {
  expect(consistencyGroups([member('a', first), member('b', second)], [])).toHaveLength(count);
});

test('a stopped member stays in its group', () => {
  const previous = ['a', 'b'].map((name) => ({ ...volume(name), consistencyGroup: 'g' }));

  expect(consistencyGroups([member('a')], previous)).toMatchObject([{ claims: [key('a'), key('b')] }]);
});

test('data is not copied without its log', () => {
  const groups = consistencyGroups([member('a', { claims: ['data', 'log'] }), member('b')], []);

  expect([...withDependentPvcs(new Map([['log', 'quota']]), groups).keys()]).toEqual(['log', 'data']);
});

test('only a whole replica may get an older copy than the rest', () => {
  const [primary, replica] = [volume('a', { health: { isHealthy: true, role: 'primary' } }), volume('b')];

  expect(canCatchUp(replica, [primary])).toBe(true);
  expect(canCatchUp(primary, [replica])).toBe(false);
  expect(canCatchUp(replica, [primary, volume('log', { pod: 'b' })])).toBe(false);
});

test.each([
  ['a-log', ['a-log', 'a', 'b']],
  ['down', ['down', 'down-log']],
  ['shared', ['shared']],
  ['unused', ['unused']],
])('without a profile, a failure of %s holds back %j', (failed, expected) => {
  const ownerReferences = [
    { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: 'u', controller: true },
  ];
  const pod = (name: string, status: string) =>
    anObject('Pod', `shop/${name}`, {
      metadata: { ownerReferences },
      status: { conditions: [{ type: 'Ready', status }] },
    });
  const [a, b, down] = [[pod('a', 'True')], [pod('b', 'True')], [pod('down', 'False')]];
  const shared = [...a, anObject('Pod', 'shop/web')];
  const users = { a, 'a-log': a, b, down, 'down-log': down, shared, unused: [], spare: [] };
  const groups = workloadGroups(new Map(Object.entries(users)));

  expect([...withDependentPvcs(new Map([[failed, 'quota']]), groups).keys()]).toEqual(expected);
});

test('a deleted PVC is recreated beside the rest of its database only if it can catch up', () => {
  const primary = { ...volume('a', { health: { isHealthy: true, role: 'primary' } }), consistencyGroup: 'g' };
  const replica = { ...volume('b'), consistencyGroup: 'g' };
  const both = [expect.stringMatching(/shop\/[ab] .* shop\/[ab] /)];

  expect(partialDatabases([primary], [replica])).toEqual({ problems: both, warnings: [] });
  expect(partialDatabases([replica], [primary])).toEqual({ problems: [], warnings: both });
  expect(partialDatabases([primary, replica], [volume('other')])).toEqual({ problems: [], warnings: [] });
});

test('a restore in place needs all PVCs of a database, also from a point without groups', () => {
  const point = { volumes: [volume('a'), volume('log', { pod: 'a' }), volume('other')] };

  expect(whyNotWholeDatabase({ inPlace: true }, [key('a')], point)).toMatch(/: pvc\/shop\/log$/);
  expect(whyNotWholeDatabase({ inPlace: true }, [key('a'), key('log')], point)).toBeUndefined();
  expect(whyNotWholeDatabase({ inPlace: true, undo: 'oops' }, [key('a')], point)).toBeUndefined();
  expect(whyNotWholeDatabase({ copyTo: 'copy' }, [key('a')], point)).toBeUndefined();
});
