/** Runs the DNS proxy and the init container's program, with a stand-in for the cluster's DNS. */
import { execFile } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { decode, encode } from 'dns-packet';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { dnsAliases } from '../../../domain/executions/dr-test/isolation-helper.ts';
import { HELPER_ADDRESS, PINNED_HOSTS } from '../../../domain/executions/dr-test/program-contract.ts';
import { namesCommand } from '../../../domain/executions/dr-test/test-names.ts';
import { type DnsProxy, serveDns } from './dns-proxy.ts';

const host = '127.0.0.1';
const [TEST, ORIGINAL] = ['drill-x1-shop.svc.corp.test', 'shop.svc.corp.test'];
const label = (text: string) => [text.length, ...Buffer.from(text)];
const encoded = (name: string) => [...name.split('.').flatMap(label), 0];
const QUESTION = [0xc0, 12];
const record = (type: number, data: readonly number[], owner = QUESTION) => [
  ...owner,
  0,
  type,
  0,
  1,
  0,
  0,
  0,
  0,
  0,
  data.length,
  ...data,
];
const address = (last: number, owner?: number[]) => record(1, [192, 0, 2, last], owner);
const members = Array.from({ length: 40 }, (_, ordinal) => `db-${ordinal}`);
const ZONE: Readonly<Record<string, readonly number[][]>> = {
  [`db-0.db.${TEST}`]: [address(1)],
  [`db-0.db.${ORIGINAL}`]: [address(66)],
  [`standby.${ORIGINAL}`]: [address(66)],
  [`db.${TEST}`]: members.map((name) => record(33, [0, 0, 0, 0, 0, 80, ...label(name), ...QUESTION])),
  [`headless.${TEST}`]: members.slice(0, 25).map((_, ordinal) => address(ordinal)),
  [`alias.${TEST}`]: [record(5, encoded(`db-0.db.${TEST}`)), address(1, encoded(`db-0.db.${TEST}`))],
  '1.2.0.192.in-addr.arpa': [record(12, encoded(`db-0.db.${TEST}`))],
  'kubernetes.default.svc.corp.test': [address(2)],
  'db.workshop.svc.corp.test': [address(3)],
  'antipode-isolation.drill-x1.svc.corp.test': [address(4)],
};

function reply(query: Buffer): Buffer {
  const end = query.indexOf(0, 12) + 1;
  const asked = query.toString('latin1', 12, end).toLowerCase();
  const [, records = []] =
    Object.entries(ZONE).find(([name]) => Buffer.from(encoded(name)).toString() === asked) ?? [];
  const header = [
    ...query.subarray(0, 2),
    0x85,
    records.length === 0 ? 3 : 0,
    0,
    1,
    0,
    records.length,
    0,
    0,
    0,
    0,
  ];
  return Buffer.from([...header, ...query.subarray(12, end + 4), ...records.flat()]);
}

const udp = createSocket('udp4', (query, client) => udp.send(reply(query), client.port, host));
const tcp = createServer((socket) =>
  socket.on('data', (data: Buffer) => {
    const message = reply(data.subarray(2));
    socket.end(Buffer.from([message.length >> 8, message.length & 255, ...message]));
  }),
);
const resolver = new Resolver();
const errors: Error[] = [];
let proxy: DnsProxy;
let port: number;

beforeAll(async () => {
  await once(tcp.listen(0, host), 'listening');
  const upstream = { host, port: (tcp.address() as AddressInfo).port };
  await once(udp.bind(upstream.port, host), 'listening');
  const aliases = dnsAliases(
    'drill-x1',
    new Map(['shop', 'default'].map((name) => [name, `drill-x1-${name}`])),
  );
  const report = (error: Error) => void errors.push(error);
  proxy = await serveDns({ aliases, domain: 'corp.test', upstream, listen: { host, port: 0 }, report });
  port = proxy.port;
  resolver.setServers([`${host}:${port}`]);
});

afterAll(() => {
  proxy.close();
  udp.close();
  tcp.close();
});

test.each([
  [`db-0.db.${ORIGINAL}`, 1],
  [`db-0.db.${ORIGINAL}`.toUpperCase(), 1],
  [`db-0.db.${TEST}`, 1],
  [`alias.${ORIGINAL}`, 1],
  ['kubernetes.default.svc.corp.test', 2],
  ['db.workshop.svc.corp.test', 3],
  ['kube-dns.kube-system.svc.corp.test', 4],
])('%s resolves to 192.0.2.%d', async (name, last) => {
  expect(await resolver.resolve4(name)).toEqual([`192.0.2.${last}`]);
});

test('a Service that exists only in the original namespace is not found', async () => {
  await expect(resolver.resolve4(`standby.${ORIGINAL}`)).rejects.toMatchObject({ code: 'ENOTFOUND' });
});

test('reverse lookups return the original name', async () => {
  expect(await resolver.resolvePtr('1.2.0.192.in-addr.arpa')).toEqual([`db-0.db.${ORIGINAL}`]);
});

test('SRV records have the original names, also if they need TCP', async () => {
  const found = await resolver.resolveSrv(`db.${ORIGINAL}`);

  expect(found.map(({ name }) => name)).toEqual(members.map((name) => `${name}.db.${ORIGINAL}`));
});

test('25 addresses fit into a reply for a client that has neither EDNS nor TCP', async () => {
  const client = createSocket('udp4');
  onTestFinished(() => void client.close());

  client.send(encode({ questions: [{ type: 'A', name: `headless.${ORIGINAL}` }] }), port, host);
  const [message] = await once(client, 'message');

  expect(message.length).toBeLessThanOrEqual(512);
  expect(decode(message).answers).toHaveLength(25);
});

test('malformed queries do not stop the proxy', async () => {
  for (const bytes of [[1], [...Buffer.alloc(12), ...QUESTION], [...Buffer.alloc(12), 60, 1]])
    await new Promise((resolve) => udp.send(Buffer.from(bytes), port, host, resolve));

  expect(await resolver.resolve4(`db-0.db.${ORIGINAL}`)).toEqual(['192.0.2.1']);
  expect(errors).toHaveLength(3);
});

test("the init container copies the kubelet's files with the original namespace and the proxy", async () => {
  const from = await mkdtemp(join(tmpdir(), 'antipode-names-'));
  onTestFinished(() => rm(from, { recursive: true }));
  const to = join(from, 'copies');
  await mkdir(to);
  await writeFile(join(from, 'hosts'), `192.0.2.1\tdb-0.db.${TEST}\tdb-0\n`);
  await writeFile(
    join(from, 'resolv.conf'),
    `search ${TEST} svc.corp.test\nnameserver 127.0.0.9\noptions ndots:5\n`,
  );
  const env = { [HELPER_ADDRESS]: `${host}:${port}`, [PINNED_HOSTS]: '192.0.2.9\tvault.test\n' };

  await promisify(execFile)(process.execPath, namesCommand(from, to, 'drill-x1-shop', 'shop').slice(1), {
    env,
  });

  expect(await readFile(join(to, 'hosts'), 'utf8')).toBe(
    `192.0.2.1\tdb-0.db.${ORIGINAL}\tdb-0\n192.0.2.9\tvault.test\n`,
  );
  expect(await readFile(join(to, 'resolv.conf'), 'utf8')).toBe(
    `nameserver ${host}:${port}\nsearch ${ORIGINAL} svc.corp.test\noptions ndots:5\n`,
  );
});
