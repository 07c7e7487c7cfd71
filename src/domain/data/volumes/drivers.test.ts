import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { METHOD_NAMES } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { driverProperties, isSnapshotView, withDriverConsistency } from './drivers.ts';

test('each property comes from the first entry that sets it, then from the built-in table', () => {
  const drivers = [
    { name: 'other', setsOwners: false },
    { name: 'ebs.*', keepSnapshot: false },
    { name: '*', keepSnapshot: true, cloneStorageClass: 'cheap' },
  ];

  expect(driverProperties('ebs.csi.aws.com', { drivers })).toMatchObject({
    keepSnapshot: false,
    cloneStorageClass: 'cheap',
    minSnapshotInterval: '15s',
    setsOwners: true,
  });
});

test('a snapshot is kept only for drivers that need it', () => {
  expect(driverProperties('ebs.csi.aws.com', {}).keepSnapshot).toBe(true);
  expect(driverProperties('ebs.csi.eks.amazonaws.com', {})).toEqual(driverProperties('ebs.csi.aws.com', {}));
  expect(driverProperties('csi.vsphere.vmware.com', {}).keepSnapshot).toBe(false);
});

test.each(METHOD_NAMES)('a copy by %s of an NFS snapshot is consistent only with hooks', (strategy) => {
  const labels = ([undefined, 'Crash', 'Application'] as const).map(
    (consistency) =>
      withDriverConsistency(
        { claim: '', reason: '', strategy, consistency },
        driverProperties('nfs.csi.k8s.io', {}),
      ).consistency,
  );

  expect(labels).toEqual(['None', 'None', 'Application']);
});

test.for([
  ['ReadOnly', ['ReadOnlyMany'], 'VolumeSnapshot', true],
  ['ReadOnly', ['ReadOnlyMany', 'ReadWriteOnce'], 'VolumeSnapshot', false],
  ['ReadOnly', ['ReadOnlyMany'], 'PersistentVolumeClaim', false],
  ['ReadOnly', ['ReadOnlyMany'], undefined, false],
  ['Instant', ['ReadOnlyMany'], 'VolumeSnapshot', false],
] as const)(
  'with %s clones, whether a %s PVC from a %s is a view',
  ([clone, accessModes, kind, expected]) => {
    const spec = { accessModes, dataSource: kind && { kind, name: 'source' } };

    expect(isSnapshotView(anObject('PersistentVolumeClaim', 'shop/db', { spec }), { clone })).toBe(expected);
  },
);
