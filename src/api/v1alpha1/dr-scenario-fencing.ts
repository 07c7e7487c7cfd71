/** Fencing status of a DRScenario: the fences, and the previous region's unreplicated changes. */

import { z } from 'zod';
import { messageText, objectName, timestamp } from './common.ts';
import { MAX_EARLIER_REGIONS } from './placement.ts';
import { keyedBy, listOf, optionalBoolean, optionalInt, textUpTo } from './text.ts';

const regionPermission = z.enum(['bothWays', 'recovery.tests', 'hooks.enabled', 'mover.enabled']);
/** A group of permissions in a region, named after the chart value that grants it. */
export type RegionPermission = z.infer<typeof regionPermission>;

const fence = z.object({
  region: objectName.describe('Name of a RegionHealth.'),
  state: z
    .enum(['Open', 'Closing', 'Closed'])
    .optional()
    .describe(
      'Last observed state. Open: Pods may start. Closing: new Pods are rejected, but some are still running. Closed: fenced. Absent: the region has no fence.',
    ),
  epoch: optionalInt.describe('Epoch of the fence.'),
  closable: optionalBoolean.describe(
    'Whether Antipode is permitted to fence the region. Absent: the region was never reachable.',
  ),
  lacks: listOf(regionPermission.options.length, regionPermission)
    .optional()
    .describe('The chart values whose permissions the region did not grant at the last check.'),
});
export type FenceStatus = z.infer<typeof fence>;
export const fencesStatus = listOf(MAX_EARLIER_REGIONS + 4, fence).meta(keyedBy('region'));

export const MAX_LISTED_CHANGES = 32;
const listed = listOf(MAX_LISTED_CHANGES, messageText);

export const divergenceStatus = z.object({
  region: objectName.describe('The previously active region.'),
  since: timestamp.describe('Time of the recovery point. Later writes exist only in that region.'),
  overlapMillis: z
    .int()
    .describe(
      'Longest possible time that both regions served traffic: from the start of the failover until fencing.',
    ),
  objects: z.int().describe('Number of objects that were added, changed or deleted there.'),
  changes: listed.describe('The first of those objects, with the fields that differ.'),
  claims: listed.describe('The first of the PVCs that may have newer data there.'),
  file: textUpTo(1024).describe("Store key of the full list, including the objects' contents."),
  keptUntil: timestamp
    .optional()
    .describe('Internal: written before 0.6.0, and ignored: the file stays until you delete it.'),
});
export type DivergenceStatus = z.infer<typeof divergenceStatus>;
