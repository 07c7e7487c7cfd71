/**
 * Reads YAML as kubectl and Helm do, so that a file means the same to all three. That is YAML 1.1, in which `yes` is
 * true and `0644` is octal, without its dates and base-60 numbers. The last of two equal keys wins.
 */
import {
  binaryTag,
  boolYaml11Tag,
  CORE_SCHEMA,
  defineScalarTag,
  intCoreTag,
  intYaml11Tag,
  loadAll,
  mapTag,
  YAMLException,
} from 'js-yaml';
import { isFields, numberAt, textAt } from './fields.ts';

const intTag: typeof intCoreTag = {
  ...intCoreTag,
  resolve: (text, ...rest) => (/^0o|:/.test(text) ? intCoreTag : intYaml11Tag).resolve(text, ...rest),
};

/**
 * The parser needs about 200 bytes for each entry. Ten levels of aliases turn a few lines into gigabytes, and an alias
 * can contain itself.
 */
const LIMITS = { entries: 1_000_000, addedLength: 2 ** 20, depth: 200 } as const;
const ENTRY_START = /[\r\n,[{]|[-?]\s/g;
const TOO_LARGE = 'its aliases contain themselves, or expand to too much: write those values out';

/** @returns a function that counts the values and characters of what it is given, and throws once they are too many */
function sizeCounter(text: string): (value: unknown) => void {
  let left = 2 * text.length + LIMITS.addedLength;
  const count = (value: unknown, depth = 0): void => {
    left -= typeof value === 'string' ? value.length + 1 : 1;
    if (left < 0 || depth > LIMITS.depth) throw new YAMLException(TOO_LARGE);
    const parts = isFields(value) ? Object.entries(value).flat() : Array.isArray(value) ? value : [];
    for (const part of parts) count(part, depth + 1);
  };
  return count;
}

/** Unlike in the standard, `<<` also overwrites the keys before it. */
const mergingMapTag = (count: (value: unknown) => void): typeof mapTag => ({
  ...mapTag,
  addPair: (map, key, value) => {
    if (key !== '<<') return mapTag.addPair(map, key, value);
    count(value);
    const merged = [value].flat().toReversed();
    if (!merged.every(isFields)) return '<< needs a map or a list of maps';
    for (const pair of merged.flatMap((one) => Object.entries(one))) mapTag.addPair(map, ...pair);
    return '';
  },
});
/** JSON has no bytes, so they become text. */
const binaryTextTag = defineScalarTag(binaryTag.tagName, {
  resolve: (...source) => {
    const bytes = binaryTag.resolve(...source);
    return bytes instanceof Uint8Array ? new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes) : bytes;
  },
  identify: () => false,
});

/**
 * Unlike the standard, kubectl accepts any indentation within brackets and quotes, such as a `]` below its key. Each such
 * line is indented, which keeps its meaning, and the text is read again.
 * @param budget how many characters may be read in all attempts
 * @returns the documents. @throws YAMLException
 */
export function parseYaml(text: string, budget = 2 ** 22): readonly unknown[] {
  if (text.length > LIMITS.entries && !text.matchAll(ENTRY_START).drop(LIMITS.entries).next().done)
    throw new YAMLException('it has more than a million lines and entries: split it');
  try {
    const schema = CORE_SCHEMA.withTags(
      boolYaml11Tag,
      intTag,
      mergingMapTag(sizeCounter(text)),
      binaryTextTag,
    );
    const documents = loadAll(text, { schema, json: true });
    sizeCounter(text)(documents);
    return documents;
  } catch (error) {
    const start = text.lastIndexOf('\n', (numberAt(error, 'mark', 'position') ?? 0) - 1) + 1;
    const isUnclosed = /^(---|\s*$)/.test(text.slice(start));
    if (textAt(error, 'reason') !== 'deficient indentation' || isUnclosed || budget < 0) throw error;
    const indented = `${text.slice(0, start)}${' '.repeat(80)}${text.slice(start)}`;
    return parseYaml(indented, budget - indented.length);
  }
}
