import { expect, it } from 'vitest';
import { aDataVolume, aPvcOf, aVm } from '../../../../test/support/kubevirt.ts';
import { anObject, controlledBy } from '../../../../test/support/objects.ts';
import { asPopulated, isDataVolumePvc, POPULATED_FOR } from './disks.ts';

const root = aDataVolume('shop/root');

it("marks a PVC, and removes its reference to CDI's populator", () => {
  const source = { apiGroup: 'cdi.kubevirt.io', kind: 'VolumeImportSource', name: 'x' };
  const pvc = asPopulated(
    aPvcOf(root, { spec: { dataSource: source, dataSourceRef: source, volumeMode: 'Block' } }),
  );

  expect(pvc.metadata.annotations).toEqual({ [POPULATED_FOR]: 'root' });
  expect(pvc['spec']).toEqual({ volumeMode: 'Block' });
});

it('does not mark a PVC whose import had not finished', () => {
  const pvc = aPvcOf(root, { metadata: { annotations: { 'cdi.kubevirt.io/storage.pod.phase': 'Running' } } });

  expect(asPopulated(pvc)).toBe(pvc);
});

it('recognises the PVC of a template whose DataVolume was garbage-collected, but no other PVC of the VM', () => {
  const vm = aVm('shop/db', { spec: { dataVolumeTemplates: [{ metadata: { name: 'root' } }] } });
  const isDisk = (name: string) =>
    isDataVolumePvc(
      anObject('PersistentVolumeClaim', `shop/${name}`, { metadata: controlledBy(vm) }),
      () => vm,
    );

  expect([isDisk('root'), isDisk('persistent-state-for-db')]).toEqual([true, false]);
});
