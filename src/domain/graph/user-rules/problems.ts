/** Compiles a list of rules and describes the invalid ones by location, expression, problem and remedy. */
import { truncate } from '../../../api/truncate.ts';
import type { ExpressionProblem } from './cel.ts';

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
export type CompiledOne<Rule> =
  | { readonly kind: 'rule'; readonly rule: Rule }
  | {
      readonly kind: 'problem';
      readonly field: string;
      readonly text: string;
      readonly problem: ExpressionProblem;
    };

/** Returns either all compiled rules of a list or all their problems. */
export function compileAll<Written extends { readonly name: string }, Rule>(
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
