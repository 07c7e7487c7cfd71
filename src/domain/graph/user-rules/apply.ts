/**
 * Applies the user's dependency rules to the objects. Like inferred references, the results may point to objects
 * that are not yet known, so this runs again in every round of dependency discovery. Only the findings of the last
 * round count.
 */

import { type KubeObject, type ObjectRef, parseRefKey, refKey } from '../../../api/object.ts';
import { compareEdges, compareText } from '../../base/sorting.ts';
import type { ObjectEdge, Reference } from '../types.ts';
import type { Scope } from './evaluate.ts';
import { type CompiledRule, conjuncts, type Expression, mentions } from './expression.ts';
import {
  alwaysFails,
  ambiguous,
  notAName,
  nothingFound,
  overBudget,
  type RuleFinding,
  tooManyEdges,
} from './findings.ts';
import { type Budget, DEFAULT_BUDGET, Meter, OverBudgetError } from './meter.ts';
import { Trials } from './trials.ts';
import { type VisibleObject, visibleObjectsOf } from './visible.ts';

type ResolvedName =
  /** The object is known. */
  | { readonly kind: 'object'; readonly key: string }
  /** The object is not known and must be looked up in the source. */
  | { readonly kind: 'missing'; readonly ref: ObjectRef }
  /** The name has no group and matches all of these. */
  | { readonly kind: 'ambiguous'; readonly candidates: readonly string[] }
  | { readonly kind: 'not-a-name' };

/** No valid object name is longer than this. */
const MAX_NAME_LENGTH = 2048;

/**
 * Resolves a name returned by a rule, such as `StatefulSet/shop/db`, to an object. The name usually omits the API
 * group.
 * @param keys the keys of all objects
 * @returns the resolver. A kind without a group means the core group, or else the group of a known object of that
 *   kind.
 */
function nameResolver(keys: Iterable<string>): (text: string) => ResolvedName {
  const all = new Set(keys);
  const refs = [...all].flatMap((key) => parseRefKey(key) ?? []);
  const byShortName = Map.groupBy(refs, (ref) => refKey({ ...ref, group: '' }));
  const groups = new Map<string, Set<string>>();
  for (const { kind, group } of refs) groups.getOrInsert(kind, new Set()).add(group);
  return (text) => {
    const ref = text.length > MAX_NAME_LENGTH ? undefined : parseRefKey(text);
    if (ref === undefined) return { kind: 'not-a-name' };
    if (all.has(text)) return { kind: 'object', key: text };
    if (ref.group !== '') return { kind: 'missing', ref };
    const candidates = byShortName.get(text)?.map(refKey) ?? [];
    const [only] = candidates;
    if (only !== undefined && candidates.length === 1) return { kind: 'object', key: only };
    if (candidates.length > 1) return { kind: 'ambiguous', candidates: candidates.toSorted(compareText) };
    const [group = ''] = groups.get(ref.kind) ?? [];
    return { kind: 'missing', ref: groups.get(ref.kind)?.size === 1 ? { ...ref, group } : ref };
  };
}

export interface RuleReferences {
  /** Edges between the objects. They are sorted and never lead from an object to itself. */
  readonly edges: readonly ObjectEdge[];
  /** References whose target is not among the objects, sorted. */
  readonly missing: readonly Reference[];
  /** The findings are in the order of the rules. */
  readonly findings: readonly RuleFinding[];
}

/** `budget` bounds the work for any rules and objects. A rule that exceeds its limit contributes only a finding. */
export function applyRules(
  rules: readonly CompiledRule[],
  objects: readonly KubeObject[],
  budget: Budget = DEFAULT_BUDGET,
): RuleReferences {
  if (rules.length === 0) return { edges: [], missing: [], findings: [] };
  const meter = new Meter(budget);
  const all = visibleObjectsOf(objects);
  const index = { all, find: nameResolver(all.map(({ key }) => key)) };
  const results = rules.map((rule) => applyRule(rule, index, meter, budget));
  return {
    edges: results.flatMap(({ edges }) => edges).toSorted(compareEdges),
    missing: results
      .flatMap(({ missing }) => missing)
      .toSorted((a, b) => compareText(a.from, b.from) || compareText(refKey(a.to), refKey(b.to))),
    findings: results.flatMap(({ findings }) => findings),
  };
}

/** Returns the rule name shown as evidence. The prefix distinguishes it from the inference rules. */
export const userRuleName = (name: string): string => `${USER_RULE}${name}`;

const USER_RULE = 'user:';

export const isByUserRule = ({ rule }: Pick<ObjectEdge, 'rule'>): boolean => rule.startsWith(USER_RULE);

/** The cost of looking up one name among all objects. */
const STEPS_PER_NAME = 10;
/** The cost of recording one dependency and following it when the graph is built. */
const STEPS_PER_DEPENDENCY = 40;

interface ObjectIndex {
  readonly all: readonly VisibleObject[];
  readonly find: (text: string) => ResolvedName;
}

interface Run {
  readonly rule: CompiledRule;
  readonly index: ObjectIndex;
  readonly meter: Meter;
  readonly budget: Budget;
  /** The key of the object being evaluated. */
  at: string;
  readonly edges: ObjectEdge[];
  readonly missing: Reference[];
  readonly findings: RuleFinding[];
}

function applyRule(rule: CompiledRule, index: ObjectIndex, meter: Meter, budget: Budget): RuleReferences {
  const run: Run = { rule, index, meter, budget, at: '', edges: [], missing: [], findings: [] };
  meter.startRule();
  try {
    const dependants = select(run, 'match', rule.match.expression, 'object');
    const isWithinLimit =
      rule.needs.by === 'object' ? addNamed(run, dependants) : addMatching(run, dependants);
    if (isWithinLimit) return run;
    return { edges: [], missing: [], findings: [tooManyEdges(locationOf(run, run.at), budget.edges)] };
  } catch (error) {
    if (!(error instanceof OverBudgetError)) throw error;
    return { edges: [], missing: [], findings: [overBudget(locationOf(run, run.at), error)] };
  }
}

const locationOf = ({ rule }: Run, object: string) => ({ list: 'rules' as const, rule: rule.name, object });
const scopeOf = ({ object }: VisibleObject): Scope => ({ name: 'object', value: object });

/** Returns the objects for which an expression with this one variable is true. */
function select(run: Run, field: string, expression: Expression, name: string): readonly VisibleObject[] {
  const trials = new Trials(expression, run.meter);
  const found = run.index.all.filter(({ key, object }) => {
    run.at = key;
    return trials.isTrue(key, { name, value: object });
  });
  reportFailure(run, field, trials);
  return found;
}

function reportFailure(run: Run, field: string, { alwaysFailed }: Trials): void {
  if (alwaysFailed === undefined) return;
  const { key, message } = alwaysFailed;
  run.findings.push(alwaysFails(locationOf(run, key), field, message));
}

/** @returns whether the number of dependencies is within the limit */
function addNamed(run: Run, dependants: readonly VisibleObject[]): boolean {
  const trials = new Trials(run.rule.needs.expression, run.meter);
  for (const dependant of dependants) {
    run.at = dependant.key;
    const texts = new Set(trials.texts(dependant.key, scopeOf(dependant)));
    for (const text of texts) {
      addName(run, text);
      if (run.edges.length + run.missing.length > run.budget.edges) return false;
    }
  }
  reportFailure(run, 'needs.object', trials);
  return true;
}

function addName(run: Run, text: string): void {
  run.meter.spend(STEPS_PER_NAME);
  const found = run.index.find(text);
  if (found.kind === 'object') addEdge(run, found.key);
  else if (found.kind === 'missing') {
    run.meter.spend(STEPS_PER_DEPENDENCY);
    run.missing.push({ ...evidence(run), to: found.ref, optional: run.rule.optional });
  } else if (found.kind === 'ambiguous')
    reportOnce(run, ambiguous(locationOf(run, run.at), text, found.candidates));
  else reportOnce(run, notAName(locationOf(run, run.at), text));
}

const evidence = ({ rule, at }: Run) =>
  ({
    from: at,
    rule: userRuleName(rule.name),
    field: rule.needs.text,
    certainty: 'certain',
  }) as const;

function addEdge(run: Run, to: string): void {
  if (to === run.at) return;
  run.meter.spend(STEPS_PER_DEPENDENCY);
  run.edges.push({ ...evidence(run), to });
}

/** A mistake in a rule affects every object, so only the first occurrence is reported. */
function reportOnce(run: Run, finding: RuleFinding): void {
  if (run.findings.every(({ code }) => code !== finding.code)) run.findings.push(finding);
}

/** @returns whether the number of dependencies is within the limit */
function addMatching(run: Run, dependants: readonly VisibleObject[]): boolean {
  if (dependants.length === 0) return true;
  // The parts that do not mention `object` are evaluated once per object instead of once per pair, which makes the
  // typical rule (`other.kind == … && …`) cheap. A failure counts as false in both groups, so the result is the same.
  const { alone = [], together = [] } = Object.groupBy(conjuncts(run.rule.needs.expression), (part) =>
    mentions(part, 'object') ? 'together' : 'alone',
  );
  const others = alone.length === 0 ? run.index.all : select(run, 'needs.match', conjunction(alone), 'other');
  const trials = new Trials(conjunction(together), run.meter);
  const unmatched: string[] = [];
  for (const dependant of dependants) {
    run.at = dependant.key;
    const before = run.edges.length;
    for (const other of others) {
      const scope = { name: 'other', value: other.object, outer: scopeOf(dependant) };
      if (other.key !== dependant.key && trials.isTrue(dependant.key, scope)) addEdge(run, other.key);
      if (run.edges.length > run.budget.edges) return false;
    }
    if (run.edges.length === before) unmatched.push(dependant.key);
  }
  reportFailure(run, 'needs.match', trials);
  const [example] = unmatched;
  if (example !== undefined && !run.rule.optional && run.findings.length === 0)
    run.findings.push(nothingFound(locationOf(run, example), unmatched));
  return true;
}

function conjunction([first = { op: 'value', value: true }, ...others]: readonly Expression[]): Expression {
  return others.reduce((left, right): Expression => ({ op: 'and', left, right }), first);
}
