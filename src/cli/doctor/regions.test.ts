import { expect, it } from 'vitest';
import type { VoterState } from '../../api/v1alpha1/region-health-quorum.ts';
import { checkRegions } from './regions.ts';

function findingsWith(...standings: readonly VoterState[]) {
  const views = standings.map((standing, index) => ({ name: `o${index}`, standing, message: 'start it' }));
  const available = standings.filter((standing) => standing === 'Counts').length;
  const [status, reason] =
    available < 2 ? (['False', 'TooFewObservers'] as const) : (['True', 'EnoughObserversCount'] as const);
  const conditions = [{ type: 'Quorate', status, reason, message: 'who', lastTransitionTime: '' }];
  return checkRegions([
    { name: 'eu-west', status: { conditions, quorum: { required: 2, available, views } } },
  ]);
}

it('doctor counts the observers of a region', () => {
  expect(findingsWith('Counts', 'Counts', 'Counts')).toContainEqual({
    state: 'Good',
    about: 'observers of eu-west',
    message: '3 of 3 can vote, 2 required',
  });
});

it('doctor warns about a missing observer while there is still a quorum', () => {
  expect(findingsWith('Counts', 'Stale', 'Counts').at(-1)).toMatchObject({
    state: 'Look',
    message: 'o1 is stale; 2 of 3 can vote, 2 required',
    remedy: 'start it',
  });
});

it('doctor reports a single error when there are too few observers', () => {
  expect(findingsWith('Counts', 'Stale', 'CutOff')).toMatchObject([
    { state: 'Wrong', remedy: expect.stringContaining('failover must be started manually') },
  ]);
});

it("doctor warns that a region has the bucket's key, with the fix", () => {
  const condition = { type: 'SelfFencing', status: 'True', message: '', lastTransitionTime: '' } as const;
  const conditions = [{ ...condition, reason: 'BucketKeyInRegion' }];

  expect(checkRegions([{ name: 'eu-west', status: { conditions } }])).toMatchObject([
    { state: 'Look', remedy: expect.stringContaining('second key') },
  ]);
});
