/**
 * Simulates random histories of observers that stop, misreport, are isolated, are restored from backups or are listed
 * twice, and of a reader that is partitioned, pauses and restarts. Each verdict is checked against the real write times
 * of the views, which the reader does not know.
 */
import { beforeAll, describe, expect, test } from 'vitest';
import type { SharedView } from '../../../api/v1alpha1/region-health-quorum.ts';
import { seconds, tick } from '../../base/time.ts';
import {
  type ObserverReading,
  type ReceivedObservation,
  receiveObservation,
  votersOf,
} from './eligible-voters.ts';
import { type Ballot, countVotes } from './quorum.ts';

const HISTORIES = 100_000;
const ROUNDS = 10;
const STALE_AFTER = seconds(21);
const LOSS = { zones: ['a'], seconds: 60 };
const NO_ANSWER: ObserverReading = { kind: 'none', problem: 'no answer' };

/** Returns random integers below a bound. fast-check's arbitraries would take minutes for this many histories. */
type Random = (bound: number) => number;
function seededRandom(seed: number): Random {
  let state = Math.imul(seed, 0x9e3779b1);
  return (bound) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * bound);
  };
}

interface Written extends SharedView {
  readonly writtenAt: number;
}

function write(cluster: string, sequence: number, writtenAt: number, random: Random): Written {
  const mood = random(10);
  const verdict = mood < 8 ? 'Failed' : 'Healthy';
  const loss = mood < 7 ? LOSS : undefined;
  return {
    cluster,
    sequence,
    writtenAt,
    verdict,
    loss,
    cutOff: random(8) === 0,
    region: 'west-1',
    message: '',
  };
}

interface Site {
  readonly name: string;
  view: Written;
  isDead: boolean;
}

interface Link {
  readonly name: string;
  readonly site: Site;
  isParted: boolean;
  /** The last view that came through. */
  delivered: Written | undefined;
}

interface Round {
  readonly ballot: Ballot;
  readonly isFailed: boolean;
  /** The last view that the reader received from each voter, in order. */
  readonly delivered: readonly (Written | undefined)[];
  readonly now: number;
  readonly startedAt: number;
}

function linksOf(here: Site, siteOf: (name: string) => Site, random: Random): readonly Link[] {
  let site = here;
  return ['a', 'b', 'c', 'd'].slice(random(4)).map((name) => {
    if (random(8) !== 0) site = siteOf(name);
    return { name, site, isParted: false, delivered: undefined };
  });
}

function live(site: Site, now: number, step: number, random: Random): void {
  if (random(6) === 0) site.isDead = !site.isDead;
  if (site.isDead) return;
  const isRestored = random(30) === 0;
  site.view = isRestored
    ? write(site.name, -now, 0, random)
    : write(site.name, now, now - random(step), random);
}

function play(seed: number, check: (round: Round) => void): void {
  const random = seededRandom(seed);
  const siteOf = (name: string): Site => ({ name, view: write(name, 0, 0, random), isDead: random(6) === 0 });
  const here = siteOf('here');
  const links = linksOf(here, siteOf, random);
  const all = links.length + 1;
  const required = Math.floor(all / 2) + 1 + random(Math.ceil(all / 2));
  const heard = new Map<string, ReceivedObservation>();
  let [now, startedAt, wasFailed] = [1_000_000, 0, false];
  for (let round = 0; round < ROUNDS; round += 1) {
    const step = 1 + random(random(8) === 0 ? 60_000 : 12_000);
    now += step;
    if (random(15) === 0) heard.clear();
    if (heard.size === 0) startedAt = now;
    for (const { site } of links) live(site, now, step, random);
    here.view = write(here.name, now, now, random);
    for (const link of links) {
      if (random(link.isParted ? 3 : 8) === 0) link.isParted = !link.isParted;
      if (!link.isParted) link.delivered = link.site.view;
      const reading: ObserverReading = link.isParted ? NO_ANSWER : { kind: 'view', view: link.site.view };
      heard.set(link.name, receiveObservation(heard.get(link.name), reading, tick(now)));
    }
    const voters = votersOf(here.view, heard, STALE_AFTER, tick(now));
    const ballot: Ballot = { voters, required, wasFailed, localVerdict: 'Unreachable' };
    wasFailed = countVotes(ballot).verdict === 'Failed';
    check({
      ballot,
      isFailed: wasFailed,
      delivered: [here.view, ...links.map((link) => link.delivered)],
      now,
      startedAt,
    });
  }
}

/** Counts the connected clusters whose fresh view satisfies the predicate. */
function witnesses({ delivered, now }: Round, predicate: (view: Written) => boolean): number {
  const views = delivered.filter(
    (view) => view && now - view.writtenAt <= STALE_AFTER && !view.cutOff && predicate(view),
  );
  return new Set(views.map((view) => view?.cluster)).size;
}

/** Each returns whether the property held, or undefined if it does not apply to the round. */
const PROPERTIES: Readonly<Record<string, (round: Round) => boolean | undefined>> = {
  'no minority ever makes a region Failed': (round) => {
    if (!round.isFailed || round.ballot.wasFailed) return undefined;
    const count = witnesses(round, ({ loss }) => loss !== undefined);
    return count >= round.ballot.required && 2 * count > round.delivered.length;
  },
  'no region stays Failed without a quorum once the reader has polled long enough': (round) =>
    round.isFailed && round.now - round.startedAt > STALE_AFTER
      ? witnesses(round, ({ verdict }) => verdict === 'Failed') >= round.ballot.required
      : undefined,
  'no stale view affects a verdict': (round) =>
    isIgnored(round, ({ writtenAt }) => round.now - writtenAt > STALE_AFTER),
  'no isolated observer affects a verdict': (round) => isIgnored(round, ({ cutOff }) => cutOff),
  'an isolated reader reports that it is isolated': ({ delivered, ballot }) =>
    delivered[0]?.cutOff === true ? ballot.voters[0]?.standing === 'CutOff' : undefined,
  'enough valid views of an outage make it Failed, regardless of the others': ({ ballot, isFailed }) =>
    ballot.voters.filter(({ view }) => view?.loss !== undefined).length >= ballot.required
      ? isFailed
      : undefined,
};

function isIgnored({ delivered, ballot }: Round, isUnfit: (view: Written) => boolean): boolean | undefined {
  const unfit = ballot.voters.filter(
    (_, index) => delivered[index] !== undefined && isUnfit(delivered[index]),
  );
  return unfit.length === 0 ? undefined : unfit.every(({ view }) => view === undefined);
}

describe(`in ${HISTORIES} histories`, () => {
  const results = Object.entries(PROPERTIES).map(([name, law]) => ({
    name,
    law,
    tried: 0,
    brokenBy: new Set<number>(),
  }));

  beforeAll(() => {
    for (let seed = 1; seed <= HISTORIES; seed += 1)
      play(seed, (round) => {
        for (const result of results) {
          const held = result.law(round);
          if (held !== undefined) result.tried += 1;
          if (held === false) result.brokenBy.add(seed);
        }
      });
  }, 120_000);

  test.each(results.map((result) => [result.name, result] as const))('%s', (_name, { tried, brokenBy }) => {
    expect([...brokenBy].slice(0, 5), 'seeds').toEqual([]);
    expect(tried).toBeGreaterThan(10_000);
  });
});
