/** Encrypts and decrypts files in the age format (https://age-encryption.org/v1), which the `age` command reads. */
import { Decrypter, Encrypter } from 'age-encryption';
import type { Keyring, RecoveryKey } from '../../domain/objects/point-format/recovery-key.ts';
import { notingErrors } from '../runtime/read-limited.ts';

type Chunks = AsyncIterable<Uint8Array>;

/** The file is not in the age format, was modified, or is for another key. */
export class DecryptionError extends Error {
  override readonly name = 'DecryptionError';
}

function encrypterFor({ id }: Pick<RecoveryKey, 'id'>): Encrypter {
  const encrypter = new Encrypter();
  encrypter.addRecipient(id);
  return encrypter;
}

export const encrypt = (plain: Uint8Array, key: RecoveryKey): Promise<Uint8Array> =>
  encrypterFor(key).encrypt(plain);

/** @throws whatever `plain` throws */
export async function* encryptChunks(plain: Chunks, key: Pick<RecoveryKey, 'id'>): Chunks {
  yield* await encrypterFor(key).encrypt(ReadableStream.from(plain));
}

function decrypterFor(keys: Keyring['keys']): Decrypter {
  const decrypter = new Decrypter();
  for (const { secret } of keys) decrypter.addIdentity(secret);
  return decrypter;
}

/** @throws DecryptionError */
export function decrypt(encrypted: Uint8Array, keys: Keyring['keys']): Promise<Uint8Array> {
  return decrypterFor(keys)
    .decrypt(encrypted)
    .catch((cause: unknown) => Promise.reject(new DecryptionError('it cannot be decrypted', { cause })));
}

/** @throws DecryptionError, and whatever `encrypted` throws */
export async function* decryptChunks(encrypted: Chunks, keys: Keyring['keys']): Chunks {
  const sourceErrors: unknown[] = [];
  try {
    yield* await decrypterFor(keys).decrypt(ReadableStream.from(notingErrors(encrypted, sourceErrors)));
  } catch (cause) {
    throw sourceErrors.length > 0
      ? sourceErrors[0]
      : new DecryptionError('it cannot be decrypted', { cause });
  }
}
