/** The recovery key that the operator creates, and points that no key has signed. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { OPERATOR_NAMESPACE } from '../../../hack/harness/install.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { KEY_SECRET, parseKeySecret } from '../../../src/domain/objects/point-format/recovery-key.ts';
import { archiveKey } from '../../../src/replication/points/layout.ts';
import { writeManifest } from '../../../src/replication/points/manifest-file.ts';
import { archiveParts, openPoint } from '../../../src/replication/points/points.ts';
import { directoryStore } from '../../support/store/directory-store.ts';
import { withKeyring } from '../../support/store/keyring.ts';
import { getLab } from '../lab.ts';
import { aDeployment, appsIn, removeFromRegions, scenarioOn } from '../moves/support.ts';
import { type Antipode, aNamespace, apply, aScenario, installOn } from '../support/antipode.ts';
import { laptop } from './support.ts';

const APP = 'keys';
const KEY = { namespace: 'keys-dr', name: APP };
const { signal } = new AbortController();
let lab: Lab;
let antipode: Antipode;

const onSecret = (verb: string, ...args: string[]) =>
  lab.objective.kubectl(['-n', OPERATOR_NAMESPACE, verb, 'secret', KEY_SECRET.name, ...args]);

async function installedKey() {
  const keyring = await parseKeySecret(JSON.parse(await onSecret('get', '-o', 'json')));
  if (typeof keyring === 'string') throw new Error(keyring);
  return keyring;
}

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab);
  await onSecret('delete');
  await antipode.killAndRestart();
});
afterAll(async () => {
  await antipode?.remove();
  await removeFromRegions(lab, [APP]);
});

test('the operator creates a key, and the scenario is protected once a copy is confirmed', async () => {
  const scenario = scenarioOn(lab, antipode, KEY);
  await apply(lab.source, [aNamespace(APP), aDeployment(APP, 'web')]);
  await apply(lab.objective, [aNamespace(KEY.namespace), aScenario(lab, { ...KEY, namespaces: [APP] })]);

  const before = await scenario.until('a point', ({ recoveryPoint }) => recoveryPoint !== undefined);
  const { id } = (await installedKey()).keys[0];
  expect(before).toMatchObject({ phase: 'AtRisk', recoveryKey: { id, encrypts: true } });
  expect(before.unsavedKey).toContain(KEY_SECRET.savedAnnotation);

  await onSecret('annotate', `${KEY_SECRET.savedAnnotation}=${id}`);
  await scenario.until('protection', ({ phase }) => phase === 'Protected');
});

test('a deleted key is reported, and not replaced', async () => {
  const scenario = scenarioOn(lab, antipode, KEY);
  const { data, metadata } = JSON.parse(await onSecret('get', '-o', 'json'));

  await onSecret('delete');
  await scenario.until(
    'a failed capture',
    (now) =>
      now.observedProblems?.some(({ reason }) => reason === 'RecoveryKeyMissing') === true &&
      now.replication?.lastResult === 'Failed',
  );

  expect(await onSecret('get', '--ignore-not-found')).toBe('');
  const { name, namespace, annotations } = metadata;
  await apply(lab.objective, [
    { apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace, annotations }, data },
  ]);
  await scenario.until('protection', ({ phase }) => phase === 'Protected');
});

test('an unsigned point is restored only after key trust', async () => {
  const [cli, scenario] = [laptop(lab), scenarioOn(lab, antipode, KEY)];
  const { recoveryPoint } = await scenario.until('a point', (now) => now.recoveryPoint !== undefined);
  const store = withKeyring(directoryStore(antipode.storeDir), await installedKey());
  const { manifest } = await openPoint(store, recoveryPoint?.name ?? '', signal);
  const [name, { sha256, bytes }] = [`${manifest.name}-copy`, manifest.archive];
  await store.putStream(archiveKey(name), archiveParts(store, manifest, signal), signal);
  const copy = { name, archive: { sha256, bytes }, objective: 'other', scenario: { ...KEY, uid: 'other' } };
  const { digest } = await writeManifest(store, { ...manifest, ...copy }, undefined, signal);

  const refused = await scenario.execute('refused', { kind: 'Failover', recoveryPoint: name });
  await cli.succeed('key', 'trust', digest, '--kubeconfig', lab.objective.kubeconfig);
  await antipode.killAndRestart();
  const trusted = await scenario.execute('trusted', { kind: 'Failover', recoveryPoint: name });

  expect(refused).toMatchObject({ phase: 'Refused', message: expect.stringContaining(digest) });
  expect(trusted.phase, trusted.message).toBe('Succeeded');
  expect(await appsIn(lab.recovery, APP)).toEqual(['web']);
});
