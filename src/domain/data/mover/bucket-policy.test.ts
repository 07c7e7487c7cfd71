import { expect, test } from 'vitest';
import { s3 } from '../../../api/v1alpha1/dr-scenario-store.ts';
import { bucketPolicy } from './bucket-policy.ts';
import { accessOf } from './repository-use.ts';

const textOf = (spec: object, repository: string, use: Parameters<typeof accessOf>[1]): string =>
  JSON.stringify(bucketPolicy(s3.parse({ bucket: 'points', ...spec }), accessOf(repository, use).scope));

test('a reader may neither write nor delete', () => {
  expect(textOf({}, 'dr.shop/shop.db', 'Read')).not.toMatch(/"s3:(Put|Delete)Object"/);
});

test('a repository does not include another whose name starts alike', () => {
  expect(textOf({}, 'dr.shop/shop.db', 'Prune')).not.toMatch(/shop\.db[^/]/);
});

test('the longest names fit into a session policy', () => {
  const spec = { bucket: 'b'.repeat(63), prefix: 'p'.repeat(256), region: 'us-gov-west-1' };
  const repository = `${'s'.repeat(200)}/r2-.${'c'.repeat(200)}--abcdefgh`;

  expect(textOf(spec, repository, 'Repair').length).toBeLessThanOrEqual(2048);
});

test.each([
  [{ region: 'cn-north-1' }, 'arn:aws-cn:', true],
  [{ endpoint: 'https://s3.eu-central-1.amazonaws.com' }, 'arn:aws:', true],
  [{ endpoint: 'https://s3.amazonaws.com' }, 'arn:aws:', true],
  [{ endpoint: 'https://bucket.vpce-1a.s3.eu-west-1.vpce.amazonaws.com' }, 'arn:aws:', true],
  [{ endpoint: 'https://s3-1a.elb.eu-west-1.amazonaws.com' }, 'arn:aws:', false],
  [{ endpoint: 'http://ec2-192-0-2-1.compute-1.amazonaws.com:9000' }, 'arn:aws:', false],
  [{ region: 'cn-north-1', endpoint: 'https://amazonaws.com.example.org' }, 'arn:aws:', false],
])('%o has the partition %s, and KMS only on AWS', (spec, partition, hasKms) => {
  const text = textOf(spec, 'dr.shop/shop.db', 'Add');

  expect([text.includes(partition), text.includes('kms:')]).toEqual([true, hasKms]);
});
