/**
 * KubeVirt copies a VM's instance type and preference into ControllerRevisions, so that later edits to them do not
 * change the VM. It records their names in the VM's status, or in earlier versions in its spec. The ControllerRevisions
 * and other generated objects are exceptions to graph/selection/omitted-objects.ts. Pure.
 */
import { textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { kindOf } from '../../objects/kinds.ts';
import { controllerNamed, siblingKey, VM } from '../../objects/kubevirt/kinds.ts';

export const MATCHERS = ['instancetype', 'preference'] as const;

export interface Revision {
  /** The field of the VM's spec that the revision belongs to. */
  readonly matcher: (typeof MATCHERS)[number];
  readonly name: string;
  /** The field that holds the name. */
  readonly field: string;
}

export function revisionsOf(vm: KubeObject): readonly Revision[] {
  return MATCHERS.flatMap((matcher) => {
    const pinned = textAt(vm, 'spec', matcher, 'revisionName');
    if (pinned) return [{ matcher, name: pinned, field: `spec.${matcher}.revisionName` }];
    const ref = `${matcher}Ref`;
    const name = textAt(vm, 'status', ref, 'controllerRevisionRef', 'name');
    // The status lags behind a spec that has just been changed to another instance type.
    const isCurrent = textAt(vm, 'status', ref, 'name') === textAt(vm, 'spec', matcher, 'name');
    return name && isCurrent ? [{ matcher, name, field: `status.${ref}.controllerRevisionRef.name` }] : [];
  });
}

// The exceptions that KubeVirt and CDI need from the general rules in graph/selection/omitted-objects.ts.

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
