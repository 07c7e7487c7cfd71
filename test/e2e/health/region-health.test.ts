/** Breaks lab regions in different ways and checks the RegionHealth verdicts and conditions. */

import { createServer } from 'node:net';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { freePort } from '../../../hack/harness/ports.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab, LabZone } from '../../../hack/lab/types.ts';
import type { Condition } from '../../../src/api/v1alpha1/common.ts';
import type { RegionHealthStatus, Verdict } from '../../../src/api/v1alpha1/region-health.ts';
import { findCondition } from '../../../src/domain/base/conditions.ts';
import { recordTiming } from '../../support/timing.ts';
import { getLab } from '../lab.ts';
import { type Observer, specFor, startObserver } from './observer.ts';

const WEST = 'health-west';
const NORTH = 'health-north';
const FOR_SECONDS = 5;
const RECOVER_SECONDS = 8;

let lab: Lab;
let observer: Observer;

beforeAll(async () => {
  lab = await getLab();
  observer = await startObserver(lab);
  await observer.secret(WEST, await lab.source.linkedKubeconfig());
  await observer.secret(NORTH, await lab.recovery.linkedKubeconfig());
});
afterAll(() => observer.stop());

beforeEach(async () => {
  lab = await getLab();
  await observer.put(WEST, specFor(lab.source, WEST));
  await observer.put(NORTH, specFor(lab.recovery, NORTH));
  await Promise.all([verdict('Healthy', WEST), verdict('Healthy', NORTH)]);
});

/** Waits for a verdict. @returns the seconds it took, and the status */
async function verdict(
  wanted: Verdict,
  name = WEST,
  limit = 180,
): Promise<{ took: number; status: RegionHealthStatus }> {
  const begin = performance.now();
  const status = await waitFor({ what: `${name} ${wanted}`, seconds: limit }, async () => {
    const now = await observer.status(name);
    if (now.verdict !== wanted) throw new Error(`${now.verdict}: ${now.message}`);
    // The status can be readable before the controller's write returns and the verdict is recorded.
    if (observer.verdicts(name).at(-1) !== wanted) throw new Error(`${wanted} is not recorded yet`);
    return now;
  });
  return { took: secondsSince(begin), status };
}

const secondsSince = (moment: number): number => (performance.now() - moment) / 1000;

/** Waits until the region has been checked `count` more times. */
async function rounds(count: number, name = WEST): Promise<void> {
  const target = observer.rounds(name) + count;
  await waitFor({ what: `${count} rounds of ${name}`, seconds: 180 }, async () => {
    if (observer.rounds(name) < target) throw new Error(`${observer.rounds(name)} of ${target}`);
    return true;
  });
}

function zoneOf(status: RegionHealthStatus, zone: LabZone | undefined) {
  return status.zones?.find((one) => one.name === zone?.name);
}

async function condition(name: string, type: string, reason: string): Promise<Condition> {
  return waitFor({ what: `${name} ${type} ${reason}`, seconds: 120 }, async () => {
    const found = findCondition((await observer.status(name)).conditions ?? [], type);
    if (found?.reason !== reason) throw new Error(`${found?.reason}: ${found?.message}`);
    return found;
  });
}

describe('a region with three zones and a failure threshold of two', () => {
  test('is Degraded with one zone failed, Failed with two, and recovers after failure.recoverAfter', async () => {
    const [a, b] = lab.source.zones;
    const healthy = await waitFor({ what: 'both nodes of a zone to be ready', seconds: 120 }, async () => {
      const now = await observer.status(WEST);
      return zoneOf(now, a)?.nodesReady === 2 ? now : undefined;
    });
    expect(zoneOf(healthy, a)).toMatchObject({ state: 'Healthy', nodesTotal: 2, probesPassed: 1 });
    expect(healthy.zonesHealthy).toBe('3/3');

    await a?.fail();
    const degraded = await verdict('Degraded');
    expect(degraded.status.zonesFailed).toBe(1);
    expect(zoneOf(degraded.status, a)?.state).toBe('Failed');
    await rounds(FOR_SECONDS + 3);
    expect((await observer.status(WEST)).verdict).toBe('Degraded');

    await b?.fail();
    const failed = await verdict('Failed');
    recordTiming('two zones down: verdict delay beyond failure.for', failed.took - FOR_SECONDS);
    expect(failed.status.message).toMatch(/^2 of 3 zones are down .*; the failure threshold is 2 zones/);
    expect((await observer.status(NORTH)).verdict).toBe('Healthy');

    // Start timing before healing, because the recovery period begins as soon as one zone is back.
    const back = performance.now();
    await Promise.all([a?.heal(), b?.heal()]);
    await verdict('Healthy');
    expect(secondsSince(back)).toBeGreaterThanOrEqual(RECOVER_SECONDS);
    expect(observer.events(WEST).some((event) => event.startsWith('RegionRecovered'))).toBe(true);
  });
});

describe('a region whose nodes are not ready', () => {
  test('is Degraded and never Failed while the zone probes pass, because traffic is still served', async () => {
    const alive = lab.recovery.zones[0]?.probeUrl;
    const probes = lab.source.zones.map(({ name }) => ({ name, zone: name, http: { url: alive } }));
    await observer.put(WEST, { ...specFor(lab.source, WEST), probes });
    await rounds(2);
    const before = observer.verdicts(WEST).length;

    const failing = lab.source.zones.slice(0, 2);
    await Promise.all(failing.map((zone) => zone.fail()));
    await waitFor({ what: 'no node of two zones to be ready', seconds: 120 }, async () => {
      const now = await observer.status(WEST);
      const lost = failing.every((zone) => zoneOf(now, zone)?.nodesReady === 0);
      return lost ? now : undefined;
    });
    const { status } = await verdict('Degraded');
    expect(zoneOf(status, failing[0])).toMatchObject({ state: 'Degraded', probesPassed: 1 });
    await rounds(FOR_SECONDS + 3);
    expect(observer.verdicts(WEST).slice(before)).not.toContain('Failed');
    expect(observer.verdicts(WEST).at(-1)).toBe('Degraded');
  });
});

describe('a healthy region whose probes fail', () => {
  test('is Unknown until a probe first passes, Degraded when the application is down, and never Failed', async () => {
    const before = observer.verdicts(WEST).length;
    const application = createServer((socket) => socket.end());
    const port = await freePort();
    const probes = lab.source.zones.map(({ name }) => ({
      name,
      zone: name,
      tcp: { host: '127.0.0.1', port },
    }));
    await observer.put(WEST, { ...specFor(lab.source, WEST), probes });
    const early = await verdict('Unknown');
    // Probes that fail with the same error are listed together.
    expect(early.status.message).toMatch(
      new RegExp(`probes? ${probes[0]?.name}[^;(]* not passed since (it was|they were) changed`),
    );
    expect(early.status.withheld).toContain('no probe has ever passed');

    await new Promise<void>((resolve) => application.listen(port, '127.0.0.1', resolve));
    expect((await verdict('Healthy')).status.withheld).toBeUndefined();

    await new Promise((resolve) => application.close(resolve));
    const down = await verdict('Degraded');
    expect(down.status.message).toContain('looks like an application outage');
    await rounds(FOR_SECONDS + 3);
    expect(observer.verdicts(WEST).at(-1)).toBe('Degraded');
    expect(observer.verdicts(WEST).slice(before)).not.toContain('Failed');
  });
});

describe('a region that loses only its control plane', () => {
  test('is Unreachable and never Failed while its zones serve traffic', async () => {
    const before = observer.verdicts(WEST).length;
    await lab.source.stopControlPlane();
    const { status } = await verdict('Unreachable');
    expect(findCondition(status.conditions ?? [], 'Reachable')).toMatchObject({
      status: 'False',
      reason: 'NoAnswer',
    });
    expect(status).toMatchObject({ zonesTotal: 3, zonesFailed: 0, zonesHealthy: '3/3' });
    await rounds(2 * FOR_SECONDS + 5);
    expect(observer.verdicts(WEST).slice(before)).not.toContain('Failed');
    expect(observer.verdicts(WEST).at(-1)).toBe('Unreachable');
    await lab.source.start();
    await verdict('Healthy');
    expect(observer.verdicts(WEST).slice(before)).not.toContain('Failed');
  });

  test('behind a black hole is Unreachable too, and the other region is still checked', async () => {
    const before = observer.rounds(NORTH);
    const begin = performance.now();
    await lab.source.link.cut();
    await verdict('Unreachable');
    await rounds(FOR_SECONDS);
    const perRound = (performance.now() - begin) / 1000 / (observer.rounds(NORTH) - before);
    expect(observer.rounds(NORTH)).toBeGreaterThan(before);
    recordTiming('health check round beside an unreachable region', perRound);
    expect((await observer.status(NORTH)).verdict).toBe('Healthy');
    await lab.source.link.heal();
    await verdict('Healthy');
  });
});

describe('a region with a complete outage', () => {
  test('is Failed after the configured time, and recovers only after it has stayed healthy', async () => {
    const begin = performance.now();
    await lab.source.kill();
    const { took, status } = await verdict('Failed');
    // The check in progress may have started up to a second before the outage.
    expect(secondsSince(begin)).toBeGreaterThanOrEqual(FOR_SECONDS - 1);
    recordTiming('region down: verdict delay beyond failure.for', took - FOR_SECONDS);
    expect(status).toMatchObject({ zonesTotal: 3, zonesFailed: 3 });
    expect(observer.events(WEST).filter((event) => event.startsWith('RegionFailed')).length).toBeGreaterThan(
      0,
    );

    const back = performance.now();
    await lab.source.start();
    await verdict('Healthy');
    expect(secondsSince(back)).toBeGreaterThanOrEqual(RECOVER_SECONDS);
  });

  test('is Unknown if all other regions are unreachable too, because the observer may be isolated', async () => {
    const failures = () => observer.events(NORTH).filter((event) => event.startsWith('RegionFailed')).length;
    const before = failures();
    await Promise.all([lab.source.kill(), lab.recovery.kill()]);
    const isolated = await condition(NORTH, 'Healthy', 'ObserverIsolated');
    expect(isolated.message).toContain(`(${NORTH}, ${WEST})`);
    await rounds(2 * FOR_SECONDS, NORTH);
    expect((await observer.status(NORTH)).verdict).toBe('Unknown');
    expect(failures()).toBe(before);
  });
});

const put = (name: string): Promise<void> => observer.put(name, { ...specFor(lab.source, name), probes: [] });

describe('a kubeconfig that cannot be used', () => {
  test('is missing, and is used as soon as the Secret is created', async () => {
    const name = 'health-missing';
    await put(name);
    const missing = await condition(name, 'Accepted', 'KubeconfigSecretNotFound');
    expect(missing).toMatchObject({ status: 'False' });
    expect(missing.message).toContain(`Secret antipode-health/${name}`);

    await observer.secret(name, await lab.source.linkedKubeconfig());
    await verdict('Healthy', name);
    await condition(name, 'Accepted', 'SpecAccepted');
  });

  test('is malformed', async () => {
    const name = 'health-malformed';
    await observer.secret(name, 'clusters: [');
    await put(name);
    const { message } = await condition(name, 'Accepted', 'KubeconfigInvalid');
    expect(message).toContain('not valid YAML');
    await condition(name, 'Reachable', 'NotQueried');
    await verdict('Unreachable', name);
  });

  test('has an expired certificate', async () => {
    const name = 'health-expired';
    const { certificate, key } = await lab.source.clientCertificate('late', ['system:masters'], -60);
    const credentials = { clientCertificate: certificate, clientKey: key };
    await observer.secret(name, await lab.source.linkedKubeconfig(credentials));
    await put(name);
    expect((await condition(name, 'Accepted', 'KubeconfigInvalid')).message).toContain('expired');
  });

  test('trusts a different CA', async () => {
    const name = 'health-authority';
    const [right, other] = [await lab.source.linkedKubeconfig(), await lab.recovery.linkedKubeconfig()];
    const authority = /certificate-authority-data: *"?([^\s"]+)/;
    const foreign = authority.exec(other)?.[1] ?? '';
    const own = authority.exec(right)?.[1] ?? '';
    expect(foreign).not.toBe('');
    expect(foreign).not.toBe(own);

    await observer.secret(name, right.replace(own, foreign));
    await put(name);
    const reachable = await condition(name, 'Reachable', 'UntrustedCertificate');
    expect(reachable.status).toBe('False');
    await verdict('Unreachable', name);
    expect((await observer.status(name)).rejected).toBe(true);
  });

  test('points to the cluster of another region, so the verdict is Unknown and never Failed', async () => {
    const name = 'health-swapped';
    await observer.secret(name, await lab.source.linkedKubeconfig());
    await observer.put(name, specFor(lab.source, name));
    await verdict('Healthy', name);

    await observer.secret(name, await lab.recovery.linkedKubeconfig());
    const discovered = await condition(name, 'Discovered', 'AnotherCluster');
    expect(discovered.message).toContain('kubeconfig');
    await rounds(FOR_SECONDS + 3, name);
    expect((await observer.status(name)).verdict).toBe('Unknown');

    await observer.secret(name, await lab.source.linkedKubeconfig());
    await verdict('Healthy', name);
    expect(observer.verdicts(name)).not.toContain('Failed');
  });

  test('has credentials that the API server rejects', async () => {
    const name = 'health-refused';
    await observer.secret(name, await lab.source.linkedKubeconfig({ token: 'not-a-token' }));
    await put(name);
    expect((await condition(name, 'Reachable', 'Unauthorized')).status).toBe('False');
  });

  test('has credentials that may not list nodes', async () => {
    const name = 'health-forbidden';
    const { certificate, key } = await lab.source.clientCertificate('nobody', [], 3600);
    const credentials = { clientCertificate: certificate, clientKey: key };
    await observer.secret(name, await lab.source.linkedKubeconfig(credentials));
    await put(name);
    expect((await condition(name, 'Reachable', 'Forbidden')).message).toContain(
      'denies permission to list nodes',
    );
  });
});
