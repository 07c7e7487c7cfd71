import { describe, expect, it } from 'vitest';
import { anInstanceOf, aVm, MAC } from '../../../../test/support/kubevirt.ts';
import { instanceStateOf, needsStartRequest, withInstanceState } from './instance-state.ts';

const identity = { macAddresses: { default: MAC }, uuid: 'uuid-1', serial: 'serial-1' };
const vm = aVm('shop/db');
const healthy = { instance: undefined, before: undefined, isHealthy: true };
const withStrategy = (runStrategy: string, status: object = { printableStatus: 'Stopped' }) =>
  aVm('shop/db', { spec: { runStrategy }, status });

describe('the recorded state', () => {
  it('has the identity of the instance', () => {
    expect(instanceStateOf(vm, { ...healthy, instance: anInstanceOf(vm) })).toEqual(identity);
  });

  it('omits what the spec determines', () => {
    const pinned = withInstanceState(vm, identity, () => true);

    expect(
      instanceStateOf(pinned, { ...healthy, instance: anInstanceOf(vm, 'Running', 'x') }),
    ).toBeUndefined();
  });

  it('keeps the identity while there is no instance, and follows a new instance', () => {
    const instance = anInstanceOf(vm, 'Running', 'new');

    expect(instanceStateOf(vm, { ...healthy, before: identity })).toEqual(identity);
    expect(instanceStateOf(vm, { ...healthy, before: identity, instance })?.macAddresses).toEqual({
      default: 'new',
    });
  });

  it.each([
    { phase: 'Running', isHealthy: true, before: false, running: true },
    { phase: undefined, isHealthy: true, before: true, running: false },
    { phase: 'Succeeded', isHealthy: true, before: true, running: false },
    { phase: 'Failed', isHealthy: true, before: true, running: true },
    // A fence stops the VM before the final capture of a planned move.
    { phase: 'Succeeded', isHealthy: false, before: true, running: true },
    { phase: undefined, isHealthy: false, before: true, running: true },
    { phase: undefined, isHealthy: false, before: false, running: false },
  ])('of a manual VM: %j', ({ phase, isHealthy, before, running }) => {
    const instance = phase === undefined ? undefined : anInstanceOf(vm, phase);
    const facts = { instance, isHealthy, before: { running: before } };

    expect(instanceStateOf(withStrategy('Manual'), facts)?.running).toBe(running);
  });
});

describe('the restored VM', () => {
  it('has the identity in its template', () => {
    expect(withInstanceState(vm, identity, () => true)).toHaveProperty('spec.template.spec.domain', {
      devices: { interfaces: [{ name: 'default', macAddress: MAC }] },
      firmware: { uuid: 'uuid-1', serial: 'serial-1' },
    });
  });

  it.each([
    ['Manual', true, 'Manual', true],
    ['Manual', false, 'Manual', false],
    ['RerunOnFailure', true, 'RerunOnFailure', false],
    ['RerunOnFailure', false, 'Halted', false],
    ['Once', false, 'Halted', false],
  ])('with %s and running %s gets %s; start request: %s', (strategy, running, expected, isStarted) => {
    const restored = withInstanceState(withStrategy(strategy), { running }, () => true);

    expect(restored).toHaveProperty('spec.runStrategy', expected);
    expect(needsStartRequest(restored, { running })).toBe(isStarted);
  });

  it('is not started twice', () => {
    expect(needsStartRequest(withStrategy('Manual', { created: true }), { running: true })).toBe(false);
  });

  it('names its revision only if that is restored too', () => {
    const sized = aVm('shop/db', {
      spec: { instancetype: { name: 'small' } },
      status: { instancetypeRef: { name: 'small', controllerRevisionRef: { name: 'r1' } } },
    });

    expect(withInstanceState(sized, {}, () => true)).toHaveProperty('spec.instancetype.revisionName', 'r1');
    expect(withInstanceState(sized, {}, () => false)).toBe(sized);
  });
});
