/** `status.report` and `status.evidence` of a DRExecution: the result, and where its signed copy is. */
import { z } from 'zod';
import { messageText, objectName, timestamp } from './common.ts';
import { replicatorResults } from './dr-scenario-replicators.ts';
import { pvcStatesStatus } from './dr-scenario-volumes.ts';
import { listOf, optionalBoolean, optionalInt, textUpTo } from './text.ts';

const criticalStep = z.object({
  id: textUpTo(600).describe('Step ID.'),
  took: textUpTo(32).describe('Duration of the step, e.g. `8s`.'),
});

const networkFigure = z.object({
  from: textUpTo(1024).describe('The client, or the origin of the data.'),
  to: textUpTo(1024).describe('The server, or the destination of the data.'),
  latency: textUpTo(32).optional().describe('Median round-trip time of several small requests, e.g. `24ms`.'),
  bandwidth: textUpTo(32)
    .optional()
    .describe('Download rate of the recovery point from the store, excluding volume data, e.g. `85 MiB/s`.'),
  measuredAt: timestamp.describe('When the measurement was taken.'),
});
export type NetworkFigure = z.infer<typeof networkFigure>;

export const MAX_PVC_FINDINGS = 2048;
export const MAX_FINDING_NOTES = 20;

const pvcFinding = z.object({
  claim: textUpTo(600).describe('The PVC.'),
  kind: z
    .enum(['proven', 'kept', 'empty', 'pending', 'waits-for-pod', 'refuted'])
    .describe('The result of verifying its data.'),
  message: messageText.optional().describe('Explains the result.'),
  asOf: textUpTo(64).optional().describe('The time of its data, if an earlier copy was restored.'),
  isShared: optionalBoolean.describe('Whether the source region uses the same storage.'),
});
export type PvcFinding = z.infer<typeof pvcFinding>;

export const findings = z.object({
  pvcs: listOf(MAX_PVC_FINDINGS, pvcFinding).optional().describe('The latest result for each PVC.'),
  notes: listOf(MAX_FINDING_NOTES, messageText).optional().describe('Warnings about the restored objects.'),
  network: listOf(8, networkFigure).optional().describe('The network measurements of a DR test.'),
  completeMembers: listOf(MAX_PVC_FINDINGS, messageText)
    .optional()
    .describe('The PVCs of the database members that had every write when the source stopped.'),
  mayLackWrites: optionalBoolean.describe('Whether a database may have discarded writes.'),
});
export type Findings = z.infer<typeof findings>;

export const report = z.object({
  serving: messageText
    .optional()
    .describe(
      'Whether the application is served or only its Pods are ready, since when and under which hostnames. Absent when unknown.',
    ),
  achievedRpoMillis: optionalInt.describe(
    'Achieved RPO in milliseconds: from the time when the recovery point last matched the source until the source was observed to be down. Absent when the loss is unknown, or is everything in some volumes.',
  ),
  achievedRtoMillis: z
    .int()
    .describe(
      'Achieved RTO in milliseconds: from the Failed verdict (or the start) until all units are ready and DNS is switched. For a failed execution, until its last step. A planned move counts from the end of its `prepare` step.',
    ),
  outageMillis: optionalInt.describe(
    "The users' outage in milliseconds: from when the source last served until the end of the achieved RTO. Present for a move that recovered everything, if that time is known.",
  ),
  outage: textUpTo(32).optional().describe("The users' outage as text."),
  lossless: optionalBoolean.describe(
    'Whether nothing was lost, as after a complete capture of the stopped application.',
  ),
  lossIsGrowing: optionalBoolean.describe(
    'Whether the previous region may still have been accepting writes when the execution ended.',
  ),
  emptyVolumes: optionalInt.describe(
    'Number of volumes, in PVCs or outside them, whose data was lost entirely. Excluded ones do not count.',
  ),
  lost: textUpTo(64).describe(
    'The data loss as text: `nothing`, `41s`, `over 41s, growing` while the source may still accept writes, `everything in 2 volumes` or `an unknown amount`.',
  ),
  took: textUpTo(32).describe('Achieved RTO as text, e.g. `12s`.'),
  objectsRestored: z.int().describe('Objects applied in the recovery region.'),
  warnings: listOf(64, messageText).describe('Findings that need attention.'),
  notes: listOf(64, messageText)
    .optional()
    .describe('Facts that need no action, such as objects that were omitted on purpose.'),
  claims: pvcStatesStatus.optional().describe('Data state of each PVC. PVCs that need attention come first.'),
  replicators: replicatorResults.optional().describe('Data loss of each replicator.'),
  criticalPath: listOf(64, criticalStep)
    .optional()
    .describe('The chain of steps that determined the duration, in order. Limited to the 64 slowest.'),
  network: listOf(8, networkFigure)
    .optional()
    .describe(
      "For a Test: measurements between the operator and each region's API server, and between the store and the operator. The link between the regions is not measured.",
    ),
});

/** The schema of a DRExecution's `status.evidence`, which records where its signed report is. */
export const evidence = z.object({
  state: z
    .enum(['Waiting', 'Written', 'None'])
    .describe(
      '`Waiting`: the report is not complete yet. `Written`: it is in the store. `None`: there is no store for it.',
    ),
  json: textUpTo(1024).optional().describe('Key of the signed JSON report in the store.'),
  html: textUpTo(1024).optional().describe('Key of the HTML version of the report in the store.'),
  configMap: objectName
    .optional()
    .describe(
      'ConfigMap in this namespace with a copy of both files, for `kubectl dr report --download` and the console.',
    ),
  keyId: textUpTo(128).optional().describe('Fingerprint of the public key that verifies the signature.'),
  writtenAt: timestamp.optional().describe('When both files were written.'),
  message: messageText
    .optional()
    .describe('Why the report is delayed, missing, or not published in a ConfigMap.'),
});
export type EvidenceStatus = z.infer<typeof evidence>;
