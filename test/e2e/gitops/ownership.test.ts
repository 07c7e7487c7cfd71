/** Tests which existing objects a move adopts, shares, stops or leaves alone. */

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { ensureCsi, type LabCsi } from '../../../hack/harness/csi.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import { readRows } from '../../../hack/harness/writer.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import type { Fields } from '../../../src/api/fields.ts';
import { getLab } from '../lab.ts';
import { addRows } from '../moves/database.ts';
import { appsIn, BOTH_WAYS, removeFromRegions } from '../moves/support.ts';
import {
  type Antipode,
  aNamespace,
  apply,
  conditionIn,
  decryptedFile,
  installOn,
} from '../support/antipode.ts';
import { POLLING, smallApp } from '../support/small-app.ts';
import { applyAs, aWorkload, fieldOf, notesOf, untilCaptured } from './support.ts';

const NAMES = ['opt-in', 'staging', 'arcade', 'strays', 'lifted', 'library', 'locksmith'];
const SEALED_SECRETS = 'sealedsecrets.bitnami.com';
let lab: Lab;
let csi: LabCsi;
let antipode: Antipode;

const trackedBy = (name: string) => ({
  labels: {
    'kustomize.toolkit.fluxcd.io/name': name,
    'kustomize.toolkit.fluxcd.io/namespace': 'flux-system',
  },
});
const aSecret = (metadata: Fields, value: string) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata,
  stringData: { value },
});

function aDatabaseSet(namespace: string, tracker: string, replicas: number) {
  const { metadata, spec } = aWorkload(namespace, 'db', { replicas, metadata: trackedBy(tracker) });
  const { spec: claim } = aClaim({ namespace, name: 'data' }) as Fields;
  const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: claim }];
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata,
    spec: { ...(spec as Fields), serviceName: 'db', volumeClaimTemplates },
  };
}

/** Runs the StatefulSet and writes to its volume. @returns the volume's path and its number of rows */
async function runDatabase(region: 'source' | 'recovery', namespace: string, tracker: string) {
  await applyAs('kustomize-controller', lab[region], [
    aNamespace(namespace),
    aDatabaseSet(namespace, tracker, 1),
  ]);
  await expect
    .poll(() => fieldOf(lab[region], namespace, 'statefulset/db', '.status.readyReplicas'), POLLING)
    .toBe('1');
  const path = await csi[region].volumePath(namespace, 'data-db-0');
  return { path, rows: await addRows(path) };
}

beforeAll(async () => {
  lab = await getLab();
  csi = await ensureCsi(lab, { backend: 'shared' });
  antipode = await installOn(lab, BOTH_WAYS);
}, ADD_ON_TIMEOUT_MS);

afterAll(async () => {
  await antipode?.remove();
  await removeFromRegions(lab, NAMES);
  for (const cluster of [lab.source, lab.recovery])
    await cluster.kubectl(['delete', 'crd', SEALED_SECRETS, '--ignore-not-found']);
});

test('a standby that differs is adopted only on request, and its volume is retained', async () => {
  const app = smallApp(lab, antipode, 'opt-in');
  const [source, standby] = [
    await runDatabase('source', 'opt-in', 'shop'),
    await runDatabase('recovery', 'opt-in', 'shop'),
  ];
  await applyAs('kustomize-controller', lab.recovery, [aDatabaseSet('opt-in', 'shop', 0)]);
  await app.declare();
  await app.untilProtectedIn(lab.source);

  const refused = await app.execute('without-opt-in', { kind: 'Failover' });
  expect(refused).toMatchObject({
    phase: 'Failed',
    message: expect.stringContaining('spec.gitOps.adopt: Tracked'),
  });
  expect(await fieldOf(lab.recovery, 'opt-in', 'statefulset/db', '.spec.replicas')).toBe('0');

  await app.declare({ gitOps: { adopt: 'Tracked' } });
  await app.until('has the setting', ({ acceptedSpec }) => acceptedSpec?.gitOps !== undefined);
  const { phase, message } = await app.execute('with-opt-in', { kind: 'Failover' });

  expect(phase, message).toBe('Succeeded');
  const restored = await csi.recovery.volumePath('opt-in', 'data-db-0');
  expect(restored).not.toBe(standby.path);
  expect([(await readRows(restored)).rows, (await readRows(standby.path)).rows]).toEqual([
    source.rows,
    standby.rows,
  ]);
});

test("another deployer's copy keeps its Pod and its volume", async () => {
  const app = smallApp(lab, antipode, 'staging');
  await runDatabase('source', 'staging', 'production');
  const { path } = await runDatabase('recovery', 'staging', 'staging');
  const pod = await fieldOf(lab.recovery, 'staging', 'pod/db-0', '.metadata.uid');
  await app.declare({ gitOps: { adopt: 'Tracked' } });
  await app.untilProtectedIn(lab.source);

  expect((await app.execute('staging', { kind: 'Failover' })).phase).toBe('Failed');

  expect(await fieldOf(lab.recovery, 'staging', 'pod/db-0', '.metadata.uid')).toBe(pod);
  expect(await csi.recovery.volumePath('staging', 'data-db-0')).toBe(path);
});

test('two scenarios share a Secret there and back, although it changes in between', async () => {
  const registry = (value: string) => aSecret({ namespace: 'arcade', name: 'registry' }, value);
  const apps = ['tickets', 'scores'].map((name) => smallApp(lab, antipode, name));
  await apply(lab.source, [aNamespace('arcade'), registry('old')]);
  for (const { name, declare } of apps) {
    const pod = { imagePullSecrets: [{ name: 'registry' }] };
    await apply(lab.source, [aWorkload('arcade', name, { metadata: { labels: { app: name } }, pod })]);
    await declare({ resources: { namespaces: ['arcade'], labelSelector: { matchLabels: { app: name } } } });
  }

  for (const [kind, from] of [
    ['Switchover', lab.source],
    ['Failback', lab.recovery],
  ] as const)
    for (const app of kind === 'Failback' ? apps.toReversed() : apps) {
      await app.untilProtectedIn(from);
      await apply(from, [registry(`${app.name} ${kind}`)]);
      const { phase, message } = await app.execute(`${app.name}-${kind.toLowerCase()}`, { kind });
      expect(phase, message).toBe('Succeeded');
    }

  await expect.poll(() => appsIn(lab.source, 'arcade'), POLLING).toEqual(['scores', 'tickets']);
});

test('after a failback exactly what ran away runs, and the rest is kept', async () => {
  const app = smallApp(lab, antipode, 'strays');
  await app.protect();
  expect((await app.execute('strays-away', { kind: 'Switchover' })).phase).toBe('Succeeded');
  await app.untilProtectedIn(lab.recovery);
  const key = { namespace: 'strays', name: 'new' };
  await apply(lab.recovery, [
    aSecret(key, 'from the active region'),
    aWorkload('strays', 'worker', { image: 'worker:2' }),
  ]);
  await apply(lab.source, [
    aSecret(key, 'from the fenced region'),
    aWorkload('strays', 'worker'),
    aWorkload('strays', 'stray'),
  ]);
  await untilCaptured(app);

  const status = await app.execute('strays-home', { kind: 'Failback' });

  expect(status.phase, status.message).toBe('Succeeded');
  await app.untilProtectedIn(lab.source);
  await app.expectApps(lab.source, ['web', 'worker']);
  expect(await fieldOf(lab.source, 'strays', 'deployment/stray', '.spec.replicas')).toBe('0');
  expect(await fieldOf(lab.source, 'strays', 'secret/new', '.data.value')).toBe(
    btoa('from the active region'),
  );
  const [file = ''] = /antipode\/divergence\/\S+\.json\.age/.exec(notesOf(status)) ?? [];
  const kept = await decryptedFile(antipode, file);
  expect(kept).toContain(btoa('from the fenced region'));
  expect(kept).toContain('Deployment.apps/strays/stray');
});

test('the standby fence stops running Pods, and ends with its setting', async () => {
  const app = smallApp(lab, antipode, 'lifted');
  await app.deploy(lab.recovery);
  await app.expectApps(lab.recovery, ['web']);

  await app.protect({ gitOps: { fenceStandby: true } });
  await app.untilReason('Fenced', 'OtherRegionClosed');
  expect(await appsIn(lab.recovery, 'lifted')).toEqual([]);

  await app.declare();
  await app.until(
    'has no fence',
    (status) => status.placement === undefined && conditionIn(status, 'Fenced') === undefined,
  );
  await apply(lab.recovery, [aWorkload('lifted', 'free')]);
  await expect.poll(() => appsIn(lab.recovery, 'lifted'), POLLING).toContain('free');
});

test('a Helm release that is selected by label can be upgraded after a move', async () => {
  const helm = (await addOnPrograms(['helm']))('helm');
  const chart = fileURLToPath(new URL('./chart', import.meta.url));
  const run = ({ kubeconfig }: LabCluster, ...args: string[]) =>
    promisify(execFile)(helm, ['--kubeconfig', kubeconfig, '-n', 'library', ...args]);
  await run(lab.source, 'install', 'books', chart, '--create-namespace', '--set', 'tag=2');
  await run(lab.source, 'install', 'other', chart);
  const app = smallApp(lab, antipode, 'library');
  await app.declare({
    resources: {
      namespaces: ['library'],
      labelSelector: { matchLabels: { 'app.kubernetes.io/instance': 'books' } },
    },
  });
  await app.untilProtectedIn(lab.source);
  expect((await app.execute('library', { kind: 'Switchover' })).phase).toBe('Succeeded');

  await run(lab.recovery, 'upgrade', 'books', chart, '--reuse-values');

  expect(JSON.parse((await run(lab.recovery, 'list', '-o', 'json')).stdout)).toMatchObject([
    { name: 'books', revision: '2' },
  ]);
  expect(
    await fieldOf(lab.recovery, 'library', 'deployment/books', '.spec.template.spec.containers[0].image'),
  ).toBe('web:2');
});

test('a SealedSecret that the recovery region cannot decrypt does not block the application', async () => {
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  const type = { apiVersion: 'bitnami.com/v1alpha1', kind: 'SealedSecret' };
  const key = { namespace: 'locksmith', name: 'password' };
  const reportSynced = (cluster: LabCluster, status: string) =>
    waitFor({ what: 'the SealedSecret', seconds: 120 }, () =>
      cluster.kubectl([
        '-n',
        'locksmith',
        'patch',
        'sealedsecret',
        'password',
        '--subresource=status',
        '--type=merge',
        '-p',
        JSON.stringify({ status: { conditions: [{ type: 'Synced', status }] } }),
      ]),
    );
  const names = { kind: 'SealedSecret', plural: 'sealedsecrets' };
  const versions = [{ name: 'v1alpha1', served: true, storage: true, subresources: { status: {} }, schema }];
  const crd = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: SEALED_SECRETS },
    spec: { group: 'bitnami.com', scope: 'Namespaced', names, versions },
  };
  await apply(lab.recovery, [crd]);
  await apply(lab.source, [crd, aNamespace('locksmith'), { ...type, metadata: key }]);
  await reportSynced(lab.source, 'True');
  const uid = await fieldOf(lab.source, 'locksmith', 'sealedsecret/password', '.metadata.uid');
  await apply(lab.source, [
    aSecret(
      { ...key, ownerReferences: [{ ...type, name: 'password', uid, controller: true }] },
      'open sesame',
    ),
    aWorkload('locksmith', 'web', {
      pod: { volumes: [{ name: 'password', secret: { secretName: 'password' } }] },
    }),
  ]);
  const app = smallApp(lab, antipode, 'locksmith');
  await app.declare();
  await app.untilProtectedIn(lab.source);

  const [status] = await Promise.all([
    app.execute('locksmith', { kind: 'Failover' }),
    reportSynced(lab.recovery, 'False'),
  ]);

  expect(status.phase, status.message).toBe('Succeeded');
  expect(status.report?.warnings.join()).toContain('SealedSecret.bitnami.com/locksmith/password');
  expect(await fieldOf(lab.recovery, 'locksmith', 'secret/password', '.data.value')).toBe(
    btoa('open sesame'),
  );
});
