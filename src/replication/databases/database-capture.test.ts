import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { afterAll, expect, test } from 'vitest';
import { localShell } from '../../../test/support/hooks/local-shell.ts';
import { done, type Exec, never, region } from '../../../test/support/hooks/region.ts';
import { anObject } from '../../../test/support/objects.ts';
import type { DatabaseProfile } from '../../api/v1alpha1/dr-scenario-databases.ts';
import { minutes, seconds } from '../../domain/base/time.ts';
import { DETECT_SCRIPT, HOLD_SCRIPT } from '../../domain/data/databases/built-in.ts';
import { databaseStatus } from '../../domain/data/databases/guarantee.ts';
import { systemClock } from '../../system/clock.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { DatabaseCapture } from './database-capture.ts';
import { type Database, findDatabases } from './find-databases.ts';
import type { CopyParts } from './online-backup.ts';

const claim = 'PersistentVolumeClaim/shop/data';
const folder = mkdtempSync(join(tmpdir(), "antipode it's $(false) "));
const write = () => appendFileSync(join(folder, 'rows'), 'row\n');
write();
afterAll(() => rmSync(folder, { recursive: true }));

/** The processes of this machine must not be taken for those of the container. */
const container: Exec = async (pod, request, signal) => {
  if (!request.command.includes(DETECT_SCRIPT))
    return localShell({ DB_PASSWORD: 'h*nter 2' })(pod, request, signal);
  request.onLine?.('process ledgerd');
  return done;
};

const aCopy = (consistency: 'Application' | 'Stopped' | 'None') =>
  ({ claim, strategy: 'Mover', reason: '', consistency }) as const;

async function capture(
  scripts: Partial<DatabaseProfile>,
  {
    isAtomic = false,
    last = aCopy('Application'),
    image = 'renamed:1',
    exec = container,
    others = new Array<DatabaseProfile>(),
    copy = (): void => undefined,
  } = {},
) {
  const pod = anObject('Pod', 'shop/db-0', {
    spec: {
      containers: [{ name: 'db', image, volumeMounts: [{ name: 'data', mountPath: folder }] }],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
    },
  });
  const { cluster, ran } = region([pod], exec);
  const profiles = [
    { name: 'ledger', match: { processes: ['ledgerd'] }, fingerprint: 'echo 3 rows', ...scripts },
    ...others,
  ];
  const found = await findDatabases(
    { pods: [pod], claims: new Set([claim]), spec: { enabled: false, profiles }, cluster, previous: [] },
    never,
  );
  const stage = isAtomic ? 'snapshots' : 'copies';
  const run = new DatabaseCapture(
    found.databases,
    new Map([[claim, { stage, isAtomic, needsNoLock: false }]]),
    { cluster, clock: systemClock },
    [last],
  );
  await run.prepare(never);
  await run.lock(stage, never);
  // The lock must outlast the copies of other PVCs.
  run.unlock(stage, (copied) => copied !== claim);
  const instant = new Date().toISOString();
  copy();
  await run.endRound(0);
  await run.finish(never);
  const volume = run.describe({
    claim,
    strategy: 'Mover',
    reason: '',
    instant,
    consistency: isAtomic ? 'Crash' : 'None',
  });
  const torn = [...run.unusableCopies.keys()];
  return { volume, status: databaseStatus(volume), ran, torn, instant };
}

test('a lock that lasts makes a live copy consistent', async () => {
  const { volume, status, torn } = await capture({ hold: "held '^$'" });

  expect(volume).toMatchObject({
    consistency: 'Application',
    preparedBy: 'Profile',
    databases: [{ fingerprint: [{ name: 'rows', size: 3 }] }],
  });
  expect(volume.pausedMillis).toBeGreaterThan(0);
  expect([status, torn]).toEqual([{ profile: 'ledger' }, []]);
});

test.each([
  ['a file changes despite the lock', { hold: "held '^$'" }, '/rows'],
  ['the lock is refused', { hold: 'fail busy' }, 'busy'],
  ['the data is not on the PVC', { hold: 'held', paths: 'echo /var/elsewhere' }, '/var/elsewhere'],
])('if %s, the copy does not replace a consistent one', async (_what, scripts, cause) => {
  const { volume, status, torn } = await capture(scripts, { copy: write });

  expect([volume.consistency, torn]).toEqual(['None', [claim]]);
  expect(status?.warning).toContain(cause);
});

test.each([
  ['program ledgerctl', undefined],
  ['ledgerctl status', undefined],
  ['fail "Access denied for user root"', undefined],
  ['fail "connection refused"', true],
  ['echo role replica; fail "replication stopped: Access denied"', true],
])('after the health check `%s`, unhealthy is %s', async (health, unhealthy) => {
  const { status } = await capture({ health });

  expect(status?.unhealthy).toBe(unhealthy);
  expect(status?.warning).toContain(unhealthy ? 'not healthy' : 'could not be checked');
});

test("a Service's variable is not taken for a port", async () => {
  const fingerprint = 'DB_PORT=tcp://10.0.0.1:5 OWN_PORT=7; echo "$(setting DB_PORT OWN_PORT) rows"';

  expect((await capture({ fingerprint })).volume.databases?.[0]?.fingerprint).toEqual([
    { name: 'rows', size: 7 },
  ]);
});

test('a flush is enough for a snapshot, but not for a live copy', async () => {
  expect((await capture({ flush: 'true', hold: 'false' }, { isAtomic: true })).volume.consistency).toBe(
    'Application',
  );
  expect((await capture({ flush: 'true' })).volume.consistency).toBe('None');
});

test('the copy of an in-memory database is as old as the start of its flush', async () => {
  const { volume, instant } = await capture({ inMemory: true, flush: 'sleep 0.1' }, { isAtomic: true });

  expect(Date.parse(instant) - Date.parse(volume.instant ?? '')).toBeGreaterThanOrEqual(100);
});

test('a failed flush is reported without the password', async () => {
  const { volume, status } = await capture({ inMemory: true, flush: 'set -x; fail "refused $DB_PASSWORD"' });

  expect(status).toMatchObject({ unflushed: true, warning: expect.stringContaining('refused ***') });
  expect(JSON.stringify(volume)).not.toContain('nter 2');
});

const forbidden: Exec = () =>
  Promise.reject(new KubeError('Forbidden', 'pods "db-0" is forbidden:', { cluster: 'eu-west' }));

test('without the permission, a known image is unprepared, and the warning names the fix', async () => {
  const { status, volume } = await capture(
    {},
    { exec: forbidden, image: 'mirror:5000/bitnami/redis:7@sha256:0' },
  );

  expect(volume.databases).toMatchObject([{ unprepared: 'Refused' }]);
  expect(status).toEqual({
    profile: 'redis',
    unprepared: true,
    unflushed: true,
    warning: expect.stringContaining('hooks.enabled'),
  });
});

test('an application without a database needs no permission', async () => {
  const { status, torn } = await capture({}, { exec: forbidden, image: 'nginx' });

  expect([status, torn]).toEqual([undefined, []]);
});

test.each([
  ['None', []],
  ['Stopped', []],
  ['Application', [claim]],
] as const)(
  'without the permission, a live copy that follows one with consistency %s discards %o',
  async (last, torn) => {
    expect((await capture({}, { exec: forbidden, image: 'mysql', last: aCopy(last) })).torn).toEqual(torn);
  },
);

test('a profile without a fingerprint script has still prepared its database', async () => {
  const { status } = await capture({ fingerprint: '', flush: 'true' }, { isAtomic: true });

  expect(status).toEqual({ profile: 'ledger', warning: expect.stringContaining('fingerprint') });
});

const distroless: Exec = async (_pod, { command, onLine }) => {
  if (command[0] === 'sh')
    return { kind: 'not-started', message: 'exec: "sh": executable file not found in $PATH', output: '' };
  for (const line of ['"Revision" : 9', '"ModRevision" : 2', '"Count" : 4']) onLine?.(line);
  return done;
};

test('etcd is read in an image without a shell', async () => {
  const { volume } = await capture({}, { exec: distroless, image: 'quay.io/coreos/etcd:v3.6.0' });

  expect(volume.databases?.[0]?.fingerprint).toEqual([
    { name: 'Revision', size: 9 },
    { name: 'Count', size: 4 },
  ]);
});

const detecting =
  (...lines: string[]): Exec =>
  async (pod, request, signal) => {
    if (request.command.includes(DETECT_SCRIPT)) for (const line of lines) request.onLine?.(line);
    return container(pod, request, signal);
  };

test('data in a volume of the image, which hides a folder of the PVC, is reported as not replicated', async () => {
  const exec = detecting(`mount ${folder.replaceAll(' ', '\\040')}/db`);
  const { volume, status } = await capture(
    { paths: 'echo "$MOUNTS/db"', flush: 'true' },
    { exec, isAtomic: true },
  );

  expect(volume.consistency).toBe('Crash');
  expect(status?.warning).toContain('NOT replicated');
});

test.each([
  ['queue', ['ledger', 'queue'], 'None'],
  ['ledger/index', ['ledger'], 'Application'],
])(
  'with a second profile for the folder %s, a container has the databases %j',
  async (path, names, consistency) => {
    const others = [{ name: 'queue', match: { processes: ['queued'] }, paths: `echo "$MOUNTS/${path}"` }];
    const { volume } = await capture(
      { paths: 'echo "$MOUNTS/ledger"', hold: 'held' },
      { exec: detecting('process queued'), others },
    );

    expect(volume).toMatchObject({ consistency, databases: names.map((profile) => ({ profile })) });
  },
);

test('a warning does not fail its script, and is reported without the password', async () => {
  const { volume, status } = await capture({ flush: 'warn "weak: $DB_PASSWORD"' }, { isAtomic: true });

  expect([volume.consistency, status?.warning]).toEqual(['Application', 'ledger: weak: ***']);
});

test('each PVC gets the databases on it, and the group that they connect', () => {
  const databases = [['a', 'b'], ['b'], ['c']].map(
    (names, index): Database => ({
      profile: { name: 'ledger' },
      target: { namespace: 'shop', name: `db-${index}`, container: 'db' },
      claims: names.map((name) => `${claim}-${name}`),
      mounts: [],
      paths: [],
      volumes: [],
      maxHold: seconds(10),
    }),
  );
  const run = new DatabaseCapture(databases, new Map(), {
    cluster: region([], container).cluster,
    clock: systemClock,
  });

  const volumes = ['a', 'b', 'c', 'd'].map((name) =>
    run.describe({ claim: `${claim}-${name}`, strategy: 'Mover', reason: '' }),
  );

  expect(volumes.map((one) => one.databases?.map(({ pod }) => pod))).toEqual([
    ['db-0'],
    ['db-0', 'db-1'],
    ['db-2'],
    undefined,
  ]);
  expect(volumes.map((one) => one.consistencyGroup)).toEqual([
    'shop/data-a',
    'shop/data-a',
    undefined,
    undefined,
  ]);
});

test.each([
  ['one node are written one at a time', ['a', 'a'], 1],
  ['different nodes are written at once', ['a', 'b'], 2],
])('the local copies of %s', async (_what, nodes, expected) => {
  const pods = nodes.map((nodeName, n) =>
    anObject('Pod', `shop/db-${n}`, {
      spec: {
        nodeName,
        containers: [{ name: 'db', volumeMounts: [{ name: 'data', mountPath: '/data' }] }],
        volumes: [{ name: 'data', persistentVolumeClaim: { claimName: `data${n}` } }],
      },
    }),
  );
  let [writing, most] = [0, 0];
  const { cluster } = region(pods, async (_pod, { command, onLine }) => {
    for (const line of ['process mariadbd', '/data', 'antipode-local-copy']) onLine?.(line);
    if (!command.includes(HOLD_SCRIPT)) return done;
    most = Math.max(most, (writing += 1));
    await setTimeout(20);
    writing -= 1;
    return done;
  });
  const copy = { stage: 'copies', isAtomic: false, needsNoLock: false, isReadByMover: true } as const;
  const copies = new Map(pods.map((pod, n) => [`${claim}${n}`, { ...copy, users: [pod] }]));
  const search = { pods, claims: new Set(copies.keys()), spec: { enabled: true }, cluster, previous: [] };
  const { databases } = await findDatabases(search, never);
  const run = new DatabaseCapture(databases, copies, { cluster, clock: systemClock });

  await run.copyLocally({ rpo: minutes(5), hasHooks: false }, new Map(), never);

  expect(most).toBe(expected);
});

test("a lock ends with its own copy, and does not wait for another database's log", async () => {
  const names = ['ledger', 'journal'];
  const keys = names.map((name) => `PersistentVolumeClaim/shop/${name}`);
  const pods = names.map((name) =>
    anObject('Pod', `shop/${name}`, {
      spec: {
        containers: [{ name, image: 'renamed:1', volumeMounts: [{ name, mountPath: folder }] }],
        volumes: [{ name, persistentVolumeClaim: { claimName: name } }],
      },
    }),
  );
  const { cluster } = region(pods, async (pod, request, signal) => {
    if (!request.command.includes(DETECT_SCRIPT)) return container(pod, request, signal);
    request.onLine?.(`process ${pod}`);
    return done;
  });
  const profiles = [
    { name: 'ledger', match: { processes: ['ledger'] }, hold: 'held' },
    { name: 'journal', match: { processes: ['journal'] }, backup: 'echo "last $PATHS/log"; held' },
  ];
  const { databases } = await findDatabases(
    { pods, claims: new Set(keys), spec: { enabled: false, profiles }, cluster, previous: [] },
    never,
  );
  const direct = { stage: 'copies', isAtomic: false, needsNoLock: false, isReadByMover: true } as const;
  const run = new DatabaseCapture(databases, new Map(keys.map((key) => [key, direct])), {
    cluster,
    clock: systemClock,
  });
  const restic = { repository: 'a/b', snapshot: '', key: '', bytes: 1, bytesUploaded: 1, fullReadAt: '' };
  const lockedAfterLog: boolean[] = [];
  const copy: CopyParts = async (parts) => {
    if (parts.values().some(({ overlay }) => overlay !== undefined)) {
      await setTimeout(10);
      lockedAfterLog.push(keys.some((key) => run.isLocked(key)));
    }
    return new Map(parts.keys().map((key) => [key, { ...aCopy('None'), claim: key, restic }]));
  };

  await run.online.firstPass(keys, [], copy, never);
  await run.lock('copies', never);
  expect(keys.map((key) => run.isLocked(key))).toEqual([true, false]);
  await run.online.lastPass(keys, copy, never);
  await run.endRound(0);

  expect(lockedAfterLog).toEqual([false]);
  const volumes = keys.map((key) => run.describe({ ...aCopy('None'), claim: key }));
  expect(volumes.map(({ consistency }) => consistency)).toEqual(['Application', 'Application']);
});
