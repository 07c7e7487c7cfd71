/**
 * Finds the fields in which a live object differs from the desired one. Fields that the recovery cluster added
 * (defaults, injected containers, status) are ignored, because applying again would not remove them. So are values
 * that its API server normalises, because it would normalise them on every write.
 */

import { isDeepStrictEqual } from 'node:util';
import { isFields, textAt } from '../../../api/fields.ts';
import { groupOf } from '../../../api/object.ts';
import { parseQuantity } from '../../base/quantity.ts';
import { isCustom } from '../../objects/kinds.ts';

interface FieldContext {
  /** The path shown to users. */
  readonly path: string;
  readonly name: string;
  readonly parent: string;
  /** Whether the kind is built in, so that the API server decodes it into a Go type. */
  readonly isTyped: boolean;
}

/** @returns readable paths such as `spec.template.spec.containers[web].image`; empty if nothing differs */
export function differences(desired: unknown, live: unknown): readonly string[] {
  const apiVersion = textAt(desired, 'apiVersion');
  const isTyped = apiVersion !== undefined && !isCustom(groupOf(apiVersion));
  return diffValue(desired, live, { path: '', name: '', parent: '', isTyped });
}

function diffValue(desired: unknown, live: unknown, context: FieldContext): readonly string[] {
  const { path, name: parent } = context;
  if (isEmpty(desired) && (live === undefined || isEmpty(live))) return [];
  if (live === undefined && isOmittedByServer(desired, context)) return [];
  if (isFields(desired)) {
    if (!isFields(live)) return [path];
    return Object.entries(desired).flatMap(([name, value]) => {
      const inner = { ...context, path: path === '' ? name : `${path}.${name}`, name, parent };
      return value === undefined ? [] : diffValue(value, live[name], inner);
    });
  }
  if (Array.isArray(desired)) return Array.isArray(live) ? diffList(desired, live, context) : [path];
  return isDeepStrictEqual(desired, live) || isSameQuantity(desired, live, context) ? [] : [path];
}

function diffList(
  desired: readonly unknown[],
  live: readonly unknown[],
  context: FieldContext,
): readonly string[] {
  const item = (id: string | number | undefined): FieldContext => ({
    ...context,
    path: `${context.path}[${id}]`,
  });
  // The API merges most lists by this key.
  const nameOf = (entry: unknown) => textAt(entry, 'name');
  if (desired.every((entry) => nameOf(entry) !== undefined)) {
    const byName = new Map(live.map((entry) => [nameOf(entry), entry]));
    return desired.flatMap((entry) => diffValue(entry, byName.get(nameOf(entry)), item(nameOf(entry))));
  }
  if (desired.length !== live.length) return [context.path];
  return desired.flatMap((entry, index) => diffValue(entry, live[index], item(index)));
}

/** API servers omit empty lists and maps. */
function isEmpty(value: unknown): boolean {
  if (Array.isArray(value)) return value.length === 0;
  return isFields(value) && Object.keys(value).length === 0;
}

/** These maps hold user-defined strings, so an empty value in them is significant. */
const FREE_FORM_MAPS: ReadonlySet<string> = new Set([
  'annotations',
  'data',
  'labels',
  'matchLabels',
  'nodeSelector',
  'parameters',
  'selector',
]);

/** In these fields the zero value differs from an unset one, so the API server preserves it. */
const EXPLICIT_ZERO_FIELDS: ReadonlySet<string> = new Set([
  'allowPrivilegeEscalation',
  'automountServiceAccountToken',
  'fsGroup',
  'hostUsers',
  'privileged',
  'readOnlyRootFilesystem',
  'runAsGroup',
  'runAsNonRoot',
  'runAsUser',
]);

/** Whether the API server omits this value. If the field had a non-zero default, the live object would show it. */
function isOmittedByServer(value: unknown, { name, parent, isTyped }: FieldContext): boolean {
  if (value === null) return true;
  const isZero = value === false || value === 0 || value === '';
  return isTyped && isZero && !FREE_FORM_MAPS.has(parent) && !EXPLICIT_ZERO_FIELDS.has(name);
}

/** These maps go from resource names to quantities. */
const QUANTITY_MAPS: ReadonlySet<string> = new Set(['capacity', 'hard', 'limits', 'podFixed', 'requests']);
/** These fields are quantities wherever they are. */
const QUANTITY_FIELDS: ReadonlySet<string> = new Set([
  'cpu',
  'divisor',
  'ephemeral-storage',
  'memory',
  'sizeLimit',
  'storage',
]);

/** The API server canonicalises quantities: `1024Mi` is stored as `1Gi`. */
function isSameQuantity(desired: unknown, live: unknown, { name, parent }: FieldContext): boolean {
  if (!QUANTITY_MAPS.has(parent) && !QUANTITY_FIELDS.has(name)) return false;
  const [a, b] = [parseQuantity(desired), parseQuantity(live)];
  // Allow for floating-point rounding, as between `0.7` and `700m`.
  return a !== undefined && b !== undefined && Math.abs(a - b) <= Math.abs(a) * 4 * Number.EPSILON;
}
