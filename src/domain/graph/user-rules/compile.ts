/**
 * Compiles the rules of a scenario. The result is either all the rules or a list of problems. It needs only the
 * rules, so an invalid one is rejected before any cluster is queried.
 */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { parseExpression } from './cel.ts';
import type { Expression } from './expression.ts';
import { type Compiled, type CompiledOne, compileAll } from './problems.ts';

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
