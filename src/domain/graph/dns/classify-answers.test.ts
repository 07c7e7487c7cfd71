import { describe, expect, test } from 'vitest';
import {
  addressesServed,
  classifyAddresses,
  classifyAnswers,
  type Hosts,
  type Resolution,
  type ServerReply,
  type ServerView,
} from './classify-answers.ts';
import type { Desired } from './desired.ts';

const desired: Desired = {
  hostname: 'shop.test',
  ttl: 30,
  targets: [
    { type: 'A', value: '192.0.2.1' },
    { type: 'A', value: '192.0.2.2' },
  ],
};
const answers = (
  a: readonly string[],
  more: { aaaa?: string[]; cname?: string[]; ttl?: number } = {},
): ServerReply => ({
  kind: 'answers',
  records: { A: a, AAAA: more.aaaa ?? [], CNAME: more.cname ?? [] },
  ttl: more.ttl ?? 30,
});
const views = (...replies: ServerReply[]): ServerView[] =>
  replies.map((reply, index) => ({ server: `ns${index + 1}`, reply }));
const right = answers(['192.0.2.2', '192.0.2.1']);
const silent: ServerReply = { kind: 'silent', message: 'is unreachable' };
const unable: ServerReply = { kind: 'unable', message: 'refused the query' };

describe('the authoritative servers of a record', () => {
  test('match when each answers exactly the desired set, in any order', () => {
    expect(classifyAnswers(desired, views(right, right))).toMatchObject({ kind: 'matches' });
  });

  test.each<[string, ServerReply]>([
    ['the old address', answers(['203.0.113.9'])],
    ['old and new addresses together', answers(['192.0.2.1', '192.0.2.2', '203.0.113.9'])],
    ['only some of the addresses', answers(['192.0.2.1'])],
    ['a stale IPv6 address', answers(['192.0.2.1', '192.0.2.2'], { aaaa: ['2001:db8::9'] })],
    [
      'a CNAME that resolves to the right addresses',
      answers(['192.0.2.1', '192.0.2.2'], { cname: ['lb.test'] }),
    ],
    ['that the name does not exist', { kind: 'nxdomain' }],
  ])('do not match while one answers %s', (_, wrong) => {
    const result = classifyAnswers(desired, views(right, wrong));
    expect(result.kind).toBe('differs');
    expect(result.message).toContain('ns2');
  });

  test('match partially when some are unreachable and the rest agree', () => {
    expect(classifyAnswers(desired, views(right, silent))).toMatchObject({
      kind: 'partial',
      message: expect.stringContaining('could not be checked: ns2'),
    });
    expect(classifyAnswers(desired, views(right, unable))).toMatchObject({
      kind: 'partial',
      message: expect.stringContaining('ns2 refused the query'),
    });
  });

  test('do not match when all are unreachable or refuse, or none is known', () => {
    expect(classifyAnswers(desired, views(silent, silent)).kind).toBe('differs');
    expect(classifyAnswers(desired, views(silent, unable)).message).toContain('ns2 refused the query');
    expect(classifyAnswers(desired, []).kind).toBe('differs');
  });

  test('are compared ignoring case, trailing dots and IPv6 notation', () => {
    const alias: Desired = { ...desired, targets: [{ type: 'CNAME', value: 'lb.example.com' }] };
    expect(classifyAnswers(alias, views(answers([], { cname: ['LB.example.com.'] }))).kind).toBe('matches');
    const six: Desired = { ...desired, targets: [{ type: 'AAAA', value: '2001:db8::1' }] };
    expect(classifyAnswers(six, views(answers([], { aaaa: ['2001:0db8:0:0::1'] }))).kind).toBe('matches');
  });

  test('match with a warning when the TTL is longer than requested', () => {
    expect(
      classifyAnswers(desired, views(answers(['192.0.2.1', '192.0.2.2'], { ttl: 300 }))).message,
    ).toContain('TTL of 300s instead of 30s');
  });
});

describe('a host name whose zone answers with addresses, as Route 53 does with an ALIAS', () => {
  const alias: Desired = { ...desired, targets: [{ type: 'CNAME', value: 'new.elb.test' }] };
  const hosts: Hosts = {
    desired: { name: 'new.elb.test', found: { kind: 'resolved', addresses: ['192.0.2.1', '192.0.2.2'] } },
    left: { name: 'old.elb.test', found: { kind: 'resolved', addresses: ['203.0.113.9'] } },
    before: ['203.0.113.9'],
    isBalancer: false,
  };

  test('matches when these are the addresses of that host name, on each server', () => {
    expect(classifyAnswers(alias, views(right, answers(['192.0.2.2'])), hosts)).toMatchObject({
      kind: 'matches',
      message: expect.stringContaining(
        'resolves to 192.0.2.1, 192.0.2.2 (addresses of new.elb.test) on ns1, ns2',
      ),
    });
  });

  test('matches partially when some addresses are unexplained, and lists them', () => {
    const result = classifyAnswers(alias, views(right, answers(['192.0.2.1', '192.0.2.7']), silent), hosts);
    expect(result).toMatchObject({
      kind: 'partial',
      message: expect.stringMatching(
        /on ns1.*; ns2 .*192\.0\.2\.7 is not among.*; could not be checked: ns3/,
      ),
    });
  });

  test('does not match while one server returns the old addresses', () => {
    expect(classifyAnswers(alias, views(right, answers(['203.0.113.9'])), hosts)).toMatchObject({
      kind: 'differs',
      message:
        'ns2 returns 203.0.113.9 instead of new.elb.test: 203.0.113.9 is from the previous target old.elb.test',
    });
  });

  test('does not match on a different CNAME, an empty answer, or unresolved hosts', () => {
    const another = answers(['192.0.2.1'], { cname: ['old.elb.test'] });
    expect(classifyAnswers(alias, views(another), hosts).kind).toBe('differs');
    expect(classifyAnswers(alias, views(answers([])), hosts).message).toBe(
      'ns1 returns nothing instead of new.elb.test',
    );
    expect(classifyAnswers(alias, views(right)).kind).toBe('differs');
  });

  test('combines the addresses from all servers, and has none to report if no server answers', () => {
    expect(addressesServed(views(right, answers(['192.0.2.7']), silent))).toEqual([
      '192.0.2.1',
      '192.0.2.2',
      '192.0.2.7',
    ]);
    expect(addressesServed(views({ kind: 'nxdomain' }, silent))).toEqual([]);
    expect(addressesServed(views(answers(['192.0.2.1'], { cname: ['old.elb.test'] })))).toEqual([]);
    expect(addressesServed(views(unable, silent))).toBeUndefined();
  });
});

describe('alias', () => {
  const [first, second, third] = ['198.51.100.1', '198.51.100.2', '198.51.100.3'] as const;
  const old = '192.0.2.1';
  const resolved = (...addresses: string[]): Resolution => ({ kind: 'resolved', addresses });
  const unresolved: Resolution = { kind: 'unresolved', message: 'the DNS resolver is unreachable' };
  const desiredHost = (found: Resolution) => ({ name: 'shop.eu-north.elb.test', found });
  const left = (found: Resolution) => ({ name: 'shop.eu-west.elb.test', found });

  /** By default both sides are host names in the spec, and the record previously resolved to the old host. */
  const hosts = (changes: Partial<Hosts> = {}): Hosts => ({
    desired: desiredHost(resolved(first, second)),
    left: left(resolved(old)),
    before: [old],
    isBalancer: false,
    ...changes,
  });
  /** Both sides are Services, and by default the previous answer is unknown. */
  const balancers = (found: Resolution, before?: readonly string[]) =>
    hosts({ desired: desiredHost(found), left: undefined, before, isBalancer: true });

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
      expect(classifyAddresses(served, known)).toMatchObject({ kind: 'right' });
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
      expect(evidence).toMatchObject({ kind: 'wrong', message: expect.stringMatching(pattern) });
    });
  });
});
