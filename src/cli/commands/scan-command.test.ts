import { load } from 'js-yaml';
import { describe, expect, test } from 'vitest';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject, controlledBy } from '../../../test/support/objects.ts';
import { at } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { drPolicySpec } from '../../api/v1alpha1/dr-policy.ts';
import { parseDuration, seconds } from '../../domain/base/time.ts';
import { shortestRpo } from '../../domain/executions/protection/capture-schedule.ts';
import { tierIndexOf, whyIgnored } from '../../domain/views/policy/generate.ts';
import { scanCluster } from '../../domain/views/policy/scan.ts';
import { scan, scanText, startingPolicy, suggestedPolicy } from './scan-command.ts';

/** The mover's cycle on cloud-like storage, from docs/reference/performance.md. */
const CLOUD_CAPTURE = seconds(125);

const filledIn = startingPolicy({
  ...scanCluster([]),
  undecided: ['velero'],
  monthly: {},
  objects: { keys: [], include: [], presumedComponents: {} },
}).replaceAll(/\b[A-Z_]{6,}\b/g, (word) => word.toLowerCase().replace('_', '-'));
const starting = drPolicySpec.parse(at(load(filledIn), 'spec'));

test('the starting policy neither copies nor ignores an add-on that has data beside it', () => {
  const [velero, shop] = ['velero', 'shop'].map((name) => {
    const namespace = { name, labels: { 'kubernetes.io/metadata.name': name } };
    return [tierIndexOf(namespace, starting) >= 0, whyIgnored(namespace, starting.namespaces?.ignore)];
  });

  expect([velero, shop]).toEqual([
    [false, undefined],
    [true, undefined],
  ]);
});

test('the starting policy leaves every setting of its scenarios to the defaults', () => {
  expect(starting.template).toBeUndefined();
});

test.each(starting.tiers)('cloud storage can hold the RPO of its tier $name', ({ objectives }) => {
  expect(parseDuration(objectives.rpo)).toBeGreaterThanOrEqual(shortestRpo(CLOUD_CAPTURE));
});

const EXCLUDED = { metadata: { labels: { 'velero.io/exclude-from-backup': 'true' } } };
const NAMESPACES = ['shop', 'blog', 'team-a', 'team-b'];

const schedule = (name: string, cron: string, template = {}, more = {}) =>
  anObject('Schedule', `velero/${name}`, {
    apiVersion: 'velero.io/v1',
    spec: { schedule: cron, template, ...more },
  });

const podSpec = {
  containers: [{ name: 'main' }, { name: 'proxy' }],
  volumes: [
    { name: 'files', persistentVolumeClaim: { claimName: 'uploads' } },
    { name: 'scratch', emptyDir: {} },
  ],
};
const workload = (kind: string, name: string, annotations = {}) =>
  anObject(kind, `shop/${name}`, {
    spec: {
      selector: { matchLabels: { app: name } },
      template: { metadata: { labels: { app: name }, annotations }, spec: podSpec },
    },
  });
const pod = (owner: KubeObject, name: string, annotations = {}, labels = {}) =>
  anObject('Pod', `shop/${name}`, {
    metadata: {
      ...controlledBy(owner),
      annotations,
      labels: { app: owner.metadata.name, 'controller-revision-hash': 'x', ...labels },
    },
    spec: podSpec,
    status: { phase: 'Running' },
  });
const db = workload('StatefulSet', 'db');

async function scanned(...objects: KubeObject[]) {
  const source = memoryCluster('west', {
    '': ['Namespace', 'Pod', 'PersistentVolumeClaim', 'Service', 'Secret'],
    apps: ['Deployment', 'StatefulSet'],
    'velero.io': ['Schedule'],
  });
  source.put(
    ...[...NAMESPACES, 'velero', 'kube-system'].flatMap((name) => [
      anObject('Namespace', name),
      anObject('Service', `${name}/main`),
    ]),
    ...objects,
  );
  return (await scan(source.cluster, new AbortController().signal)).value;
}

async function migrated(...objects: KubeObject[]) {
  const found = await scanned(...objects);
  if (found.velero === undefined) throw new Error('no Velero settings were found');
  const text = suggestedPolicy(found);
  const filled = text.replaceAll(/\b[A-Z_]{6,}\b/g, (word) => word.toLowerCase().replace('_', '-'));
  const spec = drPolicySpec.parse(at(load(filled), 'spec'));
  const rpoOf = (name: string) =>
    spec.tiers[tierIndexOf({ name, labels: { 'kubernetes.io/metadata.name': name } }, spec)]?.objectives.rpo;
  const { differences } = found.velero;
  return { spec, ...spec.template, rpoOf, differences, text, summary: scanText(found) };
}

test('a cluster without Velero settings has nothing to translate', async () => {
  expect((await scanned(db, pod(db, 'db-0'))).velero).toBeUndefined();
});

describe('Schedules', () => {
  test('give each namespace the RPO of its most frequent one, and all the longest ttl', async () => {
    const { rpoOf, replication, differences } = await migrated(
      schedule('all', '0 3 * * *', { excludedNamespaces: ['team-*'], ttl: '240h0m0s' }),
      schedule('often', '@every 30m', { includedNamespaces: ['shop', 'team-a'], ttl: '24h0m0s' }),
    );

    expect([...NAMESPACES, 'new', 'velero'].map(rpoOf)).toEqual([
      '30m',
      '24h',
      '30m',
      undefined,
      '24h',
      undefined,
    ]);
    expect(replication?.retention).toMatchObject({ maxAge: '240h', daily: 10 });
    expect(differences).toEqual([]);
  });

  test('select no system namespace by name, and report the applications that they omit', async () => {
    const { spec, differences } = await migrated(
      schedule('some', '@daily', { includedNamespaces: ['shop', 'team-*', 'kube-system'] }),
    );

    expect(spec.namespaces?.include).toEqual(['team-*', 'shop']);
    expect(differences).toEqual([expect.stringMatching(/^blog: /), expect.stringMatching(/^kube-system: /)]);
  });

  test('with a resource policy may select other namespaces, and both lines say so', async () => {
    const resourcePolicy = { kind: 'configmap', name: 'by-label' };

    const { differences } = await migrated(
      schedule('some', '@daily', { includedNamespaces: ['shop', 'team-*'], resourcePolicy }),
    );

    expect(differences).toEqual([
      expect.stringMatching(/by-label.*by label in namespaces\.include/),
      expect.stringMatching(/^blog: .*resource policy/),
    ]);
  });

  test('that are paused or invalid are reported, and do not narrow the policy', async () => {
    const only = { includedNamespaces: ['shop'] };

    const { rpoOf, differences } = await migrated(
      schedule('a', '@daily', only, { paused: true }),
      schedule('b', 'nightly', only),
    );

    expect([rpoOf('blog'), differences.length]).toEqual(['1h', 2]);
  });

  test('that need more tiers than a policy has lengthen no RPO', async () => {
    const names = Array.from({ length: 20 }, (_, index) => `app-${index}`);

    const { rpoOf } = await migrated(
      ...names.flatMap((name, index) => [
        anObject('Namespace', name),
        anObject('Service', `${name}/main`),
        schedule(name, `@every ${index + 1}h`, { includedNamespaces: [name] }),
      ]),
    );

    expect(names.map(rpoOf)).toEqual(names.map((_, index) => `${Math.min(index + 1, 16)}h`));
  });

  test.each(['1h', '1440h', '6720h', '87600h'])(
    'with the ttl %s fit the limit of 100 points',
    async (ttl) => {
      const { replication } = await migrated(schedule('all', '@hourly', { ttl }));

      const { daily = 0, weekly = 0, monthly = 0 } = replication?.retention ?? {};
      expect(5 + 24 + daily + weekly + monthly).toBeLessThanOrEqual(100);
    },
  );

  test('report each filter that has an effect', async () => {
    const { differences } = await migrated(
      schedule('a', '@daily', {
        excludedResources: ['secrets'],
        includedResources: ['*'],
        snapshotVolumes: true,
      }),
      schedule('b', '@daily', { labelSelector: { matchLabels: { a: 'b' } }, snapshotVolumes: false }),
    );

    expect(differences.map((text) => text.split(' ')[1])).toEqual([
      'excludedResources',
      'labelSelector',
      'snapshotVolumes',
    ]);
  });

  test('with file-system backup allow live copies, and report a volume that is no PVC', async () => {
    const { replication, differences } = await migrated(
      db,
      pod(db, 'db-0'),
      schedule('all', '@daily', { defaultVolumesToFsBackup: true }),
    );

    expect(replication?.volumes.mover?.allowLiveCopy).toEqual(['*/*']);
    expect(differences).toEqual([expect.stringContaining('scratch')]);
  });
});

test('the exclusion label ignores a namespace, omits an object and empties a PVC', async () => {
  const { spec, resources, replication } = await migrated(
    anObject('Namespace', 'blog', EXCLUDED),
    anObject('Secret', 'shop/local', EXCLUDED),
    anObject('Secret', 'shop/kept', { metadata: { labels: { 'velero.io/exclude-from-backup': 'false' } } }),
    anObject('PersistentVolumeClaim', 'shop/cache', EXCLUDED),
  );

  expect(spec.namespaces?.ignore).toContain('blog');
  expect(resources?.exclude).toEqual(['Secret/shop/local']);
  expect(replication?.volumes.claims).toEqual([{ claim: 'shop/cache', strategy: 'Exclude' }]);
});

test('an opt-out of file-system backup is reported, and drops no data', async () => {
  const { replication, differences } = await migrated(
    db,
    pod(db, 'db-0', { 'backup.velero.io/backup-volumes-excludes': 'files' }),
  );

  expect([replication?.volumes.claims, differences]).toEqual([
    [],
    [expect.stringContaining('backup-volumes-excludes')],
  ]);
});

describe('hooks', () => {
  const pair = {
    'pre.hook.backup.velero.io/command': '["sh", "-c", "lock # now"]',
    'pre.hook.backup.velero.io/timeout': '3m',
    'post.hook.backup.velero.io/command': '/un lock',
    'post.hook.backup.velero.io/container': 'proxy',
    'post.hook.backup.velero.io/on-error': 'Continue',
  };

  test("of all replicas become one pair with the workload's selector", async () => {
    const { replication } = await migrated(db, pod(db, 'db-0', pair), pod(db, 'db-1', pair));

    const common = { namespace: 'shop', podSelector: { app: 'db' } };
    expect(replication?.hooks).toMatchObject([
      {
        ...common,
        when: 'BeforeCapture',
        container: 'main',
        command: ['sh', '-c', 'lock # now'],
        timeout: '3m',
        onFailure: 'Fail',
      },
      {
        ...common,
        when: 'AfterCapture',
        container: 'proxy',
        command: ['/un lock'],
        timeout: '30s',
        onFailure: 'Continue',
      },
    ]);
  });

  test('of one replica never run in another', async () => {
    const labelled = await migrated(db, pod(db, 'db-0', pair, { role: 'primary' }), pod(db, 'db-1'));
    const alike = await migrated(db, pod(db, 'db-0', pair), pod(db, 'db-1'));

    expect(labelled.replication?.hooks[0]?.podSelector).toEqual({ app: 'db', role: 'primary' });
    expect([alike.replication?.hooks, alike.differences]).toEqual([
      [],
      [expect.stringContaining('Pod/shop/db-0')],
    ]);
  });

  test('of Schedules apply once, unless the Pod has an annotation for that phase', async () => {
    const exec = (word: string) => [{ exec: { command: [word] } }];
    const rule = (app: string) => ({
      labelSelector: { matchLabels: { app } },
      pre: exec(`pre-${app}`),
      post: exec(`post-${app}`),
    });
    const template = { hooks: { resources: [rule('db'), rule('other')] } };

    const { replication } = await migrated(
      db,
      pod(db, 'db-0', { 'hook.backup.velero.io/command': 'legacy' }),
      schedule('a', '@daily', template),
      schedule('b', '@weekly', template),
    );

    expect(replication?.hooks.map(({ command }) => command)).toEqual([['legacy'], ['post-db']]);
  });

  test('without a running Pod, and restore hooks, are only reported', async () => {
    const restore = { 'post.hook.restore.velero.io/command': '/load' };

    const { replication, differences } = await migrated(
      workload('Deployment', 'idle', pair),
      db,
      pod(db, 'db-0', restore),
      pod(db, 'db-1', restore),
    );

    expect(replication?.hooks).toEqual([]);
    expect(differences.toSorted()).toEqual([
      expect.stringMatching(/^Deployment.apps\/shop\/idle/),
      expect.stringMatching(/^Pod.*hook.restore/),
    ]);
  });

  test('beyond the limit are reported in whole pairs', async () => {
    const sets = Array.from({ length: 17 }, (_, index) => workload('StatefulSet', `db${index}`));

    const { replication, differences } = await migrated(
      ...sets.flatMap((one) => [one, pod(one, `${one.metadata.name}-0`, pair)]),
    );

    expect([replication?.hooks.length, differences.length]).toEqual([32, 1]);
  });

  test('keep their text, which reaches neither the terminal nor YAML 1.1 unescaped', async () => {
    const command = ['yes', '\u001b[2J\nkind: x'];

    const { replication, text, summary } = await migrated(
      db,
      pod(db, 'db-0', { 'pre.hook.backup.velero.io/command': JSON.stringify(command) }),
    );

    expect(replication?.hooks[0]?.command).toEqual(command);
    expect(text + summary).not.toContain('\u001b');
    expect(text).not.toContain('- yes');
  });
});
