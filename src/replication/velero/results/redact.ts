/**
 * Truncates Velero's messages and removes anything that may be object content. Velero's logs and results are readable
 * only with access to the bucket, while Antipode's messages have a much wider audience.
 */
import { truncate } from '../../../api/truncate.ts';

/** An object as printed by Go or JSON. It matches to the end, because the rest may belong to the object. */
const OBJECT = /(?:map\[|\{).*$/s;
/** The query of a URL, which may contain the signature of a presigned URL. */
const QUERY = /(https?:\/\/[^\s"?]+)\?[^\s"]*/g;
/** Matches keys, tokens and encoded data, but not object names. */
const ENCODED = /(?=[\w+/]*[A-Z])(?=[\w+/]*\d)[\w+/=]{40,}|[0-9a-f]{40,}/g;

/** @param maxLength the maximum length of the result */
export function redact(text: string, maxLength: number): string {
  return truncate(
    text.replaceAll(QUERY, '$1').replace(OBJECT, '…').replaceAll(ENCODED, '…').trim(),
    maxLength,
  );
}
