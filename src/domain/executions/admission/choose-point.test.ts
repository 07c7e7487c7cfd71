import { describe, expect, test } from 'vitest';
import { type Choice, choosePoint, type FoundPoint, type PointFacts } from './choose-point.ts';

const point = (name: string, changes: Partial<PointFacts> = {}): PointFacts => ({
  name,
  capturedAt: `2026-01-01T00:0${name.slice(1)}:00Z`,
  digest: `sha256:${name}`,
  ...changes,
});
const verified = (name: string): PointFacts => point(name, { verifiedAt: '2026-01-01T01:00:00Z' });
const found = (name: string, changes: Partial<FoundPoint> = {}): FoundPoint => ({
  ...point(name),
  sourceRegion: 'eu-west',
  ...changes,
});
const lost = (name: string, objective: string) => found(name, { foreign: true, objective });
const choose = (
  recoveryPoint: string,
  listed: readonly PointFacts[],
  inStore: readonly FoundPoint[] | undefined,
): Choice => {
  const regions = { sourceRegion: 'eu-west', recoveryRegion: 'eu-north' };
  return choosePoint({ scenario: 'shop', recoveryPoint, ...regions }, listed, inStore);
};
const chosen = (name: string, unproven: object) => ({ kind: 'chosen', point: { name, unproven } });
const none = (message: RegExp) => ({ kind: 'none', message: expect.stringMatching(message) });

describe('without a verified point', () => {
  test('the newest stored point is chosen, and marked as unverified', () => {
    expect(choose('latest', [], [found('p1'), found('p2')])).toMatchObject(chosen('p2', {}));
    expect(choose('latest', [point('p3')], [found('p1'), found('p3')])).toMatchObject(chosen('p3', {}));
  });

  test('the newest point of a lost objective cluster is chosen, and marked as foreign', () => {
    const choice = choose('latest', [], [lost('p1', 'uid-a'), lost('p2', 'uid-a')]);

    expect(choice).toMatchObject(chosen('p2', { foreign: true, objective: 'uid-a' }));
  });

  test('a point of this objective cluster takes precedence over foreign ones', () => {
    expect(choose('latest', [], [found('p1'), lost('p2', 'uid-a')])).toMatchObject(chosen('p1', {}));
  });

  test('the user must choose between points of several other objective clusters', () => {
    const choice = choose('latest', [], [lost('p1', 'uid-a'), lost('p2', 'uid-b')]);

    expect(choice).toEqual(none(/several objective clusters.* spec\.recoveryPoint: p2, p1$/));
    expect(choose('p1', [], [lost('p1', 'uid-a'), lost('p2', 'uid-b')])).toMatchObject(
      chosen('p1', { foreign: true, objective: 'uid-a' }),
    );
  });

  test('a point from another source region must be named, as it may belong to another application', () => {
    const other = found('p1', { sourceRegion: 'us-east' });

    expect(choose('latest', [], [other])).toEqual(none(/its name in spec\.recoveryPoint: p1$/));
    expect(choose('p1', [], [other])).toMatchObject(chosen('p1', {}));
  });

  test('a point whose data is in another region is never chosen', () => {
    const there = found('p2', { dataRegion: 'eu-south' });

    expect(choose('latest', [], [there])).toEqual(none(/the volume data of p2 is in eu-south/));
    expect(choose('latest', [], [there, found('p1')])).toMatchObject(chosen('p1', {}));
    expect(choose('p2', [point('p2')], [there])).toEqual(none(/volume data in eu-south, not in eu-n/));
  });

  test('no point is chosen unless the store was listed, and the message gives the remedy', () => {
    expect(choose('latest', [point('p1')], undefined)).toEqual(none(/only unverified ones.*: p1$/));
    expect(choose('p1', [point('p1')], undefined)).toEqual(none(/is not verified/));
  });

  test('a point with a damaged archive is not advised', () => {
    const listed = [point('p1'), point('p2', { damage: 'its archive is missing' })];

    expect(choose('latest', listed, undefined)).toEqual(none(/: p1$/));
    expect(choose('latest', listed, [found('p2', { sourceRegion: 'eu-north' })])).toEqual(none(/: p1$/));
  });

  test('a listed point that is no longer in the store is not chosen', () => {
    expect(choose('p1', [point('p1')], [])).toEqual(
      none(/p1 of shop is not verified and is no longer complete in the store/),
    );
  });
});

describe('with a verified point', () => {
  test('latest never means an unverified point, however new it is', () => {
    const choice = choose('latest', [verified('p1')], [found('p1'), found('p2')]);

    expect(choice).toMatchObject({ kind: 'chosen', point: { name: 'p1' } });
    expect(choice).not.toHaveProperty('point.unproven');
  });

  test('an older unverified point can be named, for example after bad data was replicated', () => {
    const listed = [verified('p2'), point('p1')];

    expect(choose('p1', listed, [found('p2'), found('p1')])).toMatchObject(chosen('p1', {}));
  });
});

test.each<[string, FoundPoint, string]>([
  ['is newer and not listed', found('p4'), 'p4'],
  ['is older', found('p1'), 'p2'],
  ['is listed as unverified', found('p3'), 'p2'],
  ['belongs to another objective cluster', lost('p4', 'uid-a'), 'p2'],
  ['is from the other region', found('p4', { sourceRegion: 'eu-north' }), 'p2'],
])('a failover weighs the verified point against a stored one that %s', (_, stored, name) => {
  const wanted = {
    scenario: 'shop',
    recoveryPoint: 'latest',
    sourceRegion: 'eu-west',
    recoveryRegion: 'eu-north',
    prefersNewer: true,
  };

  expect(choosePoint(wanted, [verified('p2'), point('p3')], [stored])).toMatchObject({ point: { name } });
});
