import { expect, test } from 'vitest';
import { mayLackBlocks, whyUnfitForBlocks } from './block-copy.ts';

test.for([
  [undefined, { volumeMode: 'Block' }, true],
  [undefined, { csi: {} }, false],
  ['ext4', { volumeMode: 'Block', csi: {} }, false],
  ['ext4', { csi: {} }, true],
  ['ext4', { csi: { fsType: 'xfs' } }, false],
  ['ext4', { hostPath: {} }, false],
] as const)('a copy with file system %s on the volume %j: %s', ([fileSystem, spec, fits]) => {
  const volume = { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'v' }, spec };
  expect(whyUnfitForBlocks({ fileSystem, verifiedSince: 0 }, volume) === undefined).toBe(fits);
});

test('an omission concerns only the copies that relied on tracking at the time', () => {
  expect([undefined, 9, 15, 21].map((at) => mayLackBlocks(at, [{ from: 10, until: 20 }]))).toEqual([
    false,
    false,
    true,
    false,
  ]);
});
