/**
 * Three objective clusters judge one region. Throughout, the clock of one observer is an hour
 * ahead and that of the other an hour behind. The tests are one story, in this order.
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
import { aNamespace, apply, aScenario, conditionIn, forgetPoints } from '../support/antipode.ts';
import { type Site, siteOn } from './site.ts';

const HOUR = 3_600_000;
const PATIENCE = { timeout: 120_000, interval: 500 };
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
  await forgetPoints(lab.objective);
});

const allRoutes = () => sites.flatMap(({ routes }) => Object.values(routes));
const said = (site = acting) => expect.poll(async () => (await site.status()).message, PATIENCE);
const scenarioStatus = ({ cluster }: Site) =>
  cluster.kubectl(['-n', NAMESPACE, 'get', 'drs', KEY.scenario, '-o', 'jsonpath={.status}']);
const condition = (site: Site, type: string) =>
  expect.poll(async () => conditionIn(JSON.parse(await scenarioStatus(site)), type), PATIENCE);

beforeEach(async () => {
  for (const route of allRoutes()) route.heal();
  await said().toBe(
    '3 of 3 zones healthy; this cluster sees it Healthy, us-east sees it Healthy, ap-south sees it Healthy',
  );
});

it('A region that both observers lose is Failed, from a moment on the clock of the reader', async () => {
  for (const site of [east, south]) site.routes.source.cut();

  await said().toMatch(
    /^Failed, by 2 of 3: us-east \(zones .* failed for \w+\), ap-south \(zones .*\); this cluster sees it Healthy$/,
  );
  await expect
    .poll(async () => Math.abs(Date.now() - Date.parse((await acting.status()).failingSince ?? '')), PATIENCE)
    .toBeLessThan(HOUR / 4);
  expect(Date.parse((await east.status()).verdictSince ?? '')).toBeGreaterThan(Date.now() + HOUR / 2);
});

describe('A scenario in mode Automatic', () => {
  it('is armed in the acting cluster, and left alone by an observer that has it too', async () => {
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
    expect(await scenarioStatus(east)).toBe('');
  });

  it('stays when the acting cluster loses the region and an observer loses everything', async () => {
    for (const route of [acting.routes.source, south.routes.source, south.routes.recovery]) route.cut();

    await said().toMatch(
      /^not Failed, .* only 1 of 3 did: this cluster \(.*\); us-east sees it Healthy, ap-south is cut off;/,
    );
    await said(south).toContain('this observer is probably cut off');
    expect(await executionsOf(acting.cluster, KEY)).toEqual([]);
  });

  it('waits for a person, and says so, while the acting cluster is parted from the region and the observers', async () => {
    for (const route of [acting.routes.observers, acting.routes.source]) route.cut();

    await condition(acting, 'AutomaticFailover').toMatchObject({
      reason: 'Withheld',
      message: expect.stringMatching(
        /^only 1 of 3 observers .* us-east cannot be read \(its API server does not answer/,
      ),
    });
    await said().toMatch(/^not Failed, .* us-east cannot be read, ap-south cannot be read;/);
    expect(await executionsOf(acting.cluster, KEY)).toEqual([]);
  });

  it('stays when an observer of a later version lies, and when it is not understood', async () => {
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
    const tell = async (view: object | null) => {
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
      .poll(() => tell({ verdict: 'Failed', loss: { zones: ['x'], seconds: 3600 } }), PATIENCE)
      .toMatchObject({
        verdict: 'Healthy',
        message: expect.stringContaining('only 1 of 3 did: ap-south (zone x failed for 1h'),
      });
    await expect
      .poll(async () => conditionIn(await tell({ verdict: 'Flooded' }), 'Quorate'), PATIENCE)
      .toMatchObject({
        reason: 'EnoughObserversCount',
        message: expect.stringContaining(
          'ap-south cannot be read (its status.view.verdict is not understood',
        ),
      });
    expect(await executionsOf(acting.cluster, KEY)).toEqual([]);

    await tell(null);
    await south.run('observer', -HOUR);
  });

  it('is failed over from an observer, by a person, after the acting cluster and then the source were lost', async () => {
    await east.admitAs('antipode-region');
    await Promise.all([acting.kill(), acting.cluster.kill()]);
    await lab.source.kill();

    await east.listenTo('ap-south', south.cluster);
    await east.run('operator');

    await said(east).toMatch(/^Failed, by 2 of 3: this cluster \(.*\), ap-south \(/);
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
