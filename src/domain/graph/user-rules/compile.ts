/**
 * Compiles the rules of a scenario, and describes the invalid ones. The result is either all the rules or a list of
 * problems. It needs only the rules, so an invalid one is rejected before any cluster is queried.
 */

import { truncate } from '../../../api/truncate.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { parseExpression } from './cel.ts';
import type { Expression } from './expression.ts';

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

export type Compiled<Rule> =
  | { readonly kind: 'compiled'; readonly rules: readonly Rule[] }
  | { readonly kind: 'problems'; readonly problems: readonly [RuleProblem, ...RuleProblem[]] };

/** Ends the compilation of a rule, because later problems in the same rule often follow from the first. */
class InvalidField extends Error {
  readonly problem: Omit<RuleProblem, 'list' | 'index' | 'rule'>;

  constructor(problem: InvalidField['problem']) {
    super(problem.message);
    this.problem = problem;
  }
}

/** Returns either all compiled rules of a list or all their problems. */
function compileAll<Written extends { readonly name: string }, Rule>(
  list: RuleList,
  written: readonly Written[],
  compile: (rule: Written) => Rule,
): Compiled<Rule> {
  const rules: Rule[] = [];
  const problems: RuleProblem[] = [];
  for (const [index, entry] of written.entries()) {
    const location = { list, index, rule: entry.name };
    try {
      rules.push(compile(entry));
    } catch (error) {
      if (!(error instanceof InvalidField)) throw error;
      problems.push({ ...location, ...error.problem });
    }
    if (written.findIndex(({ name }) => name === entry.name) < index) {
      const message = 'is already used by an earlier rule: choose a unique name';
      problems.push({ ...location, field: 'name', expression: '', message });
    }
  }
  const [first, ...others] = problems;
  return first ? { kind: 'problems', problems: [first, ...others] } : { kind: 'compiled', rules };
}

/** The maximum length of a quoted expression, so that several fit into one condition message. */
const MAX_QUOTED_LENGTH = 256;

/** Formats a problem with its location, the expression, the cause and the remedy. */
export function describeProblem(problem: RuleProblem): string {
  const { list, index, rule, field, expression, message, column } = problem;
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
  compileAll('readiness', rules, ({ name, match, ready, failed }) => ({
    name,
    match: compileText('match', match),
    ready: compileText('ready', ready),
    failed: failed === undefined ? undefined : compileText('failed', failed),
  }));

function compileRule({ name, optional, needs, ...rule }: UserRule): CompiledRule {
  const match = compileText('match', rule.match);
  const by = needs.object === undefined ? 'match' : 'object';
  const text = needs[by];
  if (text === undefined || (by === 'object' && needs.match !== undefined))
    throw new InvalidField({
      field: 'needs',
      expression: '',
      message: 'must have exactly one of object and match',
    });
  return { name, match, needs: { by, ...compileText(`needs.${by}`, text) }, optional };
}

function compileText(field: string, text: string): CompiledText {
  const parsed = parseExpression(text, field === 'needs.match', field === 'needs.object' ? 'names' : 'bool');
  if (parsed.kind === 'problem') throw new InvalidField({ field, expression: text, ...parsed.problem });
  return { text, expression: parsed.expression };
}
