/**
 * Set operations on the field sets in `managedFields` (FieldsV1). A set is a tree: `f:` steps into a field, and `k:`
 * or `v:` into a list item. A node includes its own path if it is empty or has a `.` key, and always its children.
 */
import { type Fields, fieldsAt } from '../../api/fields.ts';

const SELF = '.';

export const intersectFields = (a: Fields, b: Fields): Fields => combined(a, b, (inA, inB) => inA && inB);
export const unionFields = (a: Fields, b: Fields): Fields => combined(a, b, (inA, inB) => inA || inB);
export const subtractFields = (a: Fields, b: Fields): Fields => combined(a, b, (inA, inB) => inA && !inB);

export const isEmpty = (set: Fields): boolean => Object.keys(set).length === 0;

type Choice = (inA: boolean, inB: boolean) => boolean;

/** The root has no path of its own, so an empty root is the empty set. */
function combined(a: Fields, b: Fields, choose: Choice): Fields {
  return Object.fromEntries(below(a, b, choose));
}

function below(a: Fields | undefined, b: Fields | undefined, choose: Choice): readonly [string, Fields][] {
  const steps = new Set([...Object.keys(a ?? {}), ...Object.keys(b ?? {})]);
  steps.delete(SELF);
  return [...steps].flatMap((step): [string, Fields][] => {
    const node = nodeOf(fieldsAt(a, step), fieldsAt(b, step), choose);
    return node === undefined ? [] : [[step, node]];
  });
}

function nodeOf(a: Fields | undefined, b: Fields | undefined, choose: Choice): Fields | undefined {
  const steps = below(a, b, choose);
  const isChosen = choose(isMember(a), isMember(b));
  if (steps.length === 0) return isChosen ? {} : undefined;
  return Object.fromEntries(isChosen ? [[SELF, {}], ...steps] : steps);
}

const isMember = (node: Fields | undefined): boolean => node !== undefined && (isEmpty(node) || SELF in node);
