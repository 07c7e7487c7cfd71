import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { anExecution, aRegion, aScenario, minute } from '../../../../test/support/notify/statuses.ts';
import type { KubeObject } from '../../../api/object.ts';
import { fromRfc3339, instant, minutes } from '../../base/time.ts';
import { findNewNotifications, type RecordedIds } from './deduplicate.ts';
import { notificationsOf } from './from-status.ts';
import type { StatusNotification } from './notification.ts';

const at = (count: number) => fromRfc3339(minute(count)) ?? instant(0);

function scan(objects: readonly KubeObject[], told: RecordedIds, now: number) {
  const present = new Set(
    objects.filter(({ kind }) => kind !== 'DRExecution').map(({ metadata }) => metadata.uid ?? ''),
  );
  return findNewNotifications(objects.flatMap(notificationsOf), present, told, at(now));
}

/** Returns the events that are notified for a region that goes through these verdicts. */
function notifiedEvents(...states: readonly (readonly [string, number])[]): readonly string[] {
  let told: RecordedIds = {};
  return states.flatMap(([verdict, zonesFailed], minuteOfIt) => {
    const result = scan([aRegion(verdict, minuteOfIt, zonesFailed)], told, minuteOfIt);
    ({ told } = result);
    return result.news.map(({ event }) => event);
  });
}

describe('new notifications for a region', () => {
  it('are empty while no zone fails', () => {
    expect(notifiedEvents(['Healthy', 0], ['Degraded', 0], ['Unreachable', 0], ['Healthy', 0])).toEqual([]);
  });

  it('cover each step of a failure and recovery once', () => {
    const way = notifiedEvents(
      ['Degraded', 1],
      ['Unreachable', 2],
      ['Failed', 3],
      ['Degraded', 1],
      ['Healthy', 0],
    );
    expect(way).toEqual(['RegionFailing', 'RegionFailed', 'RegionFailing', 'RegionRecovered']);
  });

  it('do not treat an Unknown verdict as a recovery', () => {
    expect(notifiedEvents(['Failed', 3], ['Unknown', 0], ['Healthy', 0])).toEqual([
      'RegionFailed',
      'RegionRecovered',
    ]);
  });
});

describe('new notifications for an execution', () => {
  it('include its whole history if it is first seen at the end', () => {
    const execution = anExecution({ names: [2], phase: 'Succeeded', finished: 3 });
    const { news, told } = scan([execution], {}, 4);
    expect(news.map(({ event }) => event)).toEqual(['FailoverStarted', 'NamesMoved', 'FailoverEnded']);
    expect(scan([execution], told, 5).news).toEqual([]);
  });

  it('are empty a day after it ended, when its IDs are forgotten', () => {
    const execution = anExecution({ phase: 'Succeeded', finished: 3 });
    const { told } = scan([execution], {}, 4);
    expect(scan([execution], told, 25 * 60)).toEqual({ news: [], told: {} });
    expect(scan([execution], {}, 25 * 60).news).toEqual([]);
  });
});

const verdicts = fc.constantFrom(
  ['Healthy', 0],
  ['Degraded', 1],
  ['Unreachable', 2],
  ['Failed', 3],
  ['Unknown', 0],
);
const reasons = fc.constantFrom('RecoveryPointVerified', 'RecoveryPointTooOld');
const moment = fc.record({ verdict: verdicts, rpo: reasons, goesOn: fc.boolean(), isKilled: fc.boolean() });
type Moment = typeof moment extends fc.Arbitrary<infer T> ? T : never;

/** Builds a sequence of statuses whose timestamps change only when the state does. */
function historyOf(moments: readonly Moment[]): readonly (readonly KubeObject[])[] {
  let verdictSince = 0;
  let rpoSince = 0;
  let stage = 0;
  return moments.map(({ verdict, rpo, goesOn }, now) => {
    if (moments[now - 1]?.verdict[0] !== verdict[0]) verdictSince = now;
    if (moments[now - 1]?.rpo !== rpo) rpoSince = now;
    if (goesOn) stage = Math.min(stage + 1, 3);
    const parts = [{}, { names: [1] }, { names: [1], phase: 'Failed', finished: 2 }][stage - 1];
    return [
      aRegion(verdict[0], verdictSince, verdict[1]),
      aScenario({ Protected: [rpo, rpoSince] }),
      ...(parts === undefined ? [] : [anExecution(parts)]),
    ];
  });
}

/** @param isKilled whether the operator dies at a step before writing the ledger, and repeats the scan */
function notifyAll(
  history: readonly (readonly KubeObject[])[],
  isKilled: (moment: number) => boolean,
): readonly StatusNotification[] {
  let kept = JSON.stringify({});
  return history.flatMap((objects, now) => {
    if (isKilled(now)) scan(objects, JSON.parse(kept), now);
    const { news, told } = scan(objects, JSON.parse(kept), now);
    kept = JSON.stringify(told);
    return news;
  });
}

describe('over any history, with restarts at any moment,', () => {
  it('nothing is lost, and no ID is notified twice', async () => {
    await fc.assert(
      fc.property(fc.array(moment, { maxLength: 40 }), (moments) => {
        const history = historyOf(moments);
        const ids = notifyAll(history, (now) => moments[now]?.isKilled === true).map(({ id }) => id);
        expect(ids).toEqual(notifyAll(history, () => false).map(({ id }) => id));
        expect(new Set(ids).size).toBe(ids.length);
        const wanted = history
          .flat()
          .flatMap(notificationsOf)
          .filter(({ event }) => !/Failing|Recovered/.test(event));
        expect(wanted.filter(({ id }) => !ids.includes(id))).toEqual([]);
      }),
      { numRuns: 100 },
    );
  });
});

it('forgets objects that are gone', () => {
  const { told } = scan([aRegion('Failed', 0, 3)], {}, 1);
  const other = scan([aRegion('Failed', 0, 3, 'eu-north')], told, instant(minutes(0)));
  expect(Object.keys(other.told)).toEqual(['uid-eu-north']);
});
