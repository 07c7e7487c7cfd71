import { mkdtemp, rm } from 'node:fs/promises';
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
import { KEY_SECRET } from '../domain/point-format/recovery-key.ts';
import { openPoint } from '../replication/points/points.ts';
import { SECRETS } from '../system/kube/resource-types.ts';
import { keyringReader } from '../system/store/keyring.ts';
import { ensureRecoveryKey } from './recovery-key.ts';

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
  const keyring = keyringReader((stop) => cluster.get(SECRETS, secret, stop), clock);
  const [own, shared] = ['own', 'shared'].map((name) => ({ ...directoryStore(join(home, name)), keyring }));
  if (own === undefined || shared === undefined) throw new Error('no stores');
  const deps = { objective: cluster, namespace: secret.namespace, keyring };
  return {
    own,
    shared,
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
