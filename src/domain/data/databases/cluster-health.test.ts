import { expect, test } from 'vitest';
import { type CheckedMember, judgeDatabases } from './cluster-health.ts';
import { parseHealth } from './health.ts';

/** The output of `health`, with commas for line breaks. It fails if it ends with `down`. */
const healthOf = (text: string) => parseHealth(text.split(','), !text.endsWith('down'));
const [PRIMARY, REPLICA, PEER] = ['cluster a,role primary', 'cluster a,role replica', 'cluster a,members 2'];
const PAIR = [PRIMARY, REPLICA];

test.each<[string, readonly string[], readonly string[], ...string[]]>([
  ['members that swapped roles', PAIR, [REPLICA, PRIMARY], 'healthy'],
  ['a new cluster ID', [PEER, PEER], ['cluster b', 'cluster b'], 'healthy'],
  ['several primaries, as in the source', [PRIMARY, PRIMARY], [PRIMARY, PRIMARY], 'healthy'],
  ['a replica that was down in the source', [PRIMARY, 'down'], [PRIMARY, 'down'], 'healthy'],
  ['members at different positions', PAIR, [`${PRIMARY},agree 8 x`, `${REPLICA},agree 7 y`], 'healthy'],
  ['one bad replica', PAIR, [PRIMARY, 'down'], 'degraded'],
  ['a bad replica, and a primary that cannot be checked', PAIR, ['unreachable', 'down'], 'degraded'],
  ['only replicas, in a point without results', [], [`${REPLICA},down`], 'degraded'],
  ['no healthy member', PAIR, ['down', 'down'], 'broken'],
  ['no healthy member, in a point without results', [], ['down', 'down'], 'broken'],
  ['no primary', PAIR, [REPLICA, REPLICA], 'broken'],
  ['a second primary', PAIR, [PRIMARY, PRIMARY], 'broken'],
  ['different data', PAIR, [`${PRIMARY},agree 7 x`, `${REPLICA},agree 7 y`], 'broken'],
  ['different clusters', [PEER, PEER], [PEER, 'cluster b'], 'broken'],
  ['members that started alone', [PEER, PEER], ['cluster a,members 1', 'cluster a,members 1'], 'broken'],
  ['a failed request', PAIR, [PRIMARY, 'unreachable'], 'unreachable'],
  ['a missing permission', PAIR, ['impossible', 'impossible'], 'unknown'],
  ['a check that never passed', ['down'], ['down'], 'unknown'],
  ['two databases', ['cluster a', 'cluster b'], ['cluster a', 'down'], 'healthy', 'broken'],
])('judges %s', (_, before, after, ...states) => {
  const members = after.map((now, index): CheckedMember => {
    const earlier = before[index];
    return {
      source: {
        claim: `PersistentVolumeClaim/shop/data-db-${index}`,
        profile: 'db',
        pod: `db-${index}`,
        container: 'db',
        mounts: [],
        paths: [],
        fingerprint: [],
        ...(earlier !== undefined && { health: healthOf(earlier) }),
      },
      check:
        now === 'unreachable' || now === 'impossible'
          ? { kind: now, problem: '' }
          : { kind: 'ran', health: healthOf(now) },
    };
  });

  expect(judgeDatabases(members).map(({ state }) => state)).toEqual(states);
});
