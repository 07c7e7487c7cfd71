import { beforeEach, describe, expect, test } from 'vitest';
import { type ManualClock, manualClock } from '../../../test/support/manual-clock.ts';
import { specOf, testSite } from '../../../test/support/region-health/site.ts';
import { findCondition } from '../../domain/base/conditions.ts';
import { seconds, toRfc3339 } from '../../domain/base/time.ts';
import type { ObserverReading } from '../../domain/executions/health/eligible-voters.ts';
import type { ObserverLinks } from './observer-links.ts';

type Site = ReturnType<typeof testSite>;
let clock: ManualClock;
let here: Site;
let east: Site;
let south: Site;

const quorum = { observers: ['east', 'south'].map((name) => ({ name, secretName: name })) };
const links: ObserverLinks = {
  read: async (region, observers) =>
    new Map(
      observers.map(({ name }): [string, ObserverReading] => {
        const { view } = (name === 'east' ? east : south).objective.status(region);
        return [name, view === undefined ? { kind: 'none', problem: 'no view' } : { kind: 'view', view }];
      }),
    ),
  close: async () => undefined,
};
const west = (site = here) => site.objective.status('west');
const quorate = () => findCondition(west().conditions ?? [], 'Quorate');

async function run(duration: number, running = [east, south, here]): Promise<void> {
  for (let second = 0; second < duration; second += 5) {
    for (const site of running) await site.look();
    await clock.advance(seconds(5));
  }
}

async function loseWest(...sites: readonly Site[]): Promise<void> {
  for (const site of sites) site.lose('west');
  await run(40);
}

beforeEach(async () => {
  clock = manualClock();
  here = testSite('here', clock, links);
  east = testSite('east', clock, undefined);
  south = testSite('south', clock, undefined);
  for (const site of [here, east, south]) site.objective.put('west', specOf('west', { quorum }));
  await run(10);
});

describe('a region with a quorum', () => {
  test('is Failed from when a quorum saw the outage until it has been healthy for recoverAfter', async () => {
    const lostAt = toRfc3339(clock.now());
    await loseWest(east, south);
    expect(west()).toMatchObject({ verdict: 'Failed', failingSince: lostAt, view: { verdict: 'Healthy' } });

    for (const site of [east, south]) site.regain('west');
    await run(115);
    expect(west().verdict).toBe('Failed');
    await run(10);
    expect(here.events.at(-1)).toBe('RegionRecovered');
  });

  test('is not Failed when two observers lose it one after the other, or after a short relapse', async () => {
    await loseWest(east);
    east.regain('west');
    await loseWest(here);
    east.lose('west');
    await run(20);

    expect(west(east).verdict).toBe('Failed');
    expect(here.events).not.toContain('RegionFailed');
  });

  test('is not Failed when the observers lose all regions at once', async () => {
    for (const site of [east, south]) site.lose('north');
    await loseWest(east, south);

    expect(west().message).toContain('east is isolated, south is isolated');
    expect(here.events).not.toContain('RegionFailed');
  });

  test('is not Failed by observers that monitor no other region, and warns about that in advance', async () => {
    for (const site of [east, south]) site.objective.remove('north');
    await run(10);
    expect(west().withheld).toContain('east cannot detect an outage (it monitors no other region');

    await loseWest(east, south);
    expect(west().verdict).toBe('Healthy');
  });

  test('records one Event when too few observers are left', async () => {
    await run(30, [east, here]);
    expect([quorate()?.reason, west().withheld]).toEqual(['EnoughObserversCount', undefined]);

    await run(40, [here]);
    expect(quorate()).toMatchObject({ status: 'False', message: west().withheld });
    expect(here.events.filter((reason) => reason === 'TooFewObservers')).toHaveLength(1);
  });

  test('stays Failed with the same timestamps across an operator restart', async () => {
    await loseWest(east, south);
    const { verdictSince, failingSince } = west();

    here.restart(links);
    await run(40);

    expect(west()).toMatchObject({ verdict: 'Failed', verdictSince, failingSince });
  });

  test('does not stay Failed on the last views of stopped observers', async () => {
    await loseWest(here, east, south);
    await run(30, [here]);

    expect(west().verdict).toBe('Unreachable');
  });

  test('is not Failed by the verdict that an observer held before it became the operator', async () => {
    await loseWest(east);
    east.restart(links);
    await run(5);

    expect(west(east).verdict).toBe('Unreachable');
  });

  test('clears the quorum status when the quorum is removed', async () => {
    here.objective.put('west', specOf('west'));
    await run(5);

    expect([west().quorum, west().view, quorate()]).toEqual([undefined, undefined, undefined]);
    expect(west().message).toBe('2 of 2 zones healthy');
  });

  test('rejects an impossible quorum with the field and the allowed range', async () => {
    here.objective.put('west', specOf('west', { quorum: { ...quorum, required: 4 } }));
    await run(5);

    expect(west().message).toContain('spec.quorum.required: must be from 2 to 3');
    expect(quorate()).toBeUndefined();
  });
});
