/**
 * The report of an execution, format 1: the only source of its type, of the
 * published JSON schema and of what `antipode report verify` reads. Kinds of
 * executions and of steps are open text, so that a new one changes no format. A
 * field may be added, and must then be optional; anything else is format 2.
 */
import { z } from 'zod';

export const REPORT_FORMAT = 1;

const text = z.string();
const moment = text.meta({ format: 'date-time' });
const millis = z.int().min(0);

const objective = z.object({
  target: text.describe('The objective, e.g. `5m`.'),
  achieved: text.describe('The achieved value, e.g. `41s`.'),
  achievedMillis: millis.optional().describe('The same in milliseconds; absent when it is not known.'),
  result: z.enum(['Met', 'Missed', 'Unknown']).describe('Whether the objective was met.'),
  why: text
    .optional()
    .describe('Explanation of a Missed or Unknown result that the times alone do not explain.'),
});
export type ReportObjective = z.infer<typeof objective>;

const step = z.object({
  id: text.describe('Step ID, e.g. `restore/Deployment.apps/shop/web`.'),
  kind: text.describe('Step type: `Prepare`, `Restore`, `DNS`, `Check`, …'),
  phase: text.describe('How it ended: `Succeeded`, `Failed` or `Skipped`.'),
  startedAt: moment.optional().describe('When the step started.'),
  appliedAt: moment.optional().describe('When all objects were applied and the wait for readiness began.'),
  finishedAt: moment.optional().describe('When it ended.'),
  attempts: z.int().optional().describe('Number of attempts.'),
  objects: z.int().optional().describe('Number of objects applied.'),
  message: text.optional().describe('Result message.'),
  notes: z.array(text).optional().describe('Values that could not be restored unchanged.'),
});
export type ReportStep = z.infer<typeof step>;

const check = z.object({
  name: text.describe('Name of the check.'),
  result: z.enum(['Passed', 'Failed', 'Unknown']).describe('Result of the check.'),
  message: text.optional().describe('Details of the result.'),
});
export type ReportCheck = z.infer<typeof check>;

const criticalStep = z.object({
  id: text.describe('Step ID.'),
  took: text.describe('Duration of the step, e.g. `8s`.'),
});

const networkFigure = z.object({
  from: text.describe('The client, or the origin of the data.'),
  to: text.describe('The server, or the destination of the data.'),
  latency: text.optional().describe('Round-trip time of a small request, e.g. `24ms`.'),
  bandwidth: text.optional().describe('Download rate of the recovery point, e.g. `85 MiB/s`.'),
  measuredAt: moment.describe('When the measurement was taken.'),
});

const execution = z.object({
  namespace: text.describe('Namespace of the DRExecution and its scenario.'),
  name: text.describe('Name of the DRExecution.'),
  uid: text.describe('UID of the DRExecution.'),
  scenario: text.describe('Name of the DRScenario.'),
  kind: text.describe('The operation: `Failover`, `Switchover`, `Failback`, `Restore`, …'),
  recoveryPoint: text.describe('The requested recovery point: a name, or `latest`.'),
  region: text.optional().describe('For many scenarios, where `scenario` is `*`: their region.'),
  from: text.optional().describe('The region that the application was requested to leave.'),
  objects: z
    .array(text)
    .optional()
    .describe('Objects requested for a Restore, or the PVC of an opened database.'),
  path: text.optional().describe('The file or folder that was put back.'),
  acceptEmpty: z.array(text).optional().describe('Volumes that were allowed to start empty.'),
  leaveOut: z.array(text).optional().describe('Objects excluded on request.'),
  reason: text.describe('The reason that the requester gave.'),
});

const requestedBy = z.object({
  partOf: text.optional().describe('The execution of a region that created this one, as `namespace/name`.'),
  automatic: z
    .boolean()
    .describe('Whether Antipode started the execution automatically after a region failure.'),
  fieldManager: text
    .optional()
    .describe('The program that created the DRExecution, as it called itself. Absent when not recorded.'),
  user: text
    .optional()
    .describe("The requesting user. Verified only if the chart's admission policy is installed."),
});

const outcome = z.object({
  phase: text.describe('`Succeeded`, `Failed` or `Refused`.'),
  message: text.optional().describe('Result message.'),
  wentBack: z
    .boolean()
    .optional()
    .describe(
      'For a Switchover or Failback that was aborted: whether the original region was unfenced again.',
    ),
  incomplete: z
    .boolean()
    .optional()
    .describe('True for a DR test that has no failed step, but does not count as passed.'),
  serving: text
    .optional()
    .describe(
      'Whether the application is served or only its Pods are ready, and since when. Absent when unknown.',
    ),
  lost: text.optional().describe('Data loss as text. For a Restore, the age of the objects.'),
  took: text.optional().describe('Duration as text.'),
  outage: text
    .optional()
    .describe("The users' outage, from when the source last served. Absent when unknown."),
  objectsRestored: z.int().optional().describe('Number of objects restored.'),
});

export const executionReport = z
  .object({
    formatVersion: z.literal(REPORT_FORMAT).describe('Version of this schema.'),
    execution: execution.describe('The request.'),
    requestedBy: requestedBy.describe('The requester.'),
    requestedAt: moment.optional().describe('When the DRExecution was created.'),
    startedAt: moment.optional().describe('When it was accepted; absent when it was refused.'),
    finishedAt: moment.optional().describe('When it ended.'),
    outcome: outcome.describe('The result.'),
    objectives: z
      .object({
        rpo: objective.optional().describe('RPO and data loss.'),
        rto: objective.optional().describe('RTO and duration.'),
      })
      .describe("The scenario's objectives at the start. Empty where they do not apply."),
    steps: z.array(step).describe('The journal, in the order of the plan.'),
    checks: z.array(check).describe('Checks and their results.'),
    claims: z
      .array(
        z.object({
          claim: text.describe('The PersistentVolumeClaim.'),
          state: text.describe('`HasData`, `Empty`, `Waiting` or `Wrong`.'),
          message: text.optional().describe('Details of the state.'),
          lost: text.optional().describe('Achieved RPO of this PVC, e.g. `41s`.'),
        }),
      )
      .describe('Data state of each PVC.'),
    replicators: z
      .array(
        z.object({
          name: text.describe('Name of the replicator.'),
          method: text.describe('How it replicates.'),
          lost: text.describe('Its achieved RPO, e.g. `2s`.'),
        }),
      )
      .optional()
      .describe('Data loss of each replicator.'),
    criticalPath: z
      .array(criticalStep)
      .optional()
      .describe('The chain of steps that determined the duration, in order.'),
    network: z
      .array(networkFigure)
      .optional()
      .describe('Measurements taken from the operator. The link between the regions is not measured.'),
    warnings: z.array(text).describe('Findings that need attention.'),
    notes: z.array(text).optional().describe('Facts that need no action.'),
    plan: z
      .record(text, z.unknown())
      .optional()
      .describe(
        "The executed plan, with the fields of the DRExecution's `status.plan`. Hooks and transforms are listed by name only, because they may contain secrets.",
      ),
    versions: z
      .object({ antipode: text.describe('The operator that wrote this.') })
      .describe('Software versions.'),
    publicKey: text
      .optional()
      .describe(
        "The signer's public key, as base64-encoded PEM. Trust it only if its fingerprint is one that you already know. Absent before 0.3.0.",
      ),
  })
  .meta({ title: 'Antipode execution report, format 1' });
export type ExecutionRecord = z.infer<typeof executionReport>;
