/** `status.report` of a DRExecution: the result. */

import { z } from 'zod';
import { messageText, timestamp } from './common.ts';
import { replicatorResults } from './dr-scenario-replicators.ts';
import { pvcStatesStatus } from './dr-scenario-volumes.ts';

const criticalStep = z.object({
  id: z.string().max(600).describe('Step ID.'),
  took: z.string().max(32).describe('Duration of the step, e.g. `8s`.'),
});

const networkFigure = z.object({
  from: z.string().max(1024).describe('The client, or the origin of the data.'),
  to: z.string().max(1024).describe('The server, or the destination of the data.'),
  latency: z
    .string()
    .max(32)
    .optional()
    .describe('Median round-trip time of several small requests, e.g. `24ms`.'),
  bandwidth: z
    .string()
    .max(32)
    .optional()
    .describe('Download rate of the recovery point from the store, excluding volume data, e.g. `85 MiB/s`.'),
  measuredAt: timestamp.describe('When the measurement was taken.'),
});
export type NetworkFigure = z.infer<typeof networkFigure>;

export const MAX_PVC_FINDINGS = 2048;
export const MAX_FINDING_NOTES = 20;

const pvcFinding = z.object({
  claim: z.string().max(600).describe('The PVC.'),
  kind: z
    .enum(['proven', 'kept', 'empty', 'pending', 'waits-for-pod', 'refuted'])
    .describe('The result of verifying its data.'),
  message: messageText.optional().describe('Explains the result.'),
  asOf: z.string().max(64).optional().describe('The time of its data, if an earlier copy was restored.'),
  isShared: z.boolean().optional().describe('Whether the source region uses the same storage.'),
});
export type PvcFinding = z.infer<typeof pvcFinding>;

export const findings = z.object({
  pvcs: z
    .array(pvcFinding)
    .max(MAX_PVC_FINDINGS)
    .optional()
    .meta({ 'x-kubernetes-list-type': 'atomic' })
    .describe('The latest result for each PVC.'),
  notes: z
    .array(messageText)
    .max(MAX_FINDING_NOTES)
    .optional()
    .meta({ 'x-kubernetes-list-type': 'atomic' })
    .describe('Warnings about the restored objects.'),
  network: z
    .array(networkFigure)
    .max(8)
    .optional()
    .meta({ 'x-kubernetes-list-type': 'atomic' })
    .describe('The network measurements of a DR test.'),
  completeMembers: z
    .array(messageText)
    .max(MAX_PVC_FINDINGS)
    .optional()
    .meta({ 'x-kubernetes-list-type': 'atomic' })
    .describe('The PVCs of the database members that had every write when the source stopped.'),
  mayLackWrites: z.boolean().optional().describe('Whether a database may have discarded writes.'),
});
export type Findings = z.infer<typeof findings>;

export const report = z.object({
  serving: messageText
    .optional()
    .describe(
      'Whether the application is served or only its Pods are ready, since when and under which hostnames. Absent when unknown.',
    ),
  achievedRpoMillis: z
    .int()
    .optional()
    .describe(
      'Achieved RPO in milliseconds: from the time when the recovery point last matched the source until the source was observed to be down. Absent when the loss is unknown, or is everything in some volumes.',
    ),
  achievedRtoMillis: z
    .int()
    .describe(
      'Achieved RTO in milliseconds: from the Failed verdict (or the start) until all units are ready and DNS is switched. For a failed execution, until its last step. A planned move counts from the end of its `prepare` step.',
    ),
  outageMillis: z
    .int()
    .optional()
    .describe(
      "The users' outage in milliseconds: from when the source last served until the end of the achieved RTO. Present for a move that recovered everything, if that time is known.",
    ),
  outage: z.string().max(32).optional().describe("The users' outage as text."),
  lossless: z
    .boolean()
    .optional()
    .describe('Whether nothing was lost, as after a complete capture of the stopped application.'),
  lossIsGrowing: z
    .boolean()
    .optional()
    .describe('Whether the previous region may still have been accepting writes when the execution ended.'),
  emptyVolumes: z
    .int()
    .optional()
    .describe(
      'Number of volumes, in PVCs or outside them, whose data was lost entirely. Excluded ones do not count.',
    ),
  lost: z
    .string()
    .max(64)
    .describe(
      'The data loss as text: `nothing`, `41s`, `over 41s, growing` while the source may still accept writes, `everything in 2 volumes` or `an unknown amount`.',
    ),
  took: z.string().max(32).describe('Achieved RTO as text, e.g. `12s`.'),
  objectsRestored: z.int().describe('Objects applied in the recovery region.'),
  warnings: z
    .array(messageText)
    .max(64)
    .meta({ 'x-kubernetes-list-type': 'atomic' })
    .describe('Findings that need attention.'),
  notes: z
    .array(messageText)
    .max(64)
    .optional()
    .meta({ 'x-kubernetes-list-type': 'atomic' })
    .describe('Facts that need no action, such as objects that were omitted on purpose.'),
  claims: pvcStatesStatus.optional().describe('Data state of each PVC. PVCs that need attention come first.'),
  replicators: replicatorResults.optional().describe('Data loss of each replicator.'),
  criticalPath: z
    .array(criticalStep)
    .max(64)
    .optional()
    .meta({ 'x-kubernetes-list-type': 'atomic' })
    .describe('The chain of steps that determined the duration, in order. Limited to the 64 slowest.'),
  network: z
    .array(networkFigure)
    .max(8)
    .optional()
    .meta({ 'x-kubernetes-list-type': 'atomic' })
    .describe(
      "For a Test: measurements between the operator and each region's API server, and between the store and the operator. The link between the regions is not measured.",
    ),
});
