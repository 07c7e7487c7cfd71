/**
 * Parses `…-itemoperations.json.gz`, the results of the volume operations that continue after a Backup or Restore has
 * written its objects. It is the only record of a failed data transfer, because the PVC is created regardless. Pure.
 */
import { textAt } from '../../../api/fields.ts';
import { refKey } from '../../../api/object.ts';

export interface PvcOperation {
  /** refKey. */
  readonly claim: string;
  /** Also false for an operation whose result is unknown. */
  readonly isCompleted: boolean;
  /** The error reported by the data mover or Velero. */
  readonly error: string | undefined;
}

/** @param file the parsed file, or undefined if it is missing */
export function pvcOperations(file: unknown): readonly PvcOperation[] {
  const operations: readonly unknown[] = Array.isArray(file) ? file : [];
  return operations.flatMap((operation) => {
    const identifier = (field: string) => textAt(operation, 'spec', 'resourceIdentifier', field);
    const namespace = identifier('Namespace');
    const name = identifier('Name');
    if (identifier('Resource') !== 'persistentvolumeclaims' || namespace === undefined || name === undefined)
      return [];
    return [
      {
        claim: refKey({ group: '', kind: 'PersistentVolumeClaim', namespace, name }),
        isCompleted: textAt(operation, 'status', 'phase') === 'Completed',
        error: textAt(operation, 'status', 'error'),
      },
    ];
  });
}
