/**
 * Walks an object and lets rewriters change fields by name at any depth. Custom resources embed PVCs, Pods and
 * references anywhere, under the same field names as built-in kinds. User-defined content (data, labels, annotations,
 * schemas) is skipped.
 */
import { type Fields, isFields } from '../../../api/fields.ts';
import { annotated, type KubeObject } from '../../../api/object.ts';
import type { Path } from '../../objects/field-path.ts';
import { kindOf } from '../../objects/kinds.ts';

/** Called for every change, with the path and the old and new values. */
export type Report = (path: Path, from: unknown, to: unknown) => void;

export interface Field {
  readonly name: string;
  readonly value: unknown;
  /** Up to and including `name`; valid during the call only. */
  readonly path: Path;
  readonly object: KubeObject;
}

/** @returns the new value, which is not traversed; undefined to keep and traverse the field */
export type Rewriter = (field: Field, report: Report) => unknown;

/** Prevents a stack overflow. No real kind is nested this deeply. */
const MAX_DEPTH = 64;

/** Maps with user-defined keys, and schemas, whose keys only look like the fields that they describe. */
const OPAQUE: ReadonlySet<string> = new Set(['labels', 'annotations', 'matchLabels', 'openAPIV3Schema']);
/** Metadata is rewritten separately, and status is irrelevant in the recovery region. */
const NOT_SPEC: ReadonlySet<string> = new Set(['apiVersion', 'kind', 'metadata', 'status']);
const DATA_KINDS: ReadonlySet<string> = new Set(['ConfigMap', 'Secret']);
/** Here `selector` is a map of labels. */
const PLAIN_SELECTOR_KINDS: ReadonlySet<string> = new Set(['Service', 'ReplicationController']);

/** @returns `object` itself if nothing changes. Unchanged parts are shared with the input. */
export function rewrite(object: KubeObject, rewriters: readonly Rewriter[], report: Report): KubeObject {
  if (rewriters.length === 0 || DATA_KINDS.has(kindOf(object))) return object;
  const path: (string | number)[] = [];
  const field = (name: string, value: unknown): unknown => {
    path.push(name);
    let changed = value;
    for (const rewriter of rewriters) {
      const next = rewriter({ name, value: changed, path, object }, report);
      if (next !== undefined) changed = next;
    }
    const result = changed === value && !isOpaque(name, object) ? inside(value) : changed;
    path.pop();
    return result;
  };
  const inside = (value: unknown): unknown => {
    if (path.length >= MAX_DEPTH) return value;
    if (isFields(value)) return mapFields(value, field);
    if (!Array.isArray(value)) return value;
    return mapItems(value, (item, index) => {
      path.push(index);
      const result = inside(item);
      path.pop();
      return result;
    });
  };
  const { apiVersion, kind, metadata } = object;
  const changed = mapFields(object, (name, value) => (NOT_SPEC.has(name) ? value : field(name, value)));
  return changed === object ? object : { ...changed, apiVersion, kind, metadata };
}

function isOpaque(name: string, object: KubeObject): boolean {
  return OPAQUE.has(name) || (name === 'selector' && PLAIN_SELECTOR_KINDS.has(kindOf(object)));
}

/** @returns `fields` itself when no value changes */
export function mapFields<Of extends Fields>(
  fields: Of,
  change: (name: string, value: unknown) => unknown,
): Of | Fields {
  const changed = Object.entries(fields).flatMap(([name, value]) => {
    const next = change(name, value);
    return next === value ? [] : [[name, next] as const];
  });
  return changed.length === 0 ? fields : { ...fields, ...Object.fromEntries(changed) };
}

/** @returns `items` itself when none changes */
export function mapItems(
  items: readonly unknown[],
  change: (item: unknown, index: number) => unknown,
): readonly unknown[] {
  const changed = items.map(change);
  return changed.some((item, index) => item !== items[index]) ? changed : items;
}

/** Applies `change` to an annotation, if the object has it. */
export function withAnnotation(
  object: KubeObject,
  name: string,
  change: (value: string) => string | undefined,
  report: Report,
): KubeObject {
  const value = object.metadata.annotations?.[name];
  const changed = value === undefined ? undefined : change(value);
  if (value === undefined || changed === undefined || changed === value) return object;
  report(['metadata', 'annotations', name], value, changed);
  return annotated(object, { [name]: changed });
}

/**
 * Applies `change` to the strings in a value, at any depth. `path` is valid during the call only.
 * @param isVisited whether to enter the field `name` of the map at `path`
 */
export function mapStrings(
  root: unknown,
  isVisited: (name: string, path: Path) => boolean,
  change: (text: string, path: Path) => string,
): unknown {
  const path: (string | number)[] = [];
  const below = (step: string | number, value: unknown): unknown => {
    path.push(step);
    const result = visit(value);
    path.pop();
    return result;
  };
  const visit = (value: unknown): unknown => {
    if (typeof value === 'string') return change(value, path);
    if (path.length >= MAX_DEPTH) return value;
    if (Array.isArray(value)) return mapItems(value, (item, index) => below(index, item));
    if (!isFields(value)) return value;
    return mapFields(value, (name, inner) => (isVisited(name, path) ? below(name, inner) : inner));
  };
  return visit(root);
}
