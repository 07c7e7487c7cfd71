/**
 * Transforms objects for the recovery region and records every changed field. Transforms are applied in the order
 * listed. Namespaces are renamed last, so that all transforms refer to them by their source names.
 */

import { at, fieldsAt, isFields } from '../../../api/fields.ts';
import { isKubeObject, type KubeObject, objectKey, parseRefKey } from '../../../api/object.ts';
import { truncate } from '../../../api/truncate.ts';
import { formatPointer, type Pointer, valueAt } from '../../base/json-pointer.ts';
import { DEFAULT_BUDGET, Meter, OverBudgetError } from '../../graph/user-rules/meter.ts';
import { Trials } from '../../graph/user-rules/trials.ts';
import { withoutSecretData } from '../../graph/user-rules/visible.ts';
import { type Path, pathText } from '../../objects/field-path.ts';
import { kindOf } from '../../objects/kinds.ts';
import type { CompiledTransform, CompiledTransforms } from './compile.ts';
import { isGuarded, isSetting } from './limits.ts';
import { type Finder, type Mention, mentionFinder } from './mentions.ts';
import { mapNames, replacementOf } from './names.ts';
import { namespaces, renamedKey, renamedMetadata } from './namespaces.ts';
import { applyOperation, type Operation } from './patch.ts';
import { type Report, rewrite } from './rewrite.ts';
import { MAX_GROWTH, replaceText } from './text.ts';

export interface FieldChange {
  readonly transform: string;
  /** e.g. `spec.ingressClassName` */
  readonly field: string;
  /** The value as a string or as JSON, truncated if long. Secret data is never shown. */
  readonly from: string;
  readonly to: string;
  /** The path of the value, if a patch set it. */
  readonly set?: Pointer;
}

export type Transformed =
  | {
      readonly kind: 'transformed';
      readonly object: KubeObject;
      readonly changes: readonly FieldChange[];
      /** The changes that the access rules have prevented, if any. */
      readonly withheld?: readonly FieldChange[];
      readonly mentions: readonly Mention[];
    }
  /** The object is a class that an existing class in the recovery region replaces, so it is not restored. */
  | { readonly kind: 'replaced'; readonly transform: string; readonly by: string }
  /** `reason` says what is wrong and what to do. */
  | { readonly kind: 'failed'; readonly transform: string; readonly reason: string };

/** Why the `match` of a transform could not be evaluated on all objects. */
type Refusal = { readonly refused: string };

export function transformObject(
  object: KubeObject,
  { transforms, namespaces: mapping, limits }: CompiledTransforms,
  applies: (transform: CompiledTransform) => boolean | Refusal,
  mentions: Finder,
): Transformed {
  const changes: FieldChange[] = [];
  const withheld: FieldChange[] = [];
  const isFixed = limits !== undefined && isGuarded(object);
  let current = object;
  for (const transform of transforms) {
    const isMatch = applies(transform);
    if (typeof isMatch === 'object')
      return { kind: 'failed', transform: transform.name, reason: isMatch.refused };
    if (!isMatch) continue;
    const step = transformOnce(current, transform, isFixed ? withheld : changes, limits && withheld);
    if (step.kind !== 'changed') return step;
    if (!isFixed) current = step.object;
  }
  const isSecret = kindOf(object) === 'Secret';
  const renaming: Report = (path, from, to) =>
    changes.push(change(mapping.by.get(oldNamespace(from, mapping.by)) ?? '', path, from, to, isSecret));
  const names = isFixed ? limits.ownNamespaces : mapping.to;
  const renamed = renamedMetadata(
    rewrite(mergeStringData(current), names.size === 0 ? [] : [namespaces(names)], renaming),
    names,
    renaming,
  );
  return {
    kind: 'transformed',
    object: renamed,
    changes,
    ...(withheld.length > 0 && { withheld }),
    mentions: mentions(renamed),
  };
}

/** Extracts the old namespace from a renamed value: a namespace, a host, a user name or `namespace/name`. */
function oldNamespace(from: unknown, by: ReadonlyMap<string, string>): string {
  const parts = String(from).split(/[./:]/);
  return parts.find((part) => by.has(part)) ?? '';
}

type Step =
  { readonly kind: 'changed'; readonly object: KubeObject } | Exclude<Transformed, { kind: 'transformed' }>;

/** @param withheld receives the changes that need `patches`; undefined if the scenario has that permission */
function transformOnce(
  object: KubeObject,
  transform: CompiledTransform,
  changes: FieldChange[],
  withheld: FieldChange[] | undefined,
): Step {
  const { name } = transform;
  const by = replacementOf(object, transform);
  if (by !== undefined) return { kind: 'replaced', transform: name, by };
  const isSecret = kindOf(object) === 'Secret';
  const report: Report = (path, from, to) => changes.push(change(name, path, from, to, isSecret));
  let current = replaceText(mapNames(object, transform, report), transform.text, report, (path, from, to) => {
    if (withheld === undefined || isSetting(object, path)) return true;
    if (withheld.at(-1)?.field !== pathText(path)) withheld.push(change(name, path, from, to, isSecret));
    return false;
  });
  if (current === undefined) {
    const reason = `text would add more than ${MAX_GROWTH} characters: use a more specific from, or add a match`;
    return { kind: 'failed', transform: name, reason };
  }
  for (const operation of transform.patch) {
    const text = `${operation.op} ${formatPointer(operation.path)}`;
    const patched = patchOnce(current, operation);
    if ('reason' in patched) return { kind: 'failed', transform: name, reason: `${text} ${patched.reason}` };
    (withheld ?? changes).push(...patchChanges(name, current, patched.object, operation));
    if (withheld === undefined) current = patched.object;
  }
  return { kind: 'changed', object: current };
}

function patchOnce(
  object: KubeObject,
  operation: Operation,
): { readonly object: KubeObject } | { readonly reason: string } {
  // A `test` operation could be used to guess Secret data, which the scenario's author may not be allowed to read.
  const document = operation.op === 'test' ? withoutSecretData(object) : object;
  const patched = applyOperation(document, operation);
  if (patched.kind === 'failed') return patched;
  if (operation.op === 'test') return { object };
  const { value: result } = patched;
  if (!isWellFormed(result)) return { reason: 'produces an invalid Kubernetes object' };
  return objectKey(result) === objectKey(object)
    ? { object: result }
    : { reason: 'changes the identity of the object: group, kind, name and namespace must not change' };
}

function isWellFormed(value: unknown): value is KubeObject {
  const isStringMap = (map: unknown): boolean =>
    map === undefined || (isFields(map) && Object.values(map).every((text) => typeof text === 'string'));
  return isKubeObject(value) && [value.metadata.labels, value.metadata.annotations].every(isStringMap);
}

function patchChanges(
  transform: string,
  before: KubeObject,
  after: KubeObject,
  operation: Operation,
): readonly FieldChange[] {
  if (operation.op === 'test') return [];
  const { op, path } = operation;
  const field = path.map((token) => (/^\d+$/.test(token) ? Number(token) : token));
  // Adding to a list shifts the existing item instead of replacing it.
  const from =
    op === 'add' && typeof field.at(-1) === 'number' ? undefined : valueAt(withoutSecretData(before), path);
  const to = op === 'remove' ? undefined : operation.value;
  const recorded = change(transform, field, from, to, kindOf(after) === 'Secret');
  return [op === 'remove' ? recorded : { ...recorded, set: path }];
}

function change(transform: string, path: Path, from: unknown, to: unknown, isSecret: boolean): FieldChange {
  const isHidden = isSecret && path[0] !== 'metadata' && path[0] !== 'type';
  const show = (value: unknown): string =>
    isHidden && value !== undefined ? '(hidden)' : formatValue(value);
  return { transform, field: pathText(path), from: show(from), to: show(to) };
}

const MAX_VALUE_LENGTH = 120;

function formatValue(value: unknown): string {
  if (value === undefined) return '(none)';
  return truncate(typeof value === 'string' ? value : JSON.stringify(value), MAX_VALUE_LENGTH);
}

/**
 * Merges a patched Secret's `stringData` into `data`, as the API server does, so that it compares equal to the live one.
 * @returns `object` itself if it has no `stringData`, or has invalid content that the API server should reject
 */
function mergeStringData(object: KubeObject): KubeObject {
  const texts = fieldsAt(object, 'stringData');
  if (texts === undefined || kindOf(object) !== 'Secret') return object;
  const encoded = Object.entries(texts).flatMap(([name, text]) =>
    typeof text === 'string' ? [[name, Buffer.from(text).toString('base64')] as const] : [],
  );
  const data = at(object, 'data') ?? {};
  if (typeof data !== 'object' || encoded.length < Object.keys(texts).length) return object;
  const { stringData: _, ...others } = object;
  // `stringData` takes precedence, as in the API server.
  return { ...others, data: { ...data, ...Object.fromEntries(encoded) } };
}

/**
 * Transforms all objects of a recovery point for the recovery region. The result does not depend on their order.
 * @returns the outcomes by key in the source, and warnings
 */
export function transformObjects(objects: readonly KubeObject[], compiled: CompiledTransforms) {
  const { matches, warnings } = matchesOf(compiled.transforms, objects);
  const mentions = mentionFinder(compiled.namespaces.to);
  const outcomes = new Map<string, Transformed>();
  for (const object of objects) {
    const key = objectKey(object);
    const applies = ({ name }: CompiledTransform) => matches.get(name)?.(key) ?? true;
    outcomes.set(key, transformObject(object, compiled, applies, mentions));
  }
  // Renamed namespaces can give several objects the same key in the recovery region.
  const { to, by } = compiled.namespaces;
  for (const [target, same] of Map.groupBy(outcomes.keys(), (key) => renamedKey(key, to))) {
    if (same.length < 2) continue;
    const [transform = ''] = same.flatMap((key) => by.get(namespaceOf(key)) ?? []);
    for (const key of same) {
      const others = same.filter((other) => other !== key).toSorted();
      const reason = `${others.join(', ')} would also become ${target}: map each namespace to a distinct name`;
      outcomes.set(key, { kind: 'failed', transform, reason });
    }
  }
  return { outcomes, warnings };
}

function namespaceOf(key: string): string {
  const ref = parseRefKey(key);
  return ref?.namespace ?? ref?.name ?? '';
}

/**
 * Evaluates the `match` expression of each transform. All objects are evaluated together and untransformed, so the
 * result does not depend on other transforms or on the order of objects, and the total cost can be limited.
 * @returns by transform name, a test for an object's key. The warnings report each `match` that fails on every
 * object, for example because of a misspelled field.
 */
function matchesOf(transforms: readonly CompiledTransform[], objects: readonly KubeObject[]) {
  const matches = new Map<string, (key: string) => boolean | Refusal>();
  const warnings: string[] = [];
  const meter = new Meter(DEFAULT_BUDGET);
  const visible = objects.map((object) => ({ key: objectKey(object), object: withoutSecretData(object) }));
  for (const { name, match } of transforms) {
    if (match === undefined) continue;
    meter.startRule();
    const trials = new Trials(match, meter);
    try {
      const matching = visible.filter(({ key, object }) =>
        trials.isTrue(key, { name: 'object', value: object }),
      );
      const keys = new Set(matching.map(({ key }) => key));
      matches.set(name, (key) => keys.has(key));
    } catch (error) {
      if (!(error instanceof OverBudgetError)) throw error;
      const refused = `its match takes ${error.message} on these objects: simplify the expression`;
      matches.set(name, () => ({ refused }));
    }
    if (trials.alwaysFailed !== undefined)
      warnings.push(`transform ${name}: its match fails on every object: ${trials.alwaysFailed.message}`);
  }
  return { matches, warnings };
}
