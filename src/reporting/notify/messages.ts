/** Builds the HTTP requests for receivers: signed CloudEvents, chat messages, and alerts. */

import type { Instant } from '../../domain/base/time.ts';
import type { Alert } from '../../domain/views/notify/alertmanager-alerts.ts';
import { cloudEventOf } from '../../domain/views/notify/formats.ts';
import type { Notice } from '../../domain/views/notify/notification.ts';
import type { Message } from './post.ts';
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
  if (headers === undefined) return undefined;
  return {
    url,
    body,
    headers: { 'content-type': 'application/cloudevents+json; charset=utf-8', ...headers },
  };
}

export const jsonMessage = (url: string, body: object): Message => ({
  url,
  body: JSON.stringify(body),
  headers: { 'content-type': 'application/json' },
});

export const alertsMessage = (url: string, alerts: readonly Alert[]): Message =>
  jsonMessage(alertsUrl(url), alerts);

/** Keeps any path prefix that Alertmanager is served under. */
function alertsUrl(url: string): string {
  const full = new URL(url);
  full.pathname = `${full.pathname.replace(/\/+$/, '')}/api/v2/alerts`;
  return full.href;
}
