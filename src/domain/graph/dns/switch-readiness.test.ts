import { describe, expect, test } from 'vitest';
import type { ServerReply, ServerView } from './classify-answers.ts';
import { parseTarget } from './desired.ts';
import {
  classifyDnsRecord,
  type DnsRecordFacts,
  explainUnswitchedRecord,
  ownershipRecordNames,
  parseTxtOwnership,
} from './switch-readiness.ts';

const hostname = 'shop.example.com';
const resource = 'service/dr/antipode-shop';
const ours = { record: `a-${hostname}`, owner: 'objective', resource };
const AWS = 'shop-1.eu-west-1.elb.amazonaws.com';
const AWS_THERE = 'shop-2.elb.eu-north-1.amazonaws.com';

const published = (target: string) => ({
  hostname,
  ttl: 30,
  targets: [parseTarget(target)].flatMap((parsed) => parsed ?? []),
});
const answers = (records: { A?: string[]; CNAME?: string[] }, ttl = 30): ServerReply => ({
  kind: 'answers',
  records: { A: [], AAAA: [], CNAME: [], ...records },
  ttl,
});
const on = (server: string, reply: ServerReply): ServerView[] => [{ server, reply }];
const hosts = (name: string): DnsRecordFacts['hosts'] => ({
  desired: { name, found: { kind: 'resolved', addresses: ['192.0.2.1'] } },
  left: undefined,
  before: undefined,
  isBalancer: true,
});
const classify = (changes: Partial<DnsRecordFacts>) =>
  classifyDnsRecord({
    desired: published('192.0.2.1'),
    views: on('ns1', answers({ A: ['192.0.2.1'] })),
    claims: [ours],
    resource,
    ownership: {},
    next: undefined,
    ...changes,
  });

describe('a DNS record', () => {
  test('is ready while it resolves as published and external-dns owns it for this scenario', () => {
    expect(classify({})).toMatchObject({
      hostname,
      state: 'ready',
      message: `${hostname} resolves to 192.0.2.1 on ns1`,
    });
  });

  test('is not owned without a TXT ownership record, and the message gives the one to add', () => {
    const { state, message } = classify({ claims: [], ownership: { txtPrefix: 'dr-' } });
    expect(state).toBe('not-owned');
    expect(message).toContain(`TXT dr-a-${hostname} with "heritage=external-dns,`);
    expect(message).toContain(resource);
  });

  test('is ready without a TXT ownership record if external-dns uses another registry', () => {
    expect(classify({ claims: [], ownership: { registry: 'Other' } }).state).toBe('ready');
  });

  test('is unclear while the provider serves a longer TTL, because it may reject every update', () => {
    const { state, message } = classify({ views: on('ns1', answers({ A: ['192.0.2.1'] }, 300)) });
    expect(state).toBe('unclear');
    expect(message).toContain('TTL of 300s instead of 30s');
  });

  test('is ready with the shorter TTL of a cache, and with the TTL that an ALIAS takes from its target', () => {
    const views = (ttl: number) => on('ns1', answers({ A: ['192.0.2.1'] }, ttl));
    expect(classify({ views: views(7) }).state).toBe('ready');
    expect(classify({ desired: published(AWS), hosts: hosts(AWS), views: views(60) }).state).toBe('ready');
  });

  test('that is not created names a short TTL as a possible cause', () => {
    const missing = { views: on('ns1', { kind: 'nxdomain' }), claims: [] };
    expect(classify(missing).message).toContain('TTL');
    expect(classify({ ...missing, desired: { ...published('192.0.2.1'), ttl: 60 } }).message).not.toContain(
      'TTL',
    );
  });

  test('is not served while it resolves to something else, with the reason', () => {
    const { state, message } = classify({ views: on('ns1', answers({ A: ['203.0.113.9'] })), claims: [] });
    expect(state).toBe('not-served');
    expect(message).toMatch(/returns 203\.0\.113\.9 instead of 192\.0\.2\.1; .*created manually/);
  });

  test('is unclear while no server answers', () => {
    expect(classify({ views: on('ns1', { kind: 'silent', message: 'is unreachable' }) }).state).toBe(
      'unclear',
    );
    expect(classify({ views: [] }).state).toBe('unclear');
  });

  test('is unclear while it has another owner', () => {
    const { state, message } = classify({
      claims: [{ ...ours, owner: 'west', resource: 'ingress/shop/web' }],
    });
    expect(state).toBe('unclear');
    expect(message).toContain('owner "west" for ingress/shop/web');
  });

  test('is ready with a warning if external-dns uses the default owner ID', () => {
    const { state, message } = classify({ claims: [{ ...ours, owner: 'default' }] });
    expect(state).toBe('ready');
    expect(message).toContain('set --txt-owner-id');
  });
});

const alias = { desired: published(AWS), hosts: hosts(AWS), views: on('ns1', answers({ A: ['192.0.2.1'] })) };
const cname = {
  desired: published('lb.example.net'),
  views: on('ns1', answers({ CNAME: ['lb.example.net'] })),
};
const route53 = { ...cname, views: on('ns-1.awsdns-01.org', answers({ CNAME: ['lb.example.net'] })) };

test.each([
  ['an ALIAS cannot become a CNAME', alias, 'lb.example.net', 'stuck'],
  ['an ALIAS can become another', alias, AWS_THERE, 'ready'],
  ['a CNAME can become another', cname, 'lb.example.org', 'ready'],
  ['a CNAME can lead to AWS where the provider has no ALIAS', cname, AWS, 'ready'],
  ['a CNAME on Route 53 may not become an ALIAS', route53, AWS, 'unclear'],
  [
    'a CNAME of an AWS name stays one',
    { ...route53, desired: published(AWS), views: on('ns-1.awsdns-01.org', answers({ CNAME: [AWS] })) },
    'lb.example.net',
    'ready',
  ],
])('%s', (_what, facts, next, state) => {
  expect(classify({ ...facts, next }).state).toBe(state);
});

describe('record owner', () => {
  const ownResource = 'service/dr/antipode-shop-test-1234';
  const ownClaims = [{ record: 'a-shop.test', owner: 'dr', resource: ownResource }];

  describe('a TXT record of external-dns', () => {
    test('gives the owner and the source object', () => {
      const text = `"heritage=external-dns,external-dns/owner=region-a,external-dns/resource=ingress/shop/web"`;
      expect(parseTxtOwnership('a-shop.test', text)).toEqual({
        record: 'a-shop.test',
        owner: 'region-a',
        resource: 'ingress/shop/web',
      });
    });

    test('is distinguished from other TXT records', () => {
      expect(parseTxtOwnership('shop.test', 'v=spf1 -all')).toBeUndefined();
      expect(parseTxtOwnership('shop.test', 'heritage=other,external-dns/owner=x')).toBeUndefined();
    });

    test('is looked up with every record type prefix and without one', () => {
      expect(ownershipRecordNames('shop.test')).toEqual([
        'a-shop.test',
        'aaaa-shop.test',
        'cname-shop.test',
        'shop.test',
      ]);
    });

    test.each([
      ['a prefix', { txtPrefix: 'xdns-' }, 'shop.test', 'xdns-cname-shop.test'],
      ['a prefix that is a zone', { txtPrefix: 'txt.' }, 'shop.test', 'txt.a-shop.test'],
      ['a prefix with the type', { txtPrefix: '%{record_type}-owner-' }, 'shop.test', 'aaaa-owner-shop.test'],
      ['a suffix with the type', { txtSuffix: '-%{record_type}' }, 'shop.test', 'shop-a.test'],
      ['a wildcard replacement', { txtWildcardReplacement: 'any' }, '*.shop.test', 'a-any.shop.test'],
    ])('is looked up where external-dns puts it with %s', (_what, naming, host, record) => {
      expect(ownershipRecordNames(host, naming)).toContain(record);
    });
  });

  describe('a record that does not resolve as published', () => {
    test('is explained by a different owner', () => {
      const claims = [{ record: 'a-shop.test', owner: 'region-a', resource: 'ingress/shop/web' }];
      const why = explainUnswitchedRecord(claims, ownResource, 'addresses');
      expect(why).toContain(
        'belongs to external-dns owner "region-a" for ingress/shop/web (TXT a-shop.test)',
      );
      expect(why).toContain('--txt-owner-id');
    });

    test('is explained by an external-dns that has not published yet', () => {
      const why = explainUnswitchedRecord(ownClaims, ownResource, 'alias');
      expect(why).toContain('not published');
      expect(why).not.toContain('proxy');
    });

    test('is explained by a delay or a proxy if addresses are served, without claiming that it was switched', () => {
      expect(explainUnswitchedRecord(ownClaims, ownResource, 'addresses')).toMatch(
        /Either it has not published the change yet.*or it has and a proxy.*target cannot be determined/,
      );
    });

    test('is explained by a manually created record', () => {
      expect(explainUnswitchedRecord([], ownResource, 'addresses')).toContain('created manually');
    });

    test('is explained by external-dns not publishing it', () => {
      expect(explainUnswitchedRecord([], ownResource, 'nothing')).toContain('--source=service');
    });
  });
});
