import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { isSnapshotView } from './read-only.ts';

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
