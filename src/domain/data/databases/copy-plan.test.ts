import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { seconds } from '../../base/time.ts';
import { consistencyGroups } from './consistency-groups.ts';
import {
  holdLimit,
  type LockableMember,
  mustLock,
  onlineMethodOf,
  type PvcCopies,
  type PvcCopy,
  planCopies,
} from './copy-plan.ts';
import { builtIn } from './profiles.ts';

const member = (name: string, claims = [name]): LockableMember => ({
  profile: { name: 'ledger', hold: 'held' },
  target: { namespace: 'shop', name },
  statefulSet: 'db',
  claims,
});
const copied = (claims: readonly string[], how: Partial<PvcCopy>): PvcCopies =>
  new Map(claims.map((claim) => [claim, { stage: 'snapshots', isAtomic: true, needsNoLock: false, ...how }]));

test.each([
  [{}, true],
  [{ snapshotGroup: 'g' }, false],
  [{ snapshotGroup: 'g', isAtomic: false }, true],
])('a database on two PVCs with the snapshots %j is locked: %s', (how, isLocked) => {
  expect(mustLock(member('db', ['data', 'log']), copied(['data', 'log'], how))).toBe(isLocked);
});

test.each([
  ['snapshots', {}, [0, 1, 1]],
  ['VolSync', { stage: 'copies' }, [0, 1, 1]],
  ['locks', { stage: 'copies', isAtomic: false }, [0, 1, 2]],
  ["the user's hooks", { needsNoLock: true }, []],
] as const)('how many rounds ahead members without roles are copied with %s', (_what, how, expected) => {
  const names = ['db-0', 'db-2', 'db-10'];
  const members = names.map((name) => member(name));

  const { leads } = planCopies(consistencyGroups(members, []), copied(names, how));

  expect(names.flatMap((name) => leads.get(name) ?? [])).toEqual(expected);
});

const BY_MOVER = { stage: 'copies', isAtomic: false, isReadByMover: true } as const;

test.each([
  ['postgresql', {}, BY_MOVER, 'Backup', false],
  ['postgresql', { maxHold: '20s' }, BY_MOVER, 'Backup', false],
  ['postgresql', { hold: 'held' }, BY_MOVER, undefined, true],
  ['postgresql', {}, { ...BY_MOVER, needsNoLock: true }, undefined, false],
  ['postgresql', {}, {}, 'Ordered', false],
  ['postgresql', {}, { snapshotGroup: 'g' }, undefined, false],
  ['postgresql', {}, { isAtomic: false }, 'Unavailable', false],
  ['sqlite', {}, BY_MOVER, 'Sqlite', false],
  ['sqlite', { hold: 'held' }, BY_MOVER, undefined, true],
  ['sqlite', {}, { isAtomic: false }, undefined, true],
] as const)(
  '%s with the fields %j and the copies %j has the online method %s',
  (name, fields, how, method, isLocked) => {
    const claims = ['log', 'data'];
    const volumes = claims.map((claim) => ({ claim, path: `/${claim}`, subPath: undefined }));
    const db = {
      ...member('db', claims),
      profile: { ...builtIn(name), name, ...fields },
      volumes,
      paths: ['/data', '/log/wal'],
    };
    const copies = copied(claims, how);

    const { leads } = planCopies(consistencyGroups([db], []), copies);

    expect([onlineMethodOf(db, copies), mustLock(db, copies)]).toEqual([method, isLocked]);
    expect(Object.fromEntries(leads)).toEqual(method === 'Ordered' ? { data: 1, log: 0 } : {});
  },
);

test.each([
  [undefined, {}, 60],
  [{ exec: {} }, {}, 18],
  [{ httpGet: {}, periodSeconds: 5, timeoutSeconds: 10 }, {}, 27],
  [{ exec: {}, failureThreshold: 1 }, {}, 1],
  [{ exec: {}, failureThreshold: 30 }, {}, 60],
  [{ tcpSocket: {} }, {}, 60],
  [{ exec: {} }, { maxHold: '2m' }, 120],
  [{ exec: {} }, { holdPausesWrites: false }, 60],
])(
  'with the liveness probe %j and the profile %j, a lock ends after %i seconds',
  (livenessProbe, profile, limit) => {
    const pod = anObject('Pod', 'shop/db', { spec: { containers: [{}, { livenessProbe }] } });

    expect(holdLimit({ name: 'ledger', ...profile }, pod)).toBe(seconds(limit));
  },
);
