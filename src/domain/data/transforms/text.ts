/**
 * The `text` transform: replaces literal text in the string values of an object. It skips names, labels and selectors,
 * because objects are not renamed and their references would break. It also skips Secret data, which a scenario's
 * author could otherwise guess from the list of changes.
 */

import { fieldsAt, isFields } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { memoize } from '../../base/memoize.ts';
import type { Path } from '../../objects/field-path.ts';
import { kindOf } from '../../objects/kinds.ts';
import { LAST_APPLIED } from '../../objects/labels.ts';
import type { Mapping } from './names.ts';
import { mapStrings, type Report } from './rewrite.ts';

/** A suggested transform has this prefix where only the user knows the value. It is rejected until it is filled in. */
export const PLACEHOLDER = 'REPLACE-WITH-';

/** Limits the characters that one transform adds to one object, because chained replacements grow exponentially. */
export const MAX_GROWTH = 65_536;

/** Maps whose keys are the user's, so a key such as `name` has no special meaning. */
const USER_MAPS: ReadonlySet<string> = new Set(['annotations', 'data', 'volumeAttributes']);
const SKIPPED: ReadonlySet<string> = new Set([
  'apiVersion',
  'kind',
  'status',
  'binaryData',
  'openAPIV3Schema',
  'labels',
  'matchLabels',
  'matchExpressions',
  'selector',
  'nodeSelector',
  'allowedTopologies',
  'name',
  'namespace',
  'claimName',
  'secretName',
  'serviceAccount',
  'serviceAccountName',
  'serviceName',
  'volumeName',
  'items',
  'subPath',
]);

const isSkipped = (name: string): boolean => SKIPPED.has(name) || /(ClassName|KeyRef)$/.test(name);

/** Applies `change` to every string that a `text` transform can change. `path` is valid during the call only. */
export function mapTexts(object: KubeObject, change: (text: string, path: Path) => string): KubeObject {
  const isVisited = (name: string, path: Path): boolean => {
    const parent = String(path.at(-1));
    if (path.length === 0 && kindOf(object) === 'Secret') return name === 'metadata';
    if (parent === 'metadata' && path.length === 1) return name === 'annotations';
    return USER_MAPS.has(parent) ? name !== LAST_APPLIED : !isSkipped(name);
  };
  const changed = mapStrings(object, isVisited, change);
  if (changed === object || !isFields(changed)) return object;
  const { apiVersion, kind, metadata } = object;
  return { ...changed, apiVersion, kind, metadata: { ...metadata, ...fieldsAt(changed, 'metadata') } };
}

const patternOf = memoize((mapping: Mapping): RegExp => {
  const longestFirst = [...mapping.keys()].toSorted((a, b) => b.length - a.length);
  return new RegExp(longestFirst.map((text) => RegExp.escape(text)).join('|'), 'g');
});

/**
 * Replaces in one pass, so a replacement is never replaced again. The longest `from` at a position wins.
 * @param mayChange asked for each replacement, which is not made if it returns false
 * @returns undefined if the object would grow by more than {@link MAX_GROWTH}
 */
export function replaceText(
  object: KubeObject,
  mapping: Mapping,
  report: Report,
  mayChange: (path: Path, from: string, to: string) => boolean = () => true,
): KubeObject | undefined {
  if (mapping.size === 0) return object;
  let growth = 0;
  const replaced = mapTexts(object, (text, path) => {
    const reported = new Set<string>();
    return text.replace(patternOf(mapping), (from) => {
      const to = mapping.get(from) ?? from;
      if (to === from || growth > MAX_GROWTH || !mayChange(path, from, to)) return from;
      growth += to.length - from.length;
      if (!reported.has(from)) report(path, from, to);
      reported.add(from);
      return to;
    });
  });
  return growth > MAX_GROWTH ? undefined : replaced;
}
