/** The kinds of KubeVirt and its Containerized Data Importer (CDI), their owner relations, and a VM's run state. */

import { arrayAt, at, textAt } from '../../../api/fields.ts';
import { controllerOf, groupOf, type KubeObject } from '../../../api/object.ts';
import type { Setting } from '../external-effects.ts';
import { kindName } from '../kinds.ts';

export const KUBEVIRT_GROUP = 'kubevirt.io';
export const CDI_GROUP = 'cdi.kubevirt.io';

export const VM = 'VirtualMachine.kubevirt.io';
export const VMI = 'VirtualMachineInstance.kubevirt.io';
export const DATA_VOLUME = 'DataVolume.cdi.kubevirt.io';

/** Returns the name of an object's controlling owner, if that owner has this kind. */
export function controllerNamed(object: KubeObject, kind: string): string | undefined {
  const owner = controllerOf(object);
  return owner && kindName(groupOf(owner.apiVersion), owner.kind) === kind ? owner.name : undefined;
}

/** Returns the refKey of an object in the same namespace. @param kind with its group, such as {@link VM} */
export const siblingKey = ({ metadata }: KubeObject, kind: string, name: string = metadata.name): string =>
  `${kind}/${metadata.namespace ?? ''}/${name}`;

/** The deprecated `spec.running` is the same as the strategies Always and Halted. */
export const runStrategyOf = (vm: KubeObject): string =>
  textAt(vm, 'spec', 'runStrategy') ?? (at(vm, 'spec', 'running') === true ? 'Always' : 'Halted');

/** Whether the status shows a requested, starting or running instance. */
export const isStarted = (vm: KubeObject): boolean =>
  arrayAt(vm, 'status', 'stateChangeRequests').some((request) => textAt(request, 'action') === 'Start') ||
  (at(vm, 'status', 'created') === true && textAt(vm, 'status', 'printableStatus') !== 'Stopped');

/** KubeVirt rejects a VM that has both fields, so this changes the one that is in use. */
export const haltSetting = (vm: KubeObject): Setting =>
  at(vm, 'spec', 'running') === undefined
    ? { path: ['spec', 'runStrategy'], value: 'Halted' }
    : { path: ['spec', 'running'], value: false };
