/**
 * Compiles the rules of a scenario, and describes the invalid ones. The result is either all the rules or a list of
 * problems. It needs only the rules, so an invalid one is rejected before any cluster is queried.
 */

import { truncate } from '../../../api/truncate.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { type ExpressionProblem, parseExpression } from './cel.ts';
import type { Expression } from './expression.ts';

// Compiles a list of rules and describes the invalid ones by location, expression, problem and remedy.

/** The lists of `spec.dependencies` that hold rules in CEL. */
export type RuleList = 'rules' | 'readiness';

export interface RuleProblem {
  readonly list: RuleList;
  /** The rule's index in the list, from 0. */
  readonly index: number;
  readonly rule: string;
  /** Within the rule: `match`, `needs`, `needs.object`, `needs.match`, `ready`, `failed` or `name`. */
  readonly field: string;
  /** The text of the expression, or empty if the field is not an expression. */
  readonly expression: string;
  /** The problem and the remedy, worded to continue "the expression …". */
  readonly message: string;
  readonly column?: number;
}

export type Problems = readonly [RuleProblem, ...RuleProblem[]];

export type Compiled<Rule> =
  | { readonly kind: 'compiled'; readonly rules: readonly Rule[] }
  | { readonly kind: 'problems'; readonly problems: Problems };

/** One compiled rule, or its problem and the field in which it occurs. */
type CompiledOne<Rule> =
  | { readonly kind: 'rule'; readonly rule: Rule }
  | {
      readonly kind: 'problem';
      readonly field: string;
      readonly text: string;
      readonly problem: ExpressionProblem;
    };

/** Returns either all compiled rules of a list or all their problems. */
function compileAll<Written extends { readonly name: string }, Rule>(
  list: RuleList,
  written: readonly Written[],
  compile: (rule: Written) => CompiledOne<Rule>,
): Compiled<Rule> {
  const rules: Rule[] = [];
  const problems: RuleProblem[] = [];
  for (const [index, entry] of written.entries()) {
    const location = { list, index, rule: entry.name };
    const result = compile(entry);
    if (result.kind === 'rule') rules.push(result.rule);
    else problems.push({ ...location, field: result.field, expression: result.text, ...result.problem });
    if (written.findIndex(({ name }) => name === entry.name) < index) {
      const message = 'is already used by an earlier rule: choose a unique name';
      problems.push({ ...location, field: 'name', expression: '', message });
    }
  }
  const [first, ...others] = problems;
  return first === undefined
    ? { kind: 'compiled', rules }
    : { kind: 'problems', problems: [first, ...others] };
}

/** The maximum length of a quoted expression, so that several fit into one condition message. */
const MAX_QUOTED_LENGTH = 256;

/** Formats a problem with its location, the expression, the cause and the remedy. */
export function describeProblem({
  list,
  index,
  rule,
  field,
  expression,
  message,
  column,
}: RuleProblem): string {
  const location = `spec.dependencies.${list}[${index}] ("${rule}"), ${field}`;
  if (expression === '') return `${location} ${message}`;
  return `${location}: "${truncate(expression, MAX_QUOTED_LENGTH)}" ${message}${column === undefined ? '' : ` (at character ${column})`}`;
}

/** A rule as a user writes it, in `spec.dependencies.rules`. */
export type UserRule = DRScenarioSpec['dependencies']['rules'][number];
/** A rule as a user writes it, in `spec.dependencies.readiness`. */
export type UserReadiness = DRScenarioSpec['dependencies']['readiness'][number];

export interface CompiledText {
  readonly text: string;
  readonly expression: Expression;
}

export interface CompiledRule {
  readonly name: string;
  readonly match: CompiledText;
  /** With 'object', the expression returns object names. With 'match', it is true for each dependent pair. */
  readonly needs: CompiledText & { readonly by: 'object' | 'match' };
  readonly optional: boolean;
}

export interface CompiledReadiness {
  readonly name: string;
  readonly match: CompiledText;
  readonly ready: CompiledText;
  readonly failed: CompiledText | undefined;
}

export const compileRules = (rules: readonly UserRule[]): Compiled<CompiledRule> =>
  compileAll('rules', rules, compileRule);

export const compileReadiness = (rules: readonly UserReadiness[]): Compiled<CompiledReadiness> =>
  compileAll('readiness', rules, compileReadinessRule);

/** Stops at the first problem, because later problems in the same rule often follow from it. */
function compileRule(rule: UserRule): CompiledOne<CompiledRule> {
  const match = compileBool('match', rule.match);
  if (match.kind === 'problem') return match;
  const source = needsExpressionOf(rule.needs);
  if (source === undefined) {
    const problem = { message: 'must have exactly one of object and match' };
    return { kind: 'problem', field: 'needs', text: '', problem };
  }
  const { by, text } = source;
  const needs = parseExpression(text, by === 'match', by === 'match' ? 'bool' : 'names');
  if (needs.kind === 'problem') return { ...needs, field: `needs.${by}`, text };
  const { name, optional } = rule;
  return {
    kind: 'rule',
    rule: { name, match: match.rule, needs: { by, text, expression: needs.expression }, optional },
  };
}

function needsExpressionOf({ object, match }: UserRule['needs']) {
  if (object !== undefined && match === undefined) return { by: 'object', text: object } as const;
  if (match !== undefined && object === undefined) return { by: 'match', text: match } as const;
  return undefined;
}

function compileReadinessRule(rule: UserReadiness): CompiledOne<CompiledReadiness> {
  const match = compileBool('match', rule.match);
  if (match.kind === 'problem') return match;
  const ready = compileBool('ready', rule.ready);
  if (ready.kind === 'problem') return ready;
  const failed = rule.failed === undefined ? undefined : compileBool('failed', rule.failed);
  if (failed?.kind === 'problem') return failed;
  return {
    kind: 'rule',
    rule: { name: rule.name, match: match.rule, ready: ready.rule, failed: failed?.rule },
  };
}

function compileBool(field: string, text: string): CompiledOne<CompiledText> {
  const parsed = parseExpression(text, false, 'bool');
  if (parsed.kind === 'problem') return { ...parsed, field, text };
  return { kind: 'rule', rule: { text, expression: parsed.expression } };
}
