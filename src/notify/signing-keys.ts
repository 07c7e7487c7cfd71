/** Reads the keys that sign webhook requests. */
import { textAt } from '../api/fields.ts';
import type { Cluster } from '../kube/cluster.ts';
import { KubeError } from '../kube/errors.ts';
import { secretReader } from '../kube/secrets.ts';

export const KEY_FORMAT = 'its `key` must be whsec_ and 24 to 64 random bytes in base64';

type SigningKey =
  | { readonly kind: 'read'; readonly key: string }
  | { readonly kind: 'unreadable'; readonly message: string };

/** @param namespace the scenario's namespace, or undefined for the operator's */
export type SigningKeys = (
  namespace: string | undefined,
  secretName: string,
  signal: AbortSignal,
) => Promise<SigningKey>;

/** A scenario can reference only Secrets in its own namespace, where the operator needs explicit RBAC permission. */
export function signingKeys(objective: Pick<Cluster, 'get'>, operatorNamespace: string): SigningKeys {
  return async (namespace = operatorNamespace, secretName, signal) => {
    const subject = `Secret ${namespace}/${secretName}`;
    try {
      const data = await secretReader(objective, namespace)(secretName, signal);
      if (data === undefined) return { kind: 'unreadable', message: `${subject} does not exist` };
      return { kind: 'read', key: Buffer.from(textAt(data, 'key') ?? '', 'base64').toString('utf8') };
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      const message =
        error.code === 'Forbidden'
          ? `the operator is not permitted to read ${subject}: grant access with a Role in that namespace`
          : `${subject} cannot be read: ${error.message}`;
      return { kind: 'unreadable', message };
    }
  };
}
