import { createPublicKey, verify } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { isSignedBy, openEnvelope, preAuthEncoding, seal } from './envelope.ts';
import { readPrivateKey, readPublicKey } from './keys.ts';
import { makeKeyPair } from './system-keys.ts';

const pair = makeKeyPair();
const privateKey = readPrivateKey(pair.privateKey);
const publicKey = readPublicKey(pair.publicKey);
if (privateKey === undefined || publicKey.kind === 'invalid') throw new Error('the keys cannot be read');

/** From "Test Vectors" in protocol.md of secure-systems-lab/dsse. */
const VECTOR = {
  text: `{"payload": "aGVsbG8gd29ybGQ=",
 "payloadType": "http://example.com/HelloWorld",
 "signatures": [{"sig": "A3JqsQGtVsJ2O2xqrI5IcnXip5GToJ3F+FnZ+O88SjtR6rDAajabZKciJTfUiHqJPcIAriEGAHTVeCUjW2JIZA=="}]}`,
  x: 46950820868899156662930047687818585632848591499744589407958293238635476079160n,
  y: 5640078356564379163099075877009565129882514886557779369047442380624545832820n,
};
const coordinate = (value: bigint): string =>
  Buffer.from(value.toString(16).padStart(64, '0'), 'hex').toString('base64url');

test('the DSSE test vector is parsed, and its signature verifies against our encoding', () => {
  const opened = openEnvelope(VECTOR.text);
  const { payload = Buffer.of(), payloadType = '', signatures = [] } = opened ?? {};
  const signed = preAuthEncoding(payloadType, payload);
  const jwk = { kty: 'EC', crv: 'P-256', x: coordinate(VECTOR.x), y: coordinate(VECTOR.y) };
  const key = createPublicKey({ key: jwk, format: 'jwk' });

  expect(Buffer.from(signed).toString()).toBe('DSSEv1 29 http://example.com/HelloWorld 11 hello world');
  expect(
    verify('sha256', signed, { key, dsaEncoding: 'ieee-p1363' }, signatures[0]?.sig ?? Buffer.of()),
  ).toBe(true);
});

test('a verifier that skips signatures with foreign key IDs finds a valid one', () => {
  const opened = openEnvelope(seal('t', Buffer.from('lost 41s'), privateKey));
  if (opened === undefined) throw new Error('it cannot be opened');
  const signatures = opened.signatures.filter(({ keyid }) => keyid === undefined);

  expect(isSignedBy({ ...opened, signatures }, publicKey.key)).toBe(true);
  expect(opened.signatures[0]?.keyid).toBe(publicKey.id);
});

test('lengths are counted in bytes, not characters', () => {
  expect(Buffer.from(preAuthEncoding('é', Buffer.from('ü!'))).toString()).toBe('DSSEv1 2 é 3 ü!');
});

test('URL-safe base64 is accepted, as DSSE requires of verifiers', () => {
  const text = seal('t', Buffer.from('??>>~~'), privateKey);
  const urlSafe = text.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
  const opened = openEnvelope(urlSafe);

  expect(opened && isSignedBy(opened, publicKey.key)).toBe(true);
});

test('an envelope with any one character changed is rejected or has the same content', async () => {
  const payload = Buffer.from('{"formatVersion":1,"lost":"41s"}');
  const text = seal('application/x', payload, privateKey);
  await fc.assert(
    fc.property(
      fc.nat(text.length - 1),
      fc.string({ unit: 'binary-ascii', minLength: 1, maxLength: 1 }),
      (index, other) => {
        const opened = openEnvelope(text.slice(0, index) + other + text.slice(index + 1));
        if (opened === undefined || !isSignedBy(opened, publicKey.key)) return;
        expect(Buffer.from(opened.payload)).toEqual(payload);
        expect(opened.payloadType).toBe('application/x');
      },
    ),
    { numRuns: 2000 },
  );
});

test('changing any byte of the payload, type or signature fails verification', async () => {
  const opened = openEnvelope(seal('application/x', Buffer.from('lost 41s'), privateKey));
  if (opened === undefined) throw new Error('it cannot be opened');
  const [signature = { sig: Buffer.of() }] = opened.signatures;
  const flipped = (bytes: Uint8Array, index: number, bits: number): Uint8Array =>
    bytes.map((byte, at) => (at === index % bytes.length ? byte ^ bits : byte));
  await fc.assert(
    fc.property(fc.nat(63), fc.integer({ min: 1, max: 255 }), (index, bits) => {
      const type = Buffer.from(flipped(Buffer.from(opened.payloadType), index, bits & 0x7f || 1));
      const changed = [
        { ...opened, payload: flipped(opened.payload, index, bits) },
        { ...opened, payloadType: type.toString('latin1') },
        { ...opened, signatures: [{ sig: flipped(signature.sig, index, bits) }] },
      ];
      expect(changed.map((one) => isSignedBy(one, publicKey.key))).toEqual([false, false, false]);
    }),
  );
});
