/**
 * Parses and type-checks the CEL expressions in user rules, and converts them to the subset in expression.ts. This
 * is the only module that uses the CEL library. Unsupported features are rejected here, with their position and an
 * alternative, so that they do not surface later during evaluation.
 */
import { type ASTNode, Environment, ParseError } from '@marcbachmann/cel-js';
import { type Expression, type Literal, MACROS, type Operator } from './expression.ts';
import { FUNCTIONS } from './functions.ts';
import { OPERATORS } from './operators.ts';

/** The required result of an expression: a boolean, or an object name or list of object names. */
export type ResultType = 'bool' | 'names';

export type ParsedExpression =
  | { readonly kind: 'expression'; readonly expression: Expression }
  /** The problem and the remedy, worded to continue "the expression …". */
  | { readonly kind: 'problem'; readonly message: string };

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
  try {
    // Convert before reporting type errors: for an unsupported function, the checker may only report a type mismatch.
    const expression = convert(environment.parse(text).ast, 0);
    if (!checked.valid) return fromChecker(checked.error, text, pair);
    const { type = 'dyn' } = checked;
    if (TYPES[resultType].includes(type)) return { kind: 'expression', expression };
    return problem(`returns ${type}, but must return ${EXPECTED[resultType]}`, 1);
  } catch (error) {
    if (error instanceof Refusal) return problem(error.message, error.column);
    throw error;
  }
}

/** @param column the position in the expression, counted from 1 */
const problem = (message: string, column?: number): ParsedExpression => ({
  kind: 'problem',
  message: column === undefined ? message : `${message} (at character ${column})`,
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
class Refusal extends Error {
  readonly column: number;

  constructor(message: string, { start }: ASTNode) {
    super(message);
    this.column = start + 1;
  }
}

/**
 * @param nested the number of enclosing macros
 * @throws Refusal
 */
function convert(node: ASTNode, nested: number): Expression {
  const part = (inner: ASTNode): Expression => convert(inner, nested);
  if (isBinary(node))
    return { op: 'binary', operator: node.op, left: part(node.args[0]), right: part(node.args[1]) };
  switch (node.op) {
    case 'value':
      if (isLiteral(node.args)) return { op: 'value', value: node.args };
      throw new Refusal(
        'uses bytes or an unsigned number, which rules do not support: use a string or a number',
        node,
      );
    case 'id':
      return { op: 'variable', name: node.args };
    case '.':
      return { op: 'field', of: part(node.args[0]), name: node.args[1] };
    case '[]':
      return { op: 'index', of: part(node.args[0]), at: part(node.args[1]) };
    case 'list':
      return { op: 'list', items: node.args.map(part) };
    case '!_':
      return { op: 'not', of: part(node.args) };
    case '-_':
      return { op: 'negate', of: part(node.args) };
    case '&&':
    case '||':
      return { op: node.op === '&&' ? 'and' : 'or', left: part(node.args[0]), right: part(node.args[1]) };
    case '?:': {
      const [condition, yes, no] = node.args;
      return { op: 'choice', whenTrue: part(yes), whenFalse: part(no), condition: part(condition) };
    }
    case 'call':
      return convertCall(node, node.args[0], node.args[1], nested);
    case 'rcall':
      return convertMethod(node, node.args, nested);
    case 'map':
    case '.?':
    case '[?]':
      throw new Refusal(
        'uses a map literal or an optional field, which rules do not support: use has() and ?:',
        node,
      );
  }
}

function isBinary(node: ASTNode): node is Extract<ASTNode, { readonly op: Operator }> {
  return Object.hasOwn(OPERATORS, node.op);
}

function isLiteral(value: unknown): value is Literal {
  return value === null || ['string', 'number', 'bigint', 'boolean'].includes(typeof value);
}

function convertCall(node: ASTNode, name: string, nodes: readonly ASTNode[], nested: number): Expression {
  const [first] = nodes;
  if (name === 'has' && first?.op === '.')
    return { op: 'has', of: convert(first.args[0], nested), name: first.args[1] };
  if (!FUNCTIONS.has(`${name}/${nodes.length}`)) throw unsupportedFunction(node, name);
  return { op: 'call', name, args: nodes.map((argument) => convert(argument, nested)) };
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
): Expression {
  const macro = MACROS.find((one) => one === name);
  if (macro === undefined) return convertCall(node, name, [receiver, ...args], nested);
  if (nested >= MAX_MACRO_DEPTH)
    throw new Refusal(
      `nests ${macro}() more than ${MAX_MACRO_DEPTH} deep: split the rule into several`,
      node,
    );
  const [variable, first, second] = args;
  if (variable?.op !== 'id' || first === undefined) throw unsupportedFunction(node, name);
  const over = convert(receiver, nested);
  const condition = second && { condition: convert(first, nested + 1) };
  const body = convert(second ?? first, nested + 1);
  return { op: 'macro', macro, over, variable: variable.args, ...condition, body };
}
