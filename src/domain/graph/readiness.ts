/**
 * Decides whether a live object is ready. It follows kstatus (sigs.k8s.io/cli-utils/pkg/kstatus), with four
 * differences:
 * - A Job is ready only when it is complete, because its dependants rely on its effects.
 * - A crash-looping Pod is waited for, because most crash only until their dependencies are up.
 * - A Deployment past its progress deadline is waited for, because it may still become ready.
 * - A webhook configuration is ready when its backend is.
 *
 * A user's readiness rule that matches the object takes precedence.
 */

import type { KubeObject } from '../../api/object.ts';
import { isCustomResource, kindOf } from '../objects/kinds.ts';
import { customResource, INGRESS, kindReadiness } from './readiness/rules.ts';
import { readinessSignalsOf } from './readiness/signals.ts';
import { progressing, ready } from './readiness/verdict.ts';
import { isAccountToken } from './selection/account-token.ts';
import type { Readiness, ReadinessContext, ReadinessRule } from './types.ts';
import { readinessByRules } from './user-rules/readiness.ts';

const RULES: ReadonlyMap<string, ReadinessRule> = new Map(
  kindReadiness.flatMap(({ kinds, rule }) => kinds.map((kind) => [kind, rule] as const)),
);

/** Whether an object has to become ready after it is created. This includes custom resources and token Secrets. */
export function hasReadiness(object: KubeObject): boolean {
  const kind = kindOf(object);
  if (kind === 'Secret') return isAccountToken(object);
  if (kind === INGRESS) return readinessSignalsOf(object).length > 0;
  return RULES.has(kind) || isCustomResource(object);
}

/** Whether an object is a custom resource for which only its status and its Pods show that it works. */
export const isJudgedByStatus = (object: KubeObject): boolean =>
  isCustomResource(object) && !RULES.has(kindOf(object));

/** @param object the live object, including its status */
export function readinessOf(object: KubeObject, context: ReadinessContext): Readiness {
  if (object.metadata.deletionTimestamp !== undefined) return progressing('it is being deleted');
  const byUserRule = readinessByRules(context.rules, object);
  if (byUserRule !== undefined) return byUserRule;
  const rule = RULES.get(kindOf(object));
  if (rule !== undefined) return rule(object, context);
  return isCustomResource(object) ? customResource(object, context) : ready;
}
