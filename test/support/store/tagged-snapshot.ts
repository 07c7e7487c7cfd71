/** Writes snapshot files of a restic repository without restic. */
import { createCipheriv, randomBytes, scryptSync } from 'node:crypto';
import { zstdDecompressSync } from 'node:zlib';
import { poly1305 } from '@noble/ciphers/_poly1305.js';

const bytesOf = (text: string) => Buffer.from(text, 'base64');
const crypt = (key: Uint8Array, nonce: Uint8Array, text: Uint8Array) =>
  createCipheriv('aes-256-ctr', key, nonce).update(text);

function open(file: Uint8Array, key: Uint8Array) {
  const plain = crypt(key, file.subarray(0, 16), file.subarray(16, -16));
  return JSON.parse(String(plain[0] === 2 ? zstdDecompressSync(plain.subarray(1)) : plain));
}

/** A copy of the snapshot with only this tag, and with the fields of `more`. */
export function withTag(
  file: Uint8Array,
  keyFile: Uint8Array,
  password: string,
  tag: string,
  more: object = {},
): Buffer {
  const { N, r, p, salt, data } = JSON.parse(String(Buffer.from(keyFile)));
  const master = open(bytesOf(data), scryptSync(password, bytesOf(salt), 32, { N, r, p, maxmem: 2 ** 27 }));
  const [key, nonce] = [bytesOf(master.encrypt), randomBytes(16)];
  const text = crypt(key, nonce, Buffer.from(JSON.stringify({ ...open(file, key), tags: [tag], ...more })));
  const pad = createCipheriv('aes-128-ecb', bytesOf(master.mac.k), null).update(nonce);
  return Buffer.concat([nonce, text, poly1305(text, Buffer.concat([bytesOf(master.mac.r), pad]))]);
}
