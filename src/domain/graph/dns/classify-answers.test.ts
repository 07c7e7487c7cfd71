import { describe, expect, test } from 'vitest';
import type { Hosts } from './alias.ts';
import { addressesServed, classifyAnswers, type ServerReply, type ServerView } from './classify-answers.ts';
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
      silent: ['ns2'],
    });
    expect(classifyAnswers(desired, views(right, unable))).toMatchObject({
      kind: 'partial',
      silent: ['ns2'],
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
      silent: ['ns3'],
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
