/**
 * Databases under writes at their shortest RPO, through a region kill. The storage is as slow as a cloud's, where MariaDB
 * waits for snapshots, so a second one makes online copies on local-path.
 *
 * With `ANTIPODE_KIND_KEEP=true` it can run again on the same clusters: it replaces the operator's image, but not its chart.
 */
import { setTimeout } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { bash, bashWithLibrary } from '../../hack/kind/bash.ts';
import { addressOf, startNode } from '../../hack/kind/clusters.ts';
import type { Cluster, Clusters } from '../../hack/lab/types.ts';
import type { DRScenarioStatus } from '../../src/api/v1alpha1/dr-scenario.ts';
import { attachVolumes, STORAGES, setHabits } from '../bench/data-peers.ts';
import { type Application, SERVERS, SQL_IMAGE } from './databases/applications.ts';
import { Deployment } from './databases/deployment.ts';
import { makeSite, type Site, untilSourceIs } from './site.ts';

const timeout = 1_800_000;
/** Long enough for two points from snapshots. */
const OBSERVED_MILLIS = 300_000;
const PREFIX = 'rpo-';
/** The fences and NodePorts of an earlier run may still exist. */
const RUN = Math.floor(Date.now() / 1000);

const AS_APP = 'export PGHOST=127.0.0.1 PGUSER=app PGPASSWORD=$password PGDATABASE=postgres;';
const CASES = (
  [
    {
      what: 'postgresql',
      engine: 'postgresql',
      hasSnapshots: true,
      rpoSeconds: 15,
      // 300 MB with indexes.
      initialise: `${AS_APP} pgbench --initialize --init-steps=dtGvp --scale=20`,
      check: `${AS_APP} pg_amcheck --all --install-missing --heapallindexed && echo intact`,
    },
    ...[
      { what: 'mariadb-snapshots', hasSnapshots: true, rpoSeconds: 300 },
      { what: 'mariadb-online', hasSnapshots: false, rpoSeconds: 30 },
    ].map((one) => ({
      ...one,
      engine: 'mariadb' as const,
      initialise: 'true',
      check: `mariadb -h 127.0.0.1 -uroot -p$password -Ne 'CHECK TABLE app.records EXTENDED' | grep -w OK && echo intact`,
    })),
  ] as const
).map(({ what, rpoSeconds, check, ...own }, index) => {
  const application: Application = {
    ...SERVERS[own.engine],
    ...own,
    name: `${PREFIX}${RUN.toString(36)}-${what}`,
    image: SQL_IMAGE,
    profile: own.engine === 'mariadb' ? 'mysql' : own.engine,
    isCompared: false,
    nodePort: 30_300 + (RUN % 150) * 3 + index,
  };
  return { what, rpoSeconds, check, application };
});

let site: Site | undefined;
let clusters: Clusters;
/** The address of the source region, once it is killed. */
let killedAt: string | undefined;

const deploymentOf = (application: Application) => new Deployment(application, clusters);
const itemsOf = async <T>(cluster: Cluster, ...get: string[]): Promise<T[]> =>
  JSON.parse(await cluster.kubectl(['get', ...get, '-o', 'json'])).items;

async function install(on: Site): Promise<void> {
  const operator = ['-n', 'antipode-system', 'deployment/antipode'];
  if ((await clusters.objective.kubectl(['get', ...operator, '--ignore-not-found'])) === '') {
    for (const section of ['1', '2']) await on.follow('quick-start', section);
    return;
  }
  // An image is loaded only if its name is new.
  await bashWithLibrary(`for cluster in "\${CLUSTERS[@]}"; do
    "$RUNTIME" exec "$cluster-control-plane" sh -c \\
      'ctr -n k8s.io images list -q | grep ^registry.example.com/antipode: | xargs -r ctr -n k8s.io images remove'
  done`);
  await on.follow('quick-start', '1');
  for (const verb of ['restart', 'status']) await clusters.objective.kubectl(['rollout', verb, ...operator]);
}

async function removeEarlierRuns(): Promise<void> {
  for (const { metadata } of await itemsOf<{ metadata: { name: string } }>(clusters.source, 'namespaces'))
    for (const { what, application } of CASES)
      if (metadata.name.startsWith(PREFIX) && metadata.name.endsWith(what))
        await deploymentOf({ ...application, name: metadata.name }).remove();
}

beforeAll(async () => {
  site = await makeSite('apart');
  ({ clusters } = site);
  await removeEarlierRuns();
  await bash(`kubectl --context eu-west -n shop scale deployment/orders --replicas=0
    hack/kind/local-path.sh; hack/kind/databases/up.sh sql; hack/kind/share-cpu.sh`);
  await install(site);
  await Promise.all([clusters.source, clusters.recovery].map(attachVolumes));
  await setHabits(clusters, STORAGES.cloud.habits);
  await untilSourceIs(clusters, 'Healthy');
  await Promise.all(
    CASES.map(({ application, rpoSeconds }) => deploymentOf(application).install(`${rpoSeconds}s`)),
  );
}, 3_600_000);

afterAll(async () => {
  if (site === undefined) return;
  // The clients must end before their servers' addresses are given up.
  const clients = CASES.map(({ application }) => `pod/${application.name}`);
  await clusters.objective.kubectl(['-n', 'dr', 'delete', ...clients, '--ignore-not-found']);
  if (killedAt !== undefined && process.env['ANTIPODE_KIND_KEEP'] === 'true')
    await startNode(clusters.source.name, killedAt);
  await site.remove();
}, 600_000);

interface Points {
  readonly times: number[];
  oldestMillis: number;
}

/** @returns for each scenario, the points that it has had, and the highest age of its newest one */
async function observePoints(): Promise<ReadonlyMap<string, Points>> {
  const all = new Map<string, Points>();
  for (const end = Date.now() + OBSERVED_MILLIS; Date.now() < end; await setTimeout(1000)) {
    type Scenario = { metadata: { name: string }; status?: DRScenarioStatus };
    for (const { metadata, status } of await itemsOf<Scenario>(clusters.objective, '-n', 'dr', 'drs')) {
      const at = Date.parse(status?.recoveryPoint?.confirmedAt ?? status?.recoveryPoint?.capturedAt ?? '');
      const points = all.get(metadata.name) ?? { times: [at], oldestMillis: 0 };
      points.oldestMillis = Math.max(points.oldestMillis, Date.now() - (points.times.at(-1) ?? at));
      if (at !== points.times.at(-1)) points.times.push(at);
      all.set(metadata.name, points);
    }
  }
  return all;
}

/** A mover's name has the namespace of its PVC. */
async function moversStarted(region: Cluster, namespace: string, since: number): Promise<readonly string[]> {
  type Event = { metadata: { creationTimestamp: string }; involvedObject: { name: string; uid: string } };
  const events = await itemsOf<Event>(
    region,
    '-n',
    'antipode-data',
    'events',
    '--field-selector=reason=Started',
  );
  const pods = events
    .filter(({ metadata }) => Date.parse(metadata.creationTimestamp) >= since)
    .map(({ involvedObject: { uid, name } }) => [uid, name] as const);
  return [...new Map(pods).values()].filter((name) => name.includes(namespace));
}

test.each(CASES)('$what is protected without a pause', { timeout }, async ({ application }) => {
  const deployment = deploymentOf(application);

  const { volumes = [] } = await deployment.untilProtectedIn(clusters.recovery);

  console.log(application.name, volumes);
  if (application.engine === 'postgresql')
    await deployment.inServer(`${AS_APP} pgbench --no-vacuum --rate=2 --time=86400 >/dev/null 2>&1 &`);
  expect(volumes.map(({ database }) => database)).toEqual([{ profile: application.profile }]);
  expect(volumes.map(({ pausedMillis = 0 }) => pausedMillis)).toEqual([0]);
});

test('each keeps making points', { timeout }, async () => {
  const since = Date.now();

  const observed = await observePoints();

  for (const { what, rpoSeconds, application } of CASES) {
    const { times = [], oldestMillis = Number.NaN } = observed.get(application.name) ?? {};
    console.log(what, {
      rpoSeconds,
      oldestPointSeconds: oldestMillis / 1000,
      newPoints: times.length - 1,
      moversInSource: await moversStarted(clusters.source, application.name, since),
      moversInRecovery: await moversStarted(clusters.recovery, application.name, since),
    });
    expect.soft(times.length, what).toBeGreaterThan(1);
  }
});

describe('after a region kill', () => {
  beforeAll(async () => {
    killedAt = await addressOf(clusters.source.name);
    await clusters.source.kill();
    await untilSourceIs(clusters, 'Failed');
  }, timeout);

  test.each(CASES)(
    '$what is intact, and loses no more than its report and its RPO',
    { timeout },
    async ({ what, rpoSeconds, check, application }) => {
      const deployment = deploymentOf(application);

      const { phase, message, report, plan } = await deployment.execute('Failover');

      expect(phase, message).toBe('Succeeded');
      const missing = await deployment.missingIn(clusters.recovery);
      const lost = (missing.at(-1)?.at ?? 0) - (missing[0]?.at ?? 0);
      const reported = report?.achievedRpoMillis;
      console.log(what, { lostWrites: missing.length, lost, reported, rpoSeconds, took: report?.took });
      expect.soft(await deployment.inServer(check, clusters.recovery)).toContain('intact');
      expect.soft(missing.filter(({ at }) => at < Date.parse(plan?.pointCapturedAt ?? ''))).toEqual([]);
      expect.soft(reported).toBeGreaterThanOrEqual(lost);
      expect.soft(lost).toBeLessThanOrEqual(rpoSeconds * 1000);
    },
  );
});
