import { expect, it } from 'vitest';
import { parseHealth } from './health.ts';

it('reads a member, with a position that a double cannot hold', () => {
  const lines = [
    'cluster rs 0',
    'role replica\r',
    'position 9007199254740993',
    'agree at-7 a b',
    'members 3',
  ];
  expect(parseHealth(lines, true)).toEqual({
    isHealthy: true,
    cluster: 'rs 0',
    role: 'replica',
    position: 9_007_199_254_740_993n,
    members: 3,
    agree: new Map([['at-7', 'a b']]),
  });
});

it('ignores notices and lines without a valid value', () => {
  const lines = ['Warning: cluster x', 'cluster ', 'role arbiter', 'position -1', 'agree key', 'members'];
  expect(parseHealth(lines, false)).toEqual({ isHealthy: false, agree: new Map() });
});
