/**
 * This file finds the fields in which a live object is not as desired. What the
 * other cluster has added (defaults, injected containers, status) is no
 * difference: nothing else was desired, and applying again would not remove it.
 * Nor is what its API server spells otherwise: it would do so with every write.
 */
import { isFields, textAt } from '../../api/fields.ts';
import { groupOf } from '../../api/object.ts';
import { parseQuantity } from '../feasibility/capacity-quantity.ts';
import { isCustom } from '../graph/kinds.ts';
import { isSame } from '../transforms/patch.ts';

/** A place is a field. */
interface Place {
  /** People are shown this path. */
  readonly path: string;
  readonly name: string;
  readonly parent: string;
  /** The API server has a type of its own for its kind. */
  readonly isTyped: boolean;
}

/** @returns paths for people, e.g. `spec.template.spec.containers[web].image`; empty when all is as desired */
export function differences(desired: unknown, live: unknown): readonly string[] {
  const apiVersion = textAt(desired, 'apiVersion');
  const isTyped = apiVersion !== undefined && !isCustom(groupOf(apiVersion));
  return within(desired, live, { path: '', name: '', parent: '', isTyped });
}

function within(desired: unknown, live: unknown, place: Place): readonly string[] {
  const { path, name: parent } = place;
  if (isEmpty(desired) && (live === undefined || isEmpty(live))) return [];
  if (live === undefined && isLeftOut(desired, place)) return [];
  if (isFields(desired)) {
    if (!isFields(live)) return [path];
    return Object.entries(desired).flatMap(([name, value]) => {
      const inner = { ...place, path: path === '' ? name : `${path}.${name}`, name, parent };
      return value === undefined ? [] : within(value, live[name], inner);
    });
  }
  if (Array.isArray(desired)) return Array.isArray(live) ? withinList(desired, live, place) : [path];
  return isSame(desired, live) || isSameQuantity(desired, live, place) ? [] : [path];
}

function withinList(desired: readonly unknown[], live: readonly unknown[], place: Place): readonly string[] {
  const item = (id: string | number | undefined): Place => ({ ...place, path: `${place.path}[${id}]` });
  if (desired.every((each) => nameOf(each) !== undefined)) {
    const byName = new Map(live.map((each) => [nameOf(each), each]));
    return desired.flatMap((each) => within(each, byName.get(nameOf(each)), item(nameOf(each))));
  }
  if (desired.length !== live.length) return [place.path];
  return desired.flatMap((each, index) => within(each, live[index], item(index)));
}

/** Servers leave out what is empty. */
function isEmpty(value: unknown): boolean {
  if (Array.isArray(value)) return value.length === 0;
  return isFields(value) && Object.keys(value).length === 0;
}

/** These maps hold the user's own words: what is empty there is a word like any other. */
const WORDS: ReadonlySet<string> = new Set([
  'annotations',
  'data',
  'labels',
  'matchLabels',
  'nodeSelector',
  'parameters',
  'selector',
]);

/** Zero says something else than nothing in these fields, so that it is kept where it was written. */
const SAID: ReadonlySet<string> = new Set([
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

/** The zero of a type is what its field has when it is left out; where another were its default, that would be there. */
function isLeftOut(value: unknown, { name, parent, isTyped }: Place): boolean {
  if (value === null) return true;
  const isZero = value === false || value === 0 || value === '';
  return isTyped && isZero && !WORDS.has(parent) && !SAID.has(name);
}

/** These maps lead from resource names to quantities. */
const AMOUNTS: ReadonlySet<string> = new Set(['capacity', 'hard', 'limits', 'podFixed', 'requests']);
/** These fields are quantities wherever they are. */
const QUANTITIES: ReadonlySet<string> = new Set([
  'cpu',
  'divisor',
  'ephemeral-storage',
  'memory',
  'sizeLimit',
  'storage',
]);

/** `1024Mi` is `1Gi` once it was written. */
function isSameQuantity(desired: unknown, live: unknown, { name, parent }: Place): boolean {
  if (!AMOUNTS.has(parent) && !QUANTITIES.has(name)) return false;
  const [a, b] = [parseQuantity(desired), parseQuantity(live)];
  // They are equal but for the rounding of two multiplications: `0.7` and `700m`.
  return a !== undefined && b !== undefined && Math.abs(a - b) <= Math.abs(a) * 4 * Number.EPSILON;
}

/** Returns the key under which the API merges most lists. */
function nameOf(item: unknown): string | undefined {
  return isFields(item) && typeof item['name'] === 'string' ? item['name'] : undefined;
}
