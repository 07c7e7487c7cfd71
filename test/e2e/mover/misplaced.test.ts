/** A failover whose pre-filled volumes are on nodes that the real scheduler refuses their Pods. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { type Fields, fieldsAt, textAt } from '../../../src/api/fields.ts';
import type { KubeObject } from '../../../src/api/object.ts';
import { parseQuantity } from '../../../src/domain/base/quantity.ts';
import { refusalOf } from '../api/kubectl.ts';
import { getLab } from '../lab.ts';
import { apply } from '../support/antipode.ts';
import { type MoverWorld, moverWorld, pathOf, stagingIn } from './support.ts';
import { listTree, writeTree } from './tree.ts';

const APP = 'misplaced';
const NEIGHBOURS = 'misplaced-neighbours';
const HOST = 'kubernetes.io/hostname';
const CLAIMS = ['data-db-0', 'media', 'thumbnails', 'notes'];
const directory = mkdtempSync(join(tmpdir(), 'antipode-local-'));
const trees = new Map<string, string>();
const stop = new AbortController();
let provisioner: Promise<void> | undefined;
let lab: Lab;
let world: MoverWorld;

const list = async (region: LabCluster, ...what: string[]): Promise<KubeObject[]> =>
  JSON.parse(await region.kubectl(['get', ...what, '-o', 'json'])).items;

/** Like local-path: a volume is created on the node of its first Pod, and stays there. */
async function provision(region: LabCluster): Promise<void> {
  const objects = await list(region, 'pvc,pv', '-A');
  for (const pvc of objects.filter(({ kind }) => kind === 'PersistentVolumeClaim')) {
    const { namespace, name, uid, annotations } = pvc.metadata;
    const [node, volume] = [annotations?.['volume.kubernetes.io/selected-node'], `${APP}-${uid}`];
    if (textAt(pvc, 'spec', 'storageClassName') !== APP || node === undefined) continue;
    if (objects.some(({ metadata }) => metadata.name === volume)) continue;
    mkdirSync(join(directory, volume), { recursive: true });
    const nodeSelectorTerms = [{ matchExpressions: [{ key: HOST, operator: 'In', values: [node] }] }];
    await apply(region, [
      {
        apiVersion: 'v1',
        kind: 'PersistentVolume',
        metadata: {
          name: volume,
          labels: { test: APP },
          annotations: { 'pv.kubernetes.io/provisioned-by': 'example.com/local' },
        },
        spec: {
          capacity: fieldsAt(pvc, 'spec', 'resources', 'requests'),
          accessModes: ['ReadWriteOnce'],
          storageClassName: APP,
          persistentVolumeReclaimPolicy: 'Delete',
          hostPath: { path: join(directory, volume) },
          claimRef: { namespace, name, uid },
          nodeAffinity: { required: { nodeSelectorTerms } },
        },
      },
    ]);
  }
}

function aWorkload(
  kind: string,
  name: string,
  cpu: string,
  claims: readonly string[],
  pod: Fields = {},
  more: Fields = {},
): Fields {
  const labels = { app: name };
  const volumes = claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } }));
  const containers = [{ name, image: name, resources: { requests: { cpu } } }];
  const template = { metadata: { labels }, spec: { containers, volumes, ...pod } };
  return {
    apiVersion: 'apps/v1',
    kind,
    metadata: { namespace: APP, name },
    spec: { selector: { matchLabels: labels }, template, ...more },
  };
}

const aNeighbour = (name: string, nodeName: string, cpu: string): Fields => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace: NEIGHBOURS, name, labels: { neighbour: name } },
  spec: { nodeName, containers: [{ name, image: name, resources: { requests: { cpu } } }] },
});

async function volumeOf(pvc: KubeObject | undefined): Promise<{ name: string; node: string }> {
  const name = textAt(pvc, 'spec', 'volumeName') ?? '';
  const path = '{.spec.nodeAffinity.required.nodeSelectorTerms[0].matchExpressions[0].values[0]}';
  return { name, node: await lab.recovery.kubectl(['get', 'pv', name, '-o', `jsonpath=${path}`]) };
}

beforeAll(async () => {
  lab = await getLab();
  await addOnPrograms(['restic']);
  world = await moverWorld(lab, APP, [], true, true);
  const storageClass = {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: APP },
    provisioner: 'example.com/local',
    volumeBindingMode: 'WaitForFirstConsumer',
  };
  for (const region of [lab.source, lab.recovery]) await apply(region, [storageClass]);
  provisioner = (async () => {
    while (!stop.signal.aborted) {
      if (trees.size < CLAIMS.length) await provision(lab.source);
      else await provision(lab.recovery);
      await sleep(1500);
    }
  })();
  const avoidsNoise = {
    labelSelector: { matchLabels: { neighbour: 'noisy' } },
    namespaces: [NEIGHBOURS],
    topologyKey: HOST,
  };
  const spec = {
    storageClassName: APP,
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '1Gi' } },
  };
  await apply(lab.source, [
    ...CLAIMS.slice(1).map((name) => aClaim({ namespace: APP, name }, { storageClass: APP })),
    // It has room for a probe of the database, but not for one of the two Pods that share a volume.
    {
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: { namespace: APP, name: 'cpu' },
      spec: { hard: { 'requests.cpu': '2500m' } },
    },
    aWorkload(
      'StatefulSet',
      'db',
      '10m',
      [],
      { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [avoidsNoise] } } },
      { volumeClaimTemplates: [{ metadata: { name: 'data' }, spec }] },
    ),
    aWorkload('Deployment', 'web', '1', ['media']),
    aWorkload('Deployment', 'resize', '1', ['media', 'thumbnails']),
    aWorkload('Deployment', 'wiki', '10m', ['notes']),
  ]);
  for (const name of CLAIMS) {
    const files = await pathOf(lab.source, APP, name);
    writeTree(files);
    trees.set(name, listTree(files));
  }
  await world.protect({ mover: { allowLiveCopy: [`${APP}/*`] } }, { objectives: { rpo: '1h', rto: '10m' } });
  await world.untilCurrent();
}, ADD_ON_TIMEOUT_MS);

afterAll(async () => {
  stop.abort();
  await provisioner;
  await lab.recovery.kubectl(['delete', 'namespace', NEIGHBOURS, '--ignore-not-found', '--wait=false']);
  await world?.end();
  for (const region of [lab.source, lab.recovery]) {
    await region.kubectl(['delete', 'pv', '-l', `test=${APP}`, '--wait=false']);
    await region.kubectl(['delete', 'storageclass', APP]);
  }
  rmSync(directory, { recursive: true, force: true });
});

test('volumes on a full node, or beside a Pod that must be avoided, are filled again where their Pods fit', async () => {
  const staged = await stagingIn(lab.recovery);
  const prefilled = (claim: string) => volumeOf(staged.find(({ metadata }) => metadata.name.includes(claim)));
  const [db, media, notes] = [
    await prefilled('data-db-0'),
    await prefilled('media'),
    await prefilled('notes'),
  ];
  const cores = await lab.recovery.kubectl([
    'get',
    'node',
    media.node,
    '-o',
    'jsonpath={.status.allocatable.cpu}',
  ]);
  await apply(lab.recovery, [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: NEIGHBOURS } },
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace: NEIGHBOURS, name: 'default' } },
    aNeighbour('noisy', db.node, '0'),
    aNeighbour('large', media.node, String((parseQuantity(cores) ?? 0) - 0.75)),
  ]);

  await world.start('fire', { kind: 'Failover' });
  await world.untilExecution('fire', ({ steps = [] }) =>
    steps.some(({ message = '' }) => message.includes('moves to node')),
  );
  const { phase, message, report } = await world.untilExecution('fire');

  expect(phase, message).toBe('Succeeded');
  for (const [name, tree] of trees) expect(listTree(await pathOf(lab.recovery, APP, name))).toBe(tree);
  const pods = await list(lab.recovery, 'pods', '-n', APP);
  expect(pods.map((pod) => textAt(pod, 'status', 'phase'))).toEqual(Array(4).fill('Running'));
  const pvcs = await list(lab.recovery, 'pvc', '-n', APP);
  expect((await volumeOf(pvcs.find(({ metadata }) => metadata.name === 'notes'))).name).toBe(notes.name);
  for (const pvc of pvcs) expect(pvc.metadata.labels).toHaveProperty(['antipode.dev/scenario']);
  const refilled = CLAIMS.filter((name) =>
    report?.warnings.some((warning) => warning.includes(`PVC ${name}, so another`)),
  );
  expect(refilled).toEqual(['data-db-0', 'media', 'thumbnails']);
  const volumes = await list(lab.recovery, 'pv', '-l', `test=${APP}`);
  expect(volumes.map((volume) => textAt(volume, 'spec', 'persistentVolumeReclaimPolicy'))).toEqual(
    Array(7).fill('Delete'),
  );
  expect(volumes.flatMap(({ metadata }) => Object.keys(metadata.labels ?? {}))).toEqual(
    Array(7).fill('test'),
  );
  expect(await list(lab.recovery, 'pods', '-A', '-l', 'antipode.dev/placeholder')).toEqual([]);
}, 400_000);

test('while a successor is reserved for a PVC, the chart denies any other PVC of that name', async () => {
  const name = `${APP}-successor`;
  const claimRef = { namespace: NEIGHBOURS, name: 'data' };
  const spec = {
    accessModes: ['ReadWriteOnce'],
    capacity: { storage: '1Gi' },
    hostPath: { path: directory },
    claimRef,
  };
  const labels = { test: APP, 'antipode.dev/successor': 'true' };
  await apply(lab.recovery, [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: NEIGHBOURS } },
    { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name, labels }, spec },
  ]);
  const empty = aClaim(claimRef, { storageClass: APP });
  const refusal = () => refusalOf(lab.recovery, ['create', '--dry-run=server', '-f', '-'], empty);

  await expect.poll(refusal, { timeout: 30_000 }).toContain('held by Antipode');
  await apply(lab.recovery, [
    aClaim({ ...claimRef, name: 'other' }, { storageClass: APP }),
    { ...empty, spec: { ...fieldsAt(empty, 'spec'), volumeName: name } },
  ]);
});
