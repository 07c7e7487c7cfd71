/**
 * Hides the contents of Secrets from user rules. Permission to write a scenario does not imply permission to read
 * the source's Secrets, and a rule could leak them bit by bit through the dependencies and messages that it
 * produces.
 */

import { omit } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { memoize } from '../../base/memoize.ts';
import { compareText } from '../../base/sorting.ts';
import { kindOf } from '../../objects/kinds.ts';
import { LAST_APPLIED } from '../../objects/labels.ts';

/** One object as rules see it. */
export interface VisibleObject {
  readonly key: string;
  readonly object: KubeObject;
}

/** The result is sorted, so that the first object in a finding is deterministic. */
export function visibleObjectsOf(objects: readonly KubeObject[]): readonly VisibleObject[] {
  return objects
    .map((object) => ({ key: objectKey(object), object: withoutSecretData(object) }))
    .toSorted((a, b) => compareText(a.key, b.key));
}

export const withoutSecretData = (object: KubeObject): KubeObject =>
  kindOf(object) === 'Secret' ? withoutContent(object) : object;

/** Keeps the identity of each redacted Secret stable, so that cached evaluations of it are reused. */
const withoutContent = memoize((object: KubeObject): KubeObject => {
  const { data: _data, stringData: _stringData, ...rest } = object;
  const { annotations = {}, ...metadata } = object.metadata;
  return { ...rest, metadata: { ...metadata, annotations: omit(annotations, [LAST_APPLIED]) } };
});
