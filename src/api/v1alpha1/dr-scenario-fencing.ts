/** The part of a DRScenario's status that says which region is closed, and what that had of its own. */
import { z } from 'zod';
import { objectName, sentence, timestamp } from './common.ts';

const gate = z.object({
  region: objectName.describe('Name of a RegionHealth.'),
  state: z
    .enum(['Open', 'Closing', 'Closed'])
    .optional()
    .describe('As last seen. Closing: no Pod starts, and some have not ended. Absent: it has no gate.'),
  epoch: z.int().optional().describe('Of the gate.'),
  closable: z.boolean().optional().describe('Whether Antipode may close it. Absent: it never answered.'),
});
export type GateStatus = z.infer<typeof gate>;
export const gatesStatus = z
  .array(gate)
  .max(4)
  .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['region'] });

export const LISTED_CHANGES = 32;
const listed = z.array(sentence).max(LISTED_CHANGES).meta({ 'x-kubernetes-list-type': 'atomic' });

export const divergenceStatus = z.object({
  region: objectName.describe('The region that was left.'),
  since: timestamp.describe('The instant of the recovery point: what it wrote later is only there.'),
  overlapMillis: z
    .int()
    .describe(
      'For at most so long both regions may have served: from the start of the failover until it was closed.',
    ),
  objects: z.int().describe('Objects that were added, changed or deleted there.'),
  changes: listed.describe('The first of them, with the fields that differ.'),
  claims: listed.describe('The first of the claims whose volumes there may have newer data.'),
  file: z.string().max(1024).describe('In the store: the whole list, with the objects as they were.'),
  keptUntil: timestamp.describe('When that file is removed.'),
});
export type DivergenceStatus = z.infer<typeof divergenceStatus>;

export const REMEMBERED_MOVES = 32;
export const movedBy = z
  .array(objectName)
  .max(REMEMBERED_MOVES)
  .meta({ 'x-kubernetes-list-type': 'atomic' })
  .describe('Names of the last DRExecutions that moved it: one that Git applies anew does not run again.');
