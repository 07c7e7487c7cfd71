/** Reads the Secrets that receivers refer to. They are not cached, so a rotation takes effect with the next message. */

import { mapFields } from '../../api/fields.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { secretReader } from '../../system/kube/requests.ts';
import { orError } from '../../system/runtime/deadline.ts';

export type SecretValues = Readonly<Record<string, string>>;

type ReceiverSecret =
  | { readonly kind: 'read'; readonly subject: string; readonly values: SecretValues }
  | { readonly kind: 'unreadable'; readonly message: string };

/** @param namespace the scenario's namespace, or undefined for the operator's */
export type ReadSecret = (
  namespace: string | undefined,
  name: string,
  signal: AbortSignal,
) => Promise<ReceiverSecret>;

/** A scenario can reference only Secrets in its own namespace, where the operator needs explicit RBAC permission. */
export function receiverSecrets(objective: Pick<Cluster, 'get'>, operatorNamespace: string): ReadSecret {
  return async (namespace = operatorNamespace, name, signal) => {
    const subject = `Secret ${namespace}/${name}`;
    const data = await orError(secretReader(objective, namespace)(name, signal), KubeError);
    if (data === undefined) return { kind: 'unreadable', message: `${subject} does not exist` };
    if (data instanceof KubeError) {
      const forbidden = `the operator is not permitted to read ${subject}: grant access with a Role in that namespace`;
      const message = data.code === 'Forbidden' ? forbidden : `${subject} cannot be read: ${data.message}`;
      return { kind: 'unreadable', message };
    }
    const values = mapFields(data, (value) => Buffer.from(String(value), 'base64').toString('utf8'));
    return { kind: 'read', subject, values };
  };
}

/** The key that signs webhook requests. */
export const signingKeyIn = (values: SecretValues): string => values['key'] ?? '';

export const KEY_FORMAT = 'its `key` must be whsec_ and 24 to 64 random bytes in base64';
