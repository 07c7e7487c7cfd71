import { expect, test } from 'vitest';
import { damageIn } from './damage.ts';

test.for([
  'Load(<data/0a1b2c3d4e>, 0, 0) returned error, retrying after 1s: dial tcp 127.0.0.1:9000: connect: connection refused',
  'Load(<data/0a1b2c3d4e>, 0, 0) failed: Access Denied.',
  'Load(<snapshot/0a1b2c3d4e>, 0, 0) failed: The specified key does not exist.',
  'Load(<data/0a1b2c3d4e>, 0, 0) failed: The Access Key Id you provided does not exist in our records.',
  'lstat /mover/volume/data/1: no such file or directory',
])('an outage or a concurrent deletion is not damage: %s', (error) => {
  expect(damageIn(error)).toBeUndefined();
});

test.for(['The specified key does not exist.', "storage: object doesn't exist", 'ERROR CODE: BlobNotFound'])(
  'a missing pack is damage in every kind of bucket: %s',
  (answer) => {
    expect(damageIn(`Load(<data/0a1b2c3d4e>, 0, 0) failed: ${answer}`)?.reason).toBe('RepositoryDamaged');
  },
);

test('a pack that was overwritten with zeros is damage', () => {
  const error = 'decrypting blob <tree/de1849bb> from pack 34ab4bea failed: nonce is invalid';

  expect(damageIn(error)?.reason).toBe('RepositoryDamaged');
});

test.for([
  'Fatal: config or key 0a1b2c3d is damaged: ciphertext verification failed',
  'Fatal: config cannot be loaded: invalid data in config file, too short',
  'Fatal: invalid key file, data too short',
])('a repository that cannot be opened is lost: %s', (error) => {
  expect(damageIn(error)?.reason).toBe('RepositoryLost');
});
