import { assert, describe, expect, test } from 'vitest';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { partialCluster } from '../../../test/support/region.ts';
import type { KubeObject } from '../../api/object.ts';
import { dns } from '../../api/v1alpha1/dr-scenario-dns.ts';
import type { DnsRecord } from '../../domain/graph/dns/desired.ts';
import {
  buildRecordService,
  externalDnsPublisher,
  listPublishedRecords,
  type PublishRecordRequest,
  serviceName,
} from './external-dns.ts';

const scenario = { namespace: 'dr', name: 'shop' };

describe('the Service that publishes a DNS record', () => {
  test('has the hostname, targets and TTL under both annotation prefixes, and the region', () => {
    const desired = {
      hostname: 'shop.example.com',
      ttl: 30,
      targets: [
        { type: 'A' as const, value: '192.0.2.1' },
        { type: 'A' as const, value: '192.0.2.2' },
      ],
    };
    const service = buildRecordService(scenario, desired, 'eu-west');
    expect(service.metadata.annotations).toEqual({
      'antipode.dev/region': 'eu-west',
      'external-dns.alpha.kubernetes.io/hostname': 'shop.example.com',
      'external-dns.alpha.kubernetes.io/target': '192.0.2.1,192.0.2.2',
      'external-dns.alpha.kubernetes.io/ttl': '30',
      'external-dns.kubernetes.io/hostname': 'shop.example.com',
      'external-dns.kubernetes.io/target': '192.0.2.1,192.0.2.2',
      'external-dns.kubernetes.io/ttl': '30',
    });
    expect(service.metadata.labels).toMatchObject({ 'antipode.dev/scenario': 'dr.shop' });
  });

  test('has a valid name that is unique per hostname', () => {
    const names = [
      'shop.example.com',
      'shop-example.com',
      '*.example.com',
      `${'a'.repeat(60)}.${'b'.repeat(60)}.com`,
    ].map(serviceName);
    expect(new Set(names).size).toBe(4);
    for (const name of names) expect(name).toMatch(/^[a-z]([-a-z0-9]{0,61}[a-z0-9])$/);
    expect(names[0]).toMatch(/^antipode-shop-example-com-[0-9a-f]{10}$/);
  });
});

describe('the published records of a scenario', () => {
  const desired = {
    hostname: 'shop.example.com',
    ttl: 30,
    targets: [{ type: 'A' as const, value: '198.51.100.1' }],
  };
  const namesIn = (service: KubeObject) =>
    listPublishedRecords(
      partialCluster('objective', {
        list: async (_, { namespace, labelSelector }) => ({
          items:
            namespace === 'dr' && labelSelector === 'antipode.dev/scenario=dr.shop,antipode.dev/dns-record'
              ? [service]
              : [],
          resourceVersion: '1',
        }),
      }),
      scenario,
      new AbortController().signal,
    );

  test('include the region that each record points to', async () => {
    expect(await namesIn(buildRecordService(scenario, desired, 'eu-north'))).toEqual([
      {
        hostname: 'shop.example.com',
        service: serviceName('shop.example.com'),
        region: 'eu-north',
        targets: desired.targets,
        ttl: 30,
      },
    ]);
  });

  test('have no region if the annotation was removed', async () => {
    const { metadata, ...service } = buildRecordService(scenario, desired, 'eu-north');
    const { 'antipode.dev/region': _, ...annotations } = metadata.annotations ?? {};

    const names = await namesIn({ ...service, metadata: { ...metadata, annotations } });

    expect(names).toMatchObject([{ region: undefined, targets: desired.targets }]);
  });
});

describe('publishing', () => {
  const recordOf = (source: string, recovery: string): DnsRecord => ({
    hostname: 'shop.example.com',
    ttl: 30,
    source: { addresses: [source] },
    recovery: { addresses: [recovery] },
  });

  test('accepts a change of both sides to CNAME once the Service is deleted, as the message advises', async () => {
    const objective = memoryCluster('objective', { '': ['Service'] });
    const { cluster } = objective;
    const announce = (record: DnsRecord) =>
      externalDnsPublisher(cluster).announce(
        { scenario, record, side: 'source', regionName: 'eu-west', region: { kind: 'available', cluster } },
        new AbortController().signal,
      );
    const service = `dr/${serviceName('shop.example.com')}`;
    const corrected = recordOf('lb.eu-west.example.com', 'lb.eu-north.example.com');
    await announce(recordOf('192.0.2.1', '198.51.100.1'));

    const refused = await announce(corrected);
    objective.remove(`Service/${service}`);

    expect(refused).toMatchObject({
      kind: 'refused',
      message: expect.stringContaining(`both sides of the record are now CNAME: delete Service ${service}`),
    });
    expect(await announce(corrected)).toMatchObject({ kind: 'announced' });
  });

  test('reports a change only when the targets differ', async () => {
    const { cluster } = memoryCluster('objective', { '': ['Service'] });
    const announce = async (record: DnsRecord) => {
      const request = { scenario, record, side: 'source', regionName: 'eu-west' } as const;
      const region = { kind: 'available', cluster } as const;
      const { signal } = new AbortController();
      const result = await externalDnsPublisher(cluster).announce({ ...request, region }, signal);
      return result.kind === 'announced' && result.isChanged;
    };
    const record = recordOf('192.0.2.1', '198.51.100.1');

    expect(await announce(record)).toBe(false);
    expect(await announce({ ...record, ttl: 60 })).toBe(false);
    expect(await announce(recordOf('192.0.2.2', '198.51.100.1'))).toBe(true);
    expect(await announce(recordOf('192.0.2.2', '198.51.100.1'))).toBe(false);
  });
});

function aPublisher() {
  const { cluster } = memoryCluster('objective', { '': ['Service'] });
  const { signal } = new AbortController();
  const announce = (settings: object, request: Partial<PublishRecordRequest> = {}) => {
    const targets = { source: { addresses: ['192.0.2.1'] }, recovery: { addresses: ['198.51.100.1'] } };
    const [record] = dns.parse({
      records: [{ hostname: 'shop.example.com', ...targets, ...settings }],
    }).records;
    assert(record !== undefined);
    return externalDnsPublisher(cluster).announce(
      {
        scenario,
        record,
        side: 'source',
        regionName: 'eu-west',
        region: { kind: 'available', cluster },
        ...request,
      },
      signal,
    );
  };
  return { announce, published: async () => (await listPublishedRecords(cluster, scenario, signal))[0] };
}
const TO_RECOVERY = { side: 'recovery', regionName: 'eu-north' } as const;

describe('a record without a TTL', () => {
  test('gets 60 seconds if it is new', async () => {
    expect(await aPublisher().announce({})).toMatchObject({ desired: { ttl: 60 } });
  });

  test('keeps the published TTL, also in a failover, until the spec sets one', async () => {
    const { announce } = aPublisher();
    await announce({ ttl: 30 });

    expect(await announce({})).toMatchObject({ desired: { ttl: 30 } });
    expect(await announce({}, TO_RECOVERY)).toMatchObject({ desired: { ttl: 30 } });
    expect(await announce({ ttl: 120 }, TO_RECOVERY)).toMatchObject({ desired: { ttl: 120 } });
  });
});

describe('a switch to the address that the previous region had', () => {
  const metadata = { namespace: 'shop', name: 'edge' };
  const check = async () => undefined;

  test.for([
    [['192.0.2.1'], 'waiting', 'eu-west'],
    [['192.0.2.1', '198.51.100.1'], 'waiting', 'eu-west'],
    [['198.51.100.1'], 'announced', 'eu-north'],
  ] as const)('through a Gateway that requests and reports %j is %s', async ([values, kind, region]) => {
    const { announce, published } = aPublisher();
    const addresses = values.map((value) => ({ value }));
    const gateway = {
      apiVersion: 'gateway.networking.k8s.io/v1',
      kind: 'Gateway',
      metadata,
      spec: { addresses },
      status: { addresses },
    };
    const cluster = partialCluster('eu-north', { get: async () => gateway });
    await announce({});

    for (const _ of ['first', 'repeated'])
      expect(
        await announce(
          { recovery: { gateway: metadata } },
          { ...TO_RECOVERY, region: { kind: 'available', cluster }, check },
        ),
      ).toMatchObject({ kind });
    expect(await published()).toMatchObject({ region });
  });

  test('is made if the record lists that address, once it passes the check', async () => {
    const { announce } = aPublisher();
    const shared = { recovery: { addresses: ['192.0.2.1'] } };
    await announce(shared);

    expect(await announce(shared, { ...TO_RECOVERY, check: async () => 'it is down' })).toMatchObject({
      kind: 'waiting',
    });
    expect(await announce(shared, { ...TO_RECOVERY, check })).toMatchObject({ kind: 'announced' });
  });
});
