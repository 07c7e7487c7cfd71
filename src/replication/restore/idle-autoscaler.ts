/**
 * A HorizontalPodAutoscaler scales up from zero replicas only if its own status says that it scaled down. A restored
 * one has no status, so a workload that was idle at the capture would never start. One that a failback finds
 * may still say so from before the move, and would start a workload that has been stopped since.
 */
import { numberAt, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { isOurs, RECOVERY_POINT_ANNOTATION } from '../../api/ownership.ts';
import { scalesFromZero } from '../../domain/graph/infer/scaling.ts';
import { kindOf } from '../../domain/objects/kinds.ts';
import { conditionOf } from '../../domain/objects/status.ts';
import { findOne } from '../../system/kube/requests.ts';
import { applyStatus } from './apply-status.ts';
import type { RestoreContext } from './sessions.ts';

/** Idempotent. @param live it is restored after its workload. @throws KubeError */
export async function resumeIdleAutoscaler(
  { target: { cluster }, point, options, scenario }: RestoreContext,
  captured: KubeObject,
  live: KubeObject,
  signal: AbortSignal,
): Promise<void> {
  if (kindOf(live) !== 'HorizontalPodAutoscaler.autoscaling') return;
  const isIdle = scalesFromZero(captured);
  if (isIdle === (conditionOf(live, 'ScaledToZero')?.status === 'True')) return;
  if (!isIdle && !isOurs(live, scenario)) return;
  // A selective restore leaves other objects as they are, and their workload may have been stopped since.
  const isWritten = live.metadata.annotations?.[RECOVERY_POINT_ANNOTATION] === point.manifest.name;
  if (options.overwrites !== undefined && !isWritten) return;
  const target = (field: string): string => textAt(live, 'spec', 'scaleTargetRef', field) ?? '';
  const type = { apiVersion: target('apiVersion'), kind: target('kind') };
  const workload = await findOne(cluster, type, { ...live.metadata, name: target('name') }, signal);
  if ((numberAt(workload, 'spec', 'replicas') ?? 0) > 0) return;
  const condition = {
    type: 'ScaledToZero',
    status: isIdle ? 'True' : 'False',
    reason: isIdle ? 'ScaledToZero' : 'NotScaledToZero',
    message: `the workload was ${isIdle ? 'idle' : 'stopped'} in recovery point ${point.manifest.name}`,
    lastTransitionTime: point.manifest.capturedAt,
  };
  await applyStatus(cluster, live, { conditions: [condition] }, signal);
}
