import { expect, it } from 'vitest';
import type { ReadinessBaseline } from './baseline.ts';
import { improvementOf, withImprovements } from './improvements.ts';

const having = (available: number) => ({ message: 'starting', available });
const running = (version: number, replicas?: number) => ({ template: { version }, replicas, note: '' });

it.for([
  ['has become ready', { stood: having(0) }, {}, {}],
  ['has no replicas and has become ready', { stood: { message: 'Pending' } }, {}, {}],
  ['has more replicas', { stood: having(0) }, { stood: having(2) }, { available: 2 }],
  ['has fewer replicas', { stood: having(2) }, { stood: having(1) }, { available: 2 }],
  ['has finished its rollout', { ran: running(1) }, {}, {}],
  ['is in a later rollout', { ran: running(1) }, { ran: running(2) }, {}],
  ['is in the same rollout', { ran: running(1) }, { ran: running(1) }, { ran: running(1) }],
  ['has lost its Pods during a rollout', { ran: running(1) }, { stood: having(0) }, { ran: running(1) }],
  ['has got its quota', { stood: having(1), ran: running(1, 1) }, {}, {}],
] as const)('the baseline of an object that %s', ([, before, seen, expected]) => {
  const improvement = improvementOf('web', before, { stood: undefined, ...seen });
  const baselines = new Map<string, ReadinessBaseline>([['web', before]]);

  const { stood, ran } = withImprovements(baselines, improvement && [improvement]).get('web') ?? {};

  expect({ available: stood?.available, ran }).toEqual(expected);
  expect(stood === undefined).toBe(!('available' in expected));
});

it('does not lower the baseline of a point that is newer than the one that the move read', () => {
  const baselines = new Map([['web', { stood: having(3) }]]);

  expect(
    withImprovements(baselines, [
      { key: 'web', available: 2 },
      { key: 'gone', ready: true },
    ]),
  ).toEqual(baselines);
});
