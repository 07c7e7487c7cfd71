/**
 * The functions that user rules may call. Any other function is rejected when the rule is compiled. `matches` is
 * deliberately missing: JavaScript's regular expressions backtrack, so a pattern such as `(a+)+$` could run
 * forever.
 */
import { isFields } from '../../../api/fields.ts';
import type { Meter } from './meter.ts';
import { describeType, Failure, isList, isNumber, stepsFor } from './values.ts';

type CelFunction = (meter: Meter, args: readonly unknown[]) => unknown;

/** The worst case compares the whole substring at every position of the string. */
const searchCost = (text: string, part: string): number => stepsFor(text.length * (part.length + 1));
/** Inspecting every character is slower than copying. */
const scanCost = (text: string): number => 2 * stepsFor(text.length);

/** Keyed by `name/arity`. The receiver counts as an argument. */
export const FUNCTIONS: ReadonlyMap<string, CelFunction> = new Map([
  ['size/1', (meter, [value]) => size(value, meter)],
  ['dyn/1', (_meter, [value]) => value],
  ['string/1', (_meter, [value]) => asText(value)],
  ['int/1', (_meter, [value]) => asInt(value)],
  ['startsWith/2', stringFunction((text, part) => text.startsWith(part))],
  ['endsWith/2', stringFunction((text, part) => text.endsWith(part))],
  ['contains/2', stringFunction((text, part) => text.includes(part), searchCost)],
  ['indexOf/2', stringFunction((text, part) => BigInt(text.indexOf(part)), searchCost)],
  ['lastIndexOf/2', stringFunction((text, part) => BigInt(text.lastIndexOf(part)), searchCost)],
  ['split/2', stringFunction(split, searchCost)],
  ['lowerAscii/1', stringFunction((text) => flipCase(text, 'A', 'Z'), scanCost)],
  ['upperAscii/1', stringFunction((text) => flipCase(text, 'a', 'z'), scanCost)],
  ['trim/1', stringFunction((text) => text.trim())],
  ['substring/2', (meter, [text, start]) => substring(meter, text, start)],
  ['substring/3', (meter, [text, start, end]) => substring(meter, text, start, end)],
  ['join/1', (meter, [list]) => join(meter, list, '')],
  ['join/2', (meter, [list, separator]) => join(meter, list, separator)],
] satisfies [string, CelFunction][]);

const wrongArguments = (args: readonly unknown[]): Failure =>
  new Failure(`a function does not accept ${args.map(describeType).join(' and ')}`);

/** @param cost in steps. Default: that of copying the string */
function stringFunction(
  work: (text: string, part: string, meter: Meter) => unknown,
  cost = (text: string, _part: string): number => stepsFor(text.length),
): CelFunction {
  return (meter, args) => {
    const [text, part = ''] = args;
    if (typeof text !== 'string' || typeof part !== 'string') return wrongArguments(args);
    meter.spend(cost(text, part));
    return work(text, part, meter);
  };
}

/** Charges for each part as it is found, because a string of a million characters could yield a million parts. */
function split(text: string, separator: string, meter: Meter): readonly string[] {
  // Without a separator every character becomes an item of its own.
  if (separator === '') {
    meter.spend(text.length);
    return text.split('');
  }
  const parts: string[] = [];
  let start = 0;
  for (let end = text.indexOf(separator); end >= 0; end = text.indexOf(separator, start)) {
    meter.spend(1);
    parts.push(text.slice(start, end));
    start = end + separator.length;
  }
  parts.push(text.slice(start));
  return parts;
}

/** The bit that distinguishes upper and lower case in ASCII. */
const CASE_BIT = 0x20;

/**
 * Flips the case of the ASCII letters from `first` to `last`. It works on bytes, because a call per letter or run
 * of letters is a hundred times slower.
 */
function flipCase(text: string, first: string, last: string): string {
  const [from, to] = [first.charCodeAt(0), last.charCodeAt(0)];
  // UTF-16LE has two bytes per code unit, low byte first.
  const bytes = Buffer.from(text, 'utf16le');
  for (let index = 0; index < bytes.length; index += 2) {
    const low = bytes[index] ?? 0;
    if (bytes[index + 1] === 0 && low >= from && low <= to) bytes[index] = low ^ CASE_BIT;
  }
  return bytes.toString('utf16le');
}

function size(value: unknown, meter: Meter): unknown {
  if (isList(value)) return BigInt(value.length);
  if (typeof value === 'string') {
    meter.spend(scanCost(value));
    return BigInt(codePointsOf(value));
  }
  if (!isFields(value)) return wrongArguments([value]);
  const keys = Object.keys(value);
  meter.spend(keys.length);
  return BigInt(keys.length);
}

/** CEL counts code points, whereas JavaScript counts UTF-16 code units. */
function codePointsOf(text: string): number {
  let pairs = 0;
  for (let index = 1; index < text.length; index += 1) {
    const isPair = isWithin(text.charCodeAt(index), 0xdc00) && isWithin(text.charCodeAt(index - 1), 0xd800);
    if (isPair) pairs += 1;
  }
  return text.length - pairs;
}

/** Whether a code unit is in the range of 1024 surrogates that starts at `first`. */
const isWithin = (code: number, first: number): boolean => code >= first && code < first + 0x400;

function asText(value: unknown): unknown {
  if (typeof value === 'string') return value;
  return isNumber(value) || typeof value === 'boolean' ? `${value}` : wrongArguments([value]);
}

function asInt(value: unknown): unknown {
  if (typeof value === 'bigint') return value;
  if (typeof value === 'number' && Number.isFinite(value)) return BigInt(Math.trunc(value));
  // A long string is rejected without being scanned.
  return typeof value === 'string' && value.length < 20 && /^-?[0-9]{1,18}$/.test(value)
    ? BigInt(value)
    : new Failure('int() was given a value that is not an integer');
}

function substring(meter: Meter, text: unknown, from: unknown, to?: unknown): unknown {
  const end = to === undefined && typeof text === 'string' ? BigInt(text.length) : to;
  if (typeof text !== 'string' || typeof from !== 'bigint' || typeof end !== 'bigint') {
    return wrongArguments([text, from, end]);
  }
  if (from < 0 || end < from || end > text.length)
    return new Failure('the substring() range is out of bounds');
  meter.spend(stepsFor(Number(end - from)));
  return text.slice(Number(from), Number(end));
}

function join(meter: Meter, list: unknown, separator: unknown): unknown {
  if (!isList(list) || typeof separator !== 'string') return wrongArguments([list, separator]);
  meter.spend(list.length);
  const texts = list.filter((item) => typeof item === 'string');
  if (texts.length < list.length)
    return new Failure('join() was given a list with items that are not strings');
  const characters = texts.reduce((sum, text) => sum + text.length + separator.length, 0);
  meter.spend(stepsFor(characters));
  return texts.join(separator);
}
