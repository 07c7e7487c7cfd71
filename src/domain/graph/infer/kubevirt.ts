/**
 * Rules for the disks and instance types of KubeVirt. A disk is restored in the order DataVolume, PVC, VM, because CDI
 * rejects a new DataVolume whose PVC already exists without data, and a VM would create a missing DataVolume itself.
 */

import { arrayAt, at, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { CDI_GROUP, controllerNamed, DATA_VOLUME, VM } from '../../objects/kubevirt/kinds.ts';
import { MATCHERS, revisionsOf } from '../kubevirt/generated-objects.ts';
import { clusterWide, defineRule, type FoundReference, inSameNamespace, type Rule } from './rule.ts';

const dataVolumeNamed = (name: unknown) => ({ group: CDI_GROUP, kind: 'DataVolume', name });
const pvcNamed = (name: unknown) => ({ kind: 'PersistentVolumeClaim', name });

export const kubevirtRules: readonly Rule[] = [
  defineRule('kubevirt-disk', [VM], {
    description: 'A VM comes after its DataVolumes and their PVCs, including those from its templates.',
    find: disks,
  }),
  defineRule('kubevirt-claim-of-data-volume', [DATA_VOLUME], {
    only: 'search',
    description: 'The data of a DataVolume is in the PVC of the same name.',
    find: (volume) => inSameNamespace(volume, pvcNamed(volume.metadata.name), 'metadata.name', true),
  }),
  // The owner rule is not enough: its edges are dropped on the cycle that a VM forms with the DataVolumes it owns.
  defineRule('kubevirt-data-volume-of-claim', ['PersistentVolumeClaim'], {
    description: 'A PVC comes after its DataVolume, which determines whether the disk is imported again.',
    find: (pvc) =>
      inSameNamespace(pvc, dataVolumeNamed(controllerNamed(pvc, DATA_VOLUME)), 'metadata.ownerReferences'),
  }),
  defineRule('kubevirt-instance-type', [VM], {
    description: 'A VM takes its size from an instance type, and its defaults from a preference.',
    find: instanceTypes,
  }),
  defineRule('kubevirt-revision', [VM], {
    description: 'A VM uses the copy of its instance type or preference in a ControllerRevision.',
    find: (vm) =>
      revisionsOf(vm).flatMap(({ name, field }) =>
        inSameNamespace(vm, { group: 'apps', kind: 'ControllerRevision', name }, field),
      ),
  }),
];

/** The DataVolume of a template, and the PVC of any DataVolume, are optional because they are created if missing. */
function disks(vm: KubeObject): readonly FoundReference[] {
  const templates = arrayAt(vm, 'spec', 'dataVolumeTemplates').map((entry) => at(entry, 'metadata', 'name'));
  const mounted = arrayAt(vm, 'spec', 'template', 'spec', 'volumes').map((entry) =>
    at(entry, 'dataVolume', 'name'),
  );
  const disk = (name: unknown, field: string) => [
    ...inSameNamespace(vm, dataVolumeNamed(name), field, templates.includes(name)),
    ...inSameNamespace(vm, pvcNamed(name), field, true),
  ];
  return [
    ...templates.flatMap((name, index) => disk(name, `spec.dataVolumeTemplates[${index}].metadata.name`)),
    ...mounted.flatMap((name, index) =>
      templates.includes(name) ? [] : disk(name, `spec.template.spec.volumes[${index}].dataVolume.name`),
    ),
  ];
}

const TYPE_GROUP = 'instancetype.kubevirt.io';
const TYPE_KINDS = { instancetype: 'Instancetype', preference: 'Preference' } as const;

/** KubeVirt accepts the kind in any case and in the plural, and defaults to the cluster-scoped one. */
function instanceTypes(vm: KubeObject): readonly FoundReference[] {
  return MATCHERS.flatMap((matcher) => {
    const [name, field] = [textAt(vm, 'spec', matcher, 'name'), `spec.${matcher}.name`];
    const kind = `VirtualMachine${TYPE_KINDS[matcher]}`;
    const isNamespaced = textAt(vm, 'spec', matcher, 'kind')?.toLowerCase().startsWith(kind.toLowerCase());
    // With a revision, the VM no longer needs the original.
    const optional = revisionsOf(vm).some((revision) => revision.matcher === matcher);
    return isNamespaced
      ? inSameNamespace(vm, { group: TYPE_GROUP, kind, name }, field, optional)
      : clusterWide(TYPE_GROUP, `VirtualMachineCluster${TYPE_KINDS[matcher]}`, name, field, optional);
  });
}
