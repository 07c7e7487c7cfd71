/**
 * Waits for operators in the target to create the objects that they manage, and restores those objects if they do not.
 * The timeout depends on whether the operator shows any activity, so that a missing operator cannot keep the
 * application down.
 */

import { type KubeObject, parseRefKey } from '../../api/object.ts';
import { seconds } from '../../domain/base/time.ts';
import {
  hasOperatorStatus,
  OPERATOR_STATUS_TIMEOUT,
  owningCustomResource,
} from '../../domain/data/operators/operator-managed.ts';
import { isUnsealable } from '../../domain/data/operators/secret-providers.ts';
import { fieldManagersOf, isUserManager } from '../../domain/graph/gitops/field-managers.ts';
import type { ApplyOutcome } from '../apply-outcome.ts';
import { normalize } from '../objects/normalize.ts';
import type { RestoreContext } from './context.ts';

/** Counted from the owner's creation. Operators start within seconds but create their objects sequentially. */
const ACTIVE_OPERATOR_TIMEOUT = seconds(30);

/**
 * @param captured an object that does not exist in the target
 * @returns undefined if it should be restored now
 * @throws KubeError
 */
export async function awaitOperator(
  { target, point, operatorTimers: timers }: RestoreContext,
  key: string,
  captured: KubeObject,
  signal: AbortSignal,
): Promise<ApplyOutcome | undefined> {
  const ownerKey = owningCustomResource(captured, point);
  const owner = ownerKey === undefined ? undefined : parseRefKey(ownerKey);
  if (timers === undefined || ownerKey === undefined || owner === undefined) return undefined;
  // An object that is ordered before its owner is a dependency of that owner.
  if (target.owners.ownedBefore(ownerKey).includes(key)) return undefined;
  const { cluster } = target;
  const type = await cluster.typeFor(owner, signal);
  const live = type && (await cluster.get(type, owner, signal));
  if (live === undefined || isUnsealable(live)) return undefined;
  const timeout = isOperated(live, point.object(ownerKey))
    ? ACTIVE_OPERATOR_TIMEOUT
    : OPERATOR_STATUS_TIMEOUT;
  if (timers.elapsed(ownerKey) >= timeout) return undefined;
  const cause = `waiting for the operator of ${ownerKey} to create it in ${cluster.name}`;
  const remedy = 'Antipode restores it if that does not happen soon';
  return { kind: 'awaited', key, message: `${key}: ${cause}; ${remedy}`, why: { cause, remedy } };
}

/** Whether a controller has written to a custom resource, or its status. */
function isOperated(live: KubeObject, captured: KubeObject | undefined): boolean {
  const restored = new Set(captured === undefined ? [] : normalize(captured).metadata.finalizers);
  return (
    hasOperatorStatus(live) ||
    (live.metadata.finalizers ?? []).some((finalizer) => !restored.has(finalizer)) ||
    fieldManagersOf(live).some((manager) => !isUserManager(manager))
  );
}
