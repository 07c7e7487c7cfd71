import { expect, test } from 'vitest';
import { fateOf, GRACE, ownerStateOf } from './leftovers.ts';

const PODS = ['none', 'starting', 'running', 'ended'] as const;

test('a staging volume or a hand-over is never removed, and is reported once its scenario is gone', () => {
  for (const role of ['staging-volume', 'hand-over', 'set-aside'] as const)
    for (const pod of PODS) {
      expect(fateOf({ role, pod, owner: 'executing' }).kind).toBe('leave');
      expect(fateOf({ role, pod, owner: 'paused' }).kind).not.toBe('remove');
      expect(fateOf({ role, pod, owner: 'gone' }).kind).toBe('report');
    }
});

test.for([
  ['hand-over', 'report'],
  ['staging-volume', 'leave'],
  ['set-aside', 'leave'],
] as const)("without an execution, the fate of a working scenario's %s is %s", ([role, expected]) => {
  expect(fateOf({ role, pod: 'none', owner: 'working' }).kind).toBe(expected);
});

test.for([
  ['run', 'working', ['none', 'ended']],
  ['run', 'paused', PODS],
  ['input', 'working', []],
  ['input', 'gone', PODS],
  ['fill', 'working', ['ended']],
  ['fill', 'executing', []],
  ['fill', 'gone', ['none', 'ended']],
] as const)('the %s of a %s scenario is soon removed if its Pod is %j', ([role, owner, expected]) => {
  const removed = PODS.filter((pod) => {
    const fate = fateOf({ role, owner, pod });
    return fate.kind === 'remove' && fate.after === GRACE;
  });
  expect(removed).toEqual(expected);
});

const spec = { source: { region: 'west' }, recovery: { region: 'north' } };
const suspended = { ...spec, suspend: true };
const moved = { ...spec, recovery: { region: 'south' } };

test.for([
  ['a new scenario', 'working', { spec }],
  ['a suspended one', 'paused', { spec: suspended, status: { acceptedSpec: suspended } }],
  ['one whose edit is not accepted', 'working', { spec: moved, status: { acceptedSpec: spec } }],
  ['one with another recovery region', 'gone', { spec: moved, status: { acceptedSpec: moved } }],
  ['one that was taken over', 'paused', { spec, status: { ownership: { state: 'TakenOver' } } }],
  ['one that another has moved', 'paused', { spec, status: { ownership: { state: 'RunsElsewhere' } } }],
  ['a duplicate', 'working', { spec, status: { ownership: { state: 'Duplicate' } } }],
  ['one that has failed over', 'paused', { spec, status: { acceptedSpec: spec, activeRegion: 'north' } }],
] as const)('in its recovery region, %s is %s', ([, expected, fields]) => {
  const scenario = { apiVersion: '', kind: 'DRScenario', metadata: { name: 'shop' }, ...fields };
  expect(ownerStateOf(scenario, 'north', 'to')).toBe(expected);
});
