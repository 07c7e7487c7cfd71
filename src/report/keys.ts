/**
 * The Ed25519 keys that sign reports, as text in PEM: what is kept in a Secret,
 * and what people save in files. The id of a key is the SHA-256 of its public
 * half in DER, so `openssl pkey -pubin -outform DER | sha256sum` gives it too.
 */
import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
} from 'node:crypto';

export interface KeyTexts {
  /** PKCS #8. */
  readonly privateKey: string;
  /** SPKI. */
  readonly publicKey: string;
}

/** A new pair, drawn by the operating system. */
export function makeKeyPair(): KeyTexts {
  return generateKeyPairSync('ed25519', {
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
    publicKeyEncoding: { type: 'spki', format: 'pem' },
  });
}

export interface SigningKey {
  readonly id: string;
  readonly key: KeyObject;
}

/** @returns undefined when the text is no private key of Ed25519 */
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

/** Reads a public key however it was saved: with blanks and empty lines around it, or still in the base64 of its Secret. */
export function readPublicKey(text: string): PublicKey {
  const pem = text.includes('-----BEGIN') ? text : Buffer.from(text, 'base64').toString('latin1');
  if (/-----BEGIN [A-Z ]*PRIVATE KEY-----/.test(pem))
    return invalid(
      'is a private key, which signs reports and proves nothing about them: give the public one (public.pem of the Secret), and delete this file',
    );
  const [, body] = /-----BEGIN PUBLIC KEY-----([^-]*)-----END PUBLIC KEY-----/.exec(pem) ?? [];
  if (body === undefined)
    return invalid('is no public key: it needs the lines from BEGIN PUBLIC KEY to END PUBLIC KEY');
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

function keyId(publicKey: KeyObject): string {
  const der = publicKey.export({ type: 'spki', format: 'der' });
  return `sha256:${createHash('sha256').update(der).digest('hex')}`;
}
