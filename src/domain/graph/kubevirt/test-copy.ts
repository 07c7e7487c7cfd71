/** What a VirtualMachine may keep in a DR test. Pure. */
import { arrayAt, at, isFields, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { Setting } from '../../objects/external-effects.ts';
import { DATA_VOLUME } from '../../objects/kubevirt/kinds.ts';

const TEMPLATE = ['spec', 'template', 'spec'] as const;
const INTERFACES = [...TEMPLATE, 'domain', 'devices', 'interfaces'] as const;

/** A test that may restore VMs may restore these too. */
export const VM_PARTS: readonly string[] = [
  DATA_VOLUME,
  'VirtualMachineInstancetype.instancetype.kubevirt.io',
  'VirtualMachinePreference.instancetype.kubevirt.io',
];

/** The volume types that come from an image, the VM's spec or its own namespace. */
export const OWN_VM_VOLUMES: readonly string[] = [
  'cloudInitConfigDrive',
  'cloudInitNoCloud',
  'containerDisk',
  'dataVolume',
  'downwardMetrics',
  'emptyDisk',
  'memoryDump',
  'serviceAccount',
  'sysprep',
];

/**
 * Removes the Multus networks, which a NetworkPolicy cannot isolate. Also removes the MAC addresses, because
 * KubeMacPool would refuse them to the VM of a real failover.
 */
export function podNetworkOnly(vm: KubeObject): readonly Setting[] {
  const networks = arrayAt(vm, ...TEMPLATE, 'networks').filter((network) => at(network, 'pod') !== undefined);
  const interfaces = arrayAt(vm, ...INTERFACES)
    .filter(isFields)
    .filter(({ name }) => networks.some((network) => textAt(network, 'name') === name))
    .map(({ macAddress: _mac, ...rest }) => rest);
  return [
    { path: [...TEMPLATE, 'networks'], value: networks },
    { path: INTERFACES, value: interfaces },
  ];
}
