import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import type { PointVolume } from '../../objects/point-format/point.ts';
import { failsRecovery } from '../../records/scenario/feasibility-finding.ts';
import { pvcsSharingFiles, separationFindings } from './same-storage.ts';

const nfs = (path: string, server = 'files') => ({ nfs: { server, path } });
const efs = (volumeHandle: string) => ({ csi: { driver: 'efs.csi.aws.com', volumeHandle } });
const local = (node: string) => ({ local: { path: '/disk' }, nodeAffinity: { node } });
const groupsOf = (specs: readonly object[], strategy: PointVolume['strategy'] = 'Mover') =>
  pvcsSharingFiles(
    specs.map((_, index) => ({ claim: String(index), strategy })),
    (claim) => anObject('PersistentVolume', claim, { spec: { ...specs[Number(claim)] } }),
  );

test.each([
  ['one export', 1, [nfs('/a'), nfs('/a/'), nfs('/a')]],
  ['a folder and its parent', 1, [nfs('/a/b'), nfs('/a')]],
  ['one CSI handle', 1, [efs('fs-1'), efs('fs-1')]],
  ['one host path', 1, [{ hostPath: { path: '/a' } }, { hostPath: { path: '/a' } }]],
  ['one disk of a node', 1, [local('a'), local('a')]],
  ['different storage', 0, [nfs('/a'), nfs('/ab'), nfs('/a', 'other'), efs('fs-1'), efs('fs-2')]],
  ['the same path of two nodes', 0, [local('a'), local('b')]],
])('copied PVCs on %s form %i groups', (_what, count, specs) => {
  expect(groupsOf(specs)).toHaveLength(count);
});

test.each(['Shared', 'Exclude'] as const)('PVCs with the strategy %s are not separated', (strategy) => {
  expect(groupsOf([nfs('/a'), nfs('/a')], strategy)).toEqual([]);
});

test('excluding the PVC of a whole export leaves those of its folders apart', () => {
  const paths = ['/', '/a', '/b'];
  const pvcs = paths.map((claim) => ({ claim, strategy: claim === '/' ? 'Exclude' : 'Mover' }) as const);

  expect(pvcsSharingFiles(pvcs, (claim) => anObject('PersistentVolume', 'v', { spec: nfs(claim) }))).toEqual(
    [],
  );
});

test('a group is a finding that makes its scenario unprotected', () => {
  const findings = separationFindings(groupsOf([nfs('/a'), nfs('/a')]));

  expect(findings.filter(failsRecovery)).toMatchObject([{ object: '0', reason: 'SeparatesSharedFiles' }]);
});
