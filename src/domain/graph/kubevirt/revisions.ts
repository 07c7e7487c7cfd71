/**
 * KubeVirt copies a VM's instance type and preference into ControllerRevisions, so that later edits to them do not
 * change the VM. It records their names in the VM's status, or in earlier versions in its spec. Pure.
 */
import { textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';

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
