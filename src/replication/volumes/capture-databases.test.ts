import { expect, test } from 'vitest';
import { localShell } from '../../../test/support/hooks/local-shell.ts';
import { done, never } from '../../../test/support/hooks/region.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject } from '../../../test/support/objects.ts';
import { moverWithoutBucket } from '../../../test/support/services.ts';
import { silent } from '../../../test/support/silent-log.ts';
import { textAt } from '../../api/fields.ts';
import { objectKey } from '../../api/object.ts';
import { drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { DatabaseProfile } from '../../api/v1alpha1/dr-scenario-databases.ts';
import { DETECT_SCRIPT } from '../../domain/data/databases/built-in.ts';
import { systemClock } from '../../system/clock.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { captureVolumesWithHooks } from './capture-with-hooks.ts';
import { createDriverKnowledge } from './snapshot/driver-knowledge.ts';

const [SNAPSHOTS, GROUPS] = ['snapshot.storage.k8s.io', 'groupsnapshot.storage.k8s.io'];
const [driver, instant] = ['csi.test', '2026-01-01T00:00:00Z'];
const MEMBERS = ['db-0', 'db-1', 'db-2'];
const NAMES = [...MEMBERS, 'files'];
const READY = { boundVolumeSnapshotContentName: 'content', creationTime: instant, readyToUse: true };
const HEALTH = 'echo cluster c; [ $NAME = db-1 ] && echo role primary || echo role replica';
const LOCKING = { paths: 'echo /data; needs_lock', hold: 'echo "> lock $NAME"; held; echo "> free $NAME"' };

const claims = NAMES.map((name) =>
  anObject('PersistentVolumeClaim', `shop/${name}`, {
    metadata: { uid: name, labels: { app: 'shop' } },
    spec: { volumeName: name },
    status: { phase: 'Bound' },
  }),
);
const objects = [
  ...claims,
  ...NAMES.map((uid) => anObject('PersistentVolume', uid, { spec: { claimRef: { uid }, csi: { driver } } })),
  ...MEMBERS.map((claimName) =>
    anObject('Pod', `shop/${claimName}`, {
      metadata: {
        ownerReferences: [
          { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: 'db', controller: true },
        ],
      },
      status: { conditions: [{ type: 'Ready', status: 'True' }] },
      spec: {
        nodeName: 'node',
        containers: [{ name: 'db', volumeMounts: [{ name: 'data', mountPath: '/data' }] }],
        volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }],
      },
    }),
  ),
  anObject('VolumeSnapshotClass', 'fast', { apiVersion: `${SNAPSHOTS}/v1`, driver }),
  anObject('VolumeSnapshotContent', 'content', {
    apiVersion: `${SNAPSHOTS}/v1`,
    status: { snapshotHandle: 'handle', creationTime: Date.parse(instant) * 1e6 },
  }),
];

/** `events` has the snapshots, and the lines that scripts print after `>`. Scripts can read it as `$EVENTS`. */
function sourceWith(events: string[], { refused = '', hasGroups = false }): Cluster {
  const memory = memoryCluster('eu-west', {
    '': ['Pod', 'PersistentVolume', 'PersistentVolumeClaim'],
    [SNAPSHOTS]: ['VolumeSnapshot', 'VolumeSnapshotContent', 'VolumeSnapshotClass'],
    [GROUPS]: ['VolumeGroupSnapshot', 'VolumeGroupSnapshotContent', 'VolumeGroupSnapshotClass'],
  });
  memory.put(...objects);
  if (hasGroups)
    memory.put(anObject('VolumeGroupSnapshotClass', 'fast', { apiVersion: `${GROUPS}/v1`, driver }));
  return {
    ...memory.cluster,
    create: async (object, signal, options) => {
      if (options?.dryRun === true) return object;
      const subject = textAt(object, 'spec', 'source', 'persistentVolumeClaimName') ?? 'group';
      if (subject === refused) throw new KubeError('Forbidden', 'exceeded quota', { cluster: 'eu-west' });
      events.push(subject);
      for (const name of subject === 'group' ? NAMES : [])
        memory.put(
          anObject('VolumeSnapshot', `shop/${name}`, {
            apiVersion: `${SNAPSHOTS}/v1`,
            spec: { source: { persistentVolumeClaimName: name } },
            status: { ...READY, volumeGroupSnapshotName: object.metadata.name },
          }),
        );
      return memory.cluster.create({ ...object, status: READY }, signal);
    },
    exec: async ({ name }, request, signal) => {
      const onLine = (line: string) =>
        line.startsWith('> ') ? events.push(line.slice(2)) : request.onLine?.(line);
      if (!request.command.includes(DETECT_SCRIPT))
        return localShell({ NAME: name, EVENTS: events.join() })(name, { ...request, onLine }, signal);
      onLine('process ledgerd');
      return done;
    },
  };
}

function setup(scripts: Partial<DatabaseProfile>, storage: Parameters<typeof sourceWith>[1] = {}) {
  const trials = createDriverKnowledge(systemClock);
  trials.learn({ source: 'eu-west', recovery: 'eu-north' }, driver, { kind: 'yes' });
  const creator = { owner: { namespace: 'dr', name: 'shop', uid: 'uid-1' }, store: 'here' };
  const profiles = [{ name: 'ledger', match: { processes: ['ledgerd'] }, health: HEALTH, ...scripts }];
  const spec = drScenarioSpec.parse({
    source: { region: 'eu-west' },
    recovery: { region: 'eu-north' },
    objectives: { rpo: '5m', rto: '10m' },
    resources: { namespaces: ['shop'] },
    replication: { databases: { profiles }, volumes: { strategy: 'SnapshotHandle' } },
  });
  const keys = claims.map((claim) => objectKey(claim));
  const previous = keys.map((claim) => ({ claim, strategy: 'SnapshotHandle', reason: '', instant }) as const);
  const request = { point: 'p2', claims, spec, previous, previousPoint: 'p1', copiedBefore: new Set(keys) };
  return async () => {
    const events: string[] = [];
    const regions = { source: sourceWith(events, storage), recovery: undefined };
    const mover = moverWithoutBucket({ clock: systemClock, log: silent });
    const deps = { clock: systemClock, log: silent, trials, creator, mover };
    const cut = await captureVolumesWithHooks({ ...request, regions }, deps, never);
    const result = cut.kind === 'cut' ? await cut.cut.settle(never) : cut;
    const volumes = result.kind === 'settled' ? result.data.volumes : [];
    const carried = volumes.flatMap(({ claim, carriedFrom }) =>
      carriedFrom === 'p1' ? claim.split('/').slice(2) : [],
    );
    return { events: events.join(', '), result, volumes, carried };
  };
}

test('the primary is flushed and copied after its replicas, without a lock', async () => {
  const flush = '[ $NAME != db-1 ] || echo "> flush"';
  const { events, volumes } = await setup({ flush, hold: LOCKING.hold })();

  expect(events).toBe('db-0, db-2, flush, db-1, files');
  expect(volumes.slice(0, 3)).toMatchObject(
    [0, 1, 0].map((order) => ({
      consistency: 'Application',
      consistencyGroup: 'shop/db-0',
      databases: [{ order }],
    })),
  );
});

test('members are locked one at a time, even if a group snapshot is possible', async () => {
  expect((await setup(LOCKING, { hasGroups: true })()).events).toContain(
    'lock db-2, db-2, free db-2, lock db-0, db-0, free db-0, lock db-1, db-1',
  );
});

test('files get their snapshot after the primary has been copied and unlocked', async () => {
  expect((await setup(LOCKING)()).events).toContain('lock db-1, db-1, free db-1, files');
});

test('a group snapshot needs no order', async () => {
  expect(await setup({}, { hasGroups: true })()).toMatchObject({
    events: 'group',
    result: { kind: 'settled' },
    carried: [],
  });
});

test('if the group snapshot fails, the unordered copies are discarded, and the next capture orders them', async () => {
  const capture = setup({}, { hasGroups: true, refused: 'group' });

  expect((await capture()).carried).toEqual(MEMBERS);
  expect(await capture()).toMatchObject({ events: 'db-0, db-2, db-1, files', carried: [] });
});

test('if a replica cannot be copied, all members keep their last copy, and the primary is not locked', async () => {
  expect(await setup(LOCKING, { refused: 'db-2' })()).toMatchObject({
    events: 'lock db-2, free db-2, files',
    carried: MEMBERS,
  });
});

test('without a profile, the PVCs of a StatefulSet keep their last copies together', async () => {
  expect((await setup({ match: { processes: ['other'] } }, { refused: 'db-2' })()).carried).toEqual(MEMBERS);
});

test('a member that is still joining is copied first with a warning, and does not hold back the others', async () => {
  const joining = { health: `${HEALTH}; [ $NAME != db-2 ] || fail joining` };
  const { events, volumes } = await setup(joining)();

  expect(events).toBe('db-2, db-0, db-1, files');
  expect(volumes[2]?.databases?.[0]?.warnings).toEqual([expect.stringContaining('joining')]);
  expect((await setup(joining, { refused: 'db-2' })()).carried).toEqual(['db-2']);
});

test('among replicas, a member that does not answer is treated as the primary', async () => {
  const mute = { health: 'echo cluster c; [ $NAME != db-2 ]; echo role replica' };

  expect((await setup(mute)()).events).toBe('db-0, db-1, db-2, files');
  expect((await setup(mute, { refused: 'db-2' })()).carried).toEqual(MEMBERS);
});

test('a promotion during the capture discards the copies of all members', async () => {
  const health = `${HEALTH}; case $NAME/$EVENTS in db-0/?*) echo role primary; esac`;

  expect((await setup({ health })()).carried).toEqual(MEMBERS);
});

test.each([
  ['an earlier capture', 'echo locked; false', ''],
  ['this capture', '[ -z "$EVENTS" ] || { echo locked; false; }', 'lock db-2, db-2, free db-2'],
])('a lock that stays from %s is reported, and no other is taken', async (_when, unlock, events) => {
  expect(await setup({ ...LOCKING, unlock })()).toMatchObject({
    events,
    result: { kind: 'incomplete', isDatabaseLocked: true },
  });
});
