/**
 * Reads YAML as kubectl and Helm do, so that a file means the same to all three. That is YAML 1.1, in which `yes` is
 * true and `0644` is octal, without its dates and base-60 numbers. The last of two equal keys wins.
 */
import { boolYaml11Tag, CORE_SCHEMA, intCoreTag, intYaml11Tag, loadAll, mapTag } from 'js-yaml';
import { isFields } from './fields.ts';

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
const schema = CORE_SCHEMA.withTags(boolYaml11Tag, intTag, mergingMapTag);

/** @returns the documents. @throws YAMLException */
export const parseYaml = (text: string): readonly unknown[] => loadAll(text, { schema, json: true });
