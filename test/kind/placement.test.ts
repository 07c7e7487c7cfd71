/** Applications whose Pods share node-local volumes, between regions with two nodes each. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../hack/harness/wait.ts';
import { bashWithLibrary } from '../../hack/kind/bash.ts';
import { addressOf } from '../../hack/kind/clusters.ts';
import type { Cluster } from '../../hack/lab/types.ts';
import { SCENARIO_LABEL, scenarioLabel } from '../../src/api/ownership.ts';
import { drScenarioStatus } from '../../src/api/v1alpha1/dr-scenario.ts';
import { makeSite, type Site, untilSourceIs } from './site.ts';

const TIMEOUT = 900_000;
/** Each application has a namespace and a scenario of its name. Each Deployment has its own PVC, and shares `media`. */
const APPLICATIONS = {
  free: { deployments: ['a', 'b', 'c'], nodeSelector: {} },
  pinned: { deployments: ['a', 'b'], nodeSelector: { pool: 'apps' } },
} as const;
type Name = keyof typeof APPLICATIONS;
const NAMES: readonly Name[] = ['free', 'pinned'];
const [FIRST_NODE, SECOND_NODE] = ['eu-north-worker', 'eu-north-control-plane'];

let site: Site;
const written = new Map<Name, readonly string[]>();

const claimsOf = (name: Name): readonly string[] => ['media', ...APPLICATIONS[name].deployments];

function objectsOf(namespace: Name, image: string): readonly object[] {
  const { deployments, nodeSelector } = APPLICATIONS[namespace];
  const claim = (name: string) => ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace, name },
    spec: {
      storageClassName: 'local-path',
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '100Mi' } },
    },
  });
  const deployment = (name: string) => {
    const volumeMounts = [
      { name: 'own', mountPath: '/files/own' },
      { name: 'media', mountPath: '/files/media' },
    ];
    const spec = {
      nodeSelector,
      terminationGracePeriodSeconds: 1,
      containers: [{ name, image, command: ['sleep', 'infinity'], workingDir: '/files', volumeMounts }],
      volumes: [
        { name: 'own', persistentVolumeClaim: { claimName: name } },
        { name: 'media', persistentVolumeClaim: { claimName: 'media' } },
      ],
    };
    const labels = { app: name };
    return {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { namespace, name },
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    };
  };
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    ...claimsOf(namespace).map(claim),
    ...deployments.map(deployment),
  ];
}

/** Runs a script in each Deployment. @returns their outputs */
const inEach = (region: Cluster, name: Name, script: string) =>
  Promise.all(
    APPLICATIONS[name].deployments.map((one) =>
      region.kubectl(['-n', name, 'exec', `deployment/${one}`, '--', 'sh', '-ec', script]),
    ),
  );
const checksums = (region: Cluster, name: Name) => inEach(region, name, 'sha256sum own/* media/*');

/** The volumes of some PVCs in the recovery region, and the nodes that have them. */
async function volumesOf(...selection: readonly string[]) {
  const { recovery } = site.clusters;
  const list = ['get', 'pvc', ...selection, '-o', 'jsonpath={.items[*].spec.volumeName}'];
  const names = (await recovery.kubectl(list)).split(/\s+/).filter(Boolean).toSorted();
  const node = '.spec.nodeAffinity.required.nodeSelectorTerms[0].*[0].values[0]';
  const nodes = await Promise.all(
    names.map((name) => recovery.kubectl(['get', `pv/${name}`, '-o', `jsonpath={${node}}`])),
  );
  return { names, nodes: [...new Set(nodes)] };
}
const prefilled = (name: Name) =>
  volumesOf(
    '--namespace=antipode-data',
    `--selector=antipode.dev/volume-purpose=staging,${SCENARIO_LABEL}=${scenarioLabel({ namespace: 'dr', name })}`,
  );

async function failOver(name: Name): Promise<void> {
  console.log(await site.run(`kubectl dr failover ${name} -n dr --yes`));
}

beforeAll(async () => {
  site = await makeSite('local');
  const { source, recovery } = site.clusters;
  await source.kubectl(['label', 'nodes', '--all', 'pool=apps']);
  await recovery.kubectl(['label', 'node', FIRST_NODE, 'pool=apps']);
  const image = await bashWithLibrary('from "$DEBIAN"');
  const items = NAMES.flatMap((name) => objectsOf(name, image));
  await source.kubectl(['apply', '-f', '-'], {
    input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }),
  });
  await site.follow('quick-start', '1');
  // Without a shop, kube-proxy answers the probe.
  const probe = `http://${await addressOf(source.name)}:10256/healthz`;
  await site.follow('quick-start', '2', (text) =>
    text.replace('https://a.shop.example.com/', probe).replace('--no-policy', '$& --no-volume-check'),
  );
  for (const name of NAMES) {
    await source.kubectl([
      '-n',
      name,
      'wait',
      '--for=condition=Available',
      '--timeout=5m',
      'deployments',
      '--all',
    ]);
    await inEach(
      source,
      name,
      'for folder in own media; do head -c 1M /dev/urandom > $folder/$(cat /etc/hostname); done',
    );
    written.set(name, await checksums(source, name));
  }
}, 3_600_000);
afterAll(() => site?.remove(), 300_000);

test('the volumes of Pods that share a PVC are pre-filled on one node', { timeout: TIMEOUT }, async () => {
  for (const name of NAMES)
    await site.follow('quick-start', '3', (text) =>
      text
        .replace('[shop, shop-data]', `[${name}]`)
        .replace(
          /^ {2}resources: .*$/m,
          `$&\n  replication: { volumes: { mover: { allowLiveCopy: ['${name}/*'] } } }`,
        )
        .replace('name: shop,', `name: ${name},`)
        // Both are copied at the same time.
        .replace(/^kubectl -n dr wait .*$/m, ''),
    );

  for (const name of NAMES) {
    await waitFor({ what: `${name} to be protected and pre-filled`, seconds: 600, every: 3000 }, async () => {
      const get = ['-n', 'dr', 'get', `drs/${name}`, '-o', 'jsonpath={.status}'];
      const { phase, conditions, volumes } = drScenarioStatus.parse(
        JSON.parse(await site.clusters.objective.kubectl(get)),
      );
      if (phase === 'Protected' && volumes?.every(({ prefill }) => prefill?.state === 'Ready')) return true;
      throw new Error(JSON.stringify([conditions, volumes]));
    });
    const { names, nodes } = await prefilled(name);
    expect(names).toHaveLength(claimsOf(name).length);
    expect(nodes).toHaveLength(1);
  }
});

test('a failover starts all Pods on the pre-filled volumes', { timeout: TIMEOUT }, async () => {
  const before = await prefilled('free');
  await site.clusters.source.kill();
  await untilSourceIs(site.clusters, 'Failed');

  await failOver('free');

  expect(await checksums(site.clusters.recovery, 'free')).toEqual(written.get('free'));
  expect(await volumesOf('--namespace=free')).toEqual(before);
});

test('a failover fills new volumes if the Pods may no longer run beside the pre-filled ones', {
  timeout: TIMEOUT,
}, async () => {
  const { recovery } = site.clusters;
  await recovery.kubectl(['label', 'node', FIRST_NODE, 'pool-']);
  await recovery.kubectl(['label', 'node', SECOND_NODE, 'pool=apps']);
  expect((await prefilled('pinned')).nodes).toEqual([FIRST_NODE]);

  await failOver('pinned');

  expect(await checksums(recovery, 'pinned')).toEqual(written.get('pinned'));
  expect((await volumesOf('--namespace=pinned')).nodes).toEqual([SECOND_NODE]);
});
