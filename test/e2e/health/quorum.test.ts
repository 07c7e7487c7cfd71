/**
 * Three objective clusters vote on one region. One observer's clock is an hour ahead and the
 * other's an hour behind. The tests depend on each other and must run in this order.
 */
import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { executionsOf, untilExecuted } from '../../../hack/harness/executions.ts';
import { installRegion } from '../../../hack/harness/install.ts';
import { type SingleCluster, startCluster } from '../../../hack/lab/lab.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { API_VERSION } from '../../../src/api/v1alpha1/common.ts';
import { getLab } from '../lab.ts';
import { aNamespace, apply, aScenario, conditionIn, deleteRecoveryPoints } from '../support/antipode.ts';
import { type Site, siteOn } from './site.ts';

const HOUR = 3_600_000;
const POLL_OPTIONS = { timeout: 120_000, interval: 500 };
const NAMESPACE = 'quorum';
const KEY = { namespace: NAMESPACE, scenario: 'ledger' };

let lab: Lab;
let acting: Site;
let east: Site;
let south: Site;
const sites: Site[] = [];
const started: SingleCluster[] = [];

beforeAll(async () => {
  lab = await getLab();
  const directory = await mkdtemp(join(lab.directory, 'quorum-'));
  const newSite = async (region: string): Promise<Site> => {
    const cluster = await startCluster({ region, nodesPerZone: 1 });
    started.push(cluster);
    return siteOn(cluster, lab, directory);
  };
  // The lab's own objective cluster is the one that survives.
  east = await siteOn(lab.objective, lab, directory);
  [acting, south] = await Promise.all([
    newSite('us-west'),
    newSite('ap-south'),
    installRegion(lab.source, 'source', ['observers.enabled=true']),
    installRegion(lab.recovery, 'recovery', ['observers.enabled=true']),
  ]);
  sites.push(acting, east, south);
  await Promise.all(
    sites.map((site) => site.admitAs(site === acting ? 'antipode-region' : 'antipode-nodes')),
  );
  await Promise.all([acting.run('operator'), east.run('observer', HOUR), south.run('observer', -HOUR)]);
  const books = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'books', namespace: NAMESPACE } };
  await Promise.all([
    acting.listenTo('us-east', east.cluster),
    acting.listenTo('ap-south', south.cluster),
    apply(lab.source, [aNamespace(NAMESPACE), { ...books, data: { balance: '42' } }]),
    ...sites.map((site) => site.declareRegions()),
  ]);
});

afterAll(async () => {
  await Promise.all(sites.map((site) => site.close()));
  await Promise.all(started.map((cluster) => cluster.stop()));
  await lab.objective.kubectl(['delete', 'drx,drs,rh', '-A', '--all', '--wait=false']);
  await deleteRecoveryPoints(lab.objective);
});

const allRoutes = () => sites.flatMap(({ routes }) => Object.values(routes));
const regionMessage = (site = acting) => expect.poll(async () => (await site.status()).message, POLL_OPTIONS);
const scenarioStatus = ({ cluster }: Site) =>
  cluster.kubectl(['-n', NAMESPACE, 'get', 'drs', KEY.scenario, '-o', 'jsonpath={.status}']);
const condition = (site: Site, type: string) =>
  expect.poll(async () => conditionIn(JSON.parse(await scenarioStatus(site)), type), POLL_OPTIONS);

beforeEach(async () => {
  for (const route of allRoutes()) route.heal();
  await regionMessage().toBe(
    '3 of 3 zones healthy; this cluster reports Healthy, us-east reports Healthy, ap-south reports Healthy',
  );
});

it('A region that both observers cannot reach is Failed, with failingSince on the local clock', async () => {
  for (const site of [east, south]) site.routes.source.cut();

  await regionMessage().toMatch(
    /^Failed, with 2 of 3 votes: us-east \(zones .* failed for \w+\), ap-south \(zones .*\); this cluster reports Healthy$/,
  );
  await expect
    .poll(
      async () => Math.abs(Date.now() - Date.parse((await acting.status()).failingSince ?? '')),
      POLL_OPTIONS,
    )
    .toBeLessThan(HOUR / 4);
  expect(Date.parse((await east.status()).verdictSince ?? '')).toBeGreaterThan(Date.now() + HOUR / 2);
});

describe('A scenario in mode Automatic', () => {
  it('is armed in the acting cluster, and ignored by an observer that has it too', async () => {
    const spec = { failover: { mode: 'Automatic' } };
    const scenario = aScenario(lab, {
      namespace: NAMESPACE,
      name: KEY.scenario,
      namespaces: [NAMESPACE],
      spec,
    });
    for (const { cluster } of [east, acting]) await apply(cluster, [aNamespace(NAMESPACE), scenario]);

    await condition(acting, 'Protected').toMatchObject({ status: 'True' });
    await condition(acting, 'AutomaticFailover').toMatchObject({ reason: 'Armed' });
    // This is the CRD's default, so the observer has written nothing.
    expect(JSON.parse(await scenarioStatus(east))).toEqual({ observedGeneration: -1 });
  });

  it('does not fail over when the acting cluster cannot reach the region and one observer is isolated', async () => {
    for (const route of [acting.routes.source, south.routes.source, south.routes.recovery]) route.cut();

    await regionMessage().toMatch(
      /^not Failed, with 1 of 3 votes \(2 required\): this cluster \(.*\); us-east reports Healthy, ap-south is isolated;/,
    );
    await regionMessage(south).toContain('this observer is probably isolated');
    expect(await executionsOf(acting.cluster, KEY)).toEqual([]);
  });

  it('requires a manual failover while the acting cluster is partitioned from the region and the observers', async () => {
    for (const route of [acting.routes.observers, acting.routes.source]) route.cut();

    await condition(acting, 'AutomaticFailover').toMatchObject({
      reason: 'Withheld',
      message: expect.stringMatching(
        /^only 1 of 3 observers .* us-east cannot be read \(its API server is unreachable/,
      ),
    });
    await regionMessage().toMatch(/^not Failed, .* us-east cannot be read, ap-south cannot be read;/);
    expect(await executionsOf(acting.cluster, KEY)).toEqual([]);
  });

  it('does not fail over when a newer observer publishes a false or unparsable view', async () => {
    await south.stop();
    let sequence = (await south.status()).view?.sequence ?? 0;
    const path = '/spec/versions/0/schema/openAPIV3Schema/properties/status/properties/view';
    const later = [
      { op: 'replace', path, value: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
    ];
    await south.cluster.kubectl([
      'patch',
      'crd',
      'regionhealths.antipode.dev',
      '--type=json',
      '-p',
      JSON.stringify(later),
    ]);
    const publishView = async (view: object | null) => {
      sequence += 1;
      const patch = JSON.stringify({ status: { view: view && { ...view, sequence, weather: 'rain' } } });
      await south.cluster.kubectl([
        'patch',
        'rh',
        lab.source.name,
        '--subresource=status',
        '--type=merge',
        '-p',
        patch,
      ]);
      return acting.status();
    };

    await expect
      .poll(() => publishView({ verdict: 'Failed', loss: { zones: ['x'], seconds: 3600 } }), POLL_OPTIONS)
      .toMatchObject({
        verdict: 'Healthy',
        message: expect.stringContaining('with 1 of 3 votes (2 required): ap-south (zone x failed for 1h'),
      });
    await expect
      .poll(async () => conditionIn(await publishView({ verdict: 'Flooded' }), 'Quorate'), POLL_OPTIONS)
      .toMatchObject({
        reason: 'EnoughObserversCount',
        message: expect.stringContaining('ap-south cannot be read (its status.view.verdict cannot be parsed'),
      });
    expect(await executionsOf(acting.cluster, KEY)).toEqual([]);

    await publishView(null);
    await south.run('observer', -HOUR);
  });

  it('can be failed over manually from an observer after the acting cluster and the source are lost', async () => {
    await east.admitAs('antipode-region');
    await Promise.all([acting.kill(), acting.cluster.kill()]);
    await lab.source.kill();

    await east.listenTo('ap-south', south.cluster);
    await east.run('operator');

    await regionMessage(east).toMatch(/^Failed, with 2 of 3 votes: this cluster \(.*\), ap-south \(/);
    await condition(east, 'AutomaticFailover').toMatchObject({
      message: expect.stringContaining('NoVerifiedRecoveryPoint'),
    });
    expect(await executionsOf(east.cluster, KEY)).toEqual([]);
    expect(
      await lab.recovery.kubectl(['-n', NAMESPACE, 'get', 'configmap', 'books', '--ignore-not-found']),
    ).toBe('');

    const metadata = { name: 'by-hand', namespace: NAMESPACE };
    await apply(east.cluster, [
      {
        apiVersion: API_VERSION,
        kind: 'DRExecution',
        metadata,
        spec: { scenario: KEY.scenario, kind: 'Failover' },
      },
    ]);

    const { status } = await untilExecuted(east.cluster, KEY, 120);
    expect(status).toMatchObject({ phase: 'Succeeded', plan: { pointUnproven: expect.anything() } });
    expect(
      await lab.recovery.kubectl([
        '-n',
        NAMESPACE,
        'get',
        'configmap',
        'books',
        '-o',
        'jsonpath={.data.balance}',
      ]),
    ).toBe('42');
  });
});
