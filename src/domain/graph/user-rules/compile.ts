/**
 * Compiles the rules of a scenario, and describes the invalid ones. The result is either all the rules or a list of
 * problems. It needs only the rules, so an invalid one is rejected before any cluster is queried.
 */

import { truncate } from '../../../api/truncate.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { parseExpression } from './cel.ts';
import type { CompiledReadiness, CompiledRule, CompiledText } from './expression.ts';

/** The lists of `spec.dependencies` that hold rules in CEL. */
export type RuleList = 'rules' | 'readiness';

export type Compiled<Rule> =
  | { readonly kind: 'compiled'; readonly rules: readonly Rule[] }
  /** Each has its location, the expression, the cause and the remedy. */
  | { readonly kind: 'problems'; readonly problems: readonly string[] };

/** Ends the compilation of a rule, because later problems in the same rule often follow from the first. */
class InvalidField extends Error {}

/** Returns either all compiled rules of a list or all their problems. */
function compileAll<Written extends { readonly name: string }, Rule>(
  list: RuleList,
  written: readonly Written[],
  compile: (rule: Written) => Rule,
): Compiled<Rule> {
  const rules: Rule[] = [];
  const problems: string[] = [];
  for (const [index, entry] of written.entries()) {
    const location = `spec.dependencies.${list}[${index}] ("${entry.name}")`;
    try {
      rules.push(compile(entry));
    } catch (error) {
      if (!(error instanceof InvalidField)) throw error;
      problems.push(`${location}, ${error.message}`);
    }
    if (written.findIndex(({ name }) => name === entry.name) < index)
      problems.push(`${location}, name is already used by an earlier rule: choose a unique name`);
  }
  return problems.length > 0 ? { kind: 'problems', problems } : { kind: 'compiled', rules };
}

/** The maximum length of a quoted expression, so that several fit into one condition message. */
const MAX_QUOTED_LENGTH = 256;

/** A rule as a user writes it, in `spec.dependencies.rules`. */
export type UserRule = DRScenarioSpec['dependencies']['rules'][number];
/** A rule as a user writes it, in `spec.dependencies.readiness`. */
export type UserReadiness = DRScenarioSpec['dependencies']['readiness'][number];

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
    throw new InvalidField('needs must have exactly one of object and match');
  return { name, match, needs: { by, ...compileText(`needs.${by}`, text) }, optional };
}

function compileText(field: string, text: string): CompiledText {
  const parsed = parseExpression(text, field === 'needs.match', field === 'needs.object' ? 'names' : 'bool');
  if (parsed.kind === 'expression') return { text, expression: parsed.expression };
  throw new InvalidField(`${field}: "${truncate(text, MAX_QUOTED_LENGTH)}" ${parsed.message}`);
}

export interface UserRules {
  /** Compiled from `spec.dependencies.rules`. */
  readonly needs: readonly CompiledRule[];
  /** Compiled from `spec.dependencies.readiness`. */
  readonly readiness: readonly CompiledReadiness[];
}

export const NO_RULES: UserRules = { needs: [], readiness: [] };

/** An accepted spec contains an invalid rule, for example because an earlier version accepted it. */
export class InvalidRulesError extends Error {
  override readonly name = 'InvalidRulesError';
  readonly code = 'InvalidRules';
}

/** Returns every problem in the rules of a spec. The list is empty if all are valid. */
export function ruleProblems({ rules, readiness }: DRScenarioSpec['dependencies']): readonly string[] {
  return [compileRules(rules), compileReadiness(readiness)].flatMap((compiled) =>
    compiled.kind === 'problems' ? compiled.problems : [],
  );
}

/**
 * Compiles the rules of an accepted spec. They were validated when the spec was accepted.
 * @throws InvalidRulesError naming every invalid rule and its problem
 */
export function compiledRules({ dependencies }: DRScenarioSpec): UserRules {
  return {
    needs: rulesOrThrow(compileRules(dependencies.rules)),
    readiness: compiledReadiness(dependencies.readiness),
  };
}

/** @throws InvalidRulesError */
export const compiledReadiness = (rules: readonly UserReadiness[]): readonly CompiledReadiness[] =>
  rulesOrThrow(compileReadiness(rules));

function rulesOrThrow<Rule>(compiled: Compiled<Rule>): readonly Rule[] {
  if (compiled.kind === 'compiled') return compiled.rules;
  throw new InvalidRulesError(compiled.problems.join('; '));
}
