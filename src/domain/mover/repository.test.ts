import { expect, test } from 'vitest';
import { repositoryOf, repositoryPassword, repositoryUrl } from './repository.ts';

test('names and passwords stay as documented, because stored data depends on them', () => {
  const repository = repositoryOf(
    { namespace: 'dr', name: 'shop' },
    { namespace: 'shop-data', name: 'data-db-0' },
  );

  expect(repository).toBe('dr.shop/shop-data.data-db-0');
  // printf restic:dr.shop/shop-data.data-db-0 | openssl dgst -sha256 -hmac KEY
  expect(repositoryPassword('KEY', repository)).toBe(
    '5f8ce7415d61e0c786900449918c36a4bc46cb985a72d2cb39e159ad2130d47d',
  );
});

test.each([
  [{ region: 'eu-central-1' }, 's3:https://s3.eu-central-1.amazonaws.com/b/antipode/volumes/r'],
  [{ region: 'cn-north-1' }, 's3:https://s3.cn-north-1.amazonaws.com.cn/b/antipode/volumes/r'],
  [
    { region: 'any', endpoint: 'http://10.0.0.5:9000', prefix: 'dr/a' },
    's3:http://10.0.0.5:9000/b/dr/a/antipode/volumes/r',
  ],
])('the repository in %o is %s', (store, url) => {
  expect(repositoryUrl({ bucket: 'b', ...store }, 'r')).toBe(url);
});
