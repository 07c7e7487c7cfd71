import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { anExecution, aRegion, aScenario, minute } from '../../../test/support/notify/statuses.ts';
import type { KubeObject } from '../../api/object.ts';
import { fromRfc3339, instant, minutes } from '../time.ts';
import type { News } from './news.ts';
import { saidBy } from './said.ts';
import { type Told, whatIsNew } from './told.ts';

const at = (count: number) => fromRfc3339(minute(count)) ?? instant(0);

function look(objects: readonly KubeObject[], told: Told, now: number) {
  const present = new Set(
    objects.filter(({ kind }) => kind !== 'DRExecution').map(({ metadata }) => metadata.uid ?? ''),
  );
  return whatIsNew(objects.flatMap(saidBy), present, told, at(now));
}

/** What is told of a region that goes through these verdicts. */
function toldOf(...states: readonly (readonly [string, number])[]): readonly string[] {
  let told: Told = {};
  return states.flatMap(([verdict, zonesFailed], minuteOfIt) => {
    const seen = look([aRegion(verdict, minuteOfIt, zonesFailed)], told, minuteOfIt);
    ({ told } = seen);
    return seen.news.map(({ event }) => event);
  });
}

describe('what is new of a region', () => {
  it('is nothing while all is well', () => {
    expect(toldOf(['Healthy', 0], ['Degraded', 0], ['Unreachable', 0], ['Healthy', 0])).toEqual([]);
  });

  it('is its whole way down and back, each step once', () => {
    const way = toldOf(['Degraded', 1], ['Unreachable', 2], ['Failed', 3], ['Degraded', 1], ['Healthy', 0]);
    expect(way).toEqual(['RegionFailing', 'RegionFailed', 'RegionFailing', 'RegionRecovered']);
  });

  it('is not that it is back when it has only gone out of sight', () => {
    expect(toldOf(['Failed', 3], ['Unknown', 0], ['Healthy', 0])).toEqual([
      'RegionFailed',
      'RegionRecovered',
    ]);
  });
});

describe('what is new of an execution', () => {
  it('is all of it for who looks only at the end', () => {
    const execution = anExecution({ names: [2], phase: 'Succeeded', finished: 3 });
    const { news, told } = look([execution], {}, 4);
    expect(news.map(({ event }) => event)).toEqual(['FailoverStarted', 'NamesMoved', 'FailoverEnded']);
    expect(look([execution], told, 5).news).toEqual([]);
  });

  it('is nothing a day after it, and nothing is remembered of it', () => {
    const execution = anExecution({ phase: 'Succeeded', finished: 3 });
    const { told } = look([execution], {}, 4);
    expect(look([execution], told, 25 * 60)).toEqual({ news: [], told: {} });
    expect(look([execution], {}, 25 * 60).news).toEqual([]);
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

/** Statuses as they follow each other, with times that change only when what they speak of does. */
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

/** @param isKilled at which moments the operator dies before what it noticed is written, and looks again */
function tellAll(
  history: readonly (readonly KubeObject[])[],
  isKilled: (moment: number) => boolean,
): readonly News[] {
  let kept = JSON.stringify({});
  return history.flatMap((objects, now) => {
    if (isKilled(now)) look(objects, JSON.parse(kept), now);
    const { news, told } = look(objects, JSON.parse(kept), now);
    kept = JSON.stringify(told);
    return news;
  });
}

describe('over any history, with restarts at any moment,', () => {
  it('nothing is lost, and no id is told twice', () => {
    fc.assert(
      fc.property(fc.array(moment, { maxLength: 40 }), (moments) => {
        const history = historyOf(moments);
        const ids = tellAll(history, (now) => moments[now]?.isKilled === true).map(({ id }) => id);
        expect(ids).toEqual(tellAll(history, () => false).map(({ id }) => id));
        expect(new Set(ids).size).toBe(ids.length);
        const wanted = history
          .flat()
          .flatMap(saidBy)
          .filter(({ event }) => !/Failing|Recovered/.test(event));
        expect(wanted.filter(({ id }) => !ids.includes(id))).toEqual([]);
      }),
      { seed: 20_261, numRuns: 100 },
    );
  });
});

it('forgets objects that are gone', () => {
  const { told } = look([aRegion('Failed', 0, 3)], {}, 1);
  const other = look([aRegion('Failed', 0, 3, 'eu-north')], told, instant(minutes(0)));
  expect(Object.keys(other.told)).toEqual(['uid-eu-north']);
});
