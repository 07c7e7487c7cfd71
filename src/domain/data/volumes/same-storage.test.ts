import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import type { PointVolume } from '../../objects/point-format/point.ts';
import { sameStorageWarnings } from './same-storage.ts';

const nfs = (path: string, server = 'files') => ({ nfs: { server, path } });
const efs = (volumeHandle: string) => ({ csi: { driver: 'efs.csi.aws.com', volumeHandle } });
const local = (node: string) => ({ local: { path: '/disk' }, nodeAffinity: { node } });
const warningsFor = (specs: readonly object[], strategy: PointVolume['strategy'] = 'Mover') =>
  sameStorageWarnings(
    specs.map((_, index) => ({ claim: String(index), strategy })),
    (claim) => anObject('PersistentVolume', claim, { spec: { ...specs[Number(claim)] } }),
  );

test.each([
  ['one export', 1, [nfs('/a'), nfs('/a/'), nfs('/a')]],
  ['a folder and its parent', 1, [nfs('/a/b'), nfs('/a')]],
  ['one CSI handle', 1, [efs('fs-1'), efs('fs-1')]],
  ['one disk of a node', 1, [local('a'), local('a')]],
  ['different storage', 0, [nfs('/a'), nfs('/ab'), nfs('/a', 'other'), efs('fs-1'), efs('fs-2')]],
  ['the same path of two nodes', 0, [local('a'), local('b')]],
])('copied PVCs on %s get %i warnings', (_what, count, specs) => {
  expect(warningsFor(specs)).toHaveLength(count);
});

test('PVCs that stay on their storage get no warning', () => {
  expect(warningsFor([nfs('/a'), nfs('/a')], 'Shared')).toEqual([]);
});
