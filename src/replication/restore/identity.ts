/** Writes the identity that an operator keeps in the status of a restored resource. See domain/status-identity.ts. */

import { type KubeObject, objectKey } from '../../api/object.ts';
import { isOurs } from '../../api/ownership.ts';
import {
  isIdentityPending,
  requiresIdentity,
  restoredStatus,
  resumingAnnotations,
} from '../../domain/data/operators/status-identity.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { listOf } from '../../system/kube/requests.ts';
import { PVCS } from '../../system/kube/resource-types.ts';
import type { ApplyOutcome } from '../apply-outcome.ts';
import { applyStatus } from './apply-status.ts';
import { notServed } from './blockers.ts';
import type { RestoreContext } from './context.ts';
import { withNote } from './object.ts';

/**
 * Also resumes the operator. Idempotent.
 * @throws KubeError, and leaves the resource paused, if an identity that the operator requires cannot be written
 */
export async function restoreIdentity(
  { target: { cluster }, scenario, point }: RestoreContext,
  captured: KubeObject,
  outcome: ApplyOutcome,
  signal: AbortSignal,
): Promise<ApplyOutcome> {
  if (outcome.kind !== 'applied') return outcome;
  const live = outcome.object;
  if (!isIdentityPending(live) || !isOurs(live, scenario)) return outcome;
  const type = await cluster.typeFor(live, signal);
  if (type === undefined) return notServed(objectKey(live), live.apiVersion, cluster.name);
  const { namespace } = live.metadata;
  const pvcs = namespace === undefined ? [] : await listOf(cluster, PVCS, { namespace }, signal);
  const status = restoredStatus(captured, live, point, pvcs);
  const written =
    status === undefined
      ? live
      : await applyStatus(cluster, live, status, signal).catch<KubeObject | string>((error: unknown) => {
          if (!(error instanceof KubeError)) throw error;
          // Without the subresource, the status is an ordinary field.
          if (error.code === 'NotFound') return cluster.mergePatch(type, live.metadata, { status }, signal);
          if (requiresIdentity(live) || (error.code !== 'Invalid' && error.code !== 'Forbidden')) throw error;
          return `its identity could not be written to its status: ${error.message}`;
        });
  const isRefused = typeof written === 'string';
  // If the operator has replaced the status meanwhile, this conflicts, and the next attempt writes it again.
  const unchanged = !isRefused &&
    requiresIdentity(live) && { resourceVersion: written.metadata.resourceVersion };
  const metadata = { uid: live.metadata.uid, ...unchanged, annotations: resumingAnnotations(live) };
  const object = await cluster.mergePatch(type, live.metadata, { metadata }, signal);
  return withNote({ ...outcome, object }, isRefused ? written : undefined);
}
