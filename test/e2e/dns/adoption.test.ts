/** Tests a DNS record that existed before its scenario, with the real external-dns. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { askAuthority } from '../../../hack/harness/dns.ts';
import { OWNER_ID } from '../../../hack/lab/processes/dns.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { removeFromRegions } from '../moves/support.ts';
import { type Antipode, installOn } from '../support/antipode.ts';
import { smallApp } from '../support/small-app.ts';

const NAME = 'manual-record';
let lab: Lab;
let antipode: Antipode;

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab);
});

afterAll(async () => {
  await antipode?.remove();
  await removeFromRegions(lab, [NAME]);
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

  const [, name = '', text = ''] = /add TXT (\S+) with ("[^"]+")/.exec(notOwned?.message ?? '') ?? [];
  await lab.dns.addRecord(name, { text: text.replace('OWNER_ID', OWNER_ID) });
  await app.untilReason('DNSReady', 'RecordsServed');
  await app.newestPoint();

  const { phase, message } = await app.execute('adopted', { kind: 'Failover' });

  expect(phase, message).toBe('Succeeded');
  expect(await askAuthority(lab.dns.server, hostname)).toEqual(['198.51.100.7']);
});
