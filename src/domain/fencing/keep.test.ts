import { expect, test } from 'vitest';
import type { Placement } from '../../api/v1alpha1/placement.ts';
import { decideClosing, type KeepFacts, mayOpen, type Sight } from './keep.ts';

const home = { region: 'home', namespaces: [] };
const away = { ...home, region: 'away' };
const said: Placement = { epoch: 6, state: 'Whole', startedAt: '', active: away, left: home };
const placement = { ...said, execution: 'move' };
const NO_GATE: Sight = { gate: undefined, denied: undefined };
const DENIED = { ...NO_GATE, denied: 'it may only read' };
const forHome = (epoch: number): Sight => ({
  ...NO_GATE,
  gate: { ...placement, epoch, active: home, left: away },
});
const seeing = (sights: Record<string, Sight>) => ({ sights: new Map(Object.entries(sights)) });
const facts: KeepFacts = {
  placement,
  ...seeing({ home: NO_GATE, away: NO_GATE }),
  failed: [],
  named: ['away'],
  runsOnlyInLeft: false,
};
const STILL_CLOSED = seeing({ home: NO_GATE, away: forHome(3) });
const HOME_SILENT = seeing({ away: forHome(3) });

test.each<[string, string, Partial<KeepFacts>]>([
  ['answers', 'close', {}],
  ['does not answer', 'unreachable', HOME_SILENT],
  ['may only be read', 'denied', seeing({ home: DENIED })],
  ['still has a name', 'doubt', { named: ['home', 'away'] }],
  ['is all that has not failed', 'doubt', { failed: ['away'] }],
  ['alone has Pods', 'doubt', { runsOnlyInLeft: true }],
  ['has lost its gate', 'doubt', { placement: { ...placement, closedAt: 'then' } }],
  ['was opened by a later move', 'doubt', seeing({ home: forHome(9) })],
  ['alone has Pods since the other is closed', 'close', { ...STILL_CLOSED, runsOnlyInLeft: true }],
  ['a person has decided against', 'close', { placement: said, named: ['home'] }],
])('of a region that was left and %s, the decision is: %s', (_, kind, changes) => {
  expect(decideClosing({ ...facts, ...changes }, home).kind).toBe(kind);
});

test.each<[string, boolean, Partial<KeepFacts>, boolean]>([
  ['the other is empty', true, STILL_CLOSED, true],
  ['the other still has Pods', false, STILL_CLOSED, false],
  ['the other is Failed, but answers', false, { ...STILL_CLOSED, failed: ['home'] }, false],
  ['the other is only silent', false, HOME_SILENT, false],
  ['the other is silent and Failed', true, { ...HOME_SILENT, failed: ['home'] }, false],
  ['the other is silent and a person has decided', true, { ...HOME_SILENT, placement: said }, false],
  ['it was never closed', true, {}, false],
  ['it may only be read', false, seeing({ away: DENIED }), true],
])('that the active region may be opened when %s is %s', (_, may, changes, isLeftEmpty) => {
  expect(mayOpen({ ...facts, ...changes }, isLeftEmpty)).toBe(may);
});
