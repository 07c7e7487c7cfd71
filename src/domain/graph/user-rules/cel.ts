/**
 * Parses and type-checks the CEL expressions in user rules, and converts them to the subset in expression.ts. This
 * is the only module that uses the CEL library. Unsupported features are rejected here, with their position and an
 * alternative, so that they do not surface later during evaluation.
 */
import { type ASTNode, Environment, ParseError } from '@marcbachmann/cel-js';
import type { Expression, Literal, Macro, Operator } from './expression.ts';
import { FUNCTIONS } from './functions.ts';
import { OPERATORS } from './operators.ts';

/** The required result of an expression: a boolean, or an object name or list of object names. */
export type ResultType = 'bool' | 'names';

export interface ExpressionProblem {
  readonly message: string;
  /** The position in the expression, counted from 1. */
  readonly column?: number;
}

export type ParsedExpression =
  | { readonly kind: 'expression'; readonly expression: Expression }
  | { readonly kind: 'problem'; readonly problem: ExpressionProblem };

/** These bound the recursion of all code that walks an expression. 1024 characters rarely reach them. */
const LIMITS = {
  maxAstNodes: 400,
  maxDepth: 40,
  maxListElements: 64,
  maxMapEntries: 64,
  maxCallArguments: 8,
};
const MAX_LENGTH = 1024;
/** Each level multiplies the cost by the length of a list. */
const MAX_MACRO_DEPTH = 3;

// Objects are dynamically typed maps, because their kinds are not known until run time.
const oneObject = new Environment({ limits: LIMITS, homogeneousAggregateLiterals: false }).registerVariable(
  'object',
  'map<string, dyn>',
);
const twoObjects = oneObject.clone().registerVariable('other', 'map<string, dyn>');

const TYPES: Readonly<Record<ResultType, readonly string[]>> = {
  bool: ['bool', 'dyn'],
  // `list<T>` is the type of an empty list.
  names: ['string', 'list', 'list<string>', 'list<T>', 'dyn'],
};
const EXPECTED: Readonly<Record<ResultType, string>> = {
  bool: 'true or false',
  names: "a string such as 'StatefulSet/shop/db', or a list of such strings",
};

/** @param pair whether the expression may use `other` in addition to `object` */
export function parseExpression(text: string, pair: boolean, resultType: ResultType): ParsedExpression {
  if (text.length > MAX_LENGTH) return problem(`is longer than ${MAX_LENGTH} characters`);
  const environment = pair ? twoObjects : oneObject;
  const checked = environment.check(text);
  if (checked.error instanceof ParseError) return fromChecker(checked.error, text, pair);
  // Convert before reporting type errors: for an unsupported function, the checker may only report a type
  // mismatch.
  const expression = convert(environment.parse(text).ast, 0);
  if (expression instanceof Refusal) return { kind: 'problem', problem: expression.problem };
  if (!checked.valid) return fromChecker(checked.error, text, pair);
  const { type = 'dyn' } = checked;
  if (TYPES[resultType].includes(type)) return { kind: 'expression', expression };
  return problem(`returns ${type}, but must return ${EXPECTED[resultType]}`, 1);
}

const problem = (message: string, column?: number): ParsedExpression => ({
  kind: 'problem',
  problem: column === undefined ? { message } : { message, column },
});

type CheckError = ReturnType<Environment['check']>['error'];

function fromChecker(error: CheckError, text: string, pair: boolean): ParsedExpression {
  const start = error?.range?.start;
  const column = start === undefined ? undefined : Math.min(start, text.length) + 1;
  const summary = error?.summary ?? 'cannot be parsed';
  const limit = /^Exceeded (maxAstNodes|maxDepth|maxListElements|maxCallArguments)/.test(summary);
  if (limit) return problem('is too large or nested too deeply: split the rule into several', column);
  const unknown = /^Unknown variable: (\w+)/.exec(summary)?.[1];
  if (unknown === undefined) return problem(`is not a valid expression: ${summary}`, column);
  const available = pair ? '`object` and `other` are' : 'only `object` is';
  return problem(`uses the unknown variable ${unknown}: ${available} available here`, column);
}

/** Carries a problem out of {@link convert}. */
class Refusal {
  readonly problem: ExpressionProblem;

  constructor(message: string, { start }: ASTNode) {
    this.problem = { message, column: start + 1 };
  }
}

const MACROS: Readonly<Record<string, Macro>> = {
  all: 'all',
  exists: 'exists',
  exists_one: 'exists_one',
  filter: 'filter',
  map: 'map',
};

/** @param nested the number of enclosing macros */
function convert(node: ASTNode, nested: number): Converted {
  if (isBinary(node)) return binary(node.op, node.args, nested);
  switch (node.op) {
    case 'value':
      return literal(node, node.args);
    case 'id':
      return { op: 'variable', name: node.args };
    case '.':
      return convertOne(node.args[0], nested, (of) => ({ op: 'field', of, name: node.args[1] }));
    case '[]':
      return convertTwo(node.args, nested, (of, at) => ({ op: 'index', of, at }));
    case 'list':
      return convertAll(node.args, nested, (items) => ({ op: 'list', items }));
    case '!_':
      return convertOne(node.args, nested, (of) => ({ op: 'not', of }));
    case '-_':
      return convertOne(node.args, nested, (of) => ({ op: 'negate', of }));
    case '&&':
      return convertTwo(node.args, nested, (left, right) => ({ op: 'and', left, right }));
    case '||':
      return convertTwo(node.args, nested, (left, right) => ({ op: 'or', left, right }));
    case '?:':
      return choice(node.args, nested);
    case 'call':
      return convertCall(node, node.args[0], node.args[1], nested);
    case 'rcall':
      return convertMethod(node, node.args, nested);
    case 'map':
    case '.?':
    case '[?]':
      return new Refusal(
        'uses a map literal or an optional field, which rules do not support: use has() and ?:',
        node,
      );
  }
}

function isBinary(node: ASTNode): node is Extract<ASTNode, { readonly op: Operator }> {
  return Object.hasOwn(OPERATORS, node.op);
}

type Converted = Expression | Refusal;

function convertOne(node: ASTNode, nested: number, build: (part: Expression) => Expression): Converted {
  const part = convert(node, nested);
  return part instanceof Refusal ? part : build(part);
}

function convertTwo(
  [first, second]: readonly [ASTNode, ASTNode],
  nested: number,
  build: (first: Expression, second: Expression) => Converted,
): Converted {
  const left = convert(first, nested);
  if (left instanceof Refusal) return left;
  const right = convert(second, nested);
  return right instanceof Refusal ? right : build(left, right);
}

function convertAll(
  nodes: readonly ASTNode[],
  nested: number,
  build: (parts: readonly Expression[]) => Expression,
): Converted {
  const parts: Expression[] = [];
  for (const node of nodes) {
    const part = convert(node, nested);
    if (part instanceof Refusal) return part;
    parts.push(part);
  }
  return build(parts);
}

function binary(operator: Operator, sides: readonly [ASTNode, ASTNode], nested: number): Converted {
  return convertTwo(sides, nested, (left, right) => ({ op: 'binary', operator, left, right }));
}

function choice([conditionNode, yes, no]: readonly [ASTNode, ASTNode, ASTNode], nested: number): Converted {
  return convertTwo([yes, no], nested, (whenTrue, whenFalse) =>
    convertOne(conditionNode, nested, (condition) => ({ op: 'choice', condition, whenTrue, whenFalse })),
  );
}

function literal(node: ASTNode, value: unknown): Converted {
  return isLiteral(value)
    ? { op: 'value', value }
    : new Refusal(
        'uses bytes or an unsigned number, which rules do not support: use a string or a number',
        node,
      );
}

function isLiteral(value: unknown): value is Literal {
  return value === null || ['string', 'number', 'bigint', 'boolean'].includes(typeof value);
}

function convertCall(node: ASTNode, name: string, nodes: readonly ASTNode[], nested: number): Converted {
  const [first] = nodes;
  if (name === 'has' && first?.op === '.') {
    return convertOne(first.args[0], nested, (of) => ({ op: 'has', of, name: first.args[1] }));
  }
  return FUNCTIONS.has(`${name}/${nodes.length}`)
    ? convertAll(nodes, nested, (args) => ({ op: 'call', name, args }))
    : unsupportedFunction(node, name);
}

const FUNCTION_NAMES = [...new Set([...FUNCTIONS.keys()].map((key) => key.replace(/\/.*/, '')))]
  .toSorted()
  .join(', ');

function unsupportedFunction(node: ASTNode, name: string): Refusal {
  return new Refusal(
    `calls ${name}(), which rules do not support: the available functions are has, ${FUNCTION_NAMES}`,
    node,
  );
}

function convertMethod(
  node: ASTNode,
  [name, receiver, args]: readonly [string, ASTNode, readonly ASTNode[]],
  nested: number,
): Converted {
  const macro = MACROS[name];
  if (macro === undefined) return convertCall(node, name, [receiver, ...args], nested);
  if (nested >= MAX_MACRO_DEPTH) {
    return new Refusal(
      `nests ${macro}() more than ${MAX_MACRO_DEPTH} deep: split the rule into several`,
      node,
    );
  }
  const [variable, ...bodies] = args;
  const [first, second] = bodies;
  if (variable?.op !== 'id' || first === undefined) return unsupportedFunction(node, name);
  const over = convert(receiver, nested);
  if (over instanceof Refusal) return over;
  const whole = { op: 'macro', macro, over, variable: variable.args } as const;
  if (second === undefined) return convertOne(first, nested + 1, (body) => ({ ...whole, body }));
  return convertTwo([first, second], nested + 1, (condition, body) => ({ ...whole, condition, body }));
}
