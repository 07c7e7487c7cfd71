import { expect, test } from 'vitest';
import { deviceWarning, mayLackBlocks, whyUnfitForBlocks } from './block-copy.ts';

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

test.for([
  [{ fileSystem: 'xfs' }, { sectorBytes: 4096, maxSectorBytes: 512 }, /at most 512/],
  [{ fileSystem: 'ext4', sectorBytes: 512 }, { sectorBytes: 4096, maxSectorBytes: 4096 }, /^$/],
  [{ fileSystem: 'ext4' }, { content: 'Unknown' }, /no ext4 superblock/],
  [{ fileSystem: 'ntfs' }, { content: 'Unknown' }, /^$/],
  [{ sectorBytes: 512 }, { sectorBytes: 4096 }, /4096 bytes instead of 512/],
  [{}, { content: 'Unknown', sectorBytes: 4096 }, /^$/],
  [{ verifiedSince: 0 }, {}, /template/],
] as const)('the warning for the copy %j on the device %j', ([copy, disk, expected]) => {
  expect(deviceWarning({ verifiedSince: 1, ...copy }, { content: 'FileSystem', ...disk }) ?? '').toMatch(
    expected,
  );
});
