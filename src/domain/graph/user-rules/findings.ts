/** Messages about valid user rules that had no effect or an unintended one when they were applied. */
import { firstFew } from '../../base/first-few.ts';
import type { RuleList } from './compile.ts';
import type { OverBudgetError } from './meter.ts';

export type FindingCode =
  /** The rule exceeds its cost budget. All its dependencies are discarded. */
  | 'OverBudget'
  /** The rule creates more dependencies than allowed. All of them are discarded. */
  | 'TooManyEdges'
  /** An expression fails for every object. */
  | 'AlwaysFails'
  /** The rule returns a string that is not an object name. */
  | 'NotAName'
  /** The rule names an object by a kind that exists in several API groups. */
  | 'Ambiguous'
  /** The rule matches an object but finds no dependency for it. */
  | 'NothingFound'
  /** The rule matches no object. */
  | 'MatchesNothing';

export interface RuleFinding {
  readonly code: FindingCode;
  /** 'refused': the rule has no effect, so the scenario cannot be ordered as its author wants. */
  readonly severity: 'refused' | 'warning';
  readonly rule: string;
  /** The refKey of the first affected object, or empty if there is none. */
  readonly object: string;
  /** States the rule, the object, the problem and the remedy. */
  readonly message: string;
}

/** The rule and object that a finding refers to. */
export interface FindingLocation extends Pick<RuleFinding, 'rule' | 'object'> {
  readonly list: RuleList;
}

const finding = (
  code: FindingCode,
  { list, rule, object }: FindingLocation,
  problem: string,
): RuleFinding => ({
  code,
  severity: code === 'OverBudget' || code === 'TooManyEdges' ? 'refused' : 'warning',
  rule,
  object,
  message: `spec.dependencies.${list}: rule "${rule}" ${problem}`,
});

export function overBudget(location: FindingLocation, { limit, message }: OverBudgetError): RuleFinding {
  const exceeded = {
    evaluation: `takes ${message} on ${location.object}`,
    rule: `takes ${message} on all objects, and was stopped at ${location.object}`,
    total: `was stopped at ${location.object} because all rules together take ${message}`,
  };
  const remedy =
    'start its expressions with a selective condition, such as the kind, and nest fewer all(), exists() and map() calls';
  return finding('OverBudget', location, `${exceeded[limit]}: ${remedy}`);
}

export const tooManyEdges = (location: FindingLocation, maxEdges: number): RuleFinding =>
  finding(
    'TooManyEdges',
    location,
    `creates more than ${maxEdges} dependencies, and was stopped at ${location.object}: narrow match or needs`,
  );

export const alwaysFails = (location: FindingLocation, field: string, message: string): RuleFinding =>
  finding(
    'AlwaysFails',
    location,
    `has no effect: ${field} fails on every object, first on ${location.object}, because ${message}; guard the field with has(), or correct its name`,
  );

export const neverReady = (location: FindingLocation, message: string): RuleFinding =>
  finding(
    'AlwaysFails',
    location,
    `never reports an object as ready: ready fails on every matching object in the source, first on ${location.object}, because ${message}; correct the field name, or use another field`,
  );

export const matchesNothing = (location: FindingLocation): RuleFinding =>
  finding('MatchesNothing', location, 'matches no object: correct match, or remove the rule');

/** The maximum number of characters of a returned string that a message quotes. */
const MAX_QUOTED_LENGTH = 80;

export const notAName = (location: FindingLocation, text: string): RuleFinding =>
  finding(
    'NotAName',
    location,
    `returns "${text.slice(0, MAX_QUOTED_LENGTH)}" for ${location.object}, which is not an object name: use Kind/namespace/name, or Kind/name for a cluster-scoped object`,
  );

export const ambiguous = (
  location: FindingLocation,
  text: string,
  candidates: readonly string[],
): RuleFinding =>
  finding(
    'Ambiguous',
    location,
    `returns "${text.slice(0, MAX_QUOTED_LENGTH)}" for ${location.object}, which could be any of ${candidates.join(', ')}: add the group to the kind`,
  );

export const nothingFound = (location: FindingLocation, dependants: readonly string[]): RuleFinding =>
  finding(
    'NothingFound',
    location,
    `matches ${firstFew(dependants, 1)}, but needs.match matches no other object: correct it, or set optional: true`,
  );
