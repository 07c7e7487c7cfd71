/** Reads the keys that sign webhook requests. */
import type { Cluster } from '../../system/kube/cluster.ts';
import { receiverSecrets } from './receiver-secrets.ts';

export const KEY_FORMAT = 'its `key` must be whsec_ and 24 to 64 random bytes in base64';

type SigningKey =
  { readonly kind: 'read'; readonly key: string } | { readonly kind: 'unreadable'; readonly message: string };

/** @param namespace the scenario's namespace, or undefined for the operator's */
export type SigningKeys = (
  namespace: string | undefined,
  secretName: string,
  signal: AbortSignal,
) => Promise<SigningKey>;

export function signingKeys(objective: Pick<Cluster, 'get'>, operatorNamespace: string): SigningKeys {
  const read = receiverSecrets(objective, operatorNamespace);
  return async (namespace, secretName, signal) => {
    const secret = await read(namespace, secretName, signal);
    return secret.kind === 'read' ? { kind: 'read', key: secret.values['key'] ?? '' } : secret;
  };
}
