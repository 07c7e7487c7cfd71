/**
 * DSSE, the envelope in which reports and recovery points are signed: payload, its type, and
 * signatures over both. By the specification of secure-systems-lab/dsse,
 * protocol.md and envelope.md, version 1.0.0.
 */
import { type KeyObject, sign, verify } from 'node:crypto';
import { z } from 'zod';
import { parseJson } from '../../api/fields.ts';
import type { SigningKey } from './keys.ts';

export interface Envelope {
  readonly payloadType: string;
  readonly payload: Uint8Array;
  readonly signatures: readonly {
    /** A hint for finding the key. It is not signed. */
    readonly keyid?: string | undefined;
    readonly sig: Uint8Array;
  }[];
}

/** DSSE's pre-authentication encoding. Length prefixes keep the type and the body unambiguous. */
export function preAuthEncoding(type: string, body: Uint8Array): Uint8Array {
  const head = `DSSEv1 ${Buffer.byteLength(type)} ${type} ${body.length} `;
  return Buffer.concat([Buffer.from(head), body]);
}

/** An envelope with one signature, ready to be serialised as JSON. */
export function signedEnvelope(payloadType: string, payload: Uint8Array, { id, key }: SigningKey) {
  const sig = sign(null, preAuthEncoding(payloadType, payload), key).toString('base64');
  return { payload: Buffer.from(payload).toString('base64'), payloadType, signatures: [{ keyid: id, sig }] };
}

/**
 * The text of an envelope that other programs verify too. It has the signature twice: with our key ID, and without.
 * DSSE does not define key IDs, and go-securesystemslib skips a signature whose ID differs from the one it computes.
 */
export const seal = (payloadType: string, payload: Uint8Array, key: SigningKey): string =>
  envelopeText(signedEnvelope(payloadType, payload, key));

/** Serialises an envelope as {@link seal} describes. */
export function envelopeText(signed: ReturnType<typeof signedEnvelope>): string {
  const signatures = signed.signatures.flatMap((signature) => [signature, { sig: signature.sig }]);
  return `${JSON.stringify({ ...signed, signatures })}\n`;
}

const bytes = z.string().transform((text, context) => {
  const decoded = Buffer.from(text, 'base64');
  // Node silently skips invalid base64 characters, so check that the text round-trips.
  const unpadded = text.replace(/={1,2}$/, '');
  if (decoded.toString('base64url') === unpadded.replaceAll('+', '-').replaceAll('/', '_')) return decoded;
  context.addIssue({ code: 'custom', message: 'is not base64' });
  // oxlint-disable-next-line typescript/no-unsafe-never -- Zod discards the result after an issue.
  return z.NEVER;
});

const envelope = z.object({
  payloadType: z.string(),
  payload: bytes,
  signatures: z.array(z.object({ keyid: z.string().optional(), sig: bytes })).min(1),
});

/** @returns undefined if the value is not a DSSE envelope */
export const envelopeOf = (value: unknown): Envelope | undefined => envelope.safeParse(value).data;

export const openEnvelope = (text: string): Envelope | undefined => envelopeOf(parseJson(text));

/** Whether one of the signatures was made with the private half of this key. */
export function isSignedBy({ payloadType, payload, signatures }: Envelope, publicKey: KeyObject): boolean {
  const signed = preAuthEncoding(payloadType, payload);
  return signatures.some(({ sig }) => verify(null, signed, publicKey, sig));
}
