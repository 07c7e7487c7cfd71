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
} from 'js-yaml';
import { isFields, numberAt, textAt } from './fields.ts';

const intTag: typeof intCoreTag = {
  ...intCoreTag,
  resolve: (text, ...rest) => (/^0o|:/.test(text) ? intCoreTag : intYaml11Tag).resolve(text, ...rest),
};
/** Unlike in the standard, `<<` also overwrites the keys before it. */
const mergingMapTag: typeof mapTag = {
  ...mapTag,
  addPair: (map, key, value) => {
    if (key !== '<<') return mapTag.addPair(map, key, value);
    const merged = [value].flat().toReversed();
    if (!merged.every(isFields)) return '<< needs a map or a list of maps';
    for (const pair of merged.flatMap((one) => Object.entries(one))) mapTag.addPair(map, ...pair);
    return '';
  },
};
/** JSON has no bytes, so they become text. */
const binaryTextTag = defineScalarTag(binaryTag.tagName, {
  resolve: (...source) => {
    const bytes = binaryTag.resolve(...source);
    return bytes instanceof Uint8Array ? new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes) : bytes;
  },
  identify: () => false,
});
const schema = CORE_SCHEMA.withTags(boolYaml11Tag, intTag, mergingMapTag, binaryTextTag);

/**
 * Unlike the standard, kubectl accepts any indentation within brackets and quotes, such as a `]` below its key. Each such
 * line is indented, which keeps its meaning, and the text is read again.
 * @param budget how many characters may be read in all attempts
 * @returns the documents. @throws YAMLException
 */
export function parseYaml(text: string, budget = 2 ** 22): readonly unknown[] {
  try {
    return loadAll(text, { schema, json: true });
  } catch (error) {
    const start = text.lastIndexOf('\n', (numberAt(error, 'mark', 'position') ?? 0) - 1) + 1;
    const isUnclosed = /^(---|\s*$)/.test(text.slice(start));
    if (textAt(error, 'reason') !== 'deficient indentation' || isUnclosed || budget < 0) throw error;
    const indented = `${text.slice(0, start)}${' '.repeat(80)}${text.slice(start)}`;
    return parseYaml(indented, budget - indented.length);
  }
}
