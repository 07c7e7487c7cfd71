/**
 * Matches labels against selectors, and indexes labels so that a selector need not be tested against every object.
 * A namespace may hold thousands of both.
 */
import { arrayAt, at, fieldsAt, filterFields, textAt, textsAt } from '../../api/fields.ts';

export type Labels = Readonly<Record<string, string>>;

/** A Kubernetes LabelSelector. Its API versions differ only in which fields are optional. */
export interface LabelSelector {
  readonly matchLabels?: Labels | undefined;
  readonly matchExpressions?:
    | readonly {
        readonly key: string;
        readonly operator: string;
        readonly values?: readonly string[] | undefined;
      }[]
    | undefined;
}

/** Semantics of `metav1.LabelSelectorAsSelector`: an empty selector matches everything. */
export function matches(selector: LabelSelector, labels: Labels): boolean {
  const wanted = Object.entries(selector.matchLabels ?? {});
  if (wanted.some(([key, value]) => labels[key] !== value)) return false;
  return (selector.matchExpressions ?? []).every(({ key, operator, values = [] }) => {
    const value = labels[key];
    if (operator === 'In') return value !== undefined && values.includes(value);
    if (operator === 'NotIn') return value === undefined || !values.includes(value);
    if (operator === 'Exists') return value !== undefined;
    // Any remaining operator other than DoesNotExist is invalid, and matching nothing is the safe choice.
    return operator === 'DoesNotExist' && value === undefined;
  });
}

/** Formats labels as the `labelSelector` of a list request. */
export const selectorText = (labels: Labels): string =>
  Object.entries(labels)
    .map(([label, value]) => `${label}=${value}`)
    .join(',');

/** Returns the labels at a path, ignoring entries that are not strings. */
export function labelsAt(value: unknown, ...path: readonly string[]): Labels {
  const entries = Object.entries(fieldsAt(value, ...path) ?? {});
  return Object.fromEntries(
    entries.filter((entry): entry is [string, string] => typeof entry[1] === 'string'),
  );
}

/** @returns undefined when there is no selector at the path. */
export function selectorAt(value: unknown, ...path: readonly string[]): LabelSelector | undefined {
  const selector = fieldsAt(value, ...path);
  if (selector === undefined) return undefined;
  const matchExpressions = arrayAt(selector, 'matchExpressions').map((expression) => ({
    key: textAt(expression, 'key') ?? '',
    operator: textAt(expression, 'operator') ?? '',
    values: textsAt(expression, 'values'),
  }));
  const hasLabels = at(selector, 'matchLabels') !== undefined;
  return hasLabels
    ? { matchLabels: labelsAt(selector, 'matchLabels'), matchExpressions }
    : { matchExpressions };
}

export const isSelectedBy = (service: unknown, labels: Labels): boolean =>
  matches({ matchLabels: labelsAt(service, 'spec', 'selector') }, labels);

interface Labelled {
  readonly key: string;
  readonly labels: Labels;
}

/** An index of labelled items. A search starts from the selector's least common label. */
export class LabelIndex {
  readonly #all: Labelled[] = [];
  readonly #byPair = new Map<string, Labelled[]>();

  add(key: string, labels: Labels): void {
    const item = { key, labels };
    this.#all.push(item);
    for (const [name, value] of Object.entries(labels)) {
      const pair = `${name}=${value}`;
      this.#byPair.getOrInsert(pair, []).push(item);
    }
  }

  /** Returns the keys that `selector` matches, in insertion order. */
  find(selector: LabelSelector): readonly string[] {
    let candidates: readonly Labelled[] = this.#all;
    for (const [name, value] of Object.entries(selector.matchLabels ?? {})) {
      const withLabel = this.#byPair.get(`${name}=${value}`) ?? [];
      if (withLabel.length < candidates.length) candidates = withLabel;
    }
    return candidates.filter(({ labels }) => matches(selector, labels)).map(({ key }) => key);
  }
}

/** kubectl stores a copy of the whole object in this annotation, including the data of a Secret. */
export const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

export const commonLabels = (all: readonly Labels[]): Labels =>
  filterFields(all[0], (key) => all.every((one) => one[key] === all[0]?.[key]));
