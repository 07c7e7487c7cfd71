/** Shows how an object has changed, as a unified diff of its YAML. The values of a Secret never appear. Pure. */
import { structuredPatch } from 'diff';
import { dump } from 'js-yaml';
import { at, type Fields, fieldsAt, mapFields, parseJson, pick } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { normalize } from '../objects/normalize.ts';

/** The cost of a diff grows with the square of this. */
const MAX_CHANGED_LINES = 1000;

/** @returns an empty text if they differ only in state that the cluster maintains */
export function objectDiff(
  key: string,
  before: KubeObject | undefined,
  after: KubeObject | undefined,
): string {
  if (before === undefined || after === undefined)
    return before === after ? '' : `${before === undefined ? 'added' : 'deleted'} ${key}\n`;
  const [left, right] = [comparable(before), comparable(after)];
  const patch = structuredPatch('', '', yamlOf(left, right, 'before'), yamlOf(right, left, 'after'), '', '', {
    context: 3,
    maxEditLength: MAX_CHANGED_LINES,
  });
  if (patch === undefined) return `changed ${key}\n  more than ${MAX_CHANGED_LINES} lines differ\n`;
  const hunks = patch.hunks.map(({ lines }) => lines.map((line) => `  ${line}\n`).join(''));
  return hunks.length === 0 ? '' : `changed ${key}\n${hunks.join('   ...\n')}`;
}

/** Format 1 omits the annotation in which kubectl repeats the whole object. Large values become ordinary strings. */
const comparable = (object: KubeObject): Fields =>
  fieldsAt(parseJson(JSON.stringify(normalize(normalize(object), 1)))) ?? {};

function yamlOf(object: Fields, other: Fields, side: string): string {
  const hidden = (...path: string[]): Fields =>
    mapFields(fieldsAt(object, ...path), (value, name) =>
      value === at(other, ...path, name) ? '(hidden)' : `(hidden, ${side})`,
    );
  // Some deployers copy the values into an annotation.
  const shown =
    object['kind'] === 'Secret'
      ? {
          ...pick(object, ['type', 'immutable']),
          metadata: { ...fieldsAt(object, 'metadata'), annotations: hidden('metadata', 'annotations') },
          data: hidden('data'),
        }
      : object;
  return dump(shown, { sortKeys: true, lineWidth: -1 });
}
