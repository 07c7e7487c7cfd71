import { describe, expect, it } from 'vitest';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import {
  denyingRule,
  emptyVolumeCount,
  exclusionWarningsOf,
  isLossGrowing,
  massDeletionMarker,
  stepReason,
} from './stored-text.ts';

const step = (phase: StepStatus['phase'], message: string): StepStatus => ({
  id: 'restore/shop',
  kind: 'Restore',
  phase,
  message,
});

// The messages are as d3d676b wrote them. Do not update them when current messages change.
describe('facts that earlier releases stored only as text', () => {
  it.each([
    ['TimedOut', step('Failed', 'gave up after 10m: 0 of 1 ready; failover.stepTimeout can give it longer')],
    ['DependencyNotMet', step('Skipped', 'not started: it needs restore/db, which failed')],
    ['Cancelled', step('Skipped', 'cancelled on request')],
    [undefined, step('Failed', 'the webhook gave up after 3 attempts')],
  ])('recognises the step reason %s', (reason, stored) => {
    expect(stepReason(stored)).toBe(reason);
  });

  it.each([
    ['over 12s, growing, 2 claims', true, 2],
    ['a growing time', true, 0],
    ['3s, 1 claim', false, 1],
    ['nothing', false, 0],
  ])('reads the loss "%s"', (lost, isGrowing, volumes) => {
    expect([isLossGrowing({ lost }), emptyVolumeCount({ lost })]).toEqual([isGrowing, volumes]);
  });

  it('recognises the mass deletion marker, the denying rule and exclusion warnings', () => {
    const warning = 'spec.resources excludes 1 object that p1 has: Secret/shop/token';

    expect(massDeletionMarker({ point: 'p1', isTold: true })).toBe('deleted by mistake?');
    expect(denyingRule(undefined, 'RecoveryRegionUnhealthy: eu-north is Failed')).toBe(
      'RecoveryRegionUnhealthy',
    );
    expect(exclusionWarningsOf({ warnings: ['another warning', warning] })).toEqual([warning]);
  });

  it('prefers structured fields to the text', () => {
    expect(stepReason({ ...step('Failed', 'gave up after 1s'), reason: 'Cancelled' })).toBe('Cancelled');
    expect(isLossGrowing({ lost: 'a growing time', lossIsGrowing: false })).toBe(false);
    expect(emptyVolumeCount({ lost: '1 claim', emptyVolumes: 3 })).toBe(3);
    expect(massDeletionMarker({ marker: 'confirm me' })).toBe('confirm me');
    expect(denyingRule('MaxDataLoss', 'Other: text')).toBe('MaxDataLoss');
    expect(exclusionWarningsOf({ warnings: ['a', 'b'], exclusionWarnings: ['b'] })).toEqual(['b']);
  });
});
