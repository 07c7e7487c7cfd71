/** `status.replication` and `status.graph` of a DRScenario. */
import { z } from 'zod';
import { messageText, timestamp } from './common.ts';

export const replicationStatus = z.object({
  lastStartedAt: timestamp.optional().describe('When the last capture started.'),
  lastFinishedAt: timestamp.optional().describe('When the last capture finished.'),
  lastDurationMillis: z.int().optional().describe('Duration of the last capture, in milliseconds.'),
  wasFirstCopy: z
    .boolean()
    .optional()
    .describe('Internal: `lastCaptureMillis` includes the first copy of a PVC.'),
  lastCaptureMillis: z
    .int()
    .optional()
    .describe('Duration of the last capture that created a recovery point, in milliseconds.'),
  lastResult: z.enum(['Succeeded', 'Failed']).optional().describe('Result of the last capture.'),
  wasUnreachable: z
    .boolean()
    .optional()
    .describe('Internal: the last capture failed because a region was unreachable.'),
  lastMessage: messageText.optional().describe('Details of the last result.'),
  consecutiveFailures: z
    .int()
    .optional()
    .describe('Number of failed captures since the last successful one.'),
  nextAt: timestamp.optional().describe('Planned start of the next capture.'),
  nextReason: messageText.optional().describe('Why the next capture is planned for that time.'),
});

export const graphStatus = z.object({
  observedGeneration: z.int().optional().describe('The spec generation that the graph was built for.'),
  objects: z.int().describe('Number of protected objects.'),
  units: z
    .int()
    .describe(
      'Number of units. A unit is a workload with the objects that only it uses, or a shared object.',
    ),
  edges: z.int().describe('Number of dependencies between units.'),
  leftOut: z
    .int()
    .describe('Number of selected objects that are not replicated, e.g. Pods owned by a controller.'),
  longestPath: z
    .array(z.string().max(512))
    .max(64)
    .meta({ 'x-kubernetes-list-type': 'atomic' })
    .describe('Units along the longest path.'),
  warnings: z
    .array(messageText)
    .max(16)
    .optional()
    .meta({ 'x-kubernetes-list-type': 'atomic' })
    .describe('Warnings about the graph, e.g. an uncertain dependency that was ignored.'),
});
