/**
 * Writes the RecoveryPoint status fields that this controller owns. The scenario controller writes the others. Each
 * uses its own field manager, so that neither removes the other's fields.
 */
import { definedFields } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { FIELD_MANAGER } from '../../api/ownership.ts';
import { type RecoveryPointStatus, recoveryPointKind } from '../../api/v1alpha1/recovery-point.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { publishStatus } from '../resources.ts';

export const isPointControllerField = (field: string): boolean => field === 'kept' || field === 'message';

/** @throws KubeError */
export async function publishPointStatus(
  { kept, message }: Pick<RecoveryPointStatus, 'kept' | 'message'>,
  object: KubeObject,
  objective: Cluster,
  signal: AbortSignal,
): Promise<void> {
  const status = definedFields({ kept, message });
  const options = { fieldManager: `${FIELD_MANAGER}-recovery-point`, owns: isPointControllerField };
  await publishStatus(objective, recoveryPointKind, object, status, signal, options);
}
