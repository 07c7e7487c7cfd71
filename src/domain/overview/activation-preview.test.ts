import { expect, it } from 'vitest';
import { reversedStatus } from '../../../test/support/moves.ts';
import { anExecution, aScenario } from '../../../test/support/overview/fixtures.ts';
import { activationConsequences, previewActivation } from './activation-preview.ts';

const moved = reversedStatus('west', 'north');

it('offers both regions of the last move, with an epoch above every known one', () => {
  expect(previewActivation(aScenario(moved), [])).toEqual({
    regions: ['north', 'west'],
    epoch: 6,
    blocker: undefined,
  });
});

it('falls back to the fences without a placement, and offers nothing if the scenario has never moved', () => {
  expect(previewActivation(aScenario({ gates: moved.gates }), []).regions).toEqual(['north', 'west']);
  expect(previewActivation(aScenario(), []).regions).toEqual([]);
});

it('is blocked by a running move, but not by a running DR test', () => {
  const blocker = (kind: 'Failover' | 'Test') =>
    previewActivation(aScenario(moved), [anExecution(kind, { phase: 'Running' })]).blocker;

  expect(blocker('Failover')).toContain('Failover run is still running');
  expect(blocker('Test')).toBeUndefined();
});

it('warns if the other region cannot be fenced', () => {
  const scenario = aScenario(moved, [['Closable', 'MayNotClose']]);

  const [fencing] = activationConsequences(scenario, previewActivation(scenario, []), 'west');

  expect(fencing).toContain('north may NOT be fenced');
});
