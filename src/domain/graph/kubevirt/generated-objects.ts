/** The exceptions that KubeVirt and CDI need from the general rules in graph/selection/omitted-objects.ts. Pure. */
import type { KubeObject } from '../../../api/object.ts';
import { kindOf } from '../../objects/kinds.ts';
import { controllerNamed, siblingKey, VM } from '../../objects/kubevirt/kinds.ts';
import { revisionsOf } from './revisions.ts';

/** Whether this is the ControllerRevision of a VM's instance type or preference, which cannot be recreated. */
export function isRevisionInUse(
  object: KubeObject,
  neighbours: { get(key: string): KubeObject | undefined },
): boolean {
  const owner = kindOf(object) === 'ControllerRevision.apps' ? controllerNamed(object, VM) : undefined;
  const vm = owner === undefined ? undefined : neighbours.get(siblingKey(object, VM, owner));
  return vm !== undefined && revisionsOf(vm).some(({ name }) => name === object.metadata.name);
}

/**
 * Whether CDI created the object for an import, upload or clone that is in progress. Scratch PVCs and upload Services
 * need no rule, because they are omitted together with the Pods that own them.
 */
export function isImportHelper(object: KubeObject): boolean {
  const { name, labels, annotations } = object.metadata;
  if (kindOf(object) === 'VolumeCloneSource.cdi.kubevirt.io')
    return annotations?.['cdi.kubevirt.io/ownedByDataVolume'] !== undefined;
  if (kindOf(object) !== 'PersistentVolumeClaim') return false;
  if (name.startsWith('prime-')) return controllerNamed(object, 'PersistentVolumeClaim') !== undefined;
  return name.startsWith('tmp-') && labels?.['cdi.kubevirt.io/OwnedByUID'] !== undefined;
}
