/** The recovery key is an age identity, so that `age-keygen` can create it and its checksum catches typos. */
import { identityToRecipient } from 'age-encryption';
import { decodeText } from '../../api/text-file.ts';

/** In the operator's namespace. */
export const KEY_SECRET = { name: 'antipode-recovery-key', field: 'key' } as const;

export interface RecoveryKey {
  readonly secret: string;
  /** The public half, `age1…`. It identifies the key and may be shown. */
  readonly id: string;
}

/** Reads a key file. Comments and blank lines are ignored. @returns the key, or what is wrong with the file */
export async function parseRecoveryKey(file: Uint8Array): Promise<RecoveryKey | string> {
  const lines = decodeText(file)
    .split('\n')
    .map((line) => line.trim().toUpperCase())
    .filter((line) => line !== '' && !line.startsWith('#'));
  const [secret] = lines;
  if (secret === undefined || lines.length > 1 || !secret.startsWith('AGE-SECRET-KEY-'))
    return 'it must have exactly one line that starts with AGE-SECRET-KEY-';
  try {
    return { secret, id: await identityToRecipient(secret) };
  } catch {
    // The library's error repeats the key.
    return 'its checksum is wrong, so the key is incomplete or mistyped';
  }
}
