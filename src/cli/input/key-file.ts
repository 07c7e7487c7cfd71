/** Reads the user's copy of the recovery key, and the operator's. */
import {
  findKey,
  KEY_SECRET,
  type Keyring,
  parseKeyFile,
  parseKeySecret,
} from '../../domain/objects/point-format/recovery-key.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { SECRETS } from '../../system/kube/resource-types.ts';
import type { CliContext } from '../context.ts';

/** @returns the keys, or the problem and its fix */
export async function readKeyFile(
  file: string,
  { read }: Pick<CliContext, 'read'>,
): Promise<Keyring | string> {
  const text = await read(file);
  if (text === undefined)
    return `${file} does not exist or cannot be read: pass the file that key create wrote`;
  const keyring = await parseKeyFile(Buffer.from(text));
  return typeof keyring === 'string' ? `${file} is not a recovery key: ${keyring}` : keyring;
}

export interface InstalledKey {
  /** A string describes why the Secret holds no usable key. */
  readonly keyring: Keyring | string;
  readonly resourceVersion: string | undefined;
}

/** @returns undefined if there is no key. @throws KubeError */
export async function readInstalledKey(
  objective: Cluster,
  namespace: string,
  signal: AbortSignal,
): Promise<InstalledKey | undefined> {
  const secret = await objective.get(SECRETS, { namespace, name: KEY_SECRET.name }, signal);
  return (
    secret && {
      keyring: await parseKeySecret(secret),
      resourceVersion: secret.metadata.resourceVersion,
    }
  );
}

/** Returns the IDs of the keys of `wanted` that `keyring` lacks. */
export const missingKeys = (wanted: Keyring, keyring: Keyring): readonly string[] =>
  wanted.keys.flatMap(({ id }) => (findKey(keyring, id) === undefined ? [id] : []));
