import { expect, it } from 'vitest';
import { abortedMoveStatus, reversedStatus } from '../../../../test/support/moves.ts';
import {
  anExecution,
  aScenario,
  type ConditionShorthand,
  NOW,
  regions,
} from '../../../../test/support/overview/fixtures.ts';
import {
  type ExecutionObject,
  gatherScenarioFacts,
  type ScenarioObject,
} from '../../records/scenario/facts.ts';
import { problemsOf } from './assess.ts';
import { lineOf } from './overview.ts';
import { previewMove } from './previews.ts';

const closable: ConditionShorthand = ['Closable', 'MayFence', 'True'];
const turned = reversedStatus('west', 'north');
const moved = { ...turned, placement: { ...turned.placement, reversed: undefined } };
const factsOf = (scenario: ScenarioObject, lost?: string, ...executions: readonly ExecutionObject[]) =>
  gatherScenarioFacts(scenario, { now: NOW, regions: regions(lost), scenarios: [scenario], executions });

const withoutReprotection = (scenario: ScenarioObject): ScenarioObject => ({
  ...scenario,
  spec: { ...scenario.spec, failover: { ...scenario.spec.failover, reprotect: 'Manual' } },
});

it('a scenario with reversed replication is protected, and would fail over to its primary region', () => {
  expect(lineOf(factsOf(aScenario(turned)))).toMatchObject({
    urgency: 'Fine',
    region: 'north',
    recovery: 'west',
    lossMillis: 40_000,
  });
  expect(lineOf(factsOf(aScenario(turned), 'north')).next).toContain('fail over to west');
  expect(lineOf(factsOf(aScenario(turned), 'west')).state).toBe('Running, not protected');
});

it.each([
  [undefined, 'Split-brain risk'],
  ['2026-01-01T00:00:00Z', 'Fencing incomplete'],
])('a reversed scenario whose fencing is in progress, with closedAt %s, shows %s', (closedAt, state) => {
  const placement = { ...turned.placement, closedAt };

  expect(lineOf(factsOf(aScenario({ ...turned, placement }, [['Fenced', 'RegionClosing']]))).state).toBe(
    state,
  );
});

it.each([
  ['PersonDecides', 'Act', 'kubectl dr open shop REGION -n dr'],
  ['GateClosed', 'Act', 'fix the problem that keeps the region fenced'],
  ['RegionSilent', 'Moved', 'bring west back'],
  ['RegionClosing', 'Moved', 'reversed automatically'],
  ['NotFenced', 'Moved', 'apply the fix in the Fenced condition'],
])('Fenced=False with reason %s has urgency %s and the next action: %s', (reason, urgency, next) => {
  const line = lineOf(factsOf(aScenario(moved, [['Fenced', reason]])));

  expect(line).toMatchObject({ urgency, next: expect.stringContaining(next) });
});

it.each(['PersonDecides', 'GateClosed'])(
  'Fenced=False with reason %s rules out the phase Protected',
  (reason) => {
    const risks = problemsOf(factsOf(aScenario({}, [['Fenced', reason]]))).filter(({ isRisk }) => isRisk);

    expect(risks).toMatchObject([{ reason: 'ActiveRegionUnclear' }]);
  },
);

it.each([
  ['runs', 'Busy', 'Switching over', { phase: 'Running' }],
  ['is rolling back', 'Busy', 'Switchover rolling back', { ...abortedMoveStatus(), phase: 'Running' }],
  ['was rolled back', 'Fine', 'Protected', abortedMoveStatus()],
  ['failed after DNS was switched', 'Act', 'Switchover failed', { phase: 'Failed' }],
] as const)('a switchover that %s makes its scenario %s: %s', (_, urgency, state, status) => {
  const line = lineOf(factsOf(aScenario(), undefined, anExecution('Switchover', status)));

  expect(line).toMatchObject({ urgency, state, execution: 'run' });
});

it('a planned move that has not started does not hide that the region is down', () => {
  expect(lineOf(factsOf(aScenario(), 'west', anExecution('Switchover', {}))).remedy).toBe('Failover');
});

it.each([
  ['cannot be fenced', factsOf(aScenario({}, [['Closable', 'MayNotFence']]))],
  ['west is Failed', factsOf(aScenario({}, [closable]), 'west')],
  ['is not complete', factsOf(aScenario(moved, [closable, ['Fenced', 'RegionSilent']]))],
  ['failover.reprotect', factsOf(withoutReprotection(aScenario(moved, [closable])))],
  [
    'run is running',
    factsOf(aScenario({}, [closable]), undefined, anExecution('Restore', { phase: 'Running' })),
  ],
])('the preview reports why a planned move would be refused: %s', (words, facts) => {
  expect(previewMove(facts).blocker).toContain(words);
});

it.each([
  ['the first check of the fences', factsOf(aScenario())],
  ['fencing after the last move', factsOf(aScenario(moved, [closable, ['Fenced', 'RegionClosing']]))],
  ['the reversal of replication', factsOf(aScenario(moved, [closable]))],
])('the preview does not refuse a planned move that only has to wait for %s', (_, facts) => {
  expect(previewMove(facts).blocker).toBeUndefined();
});

it.each([
  ['Replicated', 'CaptureFailed'],
  ['DNSReady', 'RecordsNotOwned'],
])('the preview refuses a planned move with %s %s, unless the preflight is skipped', (type, reason) => {
  const facts = factsOf(aScenario({}, [closable, [type, reason]]));

  expect(previewMove(facts).blocker).toContain('--skip-preflight');
  expect(previewMove(facts, { skipPreflight: true }).blocker).toBeUndefined();
});

it('the preview shows the predicted downtime, and refuses a final capture that would time out', () => {
  const status = { replication: { lastCaptureMillis: 600_000 }, rto: { predictedP50Millis: 30_000 } };

  const { consequences, blocker } = previewMove(factsOf(aScenario(status, [closable])));

  expect(consequences[0]).toContain('about 10m30s');
  expect(blocker).toContain('failover.stepTimeout');
});

it.each([
  [undefined, 2],
  [true, 0],
] as const)(
  'a failback names unreplicated changes, unless they predate a lossless move (%s)',
  (lossless, warnings) => {
    const { placement, ...rest } = reversedStatus();
    const status = { ...rest, placement: { ...placement, departure: { recoveryPoint: 'p', lossless } } };

    const { consequences } = previewMove(factsOf(aScenario(status, [closable])));

    expect(consequences.filter((text) => /data\.mode|shop\/db/.test(text))).toHaveLength(warnings);
  },
);
