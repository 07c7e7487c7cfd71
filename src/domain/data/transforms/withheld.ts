/**
 * Keeps the values of transforms out of fences, which anyone who may list admission policies can read. A patch, a text
 * or an expression can contain a password. A failback finds them again in the specs that recovery points include. Pure.
 */
import { parseJson } from '../../../api/fields.ts';
import type { FrozenTransform, TransformSpec } from '../../../api/v1alpha1/dr-scenario-transforms.ts';
import { fnv1a } from '../../base/fnv1a.ts';

/** Identifies what a transform changes. It omits the values, because a digest of a password would confirm a guess. */
function outlineOf({ match, patch = [], text }: TransformSpec): number {
  const changes = patch.map(({ op, path, value = '' }) => [op, path, keysOf(parseJson(value))]);
  return fnv1a(JSON.stringify([match, changes, text !== undefined])) % 2 ** 16;
}

const keysOf = (value: unknown): unknown =>
  typeof value === 'object' && value !== null
    ? Object.entries(value).map(([key, inner]) => [key, keysOf(inner)])
    : 0;

/** Only mappings of names that apply to every object are kept. */
export function withheld(transform: FrozenTransform): FrozenTransform {
  const { name, match, storageClasses, ingressClasses, images, nodeLabels, namespaces } = transform;
  const names = match === undefined ? { storageClasses, ingressClasses, images, nodeLabels, namespaces } : {};
  const isWhole = Object.entries(transform).every(
    ([field, value]) => value === undefined || ['name', 'withheld', ...Object.keys(names)].includes(field),
  );
  return isWhole ? transform : { name, ...names, withheld: outlineOf(transform) };
}

/**
 * @param candidates the transforms of the scenario's specs, the most likely first
 * @returns with the names of those that no spec has as they were applied
 */
export function completed(
  frozen: readonly FrozenTransform[],
  candidates: readonly TransformSpec[],
): { readonly transforms: readonly TransformSpec[]; readonly unknown: readonly string[] } {
  const unknown: string[] = [];
  const transforms = frozen.map(({ withheld: outline, ...kept }) => {
    if (outline === undefined) return kept;
    const named = candidates.filter(({ name }) => name === kept.name);
    const found = named.find((one) => outlineOf(one) === outline);
    if (found === undefined) unknown.push(kept.name);
    return { ...(found ?? named[0]), ...kept };
  });
  return { transforms, unknown };
}
