/**
 * Writes the RecoveryPoint status fields that this controller owns. The scenario controller writes the others. Each
 * uses its own field manager, so that neither removes the other's fields.
 */
import type { KubeObject } from '../../api/object.ts';
import { FIELD_MANAGER } from '../../api/ownership.ts';
import { API_VERSION } from '../../api/v1alpha1/common.ts';
import type { RecoveryPointStatus } from '../../api/v1alpha1/recovery-point.ts';
import type { Cluster } from '../../kube/cluster.ts';

/** @throws KubeError */
export async function publishPointStatus(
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
