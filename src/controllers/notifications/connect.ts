/** Gathers a receiver's URL and credentials. Every delivery starts here, so the allowlist also covers URLs in Secrets. */

import { formatOf } from '../../domain/views/notify/formats.ts';
import type { Subscription } from '../../domain/views/notify/subscriptions.ts';
import { parseConnectionSecret, withConnectionSecret } from '../../reporting/notify/connection-secret.ts';
import type { Post } from '../../reporting/notify/post.ts';
import { receiverSecrets, signingKeyIn } from '../../reporting/notify/receiver-secrets.ts';
import type { Deps } from '../deps.ts';
import { isUrlAllowed, NOT_ALLOWED, type NotifyOptions, reportNotAllowed } from './audience.ts';

export interface Connection {
  readonly kind: 'usable';
  /** May be a credential. Never log it. */
  readonly url: string;
  /** Adds the credentials to each message. */
  readonly post: Post;
  readonly routingKey?: string | undefined;
  readonly signingKey?: string | undefined;
}

type Connected = Connection | { readonly kind: 'unusable'; readonly message: string };
export type Connect = (subscription: Subscription, signal: AbortSignal) => Promise<Connected>;

interface ConnectDeps extends Deps<'objective' | 'namespace' | 'events'> {
  readonly notify: NotifyOptions;
  readonly post: Post;
}

const unusable = (message: string): Connected => ({ kind: 'unusable', message });

export function connector(deps: ConnectDeps): Connect {
  const readSecret = receiverSecrets(deps.objective, deps.namespace);
  return async (subscription, signal) => {
    const { receiver, scenario } = subscription;
    const connection = await addressOf(subscription, deps, signal);
    if (connection.kind === 'unusable') return connection;
    if (!isUrlAllowed(connection.url, scenario, deps.notify.access)) {
      reportNotAllowed(subscription, deps.events);
      return unusable(NOT_ALLOWED);
    }
    const secretName = receiver.webhook?.secretName;
    if (secretName === undefined) return connection;
    const secret = await readSecret(scenario?.metadata.namespace, secretName, signal);
    if (secret.kind === 'unreadable') return unusable(secret.message);
    return { ...connection, signingKey: signingKeyIn(secret.values) };
  };
}

async function addressOf(
  { receiver: { webhook, alertmanager }, scenario }: Subscription,
  { objective, namespace, post }: ConnectDeps,
  signal: AbortSignal,
): Promise<Connected> {
  const { url, connectionSecret } = webhook ?? alertmanager ?? {};
  const format = formatOf({ webhook });
  if (connectionSecret === undefined) {
    // The CRD's validation rules do not cover the default receivers.
    if (format.delivery === 'incidents') return unusable(`format ${format.name} needs connectionSecret`);
    return url === undefined ? unusable('set url or connectionSecret') : { kind: 'usable', url, post };
  }
  const readSecret = receiverSecrets(objective, namespace);
  const secret = await readSecret(scenario?.metadata.namespace, connectionSecret, signal);
  if (secret.kind === 'unreadable') return unusable(secret.message);
  const parsed = parseConnectionSecret(secret.values, format);
  if (typeof parsed === 'string') return unusable(`${secret.subject} ${parsed}`);
  const { routingKey } = parsed;
  return { kind: 'usable', url: parsed.url, routingKey, post: withConnectionSecret(post, parsed) };
}
