import { describe, expect, it } from 'vitest';
import { emptyVolumeCount, isLossGrowing, massDeletionMarker } from './stored-text.ts';

// The messages are as d3d676b wrote them. Do not update them when current messages change.
describe('facts that earlier releases stored only as text', () => {
  it.each([
    ['over 12s, growing, 2 claims', true, 2],
    ['a growing time', true, 0],
    ['3s, 1 claim', false, 1],
    ['nothing', false, 0],
  ])('reads the loss "%s"', (lost, isGrowing, volumes) => {
    expect([isLossGrowing({ lost }), emptyVolumeCount({ lost })]).toEqual([isGrowing, volumes]);
  });

  it('recognises the mass deletion marker', () => {
    expect(massDeletionMarker({ point: 'p1', isTold: true })).toBe('deleted by mistake?');
  });

  it('prefers structured fields to the text', () => {
    expect(isLossGrowing({ lost: 'a growing time', lossIsGrowing: false })).toBe(false);
    expect(emptyVolumeCount({ lost: '1 claim', emptyVolumes: 3 })).toBe(3);
    expect(massDeletionMarker({ marker: 'confirm me' })).toBe('confirm me');
  });
});
