import { expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import type { PointVolume } from '../../objects/point-format/point.ts';
import { isDataElsewhere, pointData } from './point-data.ts';

const volume = (strategy: PointVolume['strategy']): PointVolume => ({
  claim: strategy,
  strategy,
  reason: '',
});
const of = (...strategies: readonly PointVolume['strategy'][]) =>
  pointData(manifestOf({ recoveryRegion: 'eu-north', volumes: strategies.map(volume) }));

test.each(['SnapshotHandle', 'VolSync'] as const)(
  'data replicated by %s is in the recovery region',
  (strategy) => {
    expect(of(strategy, 'Exclude')).toEqual({ claimsWithData: 1, claims: 1, dataRegion: 'eu-north' });
  },
);

test('data stored by a mover is readable from every region', () => {
  expect(of('VeleroDataMover')).toEqual({ claimsWithData: 1, claims: 1 });
});

test('a point with only objects has no volume data', () => {
  expect(of()).toEqual({ claimsWithData: 0, claims: 0 });
  expect(of('Exclude')).toEqual({ claimsWithData: 0, claims: 0 });
});

test('the data region is unknown if the point has no recovery region', () => {
  expect(pointData(manifestOf({ volumes: [volume('VolSync')] }))).toEqual({ claimsWithData: 1, claims: 1 });
});

test('PVCs that are restored empty are counted, unless that is deliberate', () => {
  const volumes = [
    volume('VolSync'),
    volume('Exclude'),
    { ...volume('Exclude'), claim: 'cache', onPurpose: true as const },
  ];
  const volumesWithoutData = ['Exclude', 'cache'];
  expect(pointData({ ...manifestOf({ volumes }), volumesWithoutData })).toEqual({
    claimsWithData: 1,
    claims: 2,
  });
});

test('data is elsewhere only when another region is known to have it', () => {
  expect(isDataElsewhere({ dataRegion: 'eu-north' }, 'eu-south')).toBe(true);
  expect(isDataElsewhere({ dataRegion: 'eu-north' }, 'eu-north')).toBe(false);
  expect(isDataElsewhere({}, 'eu-south')).toBe(false);
});
