import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import type { Fields } from '../../../api/fields.ts';
import { folderNaming, folderOwner, overlappingVolumes } from './folders.ts';

const aVolume = (name: string, spec: Fields) => anObject('PersistentVolume', name, { spec });
const nfs = (path: string, server = 'files') => ({ nfs: { server, path } });
const local = (node: string) => ({ hostPath: { path: '/a' }, nodeAffinity: { required: node } });
const csi = (more: Fields) => ({
  csi: { driver: 'nfs', volumeAttributes: { server: 'files', share: '/a', ...more } },
});

test.each<[string, Fields, Fields, number]>([
  ['the same folder', nfs('/a'), nfs('/a/'), 1],
  ['a folder inside it', nfs('/a'), nfs('/a/b'), 1],
  ['the whole export', nfs('/a/b'), nfs('/a'), 0],
  ['a longer name', nfs('/a'), nfs('/ab'), 0],
  ['another server', nfs('/a'), nfs('/a', 'other'), 0],
  ['the same node', local('x'), local('x'), 1],
  ['another node', local('x'), local('y'), 0],
  ['the same folder through CSI', csi({ subdir: 'b' }), nfs('/a/b'), 1],
  ['CSI volumes that name no folder', csi({}), csi({}), 0],
])('overlap with %s', (_, own, other, count) => {
  const volume = aVolume('own', own);
  expect(overlappingVolumes(volume, [volume, aVolume('other', other)])).toHaveLength(count);
});

test("a folder stays with an application's volume, or else with the first staging volume", () => {
  const claimed = (name: string, namespace = 'antipode-data') => aVolume(name, { claimRef: { namespace } });
  expect(folderOwner(claimed('a'), [claimed('b')])).toBeUndefined();
  expect(folderOwner(claimed('b'), [claimed('a')])).toEqual(claimed('a'));
  expect(folderOwner(claimed('a'), [claimed('b', 'shop')])).toEqual(claimed('b', 'shop'));
});

test('only metadata that may name a folder is passed on', () => {
  const storageClass = {
    ...anObject('StorageClass', 'nfs'),
    parameters: { pathPattern: '{{ .PVC.Labels.team }}' },
  };
  const naming = { team: 'a', 'nfs.io/storage-path': 'b' };
  expect(
    folderNaming(
      { ...naming, 'trident.netapp.io/cloneFromPVC': 'c', 'antipode.dev/holds': 'd' },
      storageClass,
    ),
  ).toEqual(naming);
});
