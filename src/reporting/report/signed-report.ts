/** Signs a report, and parses and verifies a signed report file. Pure. */
import { at, parseJson } from '../../api/fields.ts';
import { isSignedBy, openEnvelope, seal } from '../../system/signing/envelope.ts';
import { encodedPublicKey, type PublicKey, type SigningKey } from '../../system/signing/keys.ts';
import { type ExecutionRecord, executionReport, REPORT_FORMAT } from './report.ts';

export const PAYLOAD_TYPE = 'application/vnd.antipode.report.v1+json';

/** The text of the file that is kept. The public key must come first: a download reads it without parsing the payload. */
export const signReport = (report: ExecutionRecord, key: SigningKey): string =>
  seal(PAYLOAD_TYPE, Buffer.from(JSON.stringify({ publicKey: encodedPublicKey(key), ...report })), key);

export type ReadReport =
  | {
      readonly kind: 'report';
      readonly report: ExecutionRecord;
      /** Whether the signature is valid. Undefined when no key was given. */
      readonly isGenuine: boolean | undefined;
      /** The key IDs that the file claims. They are not authenticated. */
      readonly keyIds: readonly string[];
    }
  | { readonly kind: 'invalid'; readonly message: string };

const invalid = (message: string): ReadReport => ({ kind: 'invalid', message });

/** @param text the file's content; @param key the expected signing key, if known */
export function readReport(text: string, key?: Extract<PublicKey, { kind: 'key' }>): ReadReport {
  if (text.trim() === '') return invalid('is empty');
  if (/^\s*<!doctype html/i.test(text))
    return invalid('is the HTML page, which is not signed: verify the .json file instead');
  const envelope = openEnvelope(text);
  if (envelope === undefined)
    return invalid('is not a signed report, or is damaged: pass the complete, unmodified .json file');
  const { payloadType, payload, signatures } = envelope;
  if (payloadType !== PAYLOAD_TYPE)
    return invalid(`has a payload type that this version does not support: ${payloadType}`);
  const value = parseJson(Buffer.from(payload).toString('utf8'));
  const parsed = executionReport.safeParse(value);
  if (!parsed.success) {
    const format = at(value, 'formatVersion');
    return typeof format === 'number' && format > REPORT_FORMAT
      ? invalid(`has format ${format}, which requires a later version of Antipode`)
      : invalid('contains no readable report: it is damaged, or was not written by Antipode');
  }
  return {
    kind: 'report',
    report: parsed.data,
    isGenuine: key && isSignedBy(envelope, key.key),
    keyIds: signatures.flatMap(({ keyid }) => keyid ?? []),
  };
}
