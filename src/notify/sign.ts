/** Signs messages according to Standard Webhooks 1.0.0, so that a receiver can verify their origin and integrity. */
import { createHmac } from 'node:crypto';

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
  const signatures = keys.flatMap((key) =>
    key === undefined
      ? []
      : `v1,${createHmac('sha256', key).update(`${id}.${seconds}.${body}`).digest('base64')}`,
  );
  return signatures.length < keys.length ? undefined : signatures.join(' ');
}

function keyOf(text: string): Buffer | undefined {
  const encoded = /^whsec_([A-Za-z0-9+/]+={0,2})$/.exec(text)?.[1];
  if (encoded === undefined) return undefined;
  const key = Buffer.from(encoded, 'base64');
  return key.length >= MIN_KEY_BYTES && key.length <= MAX_KEY_BYTES ? key : undefined;
}
