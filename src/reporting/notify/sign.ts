/** Signs messages according to Standard Webhooks 1.0.0, so that a receiver can verify their origin and integrity. */
import { createHmac } from 'node:crypto';
import { type Instant, millis, toSeconds } from '../../domain/base/time.ts';

/** Lengths of a key that the scheme allows, in bytes. */
const MIN_KEY_BYTES = 24;
const MAX_KEY_BYTES = 64;

/**
 * @param secret `whsec_` followed by the base64 key; during a rotation, the new and old secrets separated by a space
 * @param seconds the Unix time in the `webhook-timestamp` header
 * @returns the value of `webhook-signature`, or undefined if the secret is invalid
 */
export function signatureOf(secret: string, id: string, seconds: number, body: string): string | undefined {
  const keys = secret.trim().split(/\s+/).map(keyOf);
  if (!keys.every((key) => key !== undefined)) return undefined;
  const content = `${id}.${seconds}.${body}`;
  return keys.map((key) => `v1,${createHmac('sha256', key).update(content).digest('base64')}`).join(' ');
}

/**
 * @param secret the signing secret; undefined sends the request unsigned
 * @returns undefined if the secret is invalid
 */
export function webhookHeaders(
  secret: string | undefined,
  id: string,
  body: string,
  now: Instant,
): Readonly<Record<string, string>> | undefined {
  const timestamp = Math.floor(toSeconds(millis(now)));
  const headers = { 'webhook-id': id, 'webhook-timestamp': String(timestamp) };
  if (secret === undefined) return headers;
  const signature = signatureOf(secret, id, timestamp, body);
  return signature === undefined ? undefined : { ...headers, 'webhook-signature': signature };
}

function keyOf(text: string): Buffer | undefined {
  const encoded = /^whsec_([A-Za-z0-9+/]+={0,2})$/.exec(text)?.[1];
  if (encoded === undefined) return undefined;
  const key = Buffer.from(encoded, 'base64');
  return key.length >= MIN_KEY_BYTES && key.length <= MAX_KEY_BYTES ? key : undefined;
}
