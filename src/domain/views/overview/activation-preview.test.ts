import { expect, it } from 'vitest';
import { executed, journalAt } from '../../../../test/support/fencing/executed.ts';
import { reversedStatus } from '../../../../test/support/moves.ts';
import { anExecution, aScenario } from '../../../../test/support/overview/fixtures.ts';
import { placementBy } from '../../executions/fencing/placement.ts';
import { activationConsequences, activationRefusal, previewActivation } from './activation-preview.ts';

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
  const scenario = aScenario(moved, [['Closable', 'MayNotFence']]);

  const [fencing] = activationConsequences(scenario, previewActivation(scenario, []), 'west');

  expect(fencing).toContain('north is NOT fenced');
});

it.each([
  ['prepare', {}, ['north']],
  ['capture', {}, ['north']],
  ['open', {}, ['north']],
  ['restore/db', {}, []],
  ['capture', { returns: true }, []],
] as const)('after a move that failed at %s with %o, refuses %o', (step, more, refused) => {
  const [from, to] = [
    { region: 'west', namespaces: [] },
    { region: 'north', namespaces: [] },
  ];
  const { status } = executed(
    { epoch: 1, planned: true, from, to, ...more },
    journalAt(step, { phase: 'Failed' }),
    { phase: 'Failed' },
  );
  const move = anExecution('Switchover', status);
  const scenario = { uid: status.plan?.scenarioUid, status: { placement: placementBy(move) } };

  expect(['west', 'north'].filter((region) => activationRefusal(scenario, [move], region))).toEqual(refused);
});
