/** A report in its envelope: signing one, and saying of a file what it is worth. Pure. */
import { at, parseJson } from '../api/fields.ts';
import { isSignedBy, openEnvelope, seal } from './envelope.ts';
import type { PublicKey, SigningKey } from './keys.ts';
import { type ExecutionRecord, executionReport, REPORT_FORMAT } from './report.ts';

const PAYLOAD_TYPE = 'application/vnd.antipode.report.v1+json';

/** The text of the file that is kept. */
export const signReport = (report: ExecutionRecord, key: SigningKey): string =>
  seal(PAYLOAD_TYPE, Buffer.from(JSON.stringify(report)), key);

export type ReadReport =
  | {
      readonly kind: 'report';
      readonly report: ExecutionRecord;
      /** Whether the signature fits; undefined when no key was given. */
      readonly isGenuine: boolean | undefined;
      /** Keys that it says it was signed with. Only a signature that fits proves one. */
      readonly keyIds: readonly string[];
    }
  | { readonly kind: 'invalid'; readonly message: string };

const invalid = (message: string): ReadReport => ({ kind: 'invalid', message });

/** @param text of a file; @param key that it should be signed with, when there is one to ask */
export function readReport(text: string, key?: Extract<PublicKey, { kind: 'key' }>): ReadReport {
  if (text.trim() === '') return invalid('is empty');
  if (/^\s*<!doctype html/i.test(text))
    return invalid('is the page for people, which is not signed: verify the .json beside it');
  const envelope = openEnvelope(text);
  if (envelope === undefined)
    return invalid(
      'is no signed report, or was damaged: it must be the whole .json file as it is in the store',
    );
  const { payloadType, payload, signatures } = envelope;
  if (payloadType !== PAYLOAD_TYPE)
    return invalid(`holds something else than a report that this version knows: ${payloadType}`);
  const value = parseJson(Buffer.from(payload).toString('utf8'));
  const parsed = executionReport.safeParse(value);
  if (!parsed.success) {
    const format = at(value, 'formatVersion');
    return typeof format === 'number' && format > REPORT_FORMAT
      ? invalid(`has format ${format}, which a later version of Antipode reads`)
      : invalid('holds no readable report: it was damaged, or something else wrote it');
  }
  return {
    kind: 'report',
    report: parsed.data,
    isGenuine: key && isSignedBy(envelope, key.key),
    keyIds: signatures.flatMap(({ keyid }) => keyid ?? []),
  };
}
