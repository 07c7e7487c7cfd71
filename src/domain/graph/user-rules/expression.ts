/**
 * The syntax tree for the subset of CEL (github.com/google/cel-spec) that user rules may use. It sits between
 * cel.ts, which parses, and evaluate.ts, which evaluates, so that neither the parser's own tree nor any
 * unsupported feature reaches the evaluator.
 */

import { isFields, textAt } from '../../../api/fields.ts';

export const MACROS = ['all', 'exists', 'exists_one', 'filter', 'map'] as const;
export type Operator = '==' | '!=' | 'in' | '+' | '-' | '*' | '/' | '%' | '<' | '<=' | '>' | '>=';
export type Literal = string | number | bigint | boolean | null;

export type Expression =
  | { readonly op: 'value'; readonly value: Literal }
  | { readonly op: 'variable'; readonly name: string }
  | { readonly op: 'field'; readonly of: Expression; readonly name: string }
  /** `has(of.name)` */
  | { readonly op: 'has'; readonly of: Expression; readonly name: string }
  | { readonly op: 'index'; readonly of: Expression; readonly at: Expression }
  | { readonly op: 'list'; readonly items: readonly Expression[] }
  | { readonly op: 'not' | 'negate'; readonly of: Expression }
  | { readonly op: 'and' | 'or'; readonly left: Expression; readonly right: Expression }
  | {
      readonly op: 'choice';
      readonly condition: Expression;
      readonly whenTrue: Expression;
      readonly whenFalse: Expression;
    }
  | {
      readonly op: 'binary';
      readonly operator: Operator;
      readonly left: Expression;
      readonly right: Expression;
    }
  /** A function call. In `a.f(b)`, `a` is the first argument. */
  | { readonly op: 'call'; readonly name: string; readonly args: readonly Expression[] }
  | {
      readonly op: 'macro';
      readonly macro: (typeof MACROS)[number];
      readonly over: Expression;
      readonly variable: string;
      readonly body: Expression;
      /** Set only for `map(variable, condition, body)`. */
      readonly condition?: Expression;
    };

/** Splits a conjunction into its operands: `a && b && c` becomes [a, b, c]. */
export function conjuncts(expression: Expression): readonly Expression[] {
  return expression.op === 'and'
    ? [...conjuncts(expression.left), ...conjuncts(expression.right)]
    : [expression];
}

/** Whether a variable name occurs anywhere, even where a macro shadows it. */
export function mentions(part: unknown, name: string): boolean {
  if (textAt(part, 'op') === 'variable') return textAt(part, 'name') === name;
  return (isFields(part) || Array.isArray(part)) && Object.values(part).some((one) => mentions(one, name));
}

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
