/** Tests DNS records that are older or newer than their scenario, with the real external-dns. */
import { Resolver } from 'node:dns/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { askAuthority } from '../../../hack/harness/dns.ts';
import { OWNER_ID } from '../../../hack/lab/processes/dns.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { serviceName } from '../../../src/recovery/dns/external-dns.ts';
import { getLab } from '../lab.ts';
import { removeFromRegions } from '../moves/support.ts';
import { type Antipode, installOn } from '../support/antipode.ts';
import { POLLING, SCENARIOS, smallApp } from '../support/small-app.ts';

const NAME = 'manual-record';
const TTL_NAME = 'record-ttl';
const LATE_NAME = 'late-record';
let lab: Lab;
let antipode: Antipode;

function advisedTxt(message = '') {
  const [, name = '', text = ''] = /add TXT (\S+) with ("[^"]+")/.exec(message) ?? [];
  return { name, text };
}

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab);
});

afterAll(async () => {
  await antipode?.remove();
  await removeFromRegions(lab, [NAME, TTL_NAME, LATE_NAME]);
});

test('a manual record is not ready until the advised TXT record adopts it, and then a failover switches it', async () => {
  const app = smallApp(lab, antipode, NAME);
  const hostname = `${NAME}-${Date.now().toString(36)}.${lab.dns.zone}`;
  await lab.dns.addRecord(hostname, { address: '192.0.2.7' });
  await app.deploy(lab.source);
  const records = [
    { hostname, source: { addresses: ['192.0.2.7'] }, recovery: { addresses: ['198.51.100.7'] } },
  ];
  await app.declare({ dns: { records, authoritativeServers: [lab.dns.server] } });

  const notOwned = await app.untilReason('DNSReady', 'RecordsNotOwned');
  expect(notOwned?.status).toBe('False');

  const { name, text } = advisedTxt(notOwned?.message);
  await lab.dns.addRecord(name, { text: text.replace('OWNER_ID', OWNER_ID) });
  await app.untilReason('DNSReady', 'RecordsServed');
  await app.newestPoint();

  const { phase, message } = await app.execute('adopted', { kind: 'Failover' });

  expect(phase, message).toBe('Succeeded');
  expect(await askAuthority(lab.dns.server, hostname)).toEqual(['198.51.100.7']);
});

test('an unchanged TTL shows a wrong owner ID, and a manifest without a TTL changes no published one', async () => {
  const app = smallApp(lab, antipode, TTL_NAME);
  const [adopted = '', added = ''] = ['adopted', 'added'].map(
    (label) => `${label}-${Date.now().toString(36)}.${lab.dns.zone}`,
  );
  const targets = { source: { addresses: ['192.0.2.7'] }, recovery: { addresses: ['198.51.100.7'] } };
  const declare = (...records: readonly object[]) =>
    app.declare({
      dns: {
        records: records.map((record) => ({ ...record, ...targets })),
        authoritativeServers: [lab.dns.server],
      },
    });
  const resolver = new Resolver();
  resolver.setServers([lab.dns.server]);
  const servedTtl = async (hostname: string) => (await resolver.resolve4(hostname, { ttl: true }))[0]?.ttl;
  await lab.dns.addRecord(adopted, { address: '192.0.2.7' });
  await app.deploy(lab.source);
  await declare({ hostname: adopted, ttl: 20 });
  const { name, text } = advisedTxt((await app.untilReason('DNSReady', 'RecordsNotOwned'))?.message);

  await lab.dns.addRecord(name, { text });
  await app.untilReason('DNSReady', 'RecordsUnclear');
  await lab.dns.addRecord(name, { text: text.replace('OWNER_ID', OWNER_ID) });
  await declare({ hostname: adopted }, { hostname: added });

  await expect
    .poll(() => Promise.all([adopted, added].map(servedTtl)), { timeout: 120_000, interval: 500 })
    .toEqual([20, 60]);
  await app.untilReason('DNSReady', 'RecordsServed');
});

test('an added or edited record is published long before the next capture is due, and a deleted one is noticed', async () => {
  const app = smallApp(lab, antipode, LATE_NAME);
  const hostname = `${LATE_NAME}-${Date.now().toString(36)}.${lab.dns.zone}`;
  const objectives = { rpo: '24h', rto: '10m' };
  await app.deploy(lab.source);
  await app.declare({ objectives });
  await app.newestPoint();

  for (const address of ['192.0.2.7', '192.0.2.8']) {
    const records = [
      { hostname, source: { addresses: [address] }, recovery: { addresses: ['198.51.100.7'] } },
    ];
    await app.declare({ objectives, dns: { records, authoritativeServers: [lab.dns.server] } });
    await expect.poll(() => askAuthority(lab.dns.server, hostname), POLLING).toEqual([address]);
    await app.untilReason('DNSReady', 'RecordsServed');
  }

  await lab.objective.kubectl(['-n', SCENARIOS, 'delete', 'service', serviceName(hostname)]);
  expect((await app.untilReason('DNSReady', 'RecordsPublished'))?.status).toBe('Unknown');
});
