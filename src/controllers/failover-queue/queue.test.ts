import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { automaticSpec, lostRegion } from '../../../test/support/failover-queue/lost-region.ts';
import { minutes, seconds } from '../../domain/base/time.ts';

const ONE = { atOnce: 1, perHour: 0 };
const THREE = { pay: 9, shop: 0, wiki: -1 };
const pending = (reason: string) => ({ phase: 'Pending', conditions: [{ type: 'Admitted', reason }] });
const denied = (rule: string) => ({
  failoverDeniedBy: rule,
  conditions: [{ type: 'AutomaticFailover', reason: 'FailoverDenied', message: 'any text' }],
});

describe('the queue of automatic failovers', () => {
  it('reserves slots for high-priority failovers not yet created, even before the watch shows the verdict', () => {
    const region = lostRegion(ONE, THREE);
    region.regions.pop();

    expect(region.toPrepare('wiki')).toMatchObject({
      reason: 'FailoversAtOnce',
      message:
        'queued at position 2 with priority -1: the installation allows 1 automatic failover at once (failovers.atOnce); a manual failover starts immediately: kubectl dr failover wiki -n dr',
    });
    expect(region.toBegin('pay')).toBeUndefined();
  });

  it('delays neither a manual failover nor the request for approval', () => {
    const region = lostRegion(ONE, THREE);

    expect(region.toPrepare('wiki', {}, false)).toBeUndefined();
    expect(region.toBegin('wiki', {}, false)).toBeUndefined();
    expect(region.toPrepare('shop', { approval: 'Required' })).toBeUndefined();
  });

  it.each([
    ['a safety rule blocks', denied('MaxDataLoss')],
    ['is suspended', { acceptedSpec: { ...automaticSpec, priority: 9, suspend: true } }],
    ['runs elsewhere', { activeRegion: 'eu-north' }],
  ])('reserves no slot for a scenario that %s', (_what, status) => {
    const region = lostRegion(ONE, THREE);
    region.showScenario('pay', status);

    expect(region.toBegin('shop')).toBeUndefined();
  });

  it('keeps its order when the recovery region that all have waited for is back', () => {
    const region = lostRegion(ONE, THREE);
    region.showScenario('pay', denied('RecoveryRegionUnhealthy'));
    region.show('shop', pending('RecoveryRegionUnhealthy'));

    expect(region.toBegin('wiki')?.message).toContain('at position 2');
  });

  it.each([
    ['waits for approval', pending('WaitsForApproval'), { approval: 'Required' }],
    ['waits for its store', pending('StoreUnavailable'), {}],
    ['was refused', { phase: 'Refused' }, {}],
  ])('reserves no slot for an execution that %s', (_what, status, spec) => {
    const region = lostRegion(ONE, THREE);
    region.show('pay', status, spec);

    expect(region.toBegin('shop')).toBeUndefined();
  });

  it('skips a failover that is slow to read its point, which is then next in the queue', async () => {
    const region = lostRegion(ONE, THREE);
    region.toPrepare('pay');
    region.show('pay', pending('ReadingRecoveryPoint'));

    await region.during(seconds(29));
    expect(region.toPrepare('pay')).toBeUndefined();
    expect(region.toBegin('shop')).toBeDefined();
    await region.during(seconds(1));
    expect(region.toBegin('shop')).toBeUndefined();
    expect(region.toBegin('pay')?.message).toContain('at position 1');
  });

  it.each([
    ['has ended', 'Failed', {}],
    ['is paused', 'Running', { control: { paused: true } }],
  ])('wakes only the next failover when the running one %s', async (_what, phase, spec) => {
    const region = lostRegion(ONE, THREE);
    region.toBegin('pay');

    region.show('pay', { phase, startedAt: region.startedAt }, spec);
    await region.look();

    expect(region.woken).toEqual(['shop']);
  });

  it('lets a failover keep its slot while it progresses, but not while it only retries', async () => {
    const region = lostRegion(ONE, THREE);
    const { startedAt } = region;
    const at = (step: object) => {
      region.show('pay', { phase: 'Running', startedAt, steps: [{ startedAt, ...step }] });
      return region.during(seconds(9));
    };

    await at({});
    await at({ appliedAt: startedAt });
    expect(region.toBegin('shop')).toBeDefined();
    await at({ appliedAt: startedAt, attempts: 7 });
    expect(region.toBegin('shop')).toBeUndefined();
  });

  it.each([
    ['keeps', true],
    ['loses', false],
  ])('a failover without progress %s its slot (held back: %s)', async (_what, isHeldBack) => {
    const region = lostRegion(ONE, { shop: 0, pay: 9 });
    const { startedAt } = region;
    region.show('shop', { phase: 'Running', startedAt, steps: [{ startedAt }] });
    if (isHeldBack) region.holdBack('shop');

    await region.during(seconds(60));

    expect(region.toBegin('pay')?.reason).toBe(isHeldBack ? 'FailoversAtOnce' : undefined);
  });

  it('counts a start once although it had to be written twice', () => {
    const region = lostRegion({ atOnce: 1, perHour: 1 }, THREE);
    region.toBegin('pay');

    expect(region.toBegin('pay')).toBeUndefined();
  });

  it('applies the hourly limit across a restart, and reports when the next may start', async () => {
    const region = lostRegion({ atOnce: 0, perHour: 1 }, THREE);
    region.show('pay', { phase: 'Succeeded', startedAt: region.startedAt });
    const room = new Date(Date.parse(region.startedAt) + minutes(60)).toISOString();

    await region.during(minutes(59));
    region.restart();
    expect(region.toBegin('shop')).toMatchObject({
      reason: 'FailoversPerHour',
      message: expect.stringContaining(room),
    });
    await region.during(minutes(1));
    expect(region.toBegin('shop')).toBeUndefined();
  });

  it('starts exactly the highest priorities, in any request order, with late watches and restarts', async () => {
    const askers = fc.array(fc.record({ priority: fc.nat(5), isRestart: fc.boolean() }), { maxLength: 12 });
    const property = fc.property(askers, fc.nat(5), fc.nat(5), (all, atOnce, perHour) => {
      const priorities = Object.fromEntries(all.map(({ priority }, index) => [`s${index}`, priority]));
      const region = lostRegion({ atOnce, perHour }, priorities);
      const begun = new Map<string, number>();

      for (const [index, { priority, isRestart }] of all.entries()) {
        if (region.toBegin(`s${index}`) === undefined) begun.set(`s${index}`, priority);
        if (!isRestart) continue;
        for (const name of begun.keys()) region.show(name, { phase: 'Running', startedAt: region.startedAt });
        region.restart();
      }

      const room = Math.min(...[atOnce, perHour].filter((limit) => limit > 0));
      expect(descending([...begun.values()])).toEqual(descending(Object.values(priorities)).slice(0, room));
    });
    await fc.assert(property, { numRuns: 300 });
  });
});

const descending = (numbers: readonly number[]) => numbers.toSorted((a, b) => b - a);
