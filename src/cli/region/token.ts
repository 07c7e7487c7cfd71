/**
 * Obtains a token that does not expire for a region's ServiceAccount. It comes from a Secret, because API servers limit
 * the lifetime of requested tokens, some to one day, and a region that is down for longer could not be fenced.
 * Nor is it rotated: an operator that is restored from a backup, or whose Secret comes from Git, would be locked out.
 */
import { textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { seconds } from '../../domain/base/time.ts';
import {
  ACCOUNT_ANNOTATION,
  TOKEN_TYPE,
  tokenServiceAccountOf,
} from '../../domain/graph/selection/account-token.ts';
import type { NamespacedName } from '../../domain/records/scenario/replicator-subjects.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { SECRETS } from '../../system/kube/resource-types.ts';
import { pollUntil } from '../../system/runtime/poll.ts';
import type { CliContext } from '../context.ts';

const TOKEN_TIMEOUT = seconds(30);

export interface Token {
  readonly token: string;
  /** The cluster's CA certificate. */
  readonly authority: string | undefined;
}

/** The chart's Secret (`token.create=true`) has the ServiceAccount's name. This one must not block it. */
export const tokenSecret = ({ namespace, name }: NamespacedName): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { namespace, name: `${name}-token`, annotations: { [ACCOUNT_ANNOTATION]: name } },
  type: TOKEN_TYPE,
});

/** Finds this command's token Secret, or else the chart's. @throws KubeError */
export async function findTokenSecret(
  cluster: Cluster,
  account: NamespacedName,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  const secrets = await Promise.all(
    [tokenSecret(account).metadata, account].map((key) => cluster.get(SECRETS, key, signal)),
  );
  return secrets.find((secret) => secret && tokenServiceAccountOf(secret) === account.name);
}

/** Waits for the cluster to fill the Secret. @returns the token, or the problem and its fix. @throws KubeError */
export function awaitToken(
  cluster: Cluster,
  { metadata }: KubeObject,
  { clock, signal }: Pick<CliContext, 'clock' | 'signal'>,
): Promise<Token | string> {
  return pollUntil<Token | string>({ clock, interval: seconds(0.5) }, signal, async (elapsed) => {
    const secret = await cluster.get(SECRETS, metadata, signal);
    const value = (key: string) => Buffer.from(textAt(secret, 'data', key) ?? '', 'base64').toString();
    if (value('token') !== '') return { token: value('token'), authority: value('ca.crt') || undefined };
    return elapsed < TOKEN_TIMEOUT
      ? undefined
      : `${cluster.name} has put no token into Secret ${metadata.namespace}/${metadata.name}: check that its kube-controller-manager runs the ServiceAccount token controller, then run this command again`;
  });
}
