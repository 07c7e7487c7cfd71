import { expect, it } from 'vitest';
import { aLauncherOf, anInstanceOf, aVm } from '../../../../test/support/kubevirt.ts';
import { inert, planStop } from '../../data/standby/inert.ts';
import { belongsTo } from '../../executions/fencing/pod-membership.ts';

it.each([
  [{ runStrategy: 'Always' }, { runStrategy: 'Halted' }],
  [{ runStrategy: 'Manual' }, { runStrategy: 'Halted' }],
  [{ running: true }, { running: false }],
])('a VM with %j is stopped with %j', (spec, stopped) => {
  expect(planStop(aVm('shop/db', { spec }))).toHaveProperty('patch.spec', stopped);
});

it('a halted VM needs no change, and is still held back from a standby', () => {
  const vm = aVm('shop/db', { spec: { runStrategy: 'Halted' } });

  expect([planStop(vm).kind, inert(vm).kind]).toEqual(['at-rest', 'held-back']);
});

it('a fence covers the launcher Pods of its member VMs only', () => {
  const isMember = belongsTo({ region: 'r', namespaces: ['shop'], members: ['VirtualMachine/shop/db'] });

  expect(['db', 'db-2'].map((name) => isMember(aLauncherOf(anInstanceOf(aVm(`shop/${name}`)))))).toEqual([
    true,
    false,
  ]);
});
