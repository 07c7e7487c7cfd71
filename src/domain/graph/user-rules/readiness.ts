/**
 * Applies the user's readiness rules. During a capture, all rules are dry-run on the source objects, so that a
 * rule that is too expensive or names a nonexistent field is reported before it is needed. During a restore, they
 * are evaluated on the live object.
 */

import type { KubeObject } from '../../../api/object.ts';
import { failed as hasFailed, ready as isReady, progressing } from '../readiness/verdict.ts';
import type { Readiness } from '../types.ts';
import { evaluate, type Scope } from './evaluate.ts';
import type { CompiledReadiness, CompiledText } from './expression.ts';
import { alwaysFails, matchesNothing, neverReady, overBudget, type RuleFinding } from './findings.ts';
import { type Budget, DEFAULT_BUDGET, Meter, OverBudgetError } from './meter.ts';
import { evaluateCached, Trials } from './trials.ts';
import { Failure } from './values.ts';
import { type VisibleObject, visibleObjectsOf, withoutSecretData } from './visible.ts';

/**
 * @param object the live object, including its status
 * @returns undefined if no rule matches; otherwise the object is ready only if every matching rule reports it
 *   ready
 */
export function readinessByRules(
  rules: readonly CompiledReadiness[],
  object: KubeObject,
  budget: Budget = DEFAULT_BUDGET,
): Readiness | undefined {
  if (rules.length === 0) return undefined;
  const scope = scopeOf(withoutSecretData(object));
  const meter = new Meter(budget);
  const verdicts = rules.flatMap((rule) => verdictOf(rule, scope, meter) ?? []);
  return (
    verdicts.find(({ kind }) => kind === 'failed') ??
    verdicts.find(({ kind }) => kind === 'progressing') ??
    verdicts[0]
  );
}

function verdictOf(rule: CompiledReadiness, scope: Scope, meter: Meter): Readiness | undefined {
  const run = ({ expression }: CompiledText): unknown => {
    meter.startEvaluation();
    return evaluate(expression, scope, meter);
  };
  meter.startRule();
  try {
    if (run(rule.match) !== true) return undefined;
    if (rule.failed !== undefined && run(rule.failed) === true) {
      return hasFailed(`failed according to rule "${rule.name}": ${rule.failed.text}`);
    }
    const value = run(rule.ready);
    if (value === true) return isReady;
    const why = value instanceof Failure ? value.message : `waiting for ${rule.ready.text}`;
    return progressing(`not ready according to rule "${rule.name}": ${why}`);
  } catch (error) {
    if (!(error instanceof OverBudgetError)) throw error;
    // The rule passed its dry run during the capture, so the object has grown since. Waiting would not help.
    return hasFailed(`rule "${rule.name}" cannot be evaluated: it takes ${error.message}`);
  }
}

/**
 * Returns the keys of the objects that any rule matches, whether or not they are ready. An object for which
 * `match` exceeds the budget is included, because no other rule can decide its readiness either.
 */
export function keysWithReadinessRule(
  rules: readonly CompiledReadiness[],
  objects: ReadonlyMap<string, KubeObject>,
): ReadonlySet<string> {
  if (rules.length === 0) return new Set();
  const meter = new Meter(DEFAULT_BUDGET);
  const matchesObject =
    (object: KubeObject) =>
    ({ match }: CompiledReadiness): boolean => {
      meter.startRule();
      try {
        return evaluateCached(match.expression, scopeOf(withoutSecretData(object)), meter) === true;
      } catch (error) {
        if (!(error instanceof OverBudgetError)) throw error;
        return true;
      }
    };
  return new Set([...objects].flatMap(([key, object]) => (rules.some(matchesObject(object)) ? key : [])));
}

const scopeOf = (object: KubeObject): Scope => ({ name: 'object', value: object });

/** Dry-runs the rules on the objects and returns the findings in rule order. `budget` bounds the work. */
export function dryRunReadinessRules(
  rules: readonly CompiledReadiness[],
  objects: readonly KubeObject[],
  budget: Budget = DEFAULT_BUDGET,
): readonly RuleFinding[] {
  if (rules.length === 0) return [];
  const visibleObjects = visibleObjectsOf(objects);
  const meter = new Meter(budget);
  return rules.flatMap((rule) => dryRunRule(rule, visibleObjects, meter));
}

function dryRunRule(
  rule: CompiledReadiness,
  visibleObjects: readonly VisibleObject[],
  meter: Meter,
): readonly RuleFinding[] {
  const trialsOf = ({ expression }: CompiledText) => new Trials(expression, meter);
  const match = trialsOf(rule.match);
  const ready = trialsOf(rule.ready);
  const failed = rule.failed === undefined ? undefined : trialsOf(rule.failed);
  const location = { list: 'readiness' as const, rule: rule.name };
  let at = '';
  let matched = 0;
  meter.startRule();
  try {
    for (const { key, object } of visibleObjects) {
      at = key;
      const scope = scopeOf(object);
      if (!match.isTrue(key, scope)) continue;
      matched += 1;
      failed?.isTrue(key, scope);
      ready.isTrue(key, scope);
    }
  } catch (error) {
    if (!(error instanceof OverBudgetError)) throw error;
    return [overBudget({ ...location, object: at }, error)];
  }
  const failing = { match: match.alwaysFailed, failed: failed?.alwaysFailed };
  const findings = Object.entries(failing).flatMap(([field, failure]) =>
    failure === undefined ? [] : [alwaysFails({ ...location, object: failure.key }, field, failure.message)],
  );
  const never = ready.alwaysFailed;
  if (never !== undefined) findings.push(neverReady({ ...location, object: never.key }, never.message));
  const matchedNothing = matched === 0 && findings.length === 0;
  return matchedNothing ? [matchesNothing({ ...location, object: '' })] : findings;
}
