/**
 * RecoveryPoint: the Kubernetes view of one recovery point in a store. The manifest
 * in the store is the source of truth; this object is derived from it and is
 * recreated if it is lost.
 */

import { z } from 'zod';
import { messageText, objectName } from './common.ts';
import { pointStatus } from './dr-scenario-points.ts';
import { store } from './dr-scenario-store.ts';
import { column, type KindDefinition, messageColumn } from './kind-definition.ts';
import { nonEmptyText, optionalBoolean, textUpTo, validatedBy } from './text.ts';

/** Ensures that deleting the object first deletes its data. */
export const POINT_FINALIZER = 'antipode.dev/recovery-point';

export const recoveryPointSpec = z
  .object({
    scenario: objectName.describe('The DRScenario in the same namespace that the point belongs to.'),
    keep: nonEmptyText(1024)
      .optional()
      .describe(
        'Set to a reason to exempt this recovery point from retention; remove it to allow pruning. Antipode sets it automatically when it detects a mass deletion in the source region.',
      ),
  })
  .meta(validatedBy({ rule: 'self.scenario == oldSelf.scenario', message: 'scenario cannot be changed' }));

const { name: _name, store: _store, ...facts } = pointStatus.shape;

export const recoveryPointStatus = z.object({
  ...z.object(facts).partial().shape,
  store: store.unwrap().optional().describe('The store that holds the point.'),
  data: textUpTo(16)
    .optional()
    .describe('PVCs with data out of all PVCs in the point, e.g. `2/3`. Absent when there are none.'),
  size: textUpTo(16).optional().describe('Size in the store, e.g. `1.2Mi`.'),
  missing: optionalBoolean.describe(
    'The point is incomplete or missing in the store although Antipode did not delete it. Its remaining data is kept until this object is deleted.',
  ),
  kept: textUpTo(1024)
    .optional()
    .describe('Internal: the value of spec.keep that was last recorded in the store.'),
  message: messageText.optional().describe('Why the deletion is pending.'),
});
export type RecoveryPointStatus = z.infer<typeof recoveryPointStatus>;

export const recoveryPointKind: KindDefinition<z.infer<typeof recoveryPointSpec>, RecoveryPointStatus> = {
  kind: 'RecoveryPoint',
  plural: 'recoverypoints',
  shortNames: ['rp'],
  scope: 'Namespaced',
  description: "One copy of a scenario's objects and volume data. Deleting it deletes the stored data.",
  spec: recoveryPointSpec,
  status: recoveryPointStatus,
  rules: [],
  columns: [
    column('Scenario', '.spec.scenario', 'The DRScenario.'),
    column('Captured', '.status.capturedAt', 'Age of the recovery point.', 'date'),
    column(
      'Verified',
      '.status.verifiedAt',
      'Time since the point was read back and compared with the source.',
      'date',
    ),
    column('Proven', '.status.provenAt', 'Time since a DR test of this point last passed.', 'date'),
    column('Data', '.status.data', 'PVCs with data out of all PVCs in the point.'),
    column('Size', '.status.size', 'Its size in the store.'),
    column('Kept', '.spec.keep', 'Why it is kept beyond retention.'),
    messageColumn('Why the deletion is pending.'),
  ],
};
