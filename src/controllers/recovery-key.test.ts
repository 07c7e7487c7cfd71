import { spawnSync } from 'node:child_process';
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { makePoint } from '../../test/e2e/store/support.ts';
import { manualClock } from '../../test/support/manual-clock.ts';
import { memoryCluster } from '../../test/support/memory-cluster.ts';
import { directoryStore } from '../../test/support/store/directory-store.ts';
import { aKey, keyringOf, withKeyring } from '../../test/support/store/keyring.ts';
import { API_VERSION } from '../api/v1alpha1/common.ts';
import { seconds } from '../domain/base/time.ts';
import { describeUnsavedKey, KEY_SECRET } from '../domain/objects/point-format/recovery-key.ts';
import { divergenceFile } from '../recovery/fencing/divergence/divergence.ts';
import { openPoint } from '../replication/points/points.ts';
import { SECRETS } from '../system/kube/resource-types.ts';
import { requiredKey } from '../system/store/store.ts';
import { createStores } from '../system/store/stores.ts';
import { ensureRecoveryKey, installedKeyring } from './recovery-key.ts';

const { signal } = new AbortController();
const secret = { namespace: 'antipode-system', name: KEY_SECRET.name };

async function anInstallation() {
  const home = await mkdtemp(join(tmpdir(), 'antipode-key-'));
  onTestFinished(() => rm(home, { recursive: true }));
  const { cluster, put } = memoryCluster('objective', {
    '': ['Secret'],
    'antipode.dev': ['DRScenario', 'RecoveryPoint'],
  });
  const clock = manualClock();
  const keyring = installedKeyring(cluster, secret.namespace, clock);
  const [own, shared] = ['own', 'shared'].map((name) => ({ ...directoryStore(join(home, name)), keyring }));
  if (own === undefined || shared === undefined) throw new Error('no stores');
  const deps = { objective: cluster, namespace: secret.namespace, keyring };
  const stores = createStores(
    { directory: 'shared' },
    {
      openStore: ({ filesystem }) => (filesystem?.path === 'own' ? own : shared),
      secrets: async () => undefined,
      keyring,
      createKey: (...args) => ensureRecoveryKey(deps, ...args),
    },
  );
  return {
    home,
    own,
    shared,
    opened: stores.at({ filesystem: { path: 'own' } }),
    keyring: () => keyring(signal),
    ensure: () => ensureRecoveryKey(deps, [own, shared], signal),
    has: (kind: string, status: object) =>
      put({ apiVersion: API_VERSION, kind, metadata: { namespace: 'dr', name: 'shop' }, status }),
    annotate: async (id: string) => {
      const metadata = { annotations: { [KEY_SECRET.savedAnnotation]: id } };
      await cluster.mergePatch(SECRETS, secret, { metadata }, signal);
      await clock.advance(seconds(2));
    },
  };
}

test('one key is created, and is unsaved until its own ID is confirmed', async () => {
  const { ensure, keyring, annotate } = await anInstallation();

  expect(await Promise.all([ensure(), ensure()])).toEqual([undefined, undefined]);
  const id = (await keyring())?.keys[0].id ?? '';
  await annotate('true');
  expect(await keyring()).toMatchObject({ keys: [{ id }], unsaved: id });
  await annotate(id);
  await ensure();

  expect(await keyring()).toEqual(keyringOf([expect.objectContaining({ id })]));
});

test.each(['own', 'shared'] as const)(
  'no key is created over the encrypted points of the %s store',
  async (which) => {
    const installation = await anInstallation();
    const key = await aKey();
    await makePoint(withKeyring(installation[which], keyringOf([key])), 0, 'value', signal);

    expect(await installation.ensure()).toContain(key.id);
    expect(await installation.keyring()).toBeUndefined();
  },
);

test('no key is created while a scenario of another store needs the deleted one', async () => {
  const { ensure, keyring, has } = await anInstallation();
  has('DRScenario', { recoveryKey: { id: 'age1deleted', encrypts: true } });

  expect(await ensure()).toContain('age1deleted');
  expect(await keyring()).toBeUndefined();
});

test('unsigned points get a key only in the installation that verified them, and then still open', async () => {
  const { shared, ensure, keyring, has } = await anInstallation();
  const { manifest, digest } = await makePoint(shared, 0, 'value', signal);

  expect(await ensure()).toContain(shared.location);
  expect(await keyring()).toBeUndefined();
  has('RecoveryPoint', { digest, verifiedAt: manifest.capturedAt });

  expect(await ensure()).toBeUndefined();
  expect(await keyring()).toMatchObject({ trusted: new Set([digest]) });
  expect(await openPoint(shared, manifest.name, signal)).toMatchObject({ digest });
});

test('a verified unsigned point whose RecoveryPoint is absent still opens', async () => {
  const { shared, ensure, has } = await anInstallation();
  const [older, newer] = [await makePoint(shared, 0, 'a', signal), await makePoint(shared, 1, 'b', signal)];
  has('RecoveryPoint', { digest: older.digest, verifiedAt: older.manifest.capturedAt });
  has('DRScenario', { recoveryPoints: [{ digest: newer.digest, verifiedAt: newer.manifest.capturedAt }] });

  expect(await ensure()).toBeUndefined();

  expect(await openPoint(shared, newer.manifest.name, signal)).toMatchObject({ digest: newer.digest });
});

const place = { scenario: { namespace: 'dr', name: 'shop' }, epoch: 1 };
const changes = { since: '2027-02-01T00:00:00Z', changes: [{ password: 'hunter2' }] };

test('changes in a fenced region are encrypted, even if no capture has created the key yet', async () => {
  const { opened, keyring } = await anInstallation();

  const { body } = await divergenceFile(opened, place, changes, signal);

  expect(Buffer.from(body).toString()).not.toContain('hunter2');
  expect(await keyring()).toBeDefined();
});

test('the final capture of a planned move gets a key, even if it is the first capture', async () => {
  const { opened, keyring } = await anInstallation();

  expect(await requiredKey(opened, signal)).toEqual((await keyring())?.keys[0]);
});

test("while the key of the installation's store is missing, those changes are not written", async () => {
  const { opened, shared } = await anInstallation();
  const key = await aKey();
  await makePoint(withKeyring(shared, keyringOf([key])), 0, 'value', signal);

  await expect(divergenceFile(opened, place, changes, signal)).rejects.toThrow(key.id);
});

test('the command that saves the key writes a private file, and never over another key', async () => {
  const { home } = await anInstallation();
  const command = /Save it: (.*?)\. Keep/.exec(describeUnsavedKey(secret.namespace))?.[1];
  const save = () => spawnSync('sh', ['-c', `kubectl() { echo bmV3; }; ${command}`], { cwd: home }).status;
  const file = join(home, 'recovery.key');

  expect(save()).toBe(0);
  expect.soft((await stat(file)).mode & 0o077).toBe(0);
  await writeFile(file, 'another key');
  save();

  expect(await readFile(file, 'utf8')).toBe('another key');
});
