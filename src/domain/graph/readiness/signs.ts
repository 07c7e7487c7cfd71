/**
 * Checks the readiness signals of custom resources (known-signals.ts). A recovery point records which signals an
 * object showed in the source, and the restore waits until it shows them again. This is needed because a restored
 * object has no status until its controller has seen it. Signals that it did not show in the source are not
 * required, since they may never appear.
 */
import { at, numberAt } from '../../../api/fields.ts';
import { groupOf, type KubeObject } from '../../../api/object.ts';
import { grouped } from '../grouped.ts';
import { isCustom, kindOf } from '../kinds.ts';
import { KIND_CONDITIONS, SIGN_CONDITIONS, SIGN_FIELDS, type SignField } from './known-signs.ts';
import { conditionOf, explain, holds, isStale, observed, UNSEEN } from './verdict.ts';

/** Every controller that writes this field keeps it up to date, regardless of the rest of the status. */
const OBSERVED = 'status.observedGeneration';

interface Signal {
  readonly name: string;
  /** Returns why the object does not show the signal, or undefined if it does. */
  readonly lack: (object: KubeObject) => string | undefined;
}

const observedSignal: Signal = {
  name: OBSERVED,
  lack: (object) =>
    numberAt(object, 'status', 'observedGeneration') === undefined || observed(object) !== undefined
      ? UNSEEN
      : undefined,
};

const conditionSignal = (name: string): Signal => ({
  name,
  lack: (object) => {
    const condition = conditionOf(object, name);
    if (condition === undefined) return missing(name);
    if (holds(condition, object)) return undefined;
    return isStale(condition, object) ? UNSEEN : explain(condition, `${name} is ${condition.status}`);
  },
});

function fieldSignal({ path, values }: SignField): Signal {
  const name = ['status', ...path].join('.');
  const wanted = values.map((value) => `"${value}"`).join(' or ');
  const lack = (object: KubeObject): string | undefined => {
    const actual = at(object, 'status', ...path);
    if (typeof actual !== 'string') return missing(name);
    return values.includes(actual) ? undefined : `${name} is "${actual}", not ${wanted} yet`;
  };
  return { name, lack };
}

const missing = (name: string): string =>
  `waiting for its controller to report ${name}, as it did in the source`;

const COMMON_SIGNALS: readonly Signal[] = [observedSignal, ...SIGN_CONDITIONS.map(conditionSignal)];

const SIGNALS_BY_KIND: ReadonlyMap<string, readonly (readonly [kind: string, sign: Signal])[]> = grouped(
  [
    ...KIND_CONDITIONS.flatMap(({ kinds, conditions }) => pairs(kinds, conditions.map(conditionSignal))),
    ...SIGN_FIELDS.flatMap((field) => pairs(field.kinds, [fieldSignal(field)])),
  ],
  ([kind]) => kind,
);

function pairs(kinds: readonly string[], signals: readonly Signal[]): (readonly [string, Signal])[] {
  return kinds.flatMap((kind) => signals.map((signal) => [kind, signal] as const));
}

const signalsFor = (object: KubeObject): readonly Signal[] =>
  isCustom(groupOf(object.apiVersion))
    ? [...COMMON_SIGNALS, ...(SIGNALS_BY_KIND.get(kindOf(object)) ?? []).map(([, signal]) => signal)]
    : [];

/** Returns the names of the readiness signals that a live object shows. Recovery points record them. */
export function shownBy(object: KubeObject): readonly string[] {
  if (at(object, 'status') === undefined) return [];
  return signalsFor(object).flatMap(({ name, lack }) => (lack(object) === undefined ? name : []));
}

/**
 * @param shown names of the signals that the object showed in the source; unknown names are ignored
 * @returns why one of them is still missing, or undefined if the object shows them all
 */
export function lackOf(object: KubeObject, shown: readonly string[]): string | undefined {
  if (shown.length === 0) return undefined;
  for (const { name, lack } of signalsFor(object)) {
    const why = shown.includes(name) ? lack(object) : undefined;
    if (why !== undefined) return why;
  }
  return undefined;
}
