/**
 * The Ed25519 keys that sign reports, in PEM format as stored in the Secret
 * and in files. A key's ID is the SHA-256 of its public
 * key in DER, the same as `openssl pkey -pubin -outform DER | sha256sum`.
 */
import { createHash, createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';

export interface KeyTexts {
  /** PKCS #8. */
  readonly privateKey: string;
  /** SPKI. */
  readonly publicKey: string;
}

export interface SigningKey {
  readonly id: string;
  readonly key: KeyObject;
}

/** @returns undefined if the text is not an Ed25519 private key */
export function readPrivateKey(text: string): SigningKey | undefined {
  try {
    const key = createPrivateKey(text);
    return key.asymmetricKeyType === 'ed25519' ? { id: keyId(createPublicKey(key)), key } : undefined;
  } catch {
    return undefined;
  }
}

export type PublicKey =
  | { readonly kind: 'key'; readonly id: string; readonly key: KeyObject }
  | { readonly kind: 'invalid'; readonly message: string };

const invalid = (message: string): PublicKey => ({ kind: 'invalid', message });

/** Reads a public key in PEM format. Accepts surrounding whitespace, and the base64 encoding of its Secret. */
export function readPublicKey(text: string): PublicKey {
  const pem = text.includes('-----BEGIN') ? text : Buffer.from(text, 'base64').toString('latin1');
  if (/-----BEGIN [A-Z ]*PRIVATE KEY-----/.test(pem))
    return invalid('is a private key. Pass the public key (public.pem in the Secret), and delete this file');
  const [, body] = /-----BEGIN PUBLIC KEY-----([^-]*)-----END PUBLIC KEY-----/.exec(pem) ?? [];
  if (body === undefined)
    return invalid('is not a public key: it must include the lines from BEGIN PUBLIC KEY to END PUBLIC KEY');
  try {
    const key = createPublicKey({ key: Buffer.from(body, 'base64'), format: 'der', type: 'spki' });
    return key.asymmetricKeyType === 'ed25519'
      ? { kind: 'key', id: keyId(key), key }
      : invalid(
          `is a public key for ${key.asymmetricKeyType ?? 'something else'}; reports are signed with Ed25519`,
        );
  } catch {
    return invalid('is a damaged public key: save it again');
  }
}

/** The public half of a key, encoded as in its Secret. */
export const encodedPublicKey = ({ key }: SigningKey): string =>
  Buffer.from(createPublicKey(key).export({ type: 'spki', format: 'pem' })).toString('base64');

export const EXPORT_PUBLIC_KEY = `kubectl -n antipode-system get secret antipode-report-key -o jsonpath='{.data.public\\.pem}' | base64 -d > public.pem`;

function keyId(publicKey: KeyObject): string {
  const der = publicKey.export({ type: 'spki', format: 'der' });
  return `sha256:${createHash('sha256').update(der).digest('hex')}`;
}
