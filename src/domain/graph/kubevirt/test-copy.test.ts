import { expect, it } from 'vitest';
import { aDataVolume, aVm, MAC } from '../../../../test/support/kubevirt.ts';
import { isolated } from '../../executions/dr-test/isolate-object.ts';
import { VM } from '../../objects/kubevirt/kinds.ts';

const inTest = (template: object) => isolated(aVm('shop/db', { template }), new Set([VM]));

it('keeps its disks and the Pod network, without its MAC address', () => {
  const volumes = [
    { name: 'root', dataVolume: { name: 'root' } },
    { name: 'init', cloudInitNoCloud: {} },
  ];
  const [pod, vlan] = [
    { name: 'pod', pod: {} },
    { name: 'vlan', multus: { networkName: 'production' } },
  ];
  const interfaces = [
    { name: 'vlan', bridge: {} },
    { name: 'pod', macAddress: MAC },
  ];

  expect(inTest({ volumes, networks: [vlan, pod], domain: { devices: { interfaces } } })).toHaveProperty(
    'object.spec.template.spec',
    { volumes, networks: [pod], domain: { devices: { interfaces: [{ name: 'pod' }] } } },
  );
});

it.each([
  { volumes: [{ name: 'root', hostDisk: {} }] },
  { domain: { devices: { hostDevices: [{ name: 'nic' }] } } },
])('is omitted with %j', (template) => {
  expect(inTest(template).kind).toBe('left-out');
});

it('has its DataVolumes only if VMs are allowed', () => {
  expect([[VM], []].map((kinds) => isolated(aDataVolume('shop/root'), new Set(kinds)).kind)).toEqual([
    'isolated',
    'left-out',
  ]);
});
