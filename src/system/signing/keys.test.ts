import { generateKeyPairSync } from 'node:crypto';
import { expect, test } from 'vitest';
import { decodeText } from '../../api/text-file.ts';
import { readPrivateKey, readPublicKey } from './keys.ts';
import { makeKeyPair } from './system-keys.ts';

const { privateKey, publicKey } = makeKeyPair();
const id = readPrivateKey(privateKey)?.id;

test.each([
  ['as generated', publicKey],
  ['with surrounding whitespace', `\n  ${publicKey.replaceAll('\n', '  \n')}\n\n `],
  ['on a single line', publicKey.replaceAll('\n', ' ')],
  ['base64-encoded, as in its Secret', `${Buffer.from(publicKey).toString('base64')}\n`],
  [
    'with the line endings and byte order mark of a Windows editor',
    decodeText(Buffer.from(`\uFEFF${publicKey.replaceAll('\n', '\r\n')}`)),
  ],
  ['in UTF-16, as PowerShell saves it', decodeText(Buffer.from(`\uFEFF${publicKey}`, 'utf16le'))],
])('a public key is read %s, and has the ID of its private key', (_, text) => {
  expect(readPublicKey(text)).toMatchObject({ kind: 'key', id });
});

const rsa = generateKeyPairSync('rsa', {
  modulusLength: 1024,
  publicKeyEncoding: { type: 'spki', format: 'pem' },
  privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
});

test.each([
  ['a private key', privateKey, /private key.*Pass the public key/],
  ['a private key in base64', Buffer.from(privateKey).toString('base64'), /private key/],
  ['a key of another type', rsa.publicKey, /for rsa; reports are signed with Ed25519/],
  ['a truncated key', publicKey.replace(/\n.{20}/, '\n'), /damaged/],
  ['an empty file', '', /not a public key/],
  ['a certificate', '-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----', /not a public key/],
])('%s is rejected with an explanation', (_, text, message) => {
  expect(readPublicKey(text)).toMatchObject({ kind: 'invalid', message: expect.stringMatching(message) });
});

test('only an Ed25519 private key can sign', () => {
  expect([readPrivateKey(rsa.privateKey), readPrivateKey(''), readPrivateKey(publicKey)]).toEqual([
    undefined,
    undefined,
    undefined,
  ]);
});
