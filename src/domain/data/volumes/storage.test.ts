import { describe, expect, test } from 'vitest';
import { type Storage, storageOf } from './storage.ts';

const nfs = (server: string, path: string) => ({ nfs: { server, path } });
const csi = (
  driver: string,
  volumeHandle: string,
  volumeAttributes: object = {},
  mode = 'ReadWriteMany',
) => ({
  accessModes: [mode],
  csi: { driver, volumeHandle, volumeAttributes },
});
const idOf = (spec: object) => storageOf({ ...spec })?.id;

describe('two volumes are the same storage', () => {
  test.each([
    [
      'for one path of one server',
      nfs('files', '/a'),
      { nfs: { path: '/a/', server: 'files', readOnly: true } },
      true,
    ],
    ['not for another path', nfs('files', '/a'), nfs('files', '/b'), false],
    ['not on another server', nfs('files', '/a'), nfs('attic', '/a'), false],
    [
      'for one handle of a driver',
      csi('efs', 'fs-1'),
      csi('efs', 'fs-1', { encryptInTransit: 'true' }),
      true,
    ],
    ['not for another handle', csi('efs', 'fs-1'), csi('efs', 'fs-2'), false],
    [
      'regardless of the handle if the server is named',
      csi('nfs.csi.k8s.io', 'one', { server: 'files', share: '/a' }),
      csi('nfs.csi.k8s.io', 'two', { server: 'files', share: '/a' }),
      true,
    ],
    [
      'not for an equal handle on another server',
      csi('nfs.csi.k8s.io', 'unique', { server: 'files', share: '/a' }),
      csi('nfs.csi.k8s.io', 'unique', { server: 'attic', share: '/a' }),
      false,
    ],
  ])('%s', (_, one, other, isSame) => {
    expect(idOf(one) === idOf(other)).toBe(isSame);
  });

  test('never on a node, as another region has other nodes', () => {
    const expected: Partial<Storage> = { id: undefined, isNetworkStorage: false };
    expect(storageOf({ hostPath: { path: '/data' } })).toMatchObject(expected);
    expect(storageOf({ local: { path: '/disk' } })?.id).toBeUndefined();
  });
});

test.each([
  [nfs('Files.example', '/letters'), ['nfs', 'files.example'], 'nfs files.example:/letters'],
  [
    { iscsi: { targetPortal: '10.0.0.1:3260', iqn: 'iqn.x', lun: 0 } },
    ['iscsi', '10.0.0.1'],
    'iscsi 10.0.0.1:iqn.x',
  ],
  [
    { cephfs: { monitors: ['[2001:db8::1]:6789', 'b:6789'] } },
    ['cephfs', '2001:db8::1', 'b'],
    'cephfs 2001:db8::1',
  ],
  [csi('efs.csi.aws.com', 'fs-1::ap-2'), ['efs.csi.aws.com'], 'efs.csi.aws.com fs-1::ap-2'],
  [
    csi('smb.csi.k8s.io', 'x', { source: '//files/share' }),
    ['smb.csi.k8s.io', 'files'],
    'smb.csi.k8s.io files:/share',
  ],
])('extracts the servers and a short description: %o', (spec, places, words) => {
  const expected: Partial<Storage> = { providers: places, description: words, isNetworkStorage: true };
  expect(storageOf({ ...spec })).toMatchObject(expected);
});

test('a ReadWriteOnce disk is not network storage', () => {
  expect(storageOf(csi('ebs.csi.aws.com', 'vol-1', {}, 'ReadWriteOnce'))?.isNetworkStorage).toBe(false);
});

test('returns undefined for an unknown volume type', () => {
  expect(storageOf({ capacity: { storage: '1Gi' } })).toBeUndefined();
  expect(storageOf(undefined)).toBeUndefined();
});
