import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { startupRegion } from '../../../../test/support/startup.ts';
import type { PointDatabase } from '../../objects/point-format/point.ts';
import { chooseSeed, expectedPods, lateMembers, memberCopies, membersIn } from './members.ts';

/** The snapshots' timestamps rise with the ordinal. */
function restored(records: readonly Partial<PointDatabase>[], replicas = records.length) {
  const copies = memberCopies(
    records.map((record, n) => ({
      claim: `PersistentVolumeClaim/shop/data-db-${n}`,
      strategy: 'Mover',
      reason: '',
      instant: `2026-01-01T00:00:0${n}Z`,
      consistencyGroup: 'db',
      databases: [{ profile: 'ledger', pod: `db-${n}`, container: 'db', mounts: [], paths: [], ...record }],
    })),
  );
  const members = membersIn(expectedPods(startupRegion(replicas).set), {
    copies,
    profiles: [{ name: 'ledger', startFirst: 'Quorum' }],
  });
  return { members, seed: chooseSeed(members, { copies, answers: [], isCopy: true }) };
}

const of = (cluster: string) => ({ health: { isHealthy: true, cluster } });

test.each<[string, Partial<PointDatabase>[], string | undefined]>([
  ['the member that was copied last', [{ order: 1 }, { order: 0 }], 'db-0'],
  ['the primary of a group snapshot', [{ health: { isHealthy: true, role: 'primary' } }, {}], 'db-0'],
  ['the latest snapshot of a point without an order', [{}, {}], 'db-1'],
  ['never an unhealthy member', [{}, { order: 1, health: { isHealthy: false } }], 'db-0'],
  ['unknown for independent servers', [of('a'), of('b')], undefined],
  [
    'unknown if the newest is outside the StatefulSet',
    [of('a'), of('a'), { ...of('a'), order: 1 }],
    undefined,
  ],
])('the seed is %s', (_, records, expected) => {
  expect(restored(records, 2).seed?.name).toBe(expected);
});

test('the first members have a majority only together with the newest', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 2, max: 9 }), fc.nat(), (size, any) => {
      const { members, seed } = restored(
        Array.from({ length: size }, (_, n) => ({ order: Number(n === any % size) })),
      );
      const late = seed === undefined ? members : lateMembers(members, seed);
      expect(late.map(({ name }) => name)).not.toContain(`db-${any % size}`);
      expect(size - late.length).toBe(Math.floor(size / 2) + 1);
    }),
  );
});
