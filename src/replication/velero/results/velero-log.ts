/**
 * Extracts the last errors from a Velero log in the bucket, shortened for use in a message. Only the message and error
 * fields of a line are used.
 */
import { StringDecoder } from 'node:string_decoder';
import { createGunzip } from 'node:zlib';
import { parseJson, textAt } from '../../../api/fields.ts';
import { truncate } from '../../../api/truncate.ts';
import { orError } from '../../../system/runtime/deadline.ts';
import { type Store, StoreError } from '../../../system/store/store.ts';

/** How many of the last distinct errors are reported. */
const MAX_ERRORS = 3;
const MAX_ERROR_LENGTH = 300;
/** Reading stops after this many decompressed bytes, because a gzipped file can expand enormously. */
const MAX_LOG_BYTES = 64 * 1024 * 1024;
/** Longer lines are truncated. */
const MAX_LINE_LENGTH = 64 * 1024;

/**
 * Returns `reason`, followed by the last errors in the log if there are any.
 * @param key the store key of the log
 */
export async function withLog(
  reason: string,
  key: string,
  store: Store,
  signal: AbortSignal,
): Promise<string> {
  const logErrors = await describeLogErrors(reason, key, store, signal);
  return logErrors === undefined ? reason : `${reason}; ${logErrors}`;
}

/**
 * Describes the last errors in a log, or why the log cannot be read.
 * @param reported text that is already reported; errors that it contains are omitted
 * @returns undefined if the log is missing or has no further errors
 */
export async function describeLogErrors(
  reported: string,
  key: string,
  store: Store,
  signal: AbortSignal,
): Promise<string | undefined> {
  const packed = await orError(store.get(key, signal), StoreError, signal);
  if (packed instanceof StoreError) return `its log cannot be read: ${packed.message}`;
  const errors = packed === undefined ? [] : await lastErrors(packed);
  const more = errors.filter((error) => !reported.includes(withoutPlugin(error).replace(/…$/, '')));
  return more.length === 0 ? undefined : `last errors in its log: ${more.join('; ')}`;
}

/** The log appends the plugin name to the errors of asynchronous operations, so it is removed for comparison. */
const withoutPlugin = (error: string): string => error.replace(/, plugin: \S+$/, '');

/** @param packed the gzipped log; a truncated file is read as far as possible */
export async function lastErrors(packed: Uint8Array): Promise<readonly string[]> {
  const errors = new Set<string>();
  const take = (line: string): void => {
    const error = errorIn(line);
    if (error === undefined) return;
    // Move a repeated error to the end.
    errors.delete(error);
    errors.add(error);
    const [oldest] = errors;
    if (errors.size > MAX_ERRORS && oldest !== undefined) errors.delete(oldest);
  };
  const unpacked = createGunzip();
  unpacked.end(packed);
  const decoder = new StringDecoder('utf8');
  let [bytes, rest] = [0, ''];
  try {
    for await (const chunk of unpacked.iterator()) {
      if (!Buffer.isBuffer(chunk)) break;
      bytes += chunk.byteLength;
      const lines = (rest + decoder.write(chunk)).split('\n');
      rest = (lines.pop() ?? '').slice(0, MAX_LINE_LENGTH);
      for (const line of lines) take(line);
      if (bytes > MAX_LOG_BYTES) break;
    }
  } catch (error) {
    if (textAt(error, 'code')?.startsWith('Z_') !== true) throw error;
  }
  take(rest);
  return [...errors];
}

/** @returns undefined if the line is not an error */
function errorIn(line: string): string | undefined {
  const fields = line.startsWith('{') ? jsonFields(line) : textFields(line);
  const level = fields('level');
  if (level !== 'error' && level !== 'fatal' && level !== 'panic') return undefined;
  const parts = [fields('msg'), fields('error') ?? fields('error.message')].filter(Boolean);
  return parts.length === 0 ? undefined : redact(parts.join(': '), MAX_ERROR_LENGTH);
}

type FieldsOf = (name: string) => string | undefined;

function jsonFields(line: string): FieldsOf {
  const value = parseJson(line);
  return (name) => textAt(value, name);
}

/** `level=error msg="no such thing" name=web`, as logrus writes it. */
const FIELD = /(?<name>[A-Za-z][\w.]*)=(?<value>"(?:[^"\\]|\\.)*"|\S*)/g;

function textFields(line: string): FieldsOf {
  const fields = new Map<string, string>();
  for (const { groups } of line.matchAll(FIELD)) {
    const { name = '', value = '' } = groups ?? {};
    if (!fields.has(name)) fields.set(name, value.startsWith('"') ? unquoted(value) : value);
  }
  return (name) => fields.get(name);
}

const unquoted = (text: string): string =>
  text
    .slice(1, -1)
    .replaceAll(/\\[nt]/g, ' ')
    .replaceAll(/\\(.)/g, '$1');

/** An object as printed by Go or JSON. It matches to the end, because the rest may belong to the object. */
const OBJECT = /(?:map\[|\{).*$/s;
/** The query of a URL, which may contain the signature of a presigned URL. */
const QUERY = /(https?:\/\/[^\s"?]+)\?[^\s"]*/g;
/** Matches keys, tokens and encoded data, but not object names. */
const ENCODED = /(?=[\w+/]*[A-Z])(?=[\w+/]*\d)[\w+/=]{40,}|[0-9a-f]{40,}/g;

/**
 * Truncates Velero's messages and removes anything that may be object content. Velero's logs and results are readable
 * only with access to the bucket, while Antipode's messages have a much wider audience.
 * @param maxLength the maximum length of the result
 */
export function redact(text: string, maxLength: number): string {
  return truncate(
    text.replaceAll(QUERY, '$1').replace(OBJECT, '…').replaceAll(ENCODED, '…').trim(),
    maxLength,
  );
}
