/** Generates the keys that sign reports, from the system's randomness. */
import { generateKeyPairSync } from 'node:crypto';
import type { KeyTexts } from './keys.ts';

export function makeKeyPair(): KeyTexts {
  return generateKeyPairSync('ed25519', {
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
    publicKeyEncoding: { type: 'spki', format: 'pem' },
  });
}
