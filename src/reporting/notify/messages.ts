/** The HTTP requests for receivers: signed CloudEvents, chat messages, and alerts. */
import type { Instant } from '../../domain/base/time.ts';
import type { Alert } from '../../domain/views/notify/alertmanager-alerts.ts';
import { cloudEventOf } from '../../domain/views/notify/formats.ts';
import type { Notice } from '../../domain/views/notify/notification.ts';
import type { AddressesOf } from '../../system/dns/resolver.ts';
import type { Message, Post, Posted } from './post.ts';
import { webhookHeaders } from './sign.ts';

/**
 * @param secret the signing secret; undefined sends the message unsigned
 * @returns undefined if the secret is invalid
 */
export function webhookMessage(
  url: string,
  news: Notice,
  secret: string | undefined,
  now: Instant,
): Message | undefined {
  const body = JSON.stringify(cloudEventOf(news));
  const headers = webhookHeaders(secret, news.id, body, now);
  const type = 'application/cloudevents+json; charset=utf-8';
  return headers && { url, body, headers: { 'content-type': type, ...headers } };
}

export const jsonMessage = (url: string, body: object): Message => ({
  url,
  body: JSON.stringify(body),
  headers: { 'content-type': 'application/json' },
});

/** Keeps any path prefix that Alertmanager is served under. */
function alertsUrl(url: string): string {
  const full = new URL(url);
  full.pathname = `${full.pathname.replace(/\/+$/, '')}/api/v2/alerts`;
  return full.href;
}

/**
 * Sends alerts to every address of an Alertmanager's host name. Replicas share silences, but not alerts.
 * @returns one answer per replica, and at least one. With several replicas, a failure names the address.
 */
export async function postToReplicas(
  alerts: readonly Alert[],
  { url, post }: { readonly url: string; readonly post: Post },
  addressesOf: AddressesOf,
  signal: AbortSignal,
): Promise<readonly Posted[]> {
  if (!URL.canParse(url)) return [{ kind: 'away', message: 'its URL is invalid' }];
  const message = jsonMessage(alertsUrl(url), alerts);
  const addresses = await addressesOf(new URL(url).hostname, signal);
  if (addresses.length < 2) return [await post(message, signal)];
  return Promise.all(
    addresses.toSorted().map(async (address) => {
      const posted = await post({ ...message, address }, signal);
      return posted.kind === 'taken'
        ? posted
        : { ...posted, message: `replica ${address}: ${posted.message}` };
    }),
  );
}
