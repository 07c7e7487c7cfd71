import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { withoutInitAnnotations } from './init-annotations.ts';

const marked = (annotations: Readonly<Record<string, string>>) =>
  anObject('PersistentVolumeClaim', 'shop/db-1', { metadata: { annotations } });

test.each([
  ['a database that CloudNativePG has initialised', 'cnpg.io/pvcStatus', 'ready'],
  ['a database that the EDB operator has initialised', 'k8s.enterprisedb.io/pvcStatus', 'ready'],
  ['a disk that KubeVirt has imported', 'cdi.kubevirt.io/storage.pod.phase', 'Succeeded'],
  ['a disk that existed before its DataVolume', 'cdi.kubevirt.io/storage.populatedFor', 'vm-disk'],
])('an empty PVC loses the annotation for %s', (_, name, value) => {
  const { claim, removed } = withoutInitAnnotations(marked({ [name]: value, team: 'data' }));
  expect(claim.metadata.annotations).toEqual({ team: 'data' });
  expect(removed).toEqual([`${name}: ${value}`]);
});

test('keeps other annotations and other values', () => {
  const claim = marked({ 'cnpg.io/pvcStatus': 'detached', 'cnpg.io/nodeSerial': '1' });
  expect(withoutInitAnnotations(claim)).toEqual({ claim, removed: [] });
});

test('omits the annotations field if nothing remains', () => {
  expect(withoutInitAnnotations(marked({ 'cnpg.io/pvcStatus': 'ready' })).claim.metadata).toEqual({
    namespace: 'shop',
    name: 'db-1',
  });
});

test('an existing PVC keeps what its operator has set since the restore', () => {
  const mark = { 'cnpg.io/pvcStatus': 'ready' };
  expect(withoutInitAnnotations(marked(mark), marked(mark))).toEqual({ claim: marked(mark), removed: [] });
  expect(withoutInitAnnotations(marked(mark), marked({})).removed).toEqual(['cnpg.io/pvcStatus: ready']);
});
