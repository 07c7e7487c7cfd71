/**
 * Removes secrets from a support bundle. Fields in which users can put one lose their values. Those values are then
 * also removed wherever a message or log repeats them, along with anything that looks like a credential. Pure.
 */
import { type Fields, isFields, mapFields, parseJson } from '../../api/fields.ts';
import { withoutCredentials } from './finding.ts';

const REDACTED = '[redacted]';

const SCRIPT_FIELDS = /^(command|args|profiles|readiness)$/;
const VALUE_FIELDS =
  /^(env|value|text|body|bodyMatches|answer|output|authorization|cookie)$|(headers|password|token|(api|access|routing|private)_?key)$/i;
/** Inside those fields, these only identify an entry. */
const NAME_FIELDS = /^(name|match|valueFrom)$/;

const PEM = /-----BEGIN [A-Z ]+-----(?:[\w+/=\s]|\\[rn])*(?:-----END [A-Z ]+-----)?/g;
/** The first group of each match is kept. */
const PATTERNS: readonly RegExp[] = [
  // A password may contain any character, and a webhook's path is often its secret.
  /(:\/\/)\S*(?=@)/g,
  /(https?:\/\/[^\s/?#"]+[/?#])[^\s"]+/gi,
  /(\/[\w.-]*\?)[^\s"]+/g,
  // What a user's command printed, or an application answered.
  /(\bin Pod [\w./-]+(?:, container [\w-]+)?(?:, and may still be running there)?: ).+/gs,
  /(\breturned \d{3}(?: instead of [\d to]+)?[:,] ).+/gs,
  /((?:authorization|cookie)[\\"']*[:=] ?).+/gi,
  /(\b(?:Bearer|Basic) )\S{8,}/g,
  /((?:passw(?:or)?d|pwd|secret|token|signature|(?:api|access|account|routing|private|secret)[-_]?key)[\\"']*(?: ?=|:) ?|--(?:password|token) )(?:\\?"[^"]*"|'[^']*'|\S+)/gi,
  /()\b(?:AGE-SECRET-KEY-|A[KS]IA|gh[pousr]_|xox[a-z]-)[\w-]{12,}/g,
];

/** Splits a log into lines, and parses those that are JSON, so that their fields can be redacted. */
export const logEntries = (log: string): readonly unknown[] =>
  log
    .replaceAll(PEM, REDACTED)
    .split(/\r?\n/)
    .filter((text) => text !== '')
    .map((text) => parseJson(text) ?? text);

interface Seen {
  readonly secrets: Set<string>;
  /** Commands and transforms also mention objects and regions, whose names a reader needs. */
  readonly names: Set<string>;
}

export function redactBundle(bundle: Fields): unknown {
  const seen: Seen = { secrets: new Set(), names: new Set() };
  const stripped = strip(bundle, seen);
  const secrets = [...seen.secrets]
    .filter((secret) => secret.length >= 6 && secret.length <= 1024 && !seen.names.has(secret))
    .toSorted((a, b) => b.length - a.length)
    .map((secret) => RegExp.escape(secret));
  const repeated = new RegExp(secrets.join('|') || '(?!)', 'g');
  // The patterns go first, because a replaced word could hide what they look for.
  return mapTexts(stripped, (text) => redactText(text).replaceAll(repeated, REDACTED));
}

function redactText(original: string): string {
  let text = original.replaceAll(PEM, REDACTED);
  for (const pattern of PATTERNS) text = text.replaceAll(pattern, `$1${REDACTED}`);
  return withoutCredentials(text).replaceAll(/[\w+/=]{40,}/g, (word) =>
    /[A-Z]/.test(word) && /\d/.test(word) ? REDACTED : word,
  );
}

function strip(value: unknown, seen: Seen): unknown {
  if (Array.isArray(value)) return value.map((item) => strip(item, seen));
  if (!isFields(value)) return value;
  return mapFields(value, (inner, field) => {
    if (typeof inner === 'string' && /^(name|namespace|region)$/.test(field)) seen.names.add(inner);
    if (field === 'managedFields') return undefined;
    if (/annotations$/i.test(field))
      return mapTexts(inner, (text) => {
        // The last applied configuration may have secrets that the spec no longer has.
        strip(parseJson(text), seen);
        return REDACTED;
      });
    const isValue = VALUE_FIELDS.test(field);
    if (!isValue && !SCRIPT_FIELDS.test(field)) return strip(inner, seen);
    const hide = (text: string): string => {
      for (const secret of [...(isValue ? [text] : []), ...unusualWords(text)]) seen.secrets.add(secret);
      return REDACTED;
    };
    return mapTexts(inner, hide, field === 'value' ? undefined : NAME_FIELDS);
  });
}

/** Removing a script's ordinary words everywhere would make the logs unreadable. MySQL takes `-pPASSWORD`. */
const unusualWords = (text: string): readonly string[] =>
  text
    .split(/[\s"'`=:;,(){}]+/)
    .map((word) => word.replace(/^-p/, ''))
    .filter((word) => /\d|[a-z][A-Z]/.test(word) || /^\w{16,}$/.test(word));

function mapTexts(value: unknown, change: (text: string) => string, except?: RegExp): unknown {
  if (typeof value === 'string') return change(value);
  if (Array.isArray(value)) return value.map((item) => mapTexts(item, change, except));
  if (!isFields(value)) return value;
  return mapFields(value, (inner, field) => (except?.test(field) ? inner : mapTexts(inner, change, except)));
}
