import { expect, test } from 'vitest';
import { type CheckedMember, describeSplits, judgeDatabases } from './cluster-health.ts';
import { parseHealth } from './health.ts';
import { doubtsAboutWrites, membersBehind, rankPrimaries } from './leader.ts';

/** @param state such as `primary a`: the role and the cluster */
const health = (state: string) =>
  parseHealth([`role ${state.split(' ')[0]}`, `cluster ${state.split(' ')[1]}`], true);
const claim = (ordinal: number): string => `PersistentVolumeClaim/shop/data-db-${ordinal}`;

const members = (recorded: readonly string[], live = recorded): CheckedMember[] =>
  recorded.map((state, n) => ({
    source: {
      profile: 'redis',
      pod: `db-${n}`,
      container: 'db',
      mounts: [],
      paths: [],
      claim: claim(n),
      health: health(state),
    },
    check: { kind: 'ran', health: health(live[n] ?? '') },
  }));

const WHOLE = ['replica a', 'primary a', 'replica a'];
const APART = ['primary a', 'primary b', 'primary c'];

test.each([
  ['all have caught up', [0, 1, 2], []],
  ['the primary has changed since the capture', [2], [0, 1]],
  ['none has answered', [], [0, 2]],
])('finds the members that are behind if %s', (_, complete, behind) => {
  const set = members(WHOLE).map(({ source }) => source);
  expect(membersBehind([set], complete.map(claim))).toEqual(behind.map(claim));
});

test.each([
  ['the first to start leads', APART, [], [0, 1, 2]],
  ['a member that is behind never leads', APART, [0], [1, 2, 0]],
  ['a primary with replicas stays', ['primary a', 'primary b', 'replica b'], [], [1, 0]],
  ['shards of one cluster are no rivals', ['primary a', 'primary a'], [], [0]],
])('%s', (_, states, behind: number[], order) => {
  const started = states.map((state, n) => ({
    n,
    health: health(state),
    isBehind: behind.includes(n),
    startedAt: `2027-01-01T00:00:0${n}Z`,
  }));
  expect(rankPrimaries(started).map(({ n }) => n)).toEqual(order);
});

test.each([
  ['a whole database', WHOLE, WHOLE, true, false],
  [
    'a replica that was promoted since the capture',
    WHOLE,
    ['primary b', 'primary a', 'replica a'],
    false,
    true,
  ],
  ['one that was promoted before it', ['primary b', 'primary a', 'replica a'], undefined, false, true],
  ["an operator's members that are all primaries", APART, APART, true, true],
  ['independent shards', APART, APART, false, false],
])('judges whether the source is split: %s', (_, recorded, live, isOperated, isSplit) => {
  expect(describeSplits(members(recorded, live), () => isOperated).length > 0).toBe(isSplit);
});

test('accepts members that were apart in the source and have merged', () => {
  expect(judgeDatabases(members(APART, WHOLE)).map(({ state }) => state)).toEqual(['healthy']);
});

test.each([
  ['a complete member leads', WHOLE, WHOLE, [0, 2], []],
  ['a member that was behind leads', WHOLE, ['primary a', 'replica a', 'replica a'], [0, 2], ['db-0']],
  ['rival primaries have merged', APART, WHOLE, [], ['db-0', 'db-2']],
  ['independent servers stay apart', APART, APART, [], []],
])('finds the members that may have cost writes if %s', (_, recorded, live, behind: number[], pods) => {
  expect(doubtsAboutWrites(members(recorded, live), behind.map(claim))).toEqual(
    pods.map((pod) => expect.stringContaining(pod)),
  );
});

test('does not assume that a complete member leads where none can be checked', () => {
  const unchecked = members(WHOLE).map((one) => ({
    ...one,
    check: { kind: 'impossible', problem: '' } as const,
  }));
  expect(doubtsAboutWrites(unchecked, [claim(0)])).toHaveLength(1);
  expect(doubtsAboutWrites(unchecked, [])).toEqual([]);
});
