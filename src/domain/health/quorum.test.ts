import { describe, expect, test } from 'vitest';
import type { SharedView } from '../../api/v1alpha1/region-health-quorum.ts';
import { seconds, tick } from '../time.ts';
import { voicesOf } from './eligible-voters.ts';
import { attendance, explainCount } from './explain-quorum.ts';
import { type Heard, hear } from './hearing.ts';
import { type Ballot, countVotes } from './quorum.ts';

type Said = Partial<SharedView>;
const NOW = 100;
const view = (cluster: string, said: Said): SharedView => ({
  sequence: 1,
  cluster,
  region: 'west-1',
  verdict: 'Healthy',
  cutOff: false,
  message: 'why',
  ...said,
});
const lost = (lasted: number, zones = ['a', 'b']): Said => ({
  verdict: 'Failed',
  loss: { zones, seconds: lasted },
});

/** What is known after two readings: one at the second `first`, of sequence 1, and one now. */
function heard(cluster: string, said: Said, first = NOW - 5): Heard {
  const before = hear(
    undefined,
    { kind: 'view', view: view(cluster, { ...said, sequence: 1 }) },
    tick(first * 1000),
  );
  return hear(before, { kind: 'view', view: view(cluster, { sequence: 2, ...said }) }, tick(NOW * 1000));
}

function ballot(own: Said, east: Heard, south: Heard, more: Partial<Ballot> = {}): Ballot {
  const voices = voicesOf(
    view('own', own),
    new Map(Object.entries({ east, south })),
    seconds(21),
    tick(NOW * 1000),
  );
  return { voices, required: 2, wasFailed: false, fromHere: 'Unreachable', ...more };
}
const told = (cast: Ballot): string => explainCount(cast, countVotes(cast), 'why');

describe('the verdict of several clusters', () => {
  test('is Failed without this one when enough others see the loss, and says who saw what', () => {
    const cast = ballot({ verdict: 'Unreachable' }, heard('e', lost(34)), heard('s', lost(31, ['c'])));
    expect(told(cast)).toBe(
      'Failed, by 2 of 3: east (zones a, b failed for 34s), south (zone c failed for 31s); this cluster sees it Unreachable',
    );
  });

  test('says who is outvoted', () => {
    expect(told(ballot(lost(40), heard('e', {}), heard('s', { cutOff: true })))).toBe(
      'not Failed, as 2 must agree and only 1 of 3 did: this cluster (zones a, b failed for 40s); east sees it Healthy, south is cut off; from here: why',
    );
  });

  test('is not dated back by one that claims to have seen the loss for a day', () => {
    expect(countVotes(ballot(lost(40), heard('e', lost(86_400)), heard('s', lost(35)))).lostFor).toBe(40_000);
  });

  test('is kept Failed by views that have yet to recover, and never made so', () => {
    const cast = ballot(lost(40), heard('e', { verdict: 'Failed' }), heard('s', {}));
    expect(countVotes(cast).verdict).toBe('Unreachable');
    expect(countVotes({ ...cast, wasFailed: true }).verdict).toBe('Failed');
  });

  test('is Degraded when enough find the region so from their places, though it is well from here', () => {
    const slow = { verdict: 'Degraded' } as const;
    const verdictWith = (south: Said) =>
      countVotes(ballot({}, heard('e', slow), heard('s', south), { fromHere: 'Healthy' })).verdict;
    expect([verdictWith(slow), verdictWith({})]).toEqual(['Degraded', 'Healthy']);
  });

  test.each<[string, Heard, string]>([
    ['was not yet seen to move', heard('e', { ...lost(40), sequence: 1 }), 'is waited for'],
    ['went back', heard('e', { ...lost(40), sequence: 0 }), 'is waited for'],
    ['moved at some time during a long partition', heard('e', lost(40), 0), 'is stale'],
    ['is of one that reaches nothing', heard('e', { ...lost(40), cutOff: true }), 'is cut off'],
    ['is of this very cluster', heard('own', lost(40)), 'its kubeconfig leads to this cluster'],
    ['is of no known cluster', heard('e', { ...lost(40), cluster: undefined }), 'kube-system'],
    ['is of another region', heard('e', { ...lost(40), region: 'north-1' }), 'set spec.region to west-1'],
  ])('takes no vote from a view that %s', (_what, east, why) => {
    const cast = ballot(lost(40), east, heard('s', {}));
    expect(countVotes(cast).verdict).toBe('Unreachable');
    expect(attendance(cast)).toEqual({ kind: 'enough', available: 2, message: expect.stringContaining(why) });
  });
});
