import { describe, expect, test } from 'vitest';
import type { KubeObject } from '../../../api/object.ts';
import { addressChecks } from './address-check.ts';
import {
  changeProblem,
  type DnsRecord,
  desiredOf,
  dnsSwitchProblem,
  frontendAddresses,
  parseTarget,
  publishProblem,
  typeChange,
  unswitchableRecords,
} from './desired.ts';

const record: DnsRecord = {
  hostname: 'shop.example.com',
  ttl: 30,
  source: { addresses: ['192.0.2.1'] },
  recovery: { addresses: ['198.51.100.1'] },
};
const targets = (...addresses: string[]) => {
  const result = desiredOf(record, addresses);
  if (result.kind !== 'desired') throw new Error(result.message);
  return result.desired.targets;
};

describe('desiredOf', () => {
  test('sorts addresses, drops repetitions and writes IPv6 in one form', () => {
    expect(targets('2001:DB8:0::1', '198.51.100.1', '192.0.2.1', '192.0.2.1')).toEqual([
      { type: 'A', value: '192.0.2.1' },
      { type: 'A', value: '198.51.100.1' },
      { type: 'AAAA', value: '2001:db8::1' },
    ]);
  });

  test('takes one host name as an alias', () => {
    expect(targets('LB.example.com.')).toEqual([{ type: 'CNAME', value: 'lb.example.com' }]);
  });

  test('returns empty while there is no address', () => {
    expect(desiredOf(record, [])).toMatchObject({ kind: 'empty' });
  });

  test.each([
    ['addresses mixed with a name', ['192.0.2.1', 'lb.example.com']],
    ['two names', ['a.example.com', 'b.example.com']],
    ['an address with a number too large', ['192.0.2.256']],
    ['an address with too few numbers', ['192.0.2']],
    ['a malformed IPv6 address', ['2001:db8:::1']],
    ['something that is neither', ['not a name']],
  ])('refuses %s', (_, addresses) => {
    expect(desiredOf(record, addresses)).toMatchObject({ kind: 'refused' });
  });
});

describe('a record change', () => {
  test('may get other addresses of the same kind', () => {
    expect(changeProblem('a', targets('192.0.2.1'), targets('198.51.100.1', '198.51.100.2'))).toBeUndefined();
  });

  test('may publish a record for the first time', () => {
    expect(changeProblem('a', [], targets('192.0.2.1'))).toBeUndefined();
  });

  test('must not turn from an address into an alias', () => {
    expect(changeProblem('a', targets('192.0.2.1'), targets('lb.example.com'))).toContain(
      'from A (192.0.2.1) to CNAME',
    );
  });

  test('must not leave an IPv6 address of the lost region behind', () => {
    const problem = changeProblem('a', targets('192.0.2.1', '2001:db8::1'), targets('198.51.100.1'));
    expect(problem).toContain('from A+AAAA');
  });

  test('is decided from the spec when both sides are written there', () => {
    expect(typeChange(record)).toBeUndefined();
    expect(typeChange({ ...record, recovery: { addresses: ['lb.example.com'] } })).toContain('CNAME');
    expect(
      typeChange({ ...record, recovery: { service: { namespace: 'shop', name: 'web' } } }),
    ).toBeUndefined();
  });
});

describe('replacing the published targets', () => {
  const announced = (...addresses: string[]) => ({
    service: 'dr/antipode-shop',
    targets: targets(...addresses),
  });
  const service = { service: { namespace: 'shop', name: 'web' } };
  const aliases: DnsRecord = {
    ...record,
    source: { addresses: ['lb.eu-west.example.com'] },
    recovery: { addresses: ['lb.eu-north.example.com'] },
  };

  test('may be other addresses of the same kind', () => {
    const problem = publishProblem(record, 'recovery', targets('198.51.100.1'), announced('192.0.2.1'));
    expect(problem).toBeUndefined();
  });

  test.each(['source', 'recovery'] as const)(
    'explains how to recreate a record whose sides both changed type, from the %s side',
    (side) => {
      const after = targets(...(aliases[side].addresses ?? []));
      const problem = publishProblem(aliases, side, after, announced('192.0.2.1'));

      expect(problem).toContain('from A (192.0.2.1) to CNAME');
      expect(problem).toContain('both sides of the record are now CNAME');
      expect(problem).toMatch(/delete Service dr\/antipode-shop .* once.*TXT records.*expect a gap/);
      expect(problem).not.toContain('use the same types');
    },
  );

  test('recommends the same types if the sides differ', () => {
    const problem = publishProblem(
      { ...record, source: service },
      'source',
      targets('lb.example.com'),
      announced('192.0.2.1'),
    );
    expect(problem).toMatch(/use the same types on both sides$/);
  });

  test('offers both remedies if the other side comes from a Service', () => {
    const problem = publishProblem(
      { ...record, source: service },
      'recovery',
      targets('198.51.100.1'),
      announced('lb.example.com'),
    );
    expect(problem).toMatch(/use the same types on both sides, or delete Service dr\/antipode-shop/);
  });

  test('may add an address family once both sides have it', () => {
    const both = { addresses: ['192.0.2.1', '2001:db8::1'] };
    const dual: DnsRecord = { ...record, source: both, recovery: both };
    const after = targets(...both.addresses);

    expect(publishProblem(dual, 'source', after, announced('192.0.2.1'))).toBeUndefined();
    expect(publishProblem({ ...dual, recovery: service }, 'source', after, announced('192.0.2.1'))).toContain(
      'from A (192.0.2.1) to A+AAAA',
    );
  });
});

describe('a record whose source is a Service', () => {
  const mixed: DnsRecord = { ...record, source: { service: { namespace: 'shop', name: 'web' } } };
  const balancer = targets('shop-1.eu-west-1.elb.amazonaws.com');
  const service = 'dr/antipode-shop';

  test('cannot be switched from a host name to addresses', () => {
    expect(dnsSwitchProblem(mixed, balancer)).toMatch(
      /from CNAME .* to A \(198\.51\.100\.1\).*same types on both sides$/,
    );
  });

  test('can be switched between addresses, and is undecided while the recovery address is unknown', () => {
    expect(dnsSwitchProblem(mixed, targets('192.0.2.1'))).toBeUndefined();
    expect(dnsSwitchProblem({ ...mixed, recovery: mixed.source }, balancer)).toBeUndefined();
  });

  test('is reported with a remedy before a failover reaches it', () => {
    const names = [{ hostname: record.hostname, service, targets: balancer }];
    const [stuck, ...others] = unswitchableRecords(
      [mixed, { ...record, hostname: 'new.example.com' }],
      names,
    );

    expect(stuck).toMatch(/same types on both sides, or delete Service dr\/antipode-shop/);
    expect(others).toEqual([]);
  });
});

const gateway = (addresses: readonly object[], listeners = [{ port: 8443, protocol: 'HTTPS' }]) => ({
  apiVersion: 'gateway.networking.k8s.io/v1',
  kind: 'Gateway',
  metadata: { name: 'edge' },
  spec: { listeners },
  status: { addresses },
});
const HOST = { type: 'Hostname', value: 'lb.example.com' };

test.each([
  [[{ value: '192.0.2.1' }, HOST], ['192.0.2.1']],
  [[HOST], ['lb.example.com']],
  [[{ type: 'NamedAddress', value: 'reserved' }], []],
])('a Gateway with the addresses %j has the targets %j', (addresses, expected) => {
  expect(frontendAddresses(gateway(addresses))).toEqual(expected);
});

function requests(
  addresses: string[],
  frontend?: KubeObject,
  check?: DnsRecord['check'],
  hostname = 'shop.example.com',
) {
  const checked = { hostname, ttl: 30, source: {}, recovery: {}, check };
  const parsed = addresses.flatMap((address) => parseTarget(address) ?? []);
  return addressChecks(checked, parsed, frontend)
    .flatMap((each) => each.requests)
    .map((request) => `${request.kind === 'tcp' ? request.port : request.url.href} ${request.host}`);
}

test('fixed addresses and Services are checked only on request', () => {
  const service = { ...gateway([]), kind: 'Service', spec: { ports: [{ port: 5432 }] } };
  expect(requests(['192.0.2.1'], undefined)).toEqual([]);
  expect(requests(['192.0.2.1'], service)).toEqual([]);
  expect(requests(['192.0.2.1'], service, { protocol: 'TCP' })).toEqual(['5432 192.0.2.1']);
});

test('Ingresses and Gateways are checked on their TCP ports, over IPv4 if they have it', () => {
  expect(requests(['192.0.2.1', '2001:db8::1'], gateway([]))).toEqual(['8443 192.0.2.1']);
  expect(requests(['2001:db8::1'], { ...gateway([]), kind: 'Ingress' })).toEqual([
    '443 2001:db8::1',
    '80 2001:db8::1',
  ]);
  expect(requests(['192.0.2.1'], gateway([], [{ port: 53, protocol: 'UDP' }]))).toEqual([]);
  expect(requests(['192.0.2.1'], gateway([]), { protocol: 'None' })).toEqual([]);
});

test("an HTTP check asks the new address for the record's hostname, whatever the path", () => {
  expect(requests(['2001:db8::1'], undefined, { protocol: 'HTTPS', port: 8443 }, '*.example.com')).toEqual([
    'https://[2001:db8::1]:8443/ antipode-check.example.com:8443',
  ]);
  expect(requests(['192.0.2.1'], undefined, { protocol: 'HTTP', path: '//other.example/@x' })).toEqual([
    'http://192.0.2.1//other.example/@x shop.example.com',
  ]);
});
