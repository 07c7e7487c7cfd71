import { describe, expect, test } from 'vitest';
import { explainUnswitchedRecord, ownershipRecordNames, parseTxtOwnership } from './record-owner.ts';

const ours = 'service/dr/antipode-shop-test-1234';
const ownClaims = [{ record: 'a-shop.test', owner: 'dr', resource: ours }];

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
  ])('is looked up where external-dns puts it with %s', (_what, naming, hostname, record) => {
    expect(ownershipRecordNames(hostname, naming)).toContain(record);
  });
});

describe('a record that does not resolve as published', () => {
  test('is explained by a different owner', () => {
    const claims = [{ record: 'a-shop.test', owner: 'region-a', resource: 'ingress/shop/web' }];
    const why = explainUnswitchedRecord(claims, ours, 'addresses');
    expect(why).toContain('belongs to external-dns owner "region-a" for ingress/shop/web (TXT a-shop.test)');
    expect(why).toContain('--txt-owner-id');
  });

  test('is explained by an external-dns that has not published yet', () => {
    const why = explainUnswitchedRecord(ownClaims, ours, 'alias');
    expect(why).toContain('not published');
    expect(why).not.toContain('proxy');
  });

  test('is explained by a delay or a proxy if addresses are served, without claiming that it was switched', () => {
    expect(explainUnswitchedRecord(ownClaims, ours, 'addresses')).toMatch(
      /Either it has not published the change yet.*or it has and a proxy.*target cannot be determined/,
    );
  });

  test('is explained by a manually created record', () => {
    expect(explainUnswitchedRecord([], ours, 'addresses')).toContain('created manually');
  });

  test('is explained by external-dns not publishing it', () => {
    expect(explainUnswitchedRecord([], ours, 'nothing')).toContain('--source=service');
  });
});
