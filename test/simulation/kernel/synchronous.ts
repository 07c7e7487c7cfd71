/**
 * Synchronous versions of the computations that Node.js runs on its thread pool, where they would end at a moment that
 * no seed decides. `run/bundle.ts` puts them in the place of the originals.
 */
import { createPrivateKey, createPublicKey, diffieHellman } from 'node:crypto';
import { Transform } from 'node:stream';
import { gunzipSync, gzipSync, zstdDecompressSync } from 'node:zlib';

export { gunzipSync, gzipSync, zstdDecompressSync };

function whole(convert: (input: Buffer) => Buffer): Transform {
  const chunks: Buffer[] = [];
  return new Transform({
    transform: (chunk: Buffer, _encoding, done) => {
      chunks.push(chunk);
      done();
    },
    flush: (done) => {
      try {
        done(null, convert(Buffer.concat(chunks)));
      } catch (error) {
        done(error as Error);
      }
    },
  });
}

export const createGzip = (): Transform => whole(gzipSync);
export const createGunzip = (): Transform => whole(gunzipSync);

type Callback = (error: null, result: Buffer) => void;

export function gzip(input: Buffer | string, ...rest: [Callback] | [object, Callback]): void {
  (rest.length === 1 ? rest[0] : rest[1])(null, gzipSync(input));
}

export const gunzipBase64 = async (base64: string, limit: number): Promise<string> =>
  gunzipSync(Buffer.from(base64, 'base64'), { maxOutputLength: limit }).toString();

const BASE_POINT = Uint8Array.from({ length: 32 }, (_, index) => (index === 0 ? 9 : 0));
/** The prefix of an X25519 private key (RFC 8410). A JWK would also need the public key. */
const PKCS8 = Buffer.from('302e020100300506032b656e04220420', 'hex');
const encoded = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64url');

/** A point is read many times. */
const products = new Map<string, Buffer>();

/** X25519, for the age library. */
export async function scalarMult(scalar: Uint8Array, point: Uint8Array): Promise<Uint8Array> {
  const key = { kty: 'OKP', crv: 'X25519', x: encoded(point) };
  const id = key.x + encoded(scalar);
  const product =
    products.get(id) ??
    diffieHellman({
      privateKey: createPrivateKey({ format: 'der', type: 'pkcs8', key: Buffer.concat([PKCS8, scalar]) }),
      publicKey: createPublicKey({ format: 'jwk', key }),
    });
  products.set(id, product);
  return new Uint8Array(product);
}

export const scalarMultBase = (scalar: Uint8Array): Promise<Uint8Array> => scalarMult(scalar, BASE_POINT);
