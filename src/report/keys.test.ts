import { generateKeyPairSync } from 'node:crypto';
import { expect, test } from 'vitest';
import { decodeText } from '../api/text-file.ts';
import { makeKeyPair, readPrivateKey, readPublicKey } from './keys.ts';

const { privateKey, publicKey } = makeKeyPair();
const id = readPrivateKey(privateKey)?.id;

test.each([
  ['as it was made', publicKey],
  ['with blanks and empty lines around it', `\n  ${publicKey.replaceAll('\n', '  \n')}\n\n `],
  ['with everything in one line', publicKey.replaceAll('\n', ' ')],
  ['still in the base64 of its Secret', `${Buffer.from(publicKey).toString('base64')}\n`],
  [
    'with the line ends and the mark of a Windows editor',
    decodeText(Buffer.from(`\uFEFF${publicKey.replaceAll('\n', '\r\n')}`)),
  ],
  ['in UTF-16, as PowerShell saves it', decodeText(Buffer.from(`\uFEFF${publicKey}`, 'utf16le'))],
])('a public key is read %s, and has the id of its private half', (_, text) => {
  expect(readPublicKey(text)).toMatchObject({ kind: 'key', id });
});

const rsa = generateKeyPairSync('rsa', {
  modulusLength: 1024,
  publicKeyEncoding: { type: 'spki', format: 'pem' },
  privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
});

test.each([
  ['a private key', privateKey, /private key.*give the public one/],
  ['a private key in base64', Buffer.from(privateKey).toString('base64'), /private key/],
  ['a key of another kind', rsa.publicKey, /for rsa; reports are signed with Ed25519/],
  ['half a key', publicKey.replace(/\n.{20}/, '\n'), /damaged/],
  ['nothing', '', /no public key/],
  ['a certificate', '-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----', /no public key/],
])('%s is refused, and what to do is said', (_, text, message) => {
  expect(readPublicKey(text)).toMatchObject({ kind: 'invalid', message: expect.stringMatching(message) });
});

test('only a private key of Ed25519 signs', () => {
  expect([readPrivateKey(rsa.privateKey), readPrivateKey(''), readPrivateKey(publicKey)]).toEqual([
    undefined,
    undefined,
    undefined,
  ]);
});
