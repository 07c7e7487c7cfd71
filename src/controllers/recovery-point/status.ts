/**
 * What this controller says of a RecoveryPoint. The scenario's controller says all
 * the rest, so each writes its fields under a name of its own, and neither undoes
 * what the other says.
 */
import type { KubeObject } from '../../api/object.ts';
import { FIELD_MANAGER } from '../../api/ownership.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';
import type { RecoveryPointStatus } from '../../api/v1alpha1/recovery-point.ts';
import type { Cluster } from '../../kube/cluster.ts';

/** @throws KubeError */
export async function say(
  { kept, message }: Pick<RecoveryPointStatus, 'kept' | 'message'>,
  { kind, metadata: { name, namespace = '' } }: KubeObject,
  objective: Cluster,
  signal: AbortSignal,
): Promise<void> {
  const status = { ...(kept === undefined ? {} : { kept }), ...(message === undefined ? {} : { message }) };
  await objective.apply(
    { apiVersion: API_VERSION, kind, metadata: { name, namespace }, status },
    { fieldManager: `${FIELD_MANAGER}-recovery-point`, force: true, subresource: 'status' },
    signal,
  );
}
