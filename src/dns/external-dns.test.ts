import { describe, expect, test } from 'vitest';
import { memoryCluster } from '../../test/support/memory-cluster.ts';
import { partialCluster } from '../../test/support/region.ts';
import type { KubeObject } from '../api/object.ts';
import type { DnsRecord } from '../domain/dns/desired.ts';
import {
  buildRecordService,
  externalDnsPublisher,
  listPublishedRecords,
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
