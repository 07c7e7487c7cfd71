/** The mover with real Pods: PostgreSQL on CSI and a file tree on local-path, between regions that share no storage. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../hack/harness/wait.ts';
import { bash } from '../../hack/kind/bash.ts';
import { addressOf, onAnyNode, startNode } from '../../hack/kind/clusters.ts';
import { shopWith } from '../../hack/kind/follow.ts';
import { sql } from '../../hack/kind/orders.ts';
import type { Cluster } from '../../hack/lab/types.ts';
import { type DRScenarioStatus, drScenarioStatus } from '../../src/api/v1alpha1/dr-scenario.ts';
import { executionOfShop, loseRegion, makeSite, type Site } from './site.ts';

const TIMEOUT = 900_000;
const WRITE_TREE = `
  mkdir -p photos private empty && for i in $(seq 200); do head -c 50000 /dev/urandom > photos/$i.jpg; done
  echo secret > 'private/résumé [1].txt' && echo '#!/bin/sh' > run && ln run run-too && ln -s photos latest && mkfifo pipe
  chown -h 1234:5678 . private run latest && chmod 4755 run && chmod 700 private && chmod 2770 .
  setfattr -n user.origin -v camera photos/1.jpg private`;
const LIST_TREE = String.raw`
  { find . -printf '%p %y %U:%G %m %l\n'; find . -type f -printf '%p %n %T@\n' -exec sha256sum {} +; } | sort
  find . | sort | xargs -d '\n' getfattr -hd`;
/** At the bandwidth limit of one mover Pod, this change takes eight seconds to upload and eight to download. */
const CHANGE = 'head -c 40M /dev/urandom > changing';

let site: Site;
let source: Cluster;
let recovery: Cluster;
let objective: Cluster;

const inFiles = (region: Cluster, script: string) =>
  region.kubectl(['-n', 'shop', 'exec', 'deployment/files', '--', 'sh', '-ec', script]);

const until = (what: string, accept: (status: DRScenarioStatus) => boolean) =>
  waitFor({ what, seconds: 420, every: 1000 }, async () => {
    const text = await objective.kubectl(['-n', 'dr', 'get', 'drs', 'shop', '-o', 'jsonpath={.status}']);
    const status = drScenarioStatus.parse(JSON.parse(text));
    if (accept(status)) return status;
    throw new Error(JSON.stringify([status.conditions, status.volumes]));
  });

/** Waits until both PVCs are copied and pre-filled with their current data. */
function untilCurrent() {
  const since = new Date().toISOString();
  return until(
    'current pre-filled volumes',
    ({ volumes = [] }) => volumes.filter(({ prefill }) => (prefill?.asOf ?? '') > since).length === 2,
  );
}

const untilTransfer = (operation: string) =>
  until(`a ${operation} of the files PVC that reports its size`, ({ transfers = [] }) =>
    transfers.some(
      (one) => one.operation === operation && one.claim.endsWith('/files') && (one.bytesTotal ?? 0) > 0,
    ),
  );

const prefilledFiles = async () => {
  const folders = await onAnyNode(
    recovery,
    'ls -dt /var/local-path-provisioner/*_antipode-data_shop-files-*',
  );
  return folders.split('\n')[0];
};
const CHECKSUMS = 'find . -type f -exec sha256sum {} + | sort';

beforeAll(async () => {
  site = await makeSite('apart');
  ({ source, recovery, objective } = site.clusters);
  await bash('hack/kind/local-path.sh && kubectl --context eu-west apply -f test/kind/files.yaml');
  await source.kubectl(['-n', 'shop', 'rollout', 'status', 'deployment/files', '--timeout=180s']);
  await inFiles(source, WRITE_TREE);
  await site.follow('quick-start', '1');
  await site.follow('quick-start', '2', (text) =>
    text.replace('--no-policy', '$& --set mover.bandwidth=20Mi'),
  );
  await site.follow('quick-start', '3', shopWith({ volumes: 'mover: { allowLiveCopy: [shop/files] }' }));
}, 3_600_000);
afterAll(() => site?.remove(), 300_000);

test('both PVCs use the mover, and a DR test restores them', { timeout: TIMEOUT }, async () => {
  const { volumes = [] } = await until('Protected', ({ phase }) => phase === 'Protected');
  expect(volumes.map(({ strategy, consistency }) => `${strategy} ${consistency}`)).toEqual([
    'Mover None',
    'Mover Crash',
  ]);

  await site.follow('quick-start', '4');

  const { report } = await executionOfShop(site, 'Test');
  expect(report?.claims?.map(({ state }) => state)).toEqual(['HasData', 'HasData']);
});

test('copies and refreshes recover from a killed mover, operator and S3 server', {
  timeout: 2 * TIMEOUT,
}, async () => {
  const kills = [
    (region: Cluster) => onAnyNode(region, 'pkill -KILL -f "^/usr/local/bin/node /app/dist/mover"'),
    () => onAnyNode(objective, 'pkill -KILL -f "^/usr/local/bin/node .*dist/main.js"'),
    () => onAnyNode(objective, 'pkill -KILL versitygw'),
  ];
  for (const kill of kills) {
    await inFiles(source, CHANGE);
    await untilTransfer('Backup');
    await kill(source);
    await untilTransfer('Prefill');
    await kill(recovery);
    await untilCurrent();
    expect(await onAnyNode(recovery, `cd ${await prefilledFiles()} && ${CHECKSUMS}`)).toBe(
      (await inFiles(source, CHECKSUMS)).trimEnd(),
    );
  }
});

test('a full pre-filled volume is reported with its PVC, and refilled once it has room', {
  timeout: TIMEOUT,
}, async () => {
  const folder = await prefilledFiles();
  await onAnyNode(recovery, `mount -t tmpfs -o size=5m tmpfs ${folder}`);
  // A waiting mover would keep the folder below that mount.
  await recovery.kubectl(['-n', 'antipode-data', 'delete', 'pods', '-l', 'antipode.dev/waits']);
  await inFiles(source, 'echo more > note');

  const { volumes = [], data } = await until('RestoreFailed', ({ conditions = [] }) =>
    conditions.some(({ reason }) => reason === 'RestoreFailed'),
  );

  expect(data).toBe('1/2');
  expect(volumes.find(({ claim }) => claim.endsWith('/files'))?.prefill?.message).toContain('too small');
  await onAnyNode(recovery, `umount -l ${folder}`);
  await untilCurrent();
});

test('a drain evicts the waiting mover, and an unused PVC is copied on its cordoned node', {
  timeout: TIMEOUT,
}, async () => {
  const kubectl = (args: string) => source.kubectl(args.split(' '));
  const node = await kubectl('-n shop get pod -l app=files -o jsonpath={.items[0].spec.nodeName}');
  await waitFor({ what: 'a waiting mover', seconds: 180, every: 1000 }, () =>
    kubectl('-n antipode-data wait --for=condition=Ready pod -l antipode.dev/waits'),
  );

  expect(await kubectl(`drain ${node} --pod-selector=antipode.dev/waits --delete-emptydir-data`)).toContain(
    'evicted',
  );
  await kubectl('-n shop scale deployment/files --replicas=0');
  await kubectl('-n shop wait --for=delete pod -l app=files');
  await onAnyNode(source, 'cd /var/local-path-provisioner/*_shop_files && echo cordoned > unused');
  await untilCurrent();

  expect(await onAnyNode(recovery, `cat ${await prefilledFiles()}/unused`)).toBe('cordoned');
  await kubectl(`uncordon ${node}`);
  await kubectl('-n shop scale deployment/files --replicas=1');
  await kubectl('-n shop rollout status deployment/files');
  await untilCurrent();
});

test('a region that is lost during a copy fails over, returns and fails back', {
  timeout: 2 * TIMEOUT,
}, async () => {
  const [tree, address] = [await inFiles(source, LIST_TREE), await addressOf(source.name)];
  expect(tree).toContain('user.origin="camera"');
  await inFiles(source, 'head -c 100M /dev/urandom > unreplicated');
  await untilTransfer('Backup');

  const { first, missing, reported } = await loseRegion(site);

  expect(first).toBe(10_000);
  expect(reported).toBeGreaterThanOrEqual(missing);
  expect(await inFiles(recovery, LIST_TREE)).toBe(tree);

  await inFiles(recovery, 'echo changed > photos/7.jpg && setfattr -x user.origin private');
  const soon = JSON.stringify({ spec: { failure: { recoverAfter: '20s' } } });
  await objective.kubectl(['patch', `rh/${source.name}`, '--type=merge', '-p', soon]);
  await startNode(source.name, address);
  await until(
    'reversed replication',
    ({ phase, volumes = [] }) =>
      phase === 'Protected' && volumes.every(({ restored }) => restored?.region === source.name),
  );
  await recovery.kubectl(['-n', 'shop', 'scale', 'deployment/orders', '--replicas=0']);
  await recovery.kubectl(['-n', 'shop', 'wait', '--for=delete', 'pod', '-l', 'app=orders']);
  const ORDERS = "SELECT count(*), md5(string_agg(id || item, ',' ORDER BY id)) FROM orders";
  const [changed, orders] = [await inFiles(recovery, LIST_TREE), await sql(recovery, ORDERS)];

  console.log(await site.run('kubectl dr failback shop -n dr --yes'));

  expect(await inFiles(source, LIST_TREE)).toBe(changed);
  expect(await sql(source, ORDERS)).toEqual(orders);
  expect(await onAnyNode(source, 'ls /var/local-path-provisioner/*_shop_files')).toContain('unreplicated');
});
