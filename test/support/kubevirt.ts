/** Builds KubeVirt and CDI objects for tests. */
import type { KubeObject, ObjectMeta } from '../../src/api/object.ts';
import { anObject, controlledBy, type ObjectParts } from './objects.ts';

export const MAC = '02:00:00:aa:bb:01';

export interface VmParts {
  readonly spec?: object;
  /** Merged into the spec of the template. */
  readonly template?: object;
  readonly status?: object;
}

/** A VM with one interface, and without a MAC address or firmware identity. */
export const aVm = (where: string, { spec = { runStrategy: 'Always' }, template, status }: VmParts = {}) =>
  anObject('VirtualMachine', where, {
    apiVersion: 'kubevirt.io/v1',
    spec: {
      ...spec,
      template: {
        metadata: { labels: { app: 'db' } },
        spec: { domain: { devices: { interfaces: [{ name: 'default' }] } }, ...template },
      },
    },
    ...(status && { status }),
  });

const placeOf = ({ metadata }: KubeObject): string => `${metadata.namespace}/${metadata.name}`;

export const anInstanceOf = (vm: KubeObject, phase = 'Running', mac = MAC) =>
  anObject('VirtualMachineInstance', placeOf(vm), {
    apiVersion: 'kubevirt.io/v1',
    metadata: controlledBy(vm),
    spec: { domain: { firmware: { uuid: 'uuid-1', serial: 'serial-1' } } },
    status: { phase, interfaces: [{ name: 'default', mac }] },
  });

export const aDataVolume = (where: string, metadata: Partial<ObjectMeta> = {}) =>
  anObject('DataVolume', where, {
    apiVersion: 'cdi.kubevirt.io/v1beta1',
    metadata,
    spec: { source: { http: { url: 'https://images.example/disk.qcow2' } } },
  });

export const aPvcOf = (dataVolume: KubeObject, { metadata, ...parts }: ObjectParts = {}) =>
  anObject('PersistentVolumeClaim', placeOf(dataVolume), {
    ...parts,
    metadata: { ...controlledBy(dataVolume), ...metadata },
  });

export const aLauncherOf = (instance: KubeObject, parts: ObjectParts = {}) =>
  anObject('Pod', `${instance.metadata.namespace}/virt-launcher-${instance.metadata.name}-x7k2p`, {
    metadata: { ...controlledBy(instance), labels: { app: 'db' } },
    spec: { containers: [{ name: 'compute', image: 'launcher' }] },
    ...parts,
  });
