import { expect, test } from 'vitest';
import { minutes } from '../../base/time.ts';
import {
  expiredSnapshots,
  keyOfRepository,
  locationVariables,
  repositoryLocation,
  repositoryOf,
  repositoryPassword,
  rotatedRepository,
} from './repository.ts';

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
  expect(repositoryLocation({ s3: { bucket: 'b', forcePathStyle: false, ...store } }, 'r')).toMatchObject({
    url,
  });
});

test.each([
  [
    { azure: { account: 'acme', container: 'points', prefix: 'dr' } },
    {
      RESTIC_REPOSITORY: 'azure:points:/dr/antipode/volumes/r',
      AZURE_ACCOUNT_NAME: 'acme',
      AZURE_ENDPOINT_SUFFIX: 'core.windows.net',
    },
  ],
  [{ gcs: { bucket: 'points' } }, { RESTIC_REPOSITORY: 'gs:points:/antipode/volumes/r' }],
])('restic finds the repository in %o', (store, variables) => {
  const location = repositoryLocation(store, 'r');

  expect(typeof location === 'string' ? location : locationVariables(location)).toEqual(variables);
});

test('an Azure endpoint that restic cannot address is refused, and names the field', () => {
  const azure = { account: 'acme', container: 'points', endpoint: 'https://blobs.example.com' };

  expect(repositoryLocation({ azure }, 'r')).toContain('azure.endpoint');
});

test('each rotation gets its own repository, and the earlier ones keep their keys', () => {
  const key = (id: string) => ({ id: `age1-${id.repeat(8)}`, secret: id });
  const [first, second, third] = [key('a'), key('b'), key('c')];
  const keyring = { keys: [third, second, first] as const, trusted: new Set<string>() };
  const earlier = rotatedRepository('dr.shop/db', { ...keyring, keys: [second, first] });
  const current = rotatedRepository(earlier, keyring);

  expect([current, rotatedRepository(current, keyring)]).toEqual(['dr.shop/db--cccccccc', current]);
  expect(['dr.shop/db', earlier, current].map((name) => keyOfRepository(name, keyring))).toEqual([
    first,
    second,
    third,
  ]);
});

const stored = [
  { id: 'manual', time: 1, point: undefined, owner: undefined },
  { id: 'foreign', time: 1, point: 'theirs', owner: 'other' },
  ...['old', 'kept', 'later'].map((id, index) => ({ id, time: 2 + index, point: id, owner: 'u' })),
];
const task = { keep: ['kept'], owner: 'u', snapshots: ['manual', 'foreign', 'old', 'kept'] };

test('a snapshot that the task does not name is kept', () => {
  expect(expiredSnapshots(stored, { ...task, kind: 'Forget', asOf: 10 })).toEqual(['old']);
});

test("another owner's snapshot expires if it was a day old when the task was made", () => {
  expect(expiredSnapshots(stored, { ...task, kind: 'Forget', asOf: minutes(25 * 60) })).toEqual([
    'foreign',
    'old',
  ]);
});
