import { expect, it } from 'vitest';
import { givenUp, turnedRound } from '../../../test/support/moves.ts';
import { anExecution, aScenario, NOW, regions, type Told } from '../../../test/support/overview/fixtures.ts';
import { type ExecutionObject, type ScenarioObject, survey } from './facts.ts';
import { previewMove } from './move-preview.ts';
import { lineOf } from './overview.ts';

const closable: Told = ['Closable', 'MayClose', 'True'];
const turned = turnedRound('west', 'north');
const moved = { ...turned, placement: { ...turned.placement, reversed: undefined } };
const factsOf = (scenario: ScenarioObject, lost?: string, ...executions: readonly ExecutionObject[]) =>
  survey(scenario, { now: NOW, regions: regions(lost), scenarios: [scenario], executions });

it('a scenario whose copying has turned round is protected, and would fail over home', () => {
  expect(lineOf(factsOf(aScenario(turned)))).toMatchObject({
    urgency: 'Fine',
    region: 'north',
    recovery: 'west',
    lossMillis: 40_000,
  });
  expect(lineOf(factsOf(aScenario(turned), 'north')).next).toContain('fail over to west');
  expect(lineOf(factsOf(aScenario(turned), 'west')).state).toBe('Runs, not protected');
});

it.each([
  ['PersonDecides', 'Act', 'kubectl dr open shop REGION -n dr'],
  ['GateClosed', 'Act', 'remove what keeps it closed'],
  ['RegionSilent', 'Moved', 'bring west back'],
  ['RegionClosing', 'Moved', 'turns round by itself'],
  ['NotFenced', 'Moved', 'swap source and recovery'],
])(
  'one that is not fenced for the reason %s has the urgency %s, and is told: %s',
  (reason, urgency, next) => {
    const line = lineOf(factsOf(aScenario(moved, [['Fenced', reason]])));

    expect(line).toMatchObject({ urgency, next: expect.stringContaining(next) });
  },
);

it.each([
  ['runs', 'Busy', 'Switching over', { phase: 'Running' }],
  ['is on its way back', 'Busy', 'Switchover goes back', { ...givenUp(), phase: 'Running' }],
  ['went back', 'Fine', 'Protected', givenUp()],
  ['failed after a name had moved', 'Act', 'Switchover failed', { phase: 'Failed' }],
] as const)('a switchover that %s makes its scenario %s: %s', (_, urgency, state, status) => {
  const line = lineOf(factsOf(aScenario(), undefined, anExecution('Switchover', status)));

  expect(line).toMatchObject({ urgency, state, execution: 'run' });
});

it('a planned move that has not begun does not hide that the region is lost', () => {
  expect(lineOf(factsOf(aScenario(), 'west', anExecution('Switchover', {}))).remedy).toBe('Failover');
});

it.each([
  ['may not be closed', factsOf(aScenario({}, [['Closable', 'MayNotClose']]))],
  ['west is lost', factsOf(aScenario({}, [closable]), 'west')],
  ['not settled', factsOf(aScenario(moved, [closable, ['Fenced', 'RegionSilent']]))],
  ['not protected where it runs', factsOf(aScenario(moved, [closable]))],
  [
    'run is not over',
    factsOf(aScenario({}, [closable]), undefined, anExecution('Restore', { phase: 'Running' })),
  ],
])('what speaks against a planned move is said beforehand: %s', (words, facts) => {
  expect(previewMove(facts).against).toContain(words);
});
