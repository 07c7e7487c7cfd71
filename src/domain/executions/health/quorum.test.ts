import { describe, expect, test } from 'vitest';
import type { SharedView } from '../../../api/v1alpha1/region-health-quorum.ts';
import { seconds, tick } from '../../base/time.ts';
import { type ReceivedObservation, receiveObservation, votersOf } from './eligible-voters.ts';
import { type Ballot, countVotes, explainCount, quorumAvailability } from './quorum.ts';

type ViewFields = Partial<SharedView>;
const NOW = 100;
const view = (cluster: string, fields: ViewFields): SharedView => ({
  sequence: 1,
  cluster,
  region: 'west-1',
  verdict: 'Healthy',
  cutOff: false,
  message: 'why',
  ...fields,
});
const lost = (lasted: number, zones = ['a', 'b']): ViewFields => ({
  verdict: 'Failed',
  loss: { zones, seconds: lasted },
});

/** The state after two reads: one of sequence 1 at the second `first`, and one now. */
function heard(cluster: string, fields: ViewFields, first = NOW - 5): ReceivedObservation {
  const before = receiveObservation(
    undefined,
    { kind: 'view', view: view(cluster, { ...fields, sequence: 1 }) },
    tick(first * 1000),
  );
  return receiveObservation(
    before,
    { kind: 'view', view: view(cluster, { sequence: 2, ...fields }) },
    tick(NOW * 1000),
  );
}

function ballot(
  own: ViewFields,
  east: ReceivedObservation,
  south: ReceivedObservation,
  more: Partial<Ballot> = {},
): Ballot {
  const voters = votersOf(
    view('own', own),
    new Map(Object.entries({ east, south })),
    seconds(21),
    tick(NOW * 1000),
  );
  return { voters, required: 2, wasFailed: false, localVerdict: 'Unreachable', ...more };
}
const explain = (cast: Ballot): string => explainCount(cast, countVotes(cast), 'why');

describe('the verdict of several clusters', () => {
  test('is Failed when enough other clusters see the outage, and reports each vote', () => {
    const cast = ballot({ verdict: 'Unreachable' }, heard('e', lost(34)), heard('s', lost(31, ['c'])));
    expect(explain(cast)).toBe(
      'Failed, with 2 of 3 votes: east (zones a, b failed for 34s), south (zone c failed for 31s); this cluster reports Unreachable',
    );
  });

  test('reports who is outvoted', () => {
    expect(explain(ballot(lost(40), heard('e', {}), heard('s', { cutOff: true })))).toBe(
      'not Failed, with 1 of 3 votes (2 required): this cluster (zones a, b failed for 40s); east reports Healthy, south is isolated; local view: why',
    );
  });

  test('is not backdated by one observer that reports a day-long outage', () => {
    expect(countVotes(ballot(lost(40), heard('e', lost(86_400)), heard('s', lost(35)))).lostFor).toBe(40_000);
  });

  test('is sustained, but never caused, by views that have not recovered yet', () => {
    const cast = ballot(lost(40), heard('e', { verdict: 'Failed' }), heard('s', {}));
    expect(countVotes(cast).verdict).toBe('Unreachable');
    expect(countVotes({ ...cast, wasFailed: true }).verdict).toBe('Failed');
  });

  test('is Degraded when a quorum reports Degraded, even if the local view is Healthy', () => {
    const slow = { verdict: 'Degraded' } as const;
    const verdictWith = (south: ViewFields) =>
      countVotes(ballot({}, heard('e', slow), heard('s', south), { localVerdict: 'Healthy' })).verdict;
    expect([verdictWith(slow), verdictWith({})]).toEqual(['Degraded', 'Healthy']);
  });

  test.each<[string, ReceivedObservation, string]>([
    ['has not been updated yet', heard('e', { ...lost(40), sequence: 1 }), 'is pending'],
    ['has a lower sequence', heard('e', { ...lost(40), sequence: 0 }), 'is pending'],
    ['was updated at an unknown time during a long partition', heard('e', lost(40), 0), 'is stale'],
    ['is from an isolated observer', heard('e', { ...lost(40), cutOff: true }), 'is isolated'],
    ['is from this cluster', heard('own', lost(40)), 'its kubeconfig points to this cluster'],
    ['is from an unidentified cluster', heard('e', { ...lost(40), cluster: undefined }), 'kube-system'],
    ['is for another region', heard('e', { ...lost(40), region: 'north-1' }), 'set spec.region to west-1'],
  ])('ignores a view that %s', (_what, east, why) => {
    const cast = ballot(lost(40), east, heard('s', {}));
    expect(countVotes(cast).verdict).toBe('Unreachable');
    expect(quorumAvailability(cast)).toEqual({
      kind: 'enough',
      available: 2,
      message: expect.stringContaining(why),
    });
  });
});
