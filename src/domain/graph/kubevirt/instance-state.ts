/**
 * The state of a VirtualMachine that only its running instance has. A recovery point records it in the manifest, so
 * the stored VM stays identical to the one in the source, and a restore pins it into the VM's spec. Pure.
 */

import { isDeepStrictEqual } from 'node:util';
import {
  arrayAt,
  definedFields,
  type Fields,
  fieldsAt,
  isFields,
  mergeFields,
  textAt,
} from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { isStarted, runStrategyOf } from '../../objects/kubevirt/kinds.ts';
import type { PointObject } from '../../objects/point-format/point.ts';
import { type Revision, revisionsOf } from './generated-objects.ts';

export type InstanceState = NonNullable<PointObject['instance']>;

const DOMAIN = ['spec', 'template', 'spec', 'domain'] as const;

/** These strategies start a new VM, even if the original has been stopped or has finished. */
const STARTS_ONCE: readonly string[] = ['RerunOnFailure', 'Once'];

export interface InstanceFacts {
  readonly instance: KubeObject | undefined;
  /** The state at the previous capture. */
  readonly before: InstanceState | undefined;
  /** False during an outage and in a fenced region, where a stopped VM was not stopped on purpose. */
  readonly isHealthy: boolean;
}

/** @returns only what the VM's spec does not determine; undefined if that is nothing */
export function instanceStateOf(vm: KubeObject, facts: InstanceFacts): InstanceState | undefined {
  const { instance, before } = facts;
  const reported = arrayAt(instance, 'status', 'interfaces');
  const known = new Map(Object.entries(before?.macAddresses ?? {}));
  const addresses = arrayAt(vm, ...DOMAIN, 'devices', 'interfaces').flatMap((declared) => {
    const name = textAt(declared, 'name') ?? '';
    const status = reported.find((entry) => textAt(entry, 'name') === name);
    const mac = textAt(status, 'mac') || known.get(name);
    return mac === undefined || textAt(declared, 'macAddress') ? [] : [[name, mac] as const];
  });
  const firmware = (field: 'uuid' | 'serial'): string | undefined => {
    const value = textAt(instance, 'spec', 'domain', 'firmware', field) || before?.[field];
    return textAt(vm, ...DOMAIN, 'firmware', field) ? undefined : value;
  };
  const state = definedFields({
    macAddresses: addresses.length === 0 ? undefined : Object.fromEntries(addresses),
    uuid: firmware('uuid'),
    serial: firmware('serial'),
    running: isRunning(vm, facts),
  });
  return Object.keys(state).length === 0 ? undefined : state;
}

/** @returns undefined if the run strategy determines it, or if it is unknown */
function isRunning(vm: KubeObject, { instance, before, isHealthy }: InstanceFacts): boolean | undefined {
  if (!['Manual', ...STARTS_ONCE].includes(runStrategyOf(vm))) return undefined;
  const phase = textAt(instance, 'status', 'phase');
  if (phase === 'Failed') return before?.running;
  if (instance === undefined ? isStarted(vm) : phase !== 'Succeeded') return true;
  return isHealthy && textAt(vm, 'status', 'printableStatus') === 'Stopped' ? false : before?.running;
}

/** Whether a restored VM only runs after a start request. */
export const needsStartRequest = (vm: KubeObject, state: InstanceState | undefined): boolean =>
  state?.running === true && runStrategyOf(vm) === 'Manual' && !isStarted(vm);

/**
 * Returns the VM as it must be created in another cluster to be the same machine.
 * @param isRestored whether a ControllerRevision is restored too. KubeVirt rejects a VM that names a missing one.
 */
export function withInstanceState(
  vm: KubeObject,
  { macAddresses = {}, uuid, serial, running }: InstanceState,
  isRestored: (revision: Revision) => boolean,
): KubeObject {
  const addresses = new Map(Object.entries(macAddresses));
  const interfaces = arrayAt(vm, ...DOMAIN, 'devices', 'interfaces').map((declared) => {
    const macAddress = addresses.get(textAt(declared, 'name') ?? '');
    return macAddress !== undefined && isFields(declared) ? { ...declared, macAddress } : declared;
  });
  const firmware = definedFields({ uuid, serial });
  const domain = {
    ...(addresses.size > 0 && { devices: { interfaces } }),
    ...(Object.keys(firmware).length > 0 && { firmware }),
  };
  const pinned = [
    Object.keys(domain).length === 0 ? {} : { template: { spec: { domain } } },
    running === false && STARTS_ONCE.includes(runStrategyOf(vm)) ? { runStrategy: 'Halted' } : {},
    ...revisionsOf(vm)
      .filter(isRestored)
      .map(({ matcher, name }) => ({ [matcher]: { revisionName: name } })),
  ].reduce<Fields>(mergeFields, fieldsAt(vm, 'spec') ?? {});
  return isDeepStrictEqual(pinned, vm['spec']) ? vm : { ...vm, spec: pinned };
}
