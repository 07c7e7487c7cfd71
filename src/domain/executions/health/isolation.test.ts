import { describe, expect, test } from 'vitest';
import { seconds, tick } from '../../base/time.ts';
import { checkOtherRegions, isolationSuspected, type RegionObservation } from './isolation.ts';

const observation = (region: string, second: number, contact: boolean): RegionObservation => ({
  region,
  at: tick(second * 1000),
  contact,
  freshFor: seconds(15),
});
const now = tick(100_000);
const since = tick(90_000);
const own = observation('west', 100, false);

describe('before a region is declared failed', () => {
  test('contact with another region since the incident began rules out isolation', () => {
    const elsewhere = checkOtherRegions(
      [own, observation('north', 95, true), observation('south', 95, false)],
      'west',
      since,
      now,
    );
    expect(elsewhere).toEqual({ kind: 'contact', region: 'north' });
    expect(isolationSuspected(own, elsewhere)).toBe(false);
  });

  test('contact from before the incident is ignored', () => {
    const elsewhere = checkOtherRegions([own, observation('north', 89, true)], 'west', since, now);
    expect(elsewhere).toEqual({ kind: 'waiting', regions: ['north'] });
    expect(isolationSuspected(own, elsewhere)).toBe(false);
  });

  test('stale contact is ignored', () => {
    const elsewhere = checkOtherRegions([own, observation('north', 84, true)], 'west', undefined, now);
    expect(elsewhere.kind).toBe('waiting');
  });

  test('the observer is suspected of being isolated when no region responds', () => {
    const elsewhere = checkOtherRegions(
      [own, observation('north', 95, false), observation('south', 98, false)],
      'west',
      since,
      now,
    );
    expect(elsewhere).toEqual({ kind: 'nothing', regions: ['north', 'south'] });
    expect(isolationSuspected(own, elsewhere)).toBe(true);
    expect(isolationSuspected(observation('west', 100, true), elsewhere)).toBe(false);
  });

  test('isolation cannot be detected with a single region', () => {
    expect(checkOtherRegions([own], 'west', since, now)).toEqual({ kind: 'alone' });
  });
});
