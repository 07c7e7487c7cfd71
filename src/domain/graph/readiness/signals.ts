/**
 * Finds the signals in an object's status, and compares them with those that were good in the source. A recovery point
 * records them as `shown`: a required one by its name, and any other as `~name` or `~name=value`. Earlier releases
 * recorded only required ones, and ignore the names that they do not know.
 */
import { arrayAt, at, type Fields, isFields, numberAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { isCustomResource, kindOf } from '../../objects/kinds.ts';
import { readCondition } from '../../objects/status.ts';
import { describeCondition, isCurrentlyTrue, isStale, NOT_OBSERVED_MESSAGE } from './verdict.ts';

// Signals are the conditions, states, flags and counters that show whether an object works.
// They are recognised by their words, not by the object's kind. Recovery points store their names, so never change those.

interface Signal {
  /** `Ready` for a condition at the top, otherwise a path: `status.phase`, `status.listeners[https].Programmed`. */
  readonly name: string;
  readonly isGood: boolean;
  /** Whether it shows that the object serves, so that a restore must wait for it. */
  readonly isRequired: boolean;
  /** Its value, if that is not known to be good but may be normal for this object. */
  readonly usual?: string | undefined;
  /** Describes its current state. */
  readonly message: string;
}

/** A condition with one of these names is required at the top of a status. */
const SERVES =
  /^(All)?(Cluster|Replicas|Pods|Cassandra|Well)?(Ready|Available|Healthy|Programmed|Accepted|Synced|Established|Initialized|Formed|Valid)$/;
/** These are required anywhere, because they show that a route, listener or policy is in effect. */
const ATTACHES = /^(Accepted|Admitted|Programmed|ResolvedRefs)$/;
const BAD =
  /^(no|not|un\w+ed|unhealthy|unavailable|unready|unknown|in(valid|active)|degraded|stalled|fail\w*|errors?|conflict\w*|missing|lost|broken|red|down|offline)$/;
/** These come and go in a working application. */
const PASSING =
  /^((?!running|serving|archiving)\w+ing|progress|partial\w*|paused|suspended|stopped|idle|active|limited|required|needed|new|update|upgrade|warnings?|deprecated|fallback)$/;
const GOOD =
  /^(ready|running|healthy|available|online|operational|active|valid|ok|synced|bound|green|yellow)$/;
const ENDED = /^(completed|succeeded)$/;
const FILLER = /^(cluster|in|is|all|state)$/;

/** Matches what records the past, or depends on the source's backups. A recovered copy may never have it. */
export const isHistory = (name: string): boolean =>
  /backup|archiv|snapshot|history|previous|operationState|(^|\.)last/i.test(name);

const wordsOf = (text: string): readonly string[] =>
  (text.match(/[A-Z]+(?![a-z])|[A-Za-z][a-z]*|\d+/g) ?? []).map((word) => word.toLowerCase());
const hasWord = (text: string, ...patterns: readonly RegExp[]): boolean =>
  wordsOf(text).some((word) => patterns.some((pattern) => pattern.test(word)));

const ADDRESSES: ReadonlyMap<string, readonly string[]> = new Map([
  ['Ingress.networking.k8s.io', ['status', 'loadBalancer', 'ingress']],
  ['Gateway.gateway.networking.k8s.io', ['status', 'addresses']],
]);

/** Returns the signals that a live object reports, good or not. Of the built-in kinds, only an Ingress has one. */
function signalsOf(object: KubeObject): readonly Signal[] {
  const path = ADDRESSES.get(kindOf(object));
  const address = path && {
    name: path.join('.'),
    isGood: arrayAt(object, ...path).length > 0,
    isRequired: true,
    message: 'waiting for the address of its load balancer, which it had in the source',
  };
  if (!isCustomResource(object)) return address ? [address] : [];
  const observed = {
    name: 'status.observedGeneration',
    isGood: (numberAt(object, 'status', 'observedGeneration') ?? -1) >= (object.metadata.generation ?? 0),
    isRequired: true,
    message: NOT_OBSERVED_MESSAGE,
  };
  return [observed, ...(address ? [address] : []), ...walk(object['status'], 'status', object, 0)];
}

const MAX_DEPTH = 4;

function walk(node: unknown, path: string, object: KubeObject, depth: number): readonly Signal[] {
  if (!isFields(node) || depth > MAX_DEPTH) return [];
  return Object.entries(node).flatMap(([key, value]) => {
    if (isFields(value)) return walk(value, `${path}.${key}`, object, depth + 1);
    if (!Array.isArray(value)) return fieldSignal(node, key, path, object) ?? [];
    if (/conditions$/i.test(key)) return value.flatMap((entry) => conditionSignal(entry, path, object) ?? []);
    return value.flatMap((entry) => walk(entry, `${path}.${key}[${identityOf(entry)}]`, object, depth + 1));
  });
}

/** Identifies a list entry. Namespaces and controller names are omitted, because they often differ between regions. */
function identityOf(entry: unknown): string {
  const subject = at(entry, 'parentRef') ?? at(entry, 'ancestorRef') ?? entry;
  return ['name', 'sectionName', 'routerName', 'type']
    .flatMap((field) => textAt(subject, field) ?? [])
    .join('/');
}

function conditionSignal(entry: unknown, path: string, object: KubeObject): Signal | undefined {
  const type = textAt(entry, 'type');
  if (type === undefined) return undefined;
  const condition = readCondition(entry);
  const name = path === 'status' ? type : `${path}.${type}`;
  const state = `${name} is ${condition.status}`;
  const isRequired = ATTACHES.test(type) || SERVES.test(name);
  const cause = [condition.reason, condition.message].filter(Boolean).join(': ');
  const own = SERVES.test(name) ? describeCondition(condition, state) : `${state}${cause && ` (${cause})`}`;
  const message = isStale(condition, object) ? NOT_OBSERVED_MESSAGE : own;
  // `NoWarnings` is good when it is true, and `Degraded` when it is false.
  if (/^No[A-Z]/.test(type) || hasWord(type, PASSING)) return undefined;
  if (!hasWord(type, BAD)) return { name, isGood: isCurrentlyTrue(condition, object), isRequired, message };
  const usual = condition.status === 'False' ? 'False' : undefined;
  return { name, isGood: false, isRequired, usual, message };
}

function fieldSignal(node: Fields, key: string, path: string, object: KubeObject): Signal | undefined {
  const value = node[key];
  const name = `${path}.${key}`;
  const message = `${name} is ${JSON.stringify(value)}`;
  // Anything deeper may describe one part, or a peer in the lost region.
  const isOwn = /^status(\.health|\.cluster)?$/.test(path) && !isHistory(`${object.kind}.${name}`);
  if (typeof value === 'string') {
    if (!/(phase|state|status|health)$/i.test(key)) return undefined;
    const isGood = isGoodState(value, key);
    // Other kinds than clusters end only once. A copy of such a record is not run again.
    const hasEnded = hasWord(value, ENDED) && !/(Cluster|Installation)$/.test(object.kind);
    const isMain = /^(phase|state|status|health|current.*|updateStatus|.*(Cluster|Deployment)Status)$/.test(
      key,
    );
    const isUsual = isOwn && /^[a-z]{1,32}$/i.test(value) && !hasWord(value, BAD, PASSING);
    return {
      name,
      isGood,
      isRequired: isOwn && isMain && !hasEnded,
      usual: isUsual ? value : undefined,
      message,
    };
  }
  const [, counted] = /^(?:ready|available|healthy)([A-Z][a-z]+s)?$/.exec(key) ?? [];
  if (counted === undefined && !/^(ready|available|healthy)$/.test(key)) return undefined;
  if (typeof value === 'boolean') return { name, isGood: value, isRequired: isOwn, message };
  if (typeof value !== 'number') return undefined;
  // The current spec sets the goal, so that an override or an autoscaler is respected.
  const total = counted?.toLowerCase() ?? 'replicas';
  const wanted = path === 'status' ? numberAt(object, 'spec', total) : undefined;
  const goal = wanted ?? numberAt(node, total) ?? 1;
  return { name, isGood: value >= goal, isRequired: (wanted ?? 0) > 0, message: `${message} of ${goal}` };
}

/** Whether all words of a state are good, as in `Running` or `Cluster in healthy state`. */
function isGoodState(value: string, key: string): boolean {
  const words = wordsOf(value).filter((word) => !FILLER.test(word));
  // As a phase, `Initialized` comes before `Running`. MinIO reports it as its final `currentState`.
  if (key === 'currentState' && value === 'Initialized') return true;
  return words.length > 0 && words.every((word) => GOOD.test(word) || ENDED.test(word));
}

/** A status can list thousands of objects, and every manifest has its signals. */
const MAX_OPTIONAL = 24;

export const isRequiredSignal = (recorded: string): boolean => !recorded.startsWith('~');

/** Returns the good signals of a live object, as a recovery point records them. */
export function readinessSignalsOf(object: KubeObject): readonly string[] {
  const recorded = signalsOf(object).flatMap(({ name, isGood, isRequired, usual }) => {
    if (isGood) return isRequired ? name : `~${name}`;
    return usual === undefined ? [] : `~${name}=${usual}`;
  });
  const names = [...new Set(recorded)];
  const optional = names.filter((name) => !isRequiredSignal(name));
  const nearestFirst = optional.toSorted((a, b) => a.split('.').length - b.split('.').length);
  return [...names.filter(isRequiredSignal), ...nearestFirst.slice(0, MAX_OPTIONAL)];
}

export interface LostSignal {
  readonly name: string;
  readonly message: string;
  /** Whether the object reports it as not good. Otherwise it does not report it at all. */
  readonly isReported: boolean;
  /** Whether the object is not ready without it. */
  readonly isBlocking: boolean;
}

/** The entries of a list or map form a family, such as the condition `Accepted` of every parent. */
const familyOf = (name: string): string => name.replace(/^(status\.\w+)[.[].*(\.\w+)$/, '$1[]$2');

/** @param shown the signals that the object showed in the source */
export function lostSignals(object: KubeObject, shown: readonly string[]): readonly LostSignal[] {
  if (shown.length === 0) return [];
  const signals = signalsOf(object);
  const expected = shown.map((recorded) => {
    const [, name = '', value] = /^~?(.*?)(?:=(\w+))?$/.exec(recorded) ?? [];
    return { name, value, isRequired: isRequiredSignal(recorded) };
  });
  // An object that an override has scaled to zero reports another state on purpose.
  const isStopped = numberAt(object, 'spec', 'replicas') === 0;
  return expected.flatMap(({ name, value, isRequired }): LostSignal | readonly LostSignal[] => {
    const isMet = ({ isGood, usual }: Signal): boolean => isGood || (value !== undefined && usual === value);
    const own = signals.filter((signal) => signal.name === name);
    if (own.some(isMet) || (isStopped && name.startsWith('status.'))) return [];
    if (own[0] !== undefined)
      return { name, message: own[0].message, isReported: true, isBlocking: isRequired };
    if (value === 'False') return [];
    // A transform or the other cluster may rename an entry, so entries with new names stand in for missing ones.
    const isRelative = (other: { readonly name: string }): boolean => familyOf(other.name) === familyOf(name);
    const [family, before] = [signals.filter(isRelative), expected.filter(isRelative)];
    const good = family.filter(isMet).length;
    if (good >= before.length) return [];
    const renamed = family.find(
      (signal) => !isMet(signal) && !before.some((one) => one.name === signal.name),
    );
    return {
      name,
      message: renamed?.message ?? `waiting for its controller to report ${name}, as it did in the source`,
      isReported: renamed !== undefined,
      // One of several entries may exist only in the source.
      isBlocking: isRequired && (good === 0 || !name.includes('[')),
    };
  });
}

/** @returns why a required signal is still missing, or undefined if the object shows them all */
export function describeMissingSignal(object: KubeObject, shown: readonly string[]): string | undefined {
  const blocking = lostSignals(object, shown).filter(({ isBlocking }) => isBlocking);
  // Some operators write their observed generation last, long after they have reported what they wait for.
  const reported = blocking.find(
    ({ name, isReported }) => isReported && name !== 'status.observedGeneration',
  );
  return (reported ?? blocking[0])?.message;
}

/** Whether all that the object lacks is an answer from its parents, as when its Gateway exists only in the source. */
export function isUnattached(object: KubeObject, shown: readonly string[]): boolean {
  const blocking = lostSignals(object, shown).filter(({ isBlocking }) => isBlocking);
  return blocking.length > 0 && blocking.every(({ name, isReported }) => !isReported && name.includes('['));
}
