/** `status.standby` of a DRScenario: the state of the warm standby. */
import { z } from 'zod';
import { messageText, objectName, timestamp } from './common.ts';

const difference = z.object({
  object: z.string().max(600).describe('`Kind/namespace/name`.'),
  message: messageText.describe('How the object differs from the desired state, and why.'),
});

const heldBack = z.object({
  reason: messageText.describe('Why the objects are deferred until a failover.'),
  objects: z.int().describe('Number of objects.'),
});

export const standbyStatus = z.object({
  region: z.string().max(253).describe('The region of the standby.'),
  point: objectName.describe('The recovery point that the standby is based on.'),
  at: timestamp.describe('When the standby was last reconciled.'),
  objects: z.int().describe('Number of objects in the recovery point.'),
  applied: z.int().describe('Number of objects that are applied and inactive.'),
  heldBack: z.int().describe('Number of objects that only a failover creates.'),
  heldBackWhy: z
    .array(heldBack)
    .max(32)
    .meta({ 'x-kubernetes-list-type': 'atomic' })
    .describe('Why those objects are deferred.'),
  drifted: z.int().describe('Number of objects whose drift was corrected in the last reconcile.'),
  pruned: z
    .int()
    .describe('Number of objects deleted in the last reconcile because they no longer exist in the source.'),
  differences: z
    .array(difference)
    .max(16)
    .meta({ 'x-kubernetes-list-type': 'atomic' })
    .describe('Objects that differ from the desired state.'),
});
export type StandbyStatus = z.infer<typeof standbyStatus>;
