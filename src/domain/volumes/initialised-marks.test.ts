import { expect, test } from 'vitest';
import { anObject } from '../../../test/support/objects.ts';
import { withoutMarks } from './initialised-marks.ts';

const marked = (annotations: Readonly<Record<string, string>>) =>
  anObject('PersistentVolumeClaim', 'shop/db-1', { metadata: { annotations } });

test.each([
  ['a database that CloudNativePG has initialised', 'cnpg.io/pvcStatus', 'ready'],
  ['one of its sibling by EDB', 'k8s.enterprisedb.io/pvcStatus', 'ready'],
  ['a disk that KubeVirt has imported', 'cdi.kubevirt.io/storage.pod.phase', 'Succeeded'],
  ['a disk that was there before its DataVolume', 'cdi.kubevirt.io/storage.populatedFor', 'vm-disk'],
])('an empty claim does not say that it holds %s', (_, name, value) => {
  const { claim, removed } = withoutMarks(marked({ [name]: value, team: 'data' }));
  expect(claim.metadata.annotations).toEqual({ team: 'data' });
  expect(removed).toEqual([`${name}: ${value}`]);
});

test('what is no such mark, or says something else, stays', () => {
  const claim = marked({ 'cnpg.io/pvcStatus': 'detached', 'cnpg.io/nodeSerial': '1' });
  expect(withoutMarks(claim)).toEqual({ claim, removed: [] });
});

test('no annotations are left where the mark was the only one', () => {
  expect(withoutMarks(marked({ 'cnpg.io/pvcStatus': 'ready' })).claim.metadata).toEqual({
    namespace: 'shop',
    name: 'db-1',
  });
});

test('a claim that is there says what its operator has made of it since', () => {
  const mark = { 'cnpg.io/pvcStatus': 'ready' };
  expect(withoutMarks(marked(mark), marked(mark))).toEqual({ claim: marked(mark), removed: [] });
  expect(withoutMarks(marked(mark), marked({})).removed).toEqual(['cnpg.io/pvcStatus: ready']);
});
