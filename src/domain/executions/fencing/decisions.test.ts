import { expect, test } from 'vitest';
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { decideFencing, type FenceObservation, type FencingFacts, mayUnfence } from './decisions.ts';

const home = { region: 'home', namespaces: [] };
const away = { ...home, region: 'away' };
const manual: Placement = { epoch: 6, state: 'Whole', startedAt: '', active: away, left: home };
const placement = { ...manual, execution: 'move' };
const NO_FENCE: FenceObservation = { fence: undefined, denied: undefined };
const DENIED = { ...NO_FENCE, denied: 'it may only read' };
const forHome = (epoch: number): FenceObservation => ({
  ...NO_FENCE,
  fence: { ...placement, epoch, active: home, left: away },
});
const seeing = (sights: Record<string, FenceObservation>): Partial<FencingFacts> => ({
  observations: new Map(Object.entries(sights)),
});
const facts: FencingFacts = {
  placement,
  observations: new Map(Object.entries({ home: NO_FENCE, away: NO_FENCE })),
  failed: [],
  dnsRegions: ['away'],
  runsOnlyInLeft: false,
};
const STILL_FENCED = seeing({ home: NO_FENCE, away: forHome(3) });
const PRIMARY_UNREACHABLE = seeing({ away: forHome(3) });

test.each<[string, string, Partial<FencingFacts>]>([
  ['is reachable', 'close', {}],
  ['is unreachable', 'unreachable', PRIMARY_UNREACHABLE],
  ['is read-only', 'denied', seeing({ home: DENIED })],
  ['still has a DNS record', 'doubt', { dnsRegions: ['home', 'away'] }],
  ['is the only one that has not failed', 'doubt', { failed: ['away'] }],
  ['alone has Pods', 'doubt', { runsOnlyInLeft: true }],
  [
    'was left by an unfinished emergency recovery',
    'doubt',
    { placement: { ...placement, emergency: true, state: 'Partial' } },
  ],
  ['was left by a finished emergency recovery', 'close', { placement: { ...placement, emergency: true } }],
  ['has lost its fence', 'doubt', { placement: { ...placement, closedAt: 'then' } }],
  ['was unfenced by a later move', 'doubt', seeing({ home: forHome(9) })],
  ['alone has Pods because the other is fenced', 'close', { ...STILL_FENCED, runsOnlyInLeft: true }],
  ['alone has Pods, and the other is fenced and Failed', 'doubt', { ...STILL_FENCED, failed: ['away'] }],
  [
    'alone has Pods, and the other cannot be unfenced',
    'doubt',
    { ...seeing({ home: NO_FENCE, away: { ...DENIED, fence: forHome(3).fence } }), runsOnlyInLeft: true },
  ],
  ['was deactivated by an administrator', 'close', { placement: manual, dnsRegions: ['home'] }],
])('when the previous region %s, the decision is: %s', (_, kind, changes) => {
  expect(decideFencing({ ...facts, ...changes }, home).kind).toBe(kind);
});

test.each<[string, boolean, Partial<FencingFacts>, boolean]>([
  ['the other is empty', true, STILL_FENCED, true],
  ['the other still has Pods', false, STILL_FENCED, false],
  ['the other is Failed, but reachable', false, { ...STILL_FENCED, failed: ['home'] }, false],
  ['the other is only unreachable', false, PRIMARY_UNREACHABLE, false],
  ['the other is unreachable and Failed', true, { ...PRIMARY_UNREACHABLE, failed: ['home'] }, false],
  [
    'the other is unreachable and an administrator has decided',
    true,
    { ...PRIMARY_UNREACHABLE, placement: manual },
    false,
  ],
  ['it was never fenced', true, {}, false],
  ['it is read-only', false, seeing({ away: DENIED }), true],
])('when %s, the active region may be unfenced: %s', (_, may, changes, isLeftEmpty) => {
  expect(mayUnfence({ ...facts, ...changes }, isLeftEmpty)).toBe(may);
});
