import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { FenceOrder } from '../../../api/fence-agent.ts';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { mayReplace } from './epochs.ts';
import { judgeOrder, type OrderFacts, orderOf, placementOf, replyToPing } from './orders.ts';

const spec = drScenarioSpec.parse({
  source: { region: 'west' },
  recovery: { region: 'north' },
  objectives: { rpo: '5m', rto: '5m' },
  resources: { namespaces: ['shop'] },
  replication: {
    transforms: [{ name: 'login', match: 'true', patch: [{ op: 'add', path: '/a', value: '"hunter2"' }] }],
    databases: { profiles: [{ name: 'postgresql', backup: 'echo hunter2' }] },
  },
});
const startedAt = '2026-01-01T00:00:00Z';
const side = (region: string) => ({ region, namespaces: ['shop'] });
const moveOf = (epoch: number, left: string, active: string) => ({
  epoch,
  startedAt,
  left: side(left),
  active: side(active),
});
const fenceOf = (...args: Parameters<typeof moveOf>): Placement => ({ ...moveOf(...args), state: 'Whole' });
const anOrder = (move: FenceOrder['move'], token: string | undefined): FenceOrder => ({
  ...orderOf({ namespace: 'dr', name: 'shop' }, move, spec),
  token,
});
const facts: OrderFacts = {
  region: 'west',
  tokens: ['term', 'challenge'],
  fence: undefined,
  obeyed: undefined,
};

test.each<[string, Partial<OrderFacts>, ReturnType<typeof judgeOrder>]>([
  ['no fence', {}, 'fence'],
  ["an earlier failback's open fence", { fence: fenceOf(3, 'north', 'west') }, 'fence'],
  ['the fence of this move', { fence: fenceOf(6, 'west', 'north') }, 'keep'],
  ['that fence, and other tokens', { fence: fenceOf(6, 'west', 'north'), tokens: ['next'] }, 'keep'],
  ["a rollback's open fence", { fence: fenceOf(7, 'north', 'west') }, 'outdated'],
  ['an open fence of the same epoch', { fence: fenceOf(6, 'north', 'west') }, 'outdated'],
  ['the fence of a later move', { fence: fenceOf(12, 'west', 'north') }, 'outdated'],
  ['a removed fence', { obeyed: `6@${startedAt}` }, 'removed'],
  ['a fence that was removed before its move completed', { obeyed: `5@${startedAt}` }, 'removed'],
  ["a deleted scenario's move of the same epoch", { obeyed: '6@2025-01-01T00:00:00Z' }, 'fence'],
  ['other tokens', { tokens: ['next'] }, 'ignore'],
  ['another name', { region: 'south' }, 'ignore'],
  ["the target's name", { region: 'north' }, 'ignore'],
])('the verdict on an order in a region with %s', (_, found, verdict) => {
  expect(judgeOrder(anOrder(moveOf(6, 'west', 'north'), 'term'), { ...facts, ...found })).toBe(verdict);
});

test('an order has no transforms and no scripts, because the bucket is not encrypted', () => {
  const text = JSON.stringify(anOrder(moveOf(3, 'west', 'north'), 'term'));

  expect(text).toContain('postgresql');
  expect(text).not.toContain('hunter2');
});

const regions = fc.constantFrom('west', 'north', 'south');
const moves = fc.tuple(fc.integer({ min: 1, max: 6 }), regions, regions);
const tokens = fc.constantFrom('term', 'challenge', 'earlier', '', undefined);
const orders = fc.tuple(moves, tokens).map(([move, token]) => anOrder(moveOf(...move), token));
const fences = fc.option(
  moves.map((move) => fenceOf(...move)),
  { nil: undefined },
);
const RUNS = { numRuns: 2000 };

test('Pods stop only in the region that was left, on a current token or behind a closed fence', async () => {
  await fc.assert(
    fc.property(orders, fences, (order, fence) => {
      const verdict = judgeOrder(order, { ...facts, fence });
      if (verdict !== 'fence' && verdict !== 'keep') return;

      expect(order.move.left.region).toBe('west');
      expect(order.move.active.region).not.toBe('west');
      const isCurrent = facts.tokens.some((token) => token === order.token);
      const isClosed = fence !== undefined && fence.active.region !== 'west';
      expect(verdict === 'fence' ? isCurrent : isClosed).toBe(true);
    }),
    RUNS,
  );
});

test('an order replaces only an earlier fence, and never writes its own twice', async () => {
  await fc.assert(
    fc.property(orders, fences, (order, fence) => {
      if (judgeOrder(order, { ...facts, fence }) !== 'fence') return;
      const written = placementOf(order);
      const obeyed = `${written.epoch}@${startedAt}`;

      expect(written.epoch).toBeGreaterThan(fence?.epoch ?? 0);
      expect(mayReplace(fence, written)).toBe(true);
      expect(judgeOrder(order, { ...facts, fence: written, obeyed })).toBe('keep');
      // An administrator has removed it, or put the earlier one back.
      for (const now of [undefined, fence])
        expect(judgeOrder(order, { ...facts, fence: now, obeyed })).toBe('removed');
    }),
    RUNS,
  );
});

test.each([
  ['keeps its generation without a new ping', 'a', { term: 't.4', echo: 'a' }, 'store', 4, 'a'],
  ['announces a generation for a new ping', 'b', { term: 't.4', echo: 'a' }, 'announce', 5, 'b'],
  ['stores the generation that it has announced', 'b', { term: 't.5', echo: 'b' }, 'store', 5, 'b'],
  ['does so before it answers a later ping', 'c', { term: 't.5', echo: 'b' }, 'store', 5, 'b'],
])('the agent %s', (_, nonce, published, kind, generation, echo) => {
  const reply = replyToPing(nonce, { generation: 4, nextTerm: 't.5', ping: 'a', published });

  expect(reply).toEqual({ kind, generation, echo });
});
