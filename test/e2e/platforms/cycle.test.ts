/** Protects, tests, fails over and fails back an application under the simulated limits of each platform. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import { STORAGE_CLASS_WFFC } from '../../../hack/harness/csi-objects.ts';
import { askAuthority } from '../../../hack/harness/dns.ts';
import { ID_RANGE } from '../../../hack/harness/id-ranges.ts';
import { ensureBucket } from '../../../hack/harness/mover.ts';
import { imposePlatform, PLATFORMS, type Platform } from '../../../hack/harness/platforms.ts';
import { readRows } from '../../../hack/harness/writer.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { anApp, disableMover, pathOf } from '../mover/support.ts';
import { addRows } from '../moves/database.ts';
import { removeFromRegions, type Scenario, scenarioOn } from '../moves/support.ts';
import { type Antipode, aNamespace, apply, aScenario, conditionIn, installOn } from '../support/antipode.ts';
import { addRegion, deleteRegionTokens } from '../support/region-add.ts';

const FIRST_ID = 1_000_680_000;
const CASES: readonly [string, Platform, string][] = [
  ['eks', PLATFORMS.eks, 'Mover'],
  ['gke', PLATFORMS.gke, 'SnapshotHandle'],
  ['aks', PLATFORMS.aks, 'Mover'],
  ['openshift', PLATFORMS.openshift, 'Mover'],
  ['k3s', PLATFORMS.k3s, 'Mover'],
];
let lab: Lab;

beforeAll(async () => {
  lab = await getLab();
  await addOnPrograms(['restic']);
}, ADD_ON_TIMEOUT_MS);

test('a region shortens a requested token to a day', async () => {
  const token = await lab.source.kubectl(['create', 'token', 'default', '--duration=8760h']);
  const { iat, exp } = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString());
  expect(exp - iat).toBe(86_400);
});

describe.each(CASES)('on %s', (name, platform, strategy) => {
  const key = { namespace: `${name}-dr`, name };
  const hostname = `${name}.dr.test`;
  let antipode: Antipode;
  let scenario: Scenario;
  let lift: () => Promise<void>;
  let rows: number;

  const volumeIn = (region: LabCluster) => pathOf(region, name, 'db');
  const expectServedFrom = async (region: LabCluster, network: string) => {
    expect(await readRows(await volumeIn(region))).toMatchObject({ rows, corrupt: [] });
    expect(await askAuthority(lab.dns.server, hostname)).toEqual([expect.stringMatching(network)]);
  };

  async function deploy(): Promise<void> {
    const annotations = platform.hasIdRanges ? { [ID_RANGE]: `${FIRST_ID}/10000` } : {};
    const storageClass = platform.snapshots === undefined ? 'standard' : STORAGE_CLASS_WFFC;
    const web = { type: 'LoadBalancer', selector: { app: 'web' }, ports: [{ port: 80 }] };
    await apply(lab.source, [
      { ...aNamespace(name), metadata: { name, annotations } },
      aClaim({ namespace: name, name: 'db' }, { storageClass }),
      anApp(name, 'web', ['db'], { runAsUser: FIRST_ID, fsGroup: FIRST_ID }),
      { apiVersion: 'v1', kind: 'Service', metadata: { namespace: name, name: 'web' }, spec: web },
    ]);
    rows = await addRows(await volumeIn(lab.source));
    await lab.source.kubectl(['-n', name, 'rollout', 'status', 'deployment/web']);
  }

  beforeAll(async () => {
    lift = await imposePlatform(lab, platform);
    const { store } = await ensureBucket(lab, `platform-${name}`);
    // `helm template` cannot see that the cluster is OpenShift.
    const ids = platform.hasIdRanges ? ['fixedIDs=Never'] : [];
    antipode = await installOn(lab, {
      regionValues: ['bothWays=true', 'mover.enabled=true', 'recovery.tests=true', ...ids],
    });
    scenario = scenarioOn(lab, antipode, key);
    await deploy();
    const target = { service: { namespace: name, name: 'web' } };
    const volumes = platform.snapshots === undefined ? { mover: { allowLiveCopy: [`${name}/db`] } } : {};
    const spec = {
      objectives: { rpo: '1h', rto: '10m' },
      replication: { store, volumes: { ...volumes, ...(strategy !== 'Mover' && { strategy }) } },
      dns: {
        records: [{ hostname, source: target, recovery: target }],
        authoritativeServers: [lab.dns.server],
      },
    };
    for (const region of [lab.source, lab.recovery]) {
      const added = await addRegion(lab, region);
      if (added.code !== 0) throw new Error(added.stdout + added.stderr);
    }
    await apply(lab.objective, [
      aNamespace(key.namespace),
      aScenario(lab, { ...key, namespaces: [name], spec }),
    ]);
  }, ADD_ON_TIMEOUT_MS);

  afterAll(async () => {
    await lab.source.start();
    await antipode?.remove();
    await lift?.();
    await removeFromRegions(lab, [name]);
    await lab.recovery.kubectl(['-n', 'antipode-system', 'delete', 'jobs', '--all']);
    await Promise.all([disableMover(lab), deleteRegionTokens(lab)]);
  });

  test('the application is protected, with credentials that do not expire', async () => {
    const { volumes, data } = await scenario.until('Protected', ({ phase }) => phase === 'Protected');

    expect([data, volumes?.map((volume) => volume.strategy)]).toEqual(['1/1', [strategy]]);
    const { status } = JSON.parse(
      await lab.objective.kubectl(['get', `rh/${lab.recovery.name}`, '-o', 'json']),
    );
    expect(conditionIn(status, 'CredentialsCurrent')?.message).toContain('no known expiry');
  });

  test('an isolated DR test restores its data', async () => {
    const { phase, message, report, plan } = await scenario.execute('test', { kind: 'Test' });

    expect(phase, message).toBe('Succeeded');
    expect(plan?.drill?.guard).toBeDefined();
    expect(report?.claims?.map(({ state }) => state)).toEqual(['HasData']);
  });

  test('it fails over', async () => {
    await lab.source.kill();
    await lab.objective.kubectl([
      'wait',
      `rh/${lab.source.name}`,
      '--for=jsonpath={.status.verdict}=Failed',
      '--timeout=2m',
    ]);

    const { phase, message } = await scenario.execute('fire', { kind: 'Failover' });

    expect(phase, message).toBe('Succeeded');
    await expectServedFrom(lab.recovery, '^127.2.');
  });

  test('it fails back without loss', async () => {
    await lab.source.start();
    await scenario.untilProtectedIn(lab.recovery);
    await scenario.until('verified', ({ phase }) => phase === 'Protected');
    rows = await addRows(await volumeIn(lab.recovery));

    const { phase, message } = await scenario.execute('home', { kind: 'Failback' });

    expect(phase, message).toBe('Succeeded');
    await expectServedFrom(lab.source, '^127.1.');
  });
});
