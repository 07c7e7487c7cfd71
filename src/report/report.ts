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
  target: text.describe('What was asked for, e.g. `5m`.'),
  achieved: text.describe('What came of it, e.g. `41s`.'),
  achievedMillis: millis.optional().describe('The same in milliseconds; absent when it is not known.'),
  result: z.enum(['Met', 'Missed', 'Unknown']).describe('Whether the objective was met.'),
  why: text.optional().describe('Why it was missed or is not known, where the times alone do not say so.'),
});
export type ReportObjective = z.infer<typeof objective>;

const step = z.object({
  id: text.describe('What it was about, e.g. `restore/Deployment.apps/shop/web`.'),
  kind: text.describe('What it did: `Prepare`, `Restore`, `DNS`, `Check`, …'),
  phase: text.describe('How it ended: `Succeeded`, `Failed` or `Skipped`.'),
  startedAt: moment.optional().describe('When it was first tried.'),
  appliedAt: moment
    .optional()
    .describe('When all was written; the rest of the time it waited for readiness.'),
  finishedAt: moment.optional().describe('When it ended.'),
  attempts: z.int().optional().describe('How often it was tried.'),
  objects: z.int().optional().describe('Objects that it put in place.'),
  message: text.optional().describe('How it ended, in a sentence.'),
  notes: z.array(text).optional().describe('What could not be kept as it was.'),
});
export type ReportStep = z.infer<typeof step>;

const check = z.object({
  name: text.describe('What was looked at.'),
  result: z.enum(['Passed', 'Failed', 'Unknown']).describe('What was found.'),
  message: text.optional().describe('The same in a sentence.'),
});
export type ReportCheck = z.infer<typeof check>;

const criticalStep = z.object({
  id: text.describe('Of the step.'),
  took: text.describe('From its start to its end, e.g. `8s`.'),
});

const networkFigure = z.object({
  from: text.describe('Who asked, or where the data came from.'),
  to: text.describe('Who answered, or where the data went.'),
  latency: text.optional().describe('Time from a small request to its answer, e.g. `24ms`.'),
  bandwidth: text.optional().describe('How fast the recovery point came, e.g. `85 MiB/s`.'),
  measuredAt: moment.describe('When.'),
});

const execution = z.object({
  namespace: text.describe('Namespace of the DRExecution and its scenario.'),
  name: text.describe('Name of the DRExecution.'),
  uid: text.describe('Tells it from others of its name.'),
  scenario: text.describe('The DRScenario that it was for.'),
  kind: text.describe('The operation: `Failover`, `Switchover`, `Failback`, `Restore`, …'),
  recoveryPoint: text.describe('The recovery point as asked for: a name, or `latest`.'),
  from: text.optional().describe('The region that a move was asked to leave.'),
  objects: z.array(text).optional().describe('What was to be put back.'),
  leaveOut: z.array(text).optional().describe('What was to be left out.'),
  reason: text.describe('Why, in the words of who asked.'),
});

const requestedBy = z.object({
  automatic: z.boolean().describe('Antipode began it by itself, because the source region had failed.'),
  fieldManager: text
    .optional()
    .describe('The program that created the DRExecution, as it called itself. Absent when not recorded.'),
  user: text
    .optional()
    .describe('Who asked, as the API server knows them, where the policy of the chart is installed.'),
});

const outcome = z.object({
  phase: text.describe('`Succeeded`, `Failed` or `Refused`.'),
  message: text.optional().describe('The same in a sentence.'),
  wentBack: z
    .boolean()
    .optional()
    .describe(
      'Of a Switchover or Failback that was given up: whether the region that it was to leave is open.',
    ),
  serving: text.optional().describe('What serves users, since when; absent when nothing is known to.'),
  lost: text.optional().describe('How much was lost, for people; of a Restore, how old the objects are.'),
  took: text.optional().describe('How long it took, for people.'),
  objectsRestored: z.int().optional().describe('Objects that were put in place.'),
});

export const executionReport = z
  .object({
    formatVersion: z.literal(REPORT_FORMAT).describe('Of this schema.'),
    execution: execution.describe('What was asked for.'),
    requestedBy: requestedBy.describe('What is known of who asked.'),
    requestedAt: moment.optional().describe('When the DRExecution was created.'),
    startedAt: moment.optional().describe('When it was accepted; absent when it was refused.'),
    finishedAt: moment.optional().describe('When it ended.'),
    outcome: outcome.describe('What came of it.'),
    objectives: z
      .object({
        rpo: objective.optional().describe('How much might be lost, and how much was.'),
        rto: objective.optional().describe('How long it might take, and how long it took.'),
      })
      .describe('Those of the scenario when it began; none where they do not apply.'),
    steps: z.array(step).describe('The journal, in the order of the plan.'),
    checks: z.array(check).describe('What was looked at, and what was found.'),
    claims: z
      .array(
        z.object({
          claim: text.describe('The PersistentVolumeClaim.'),
          state: text.describe('`HasData`, `Empty`, `Waiting` or `Wrong`.'),
          message: text.optional().describe('The same in a sentence.'),
          lost: text
            .optional()
            .describe('How old its data was at the moment up to which loss is counted, e.g. `41s`.'),
        }),
      )
      .describe('What became of the data of volumes.'),
    criticalPath: z
      .array(criticalStep)
      .optional()
      .describe('The steps that decided how long it took, first to last: each waited for the one before it.'),
    network: z
      .array(networkFigure)
      .optional()
      .describe(
        'What was measured from where the operator runs; never the way from one region to the other.',
      ),
    warnings: z.array(text).describe('What people should look at.'),
    plan: z
      .record(text, z.unknown())
      .optional()
      .describe(
        'The plan as executed, by the fields of `status.plan` of a DRExecution. Of hooks and transforms only the names, since commands and patches may hold secrets.',
      ),
    versions: z.object({ antipode: text.describe('The operator that wrote this.') }).describe('Of programs.'),
  })
  .meta({ title: 'Report of an execution of Antipode, format 1' });
export type ExecutionRecord = z.infer<typeof executionReport>;
