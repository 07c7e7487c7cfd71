/** `status.report` of a DRExecution: what came of it. */
import { z } from 'zod';
import { sentence, timestamp } from './common.ts';
import { claimStatesStatus } from './dr-scenario-volumes.ts';

const criticalStep = z.object({
  id: z.string().max(600).describe('Of the step.'),
  took: z.string().max(32).describe('From its start to its end, e.g. `8s`.'),
});

const networkFigure = z.object({
  from: z.string().max(1024).describe('Who asked, or where the data came from.'),
  to: z.string().max(1024).describe('Who answered, or where the data went.'),
  latency: z
    .string()
    .max(32)
    .optional()
    .describe('Time from a small request to its answer, e.g. `24ms`: the median of several.'),
  bandwidth: z
    .string()
    .max(32)
    .optional()
    .describe('How fast the recovery point came from its store, e.g. `85 MiB/s`; without data of volumes.'),
  measuredAt: timestamp.describe('When.'),
});
export type NetworkFigure = z.infer<typeof networkFigure>;

export const report = z.object({
  serving: sentence
    .optional()
    .describe('What serves users, since when and under which names; absent when nothing is known to.'),
  achievedRpoMillis: z
    .int()
    .optional()
    .describe(
      'Start of the failure (or of this execution, when by hand) minus the instant of the point, in milliseconds; absent when the clock that dated the point was ahead.',
    ),
  achievedRtoMillis: z
    .int()
    .describe(
      'From the verdict, or the start, to all ready and DNS answering, in milliseconds; of a run that failed, to its last step.',
    ),
  lossIsGrowing: z
    .boolean()
    .optional()
    .describe('Whether the previous region may still have been accepting writes when the execution ended.'),
  emptyVolumes: z
    .int()
    .optional()
    .describe('Number of PVCs that were restored without their data, not counting excluded PVCs.'),
  lost: z
    .string()
    .max(64)
    .describe(
      'The achieved RPO for people, e.g. `41s`; `over 41s, growing` while the source may still serve; `41s, 1 claim` when a volume claim came back empty that was not excluded.',
    ),
  took: z.string().max(32).describe('The achieved RTO for people, e.g. `12s`.'),
  objectsRestored: z.int().describe('Objects applied in the recovery region.'),
  warnings: z
    .array(sentence)
    .max(64)
    .meta({ 'x-kubernetes-list-type': 'atomic' })
    .describe('What people should look at.'),
  claims: claimStatesStatus
    .optional()
    .describe('What became of the data of each volume claim, those that need somebody first.'),
  criticalPath: z
    .array(criticalStep)
    .max(64)
    .optional()
    .meta({ 'x-kubernetes-list-type': 'atomic' })
    .describe(
      'The steps that decided how long it took, first to last: each waited for the one before it. Of more than 64, those that took longest.',
    ),
  network: z
    .array(networkFigure)
    .max(8)
    .optional()
    .meta({ 'x-kubernetes-list-type': 'atomic' })
    .describe(
      'Of a Test, what was measured between the operator and the API server of each region, and between the store and the operator. The way from one region to the other is not measured: nothing of Antipode runs in them.',
    ),
});
