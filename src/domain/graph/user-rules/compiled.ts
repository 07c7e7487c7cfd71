/** The entry point for validating and compiling all user rules of a spec. */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import {
  type Compiled,
  type CompiledReadiness,
  type CompiledRule,
  compileReadiness,
  compileRules,
  describeProblem,
  type RuleProblem,
  type UserReadiness,
} from './compile.ts';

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
export function ruleProblems({ rules, readiness }: DRScenarioSpec['dependencies']): readonly RuleProblem[] {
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
  throw new InvalidRulesError(compiled.problems.map(describeProblem).join('; '));
}
