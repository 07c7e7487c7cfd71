import { describe, expect, test } from 'vitest';
import { classifyAddresses, type Hosts, type Resolution } from './alias.ts';

const [first, second, third] = ['198.51.100.1', '198.51.100.2', '198.51.100.3'] as const;
const old = '192.0.2.1';
const resolved = (...addresses: string[]): Resolution => ({ kind: 'resolved', addresses });
const unresolved: Resolution = { kind: 'unresolved', message: 'the DNS resolver is unreachable' };
const desired = (found: Resolution) => ({ name: 'shop.eu-north.elb.test', found });
const left = (found: Resolution) => ({ name: 'shop.eu-west.elb.test', found });

/** By default both sides are host names in the spec, and the record previously resolved to the old host. */
const hosts = (changes: Partial<Hosts> = {}): Hosts => ({
  desired: desired(resolved(first, second)),
  left: left(resolved(old)),
  before: [old],
  isBalancer: false,
  ...changes,
});
/** Both sides are Services, and by default the previous answer is unknown. */
const balancers = (found: Resolution, before?: readonly string[]) =>
  hosts({ desired: desired(found), left: undefined, before, isBalancer: true });

describe('addresses that are served for a host name', () => {
  test.each<[string, readonly string[], Hosts]>([
    ['all addresses of the host', [first, second], hosts()],
    ['some addresses of the host, as with a large load balancer', [second], hosts()],
    ['addresses that are unique to a load balancer', [first], balancers(resolved(first))],
    [
      'addresses of a load balancer that was already the target',
      [first],
      balancers(resolved(first), [first]),
    ],
    ['addresses of the host in another notation', ['2001:db8:0::1'], balancers(resolved('2001:db8::1'))],
    ['new addresses, when the old host no longer has any', [first], hosts({ left: left(resolved()) })],
    ['new addresses, when the old host is unknown', [first], hosts({ left: undefined })],
    ['any addresses, when nothing was served before', [first], hosts({ before: [] })],
  ])('confirm the switch: %s', (_, served, known) => {
    expect(classifyAddresses(served, known)).toMatchObject({ kind: 'shown' });
  });

  test.each<[string, readonly string[], Hosts, RegExp]>([
    [
      'one is not a current address, since load balancers rotate them',
      [first, third],
      hosts(),
      /198\.51\.100\.3 is not among the current addresses of shop\.eu-north\.elb\.test/,
    ],
    [
      'they match, but the earlier answer is unknown',
      [first, second],
      hosts({ before: undefined }),
      /other hosts may share them/,
    ],
  ])('make the switch likely: %s', (_, served, known, pattern) => {
    const evidence = classifyAddresses(served, known);
    expect(evidence).toMatchObject({ kind: 'likely', message: expect.stringMatching(pattern) });
  });

  test.each<[string, readonly string[], Hosts, RegExp]>([
    [
      'they belong to the old host',
      [old],
      hosts(),
      /192\.0\.2\.1 is from the previous target shop\.eu-west\.elb\.test$/,
    ],
    [
      'one belongs to the old host',
      [first, old],
      hosts(),
      /192\.0\.2\.1 is from the previous target shop\.eu-west/,
    ],
    [
      'one was served before, and the old host is unknown',
      [first, old],
      balancers(resolved(first), [old]),
      /192\.0\.2\.1 is from before the change was published$/,
    ],
    [
      'both host names have them, as behind one proxy',
      [first],
      hosts({ left: left(resolved(first, second)), before: undefined }),
      /shop\.eu-west\.elb\.test has it too.* target cannot be determined$/,
    ],
    [
      'they were also served before, as by a proxy in front of both hosts',
      [first, second],
      hosts({ before: [first, second] }),
      /already did before the change was published.* target cannot be determined$/,
    ],
    [
      'neither host has them, as with a proxy',
      ['203.0.113.9'],
      hosts(),
      /, which has 198\.51\.100\.1, 198\.51\.100\.2$/,
    ],
    ['the desired name has none yet', ['203.0.113.9'], balancers(resolved()), /, which has no address$/],
    [
      'the desired host cannot be resolved',
      [first],
      balancers(unresolved),
      /could not be resolved for comparison: the DNS resolver is unreachable$/,
    ],
  ])('do not confirm the switch: %s', (_, served, known, pattern) => {
    const evidence = classifyAddresses(served, known);
    expect(evidence).toMatchObject({ kind: 'not-shown', message: expect.stringMatching(pattern) });
  });
});
