/**
 * The recovery key is an age identity, so that `age-keygen` can create it, `age` can decrypt with it, and its checksum
 * catches typos. After a rotation the key file has several, newest first.
 */
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import { type Fields, textAt } from '../../../api/fields.ts';
import { decodeText } from '../../../api/text-file.ts';

/** In the operator's namespace. */
export const KEY_SECRET = {
  name: 'antipode-recovery-key',
  field: 'key',
  trustedField: 'trusted',
  /** The ID of a key that the operator created. Every other key came from a file. */
  generatedField: 'generated',
  /** With that ID, a user confirms that they have a copy. */
  savedAnnotation: 'antipode.dev/saved',
} as const;

export interface RecoveryKey {
  readonly secret: string;
  /** The public half, `age1…`. It identifies the key and may be shown. */
  readonly id: string;
}

export interface Keyring {
  /** The first key encrypts and signs new data. The others only read. */
  readonly keys: readonly [RecoveryKey, ...RecoveryKey[]];
  /** The digests of the unsigned recovery points that may be restored. */
  readonly trusted: ReadonlySet<string>;
  /** The ID of the first key, while it is known to exist only in the objective cluster. */
  readonly unsaved?: string | undefined;
}

const keyOf = async (secret: string): Promise<RecoveryKey> => ({
  secret,
  id: await identityToRecipient(secret),
});

export const generateKey = async (): Promise<RecoveryKey> => keyOf(await generateX25519Identity());

export const isPointDigest = (text: string): boolean => /^sha256:[0-9a-f]{64}$/.test(text);

/** Reads a key file. Comments and blank lines are ignored. @returns the keys, or what is wrong with the file */
export async function parseKeyFile(file: Uint8Array): Promise<Keyring | string> {
  const lines = decodeText(file)
    .split('\n')
    .map((line) => line.trim().toUpperCase())
    .filter((line) => line !== '' && !line.startsWith('#'));
  // Joined files repeat their oldest key, which must stay last, because it opens the first repositories.
  const [first, ...others] = [...new Set(lines.toReversed())].toReversed();
  if (first === undefined || !lines.every((line) => line.startsWith('AGE-SECRET-KEY-')))
    return 'it must have a line that starts with AGE-SECRET-KEY-, and no other text except # comments';
  try {
    return { keys: await Promise.all([keyOf(first), ...others.map(keyOf)]), trusted: new Set() };
  } catch {
    // The library's error repeats the key.
    return 'its checksum is wrong, so the key is incomplete or mistyped';
  }
}

export const keyFileText = (keys: readonly RecoveryKey[]): string =>
  keys.map(({ id, secret }) => `# public key: ${id}\n${secret}\n`).join('');

/** @param secret {@link KEY_SECRET}. @returns the keys, or the problem and its fix */
export async function parseKeySecret(secret: Fields): Promise<Keyring | string> {
  const field = (name: string): Buffer => Buffer.from(textAt(secret, 'data', name) ?? '', 'base64');
  const keyring = await parseKeyFile(field(KEY_SECRET.field));
  if (typeof keyring === 'string')
    return `the field ${KEY_SECRET.field} of Secret ${KEY_SECRET.name} is not a recovery key (${keyring}): run kubectl dr key install --replace`;
  const [{ id }] = keyring.keys;
  const saved = textAt(secret, 'metadata', 'annotations', KEY_SECRET.savedAnnotation);
  return {
    ...keyring,
    trusted: new Set(decodeText(field(KEY_SECRET.trustedField)).split(/\s+/).filter(isPointDigest)),
    ...(decodeText(field(KEY_SECRET.generatedField)) === id && saved?.trim() !== id && { unsaved: id }),
  };
}

export const keySecretData = ({ keys, trusted, unsaved = '' }: Keyring): Record<string, string> => ({
  [KEY_SECRET.field]: Buffer.from(keyFileText(keys)).toString('base64'),
  [KEY_SECRET.trustedField]: Buffer.from([...trusted].join('\n')).toString('base64'),
  [KEY_SECRET.generatedField]: Buffer.from(unsaved).toString('base64'),
});

/** @param namespace the operator's */
export function describeUnsavedKey(namespace: string): string {
  const { name, field, savedAnnotation } = KEY_SECRET;
  return `the recovery key exists only in this cluster, and no recovery point can be restored without it. Save it: (umask 077; set -C; kubectl -n ${namespace} get secret ${name} -o jsonpath='{.data.${field}}' | base64 -d > recovery.key). Keep that file outside the clusters, and confirm: kubectl -n ${namespace} annotate --overwrite secret ${name} ${savedAnnotation}=$(grep -o 'age1.*' recovery.key)`;
}

export const findKey = (keyring: Keyring | undefined, id: string): RecoveryKey | undefined =>
  keyring?.keys.find((key) => key.id === id);

/** Completes "… is encrypted with". */
export function describeMissingKey(id: string, keyring: Keyring | undefined): string {
  return keyring === undefined
    ? `the recovery key ${id}, but no key is installed. Install it with kubectl dr key install FILE`
    : `the recovery key ${id}, but ${keyring.keys[0].id} is installed. Install the original key with kubectl dr key install FILE --replace. If you have rotated the installed key, first join both files: cat NEWER OLDER > FILE`;
}
