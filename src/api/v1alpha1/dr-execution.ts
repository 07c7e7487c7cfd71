/** DRExecution: one operation on a scenario, with its plan, journal and report. Only `spec.control` is mutable. */

import { z } from 'zod';
import { conditions, duration, messageText, objectName, timestamp } from './common.ts';
import { control, download, inspect } from './dr-execution-control.ts';
import { group, partOf, predictedTimes } from './dr-execution-group.ts';
import { plan } from './dr-execution-plan.ts';
import { evidence, findings, report } from './dr-execution-report.ts';
import { resources } from './dr-scenario-selection.ts';
import { AGE_COLUMN, column, type KindDefinition, messageColumn } from './kind-definition.ts';
import {
  flag,
  listOf,
  nonEmptyText,
  optionalBoolean,
  optionalInt,
  textMatching,
  textUpTo,
  UNIQUE,
  validatedBy,
} from './text.ts';

const pointName = textMatching(
  /^([a-z0-9]([-a-z0-9.]*[a-z0-9])?|\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d))$/,
  'must be `latest`, a recovery point name from status.recoveryPoints of the DRScenario, a Velero backup name, or a timestamp such as 2026-03-01T14:30:00Z',
  { max: 253 },
);

const { exclude } = resources.shape;

const specFields = z.object({
  scenario: textMatching(
    /^(\*|[a-z0-9]([-a-z0-9.]*[a-z0-9])?)$/,
    "must be a name of lower-case letters, digits, '-' and '.', starting and ending with a letter or digit, or `*`",
    { max: 253 },
  ).describe('Name of a DRScenario in the same namespace, or `*` with `group`.'),
  group: group
    .optional()
    .describe(
      'Moves or tests many scenarios of a region, in the order of their dependencies and priorities.',
    ),
  partOf: partOf.optional().describe('Internal: the execution with `group` that created this one.'),
  kind: z
    .enum(['Failover', 'Switchover', 'Failback', 'Restore', 'Test', 'Capture', 'Inspect'])
    .describe(
      'The operation. Failover: move to the other region, with a final capture if the source answers, and otherwise from a recovery point. Switchover: move to the recovery region without data loss. Failback: move back to the primary region without data loss. Restore: restore selected objects in the active region. Test: restore into isolated namespaces in the recovery region, run `verification.checks`, then clean up. Capture: capture and verify a recovery point now. Inspect: read from a recovery point for the CLI or the console.',
    ),
  from: objectName
    .optional()
    .describe(
      'The region that the application is expected to leave. The execution is refused if it is not active there. Required for a Failover back to the primary region, unless the recovery region is Failed.',
    ),
  recoveryPoint: pointName
    .default('latest')
    .describe(
      'Name of a recovery point, a timestamp for the last verified point up to then, or `latest` for the newest verified point. If none is verified, a manual execution uses the newest point in the store. After an unconfirmed mass deletion, a Restore uses the last point that has the deleted objects, and a Failover must name a point.',
    ),
  leaveOut: exclude.describe(
    'Objects to exclude from this execution only, as `Kind/namespace/name`. Excluding a workload excludes its unit; excluding a namespace excludes its contents.',
  ),
  acceptEmpty: listOf(
    256,
    textMatching(
      /^[a-z0-9][-a-z0-9]*(\/[a-z0-9][-a-z0-9.]*){1,2}$/,
      'must be namespace/name of a PVC, or namespace/workload/volume',
      { max: 400 },
    ),
  )
    .optional()
    .meta(UNIQUE)
    .describe(
      'For a move: PVCs that may start empty, and databases that may load an older backup, as `namespace/name` in the source region. A Failover also names data outside PVCs, as `namespace/workload/volume`. An unlisted loss is refused.',
    ),
  objects: exclude.describe(
    "For a Restore: the objects to restore, as `Kind/namespace/name`. Missing objects are recreated with their dependencies: a workload's whole unit, or a namespace's contents. Existing objects are updated only if listed here; existing namespaces are never changed, and PVCs only with `inPlace` or `path`. For a Test with `keepFor`: the PVC of one database, which is then started alone, to be read. That is no DR test.",
  ),
  skipPreflight: optionalBoolean.describe(
    'For a Switchover or Failback: stop the application even if the last capture failed, DNS is not ready, or the target region appears to reject or lack capacity for it. For a Failover: do not wait for other scenarios, accept that replicators are promoted with data newer than the named recovery point, and leave a healthy source although the store is down or the target has conflicts. For a Restore: start although the preflight checks would fail.',
  ),
  keep: optionalBoolean.describe(
    "For a Capture: exempts its recovery point from retention, with the execution's name as the reason.",
  ),
  keepFor: duration
    .optional()
    .describe(
      'For a Test: keeps the isolated copy for this long, or until the execution or its scenario is deleted, or the application moves.',
    ),
  keepFailedFor: duration.optional().describe('Like `keepFor`, but only if the test fails.'),
  inPlace: flag.describe(
    'For a Restore of existing PVCs: fills new volumes, stops the Pods that use the PVCs, swaps the volumes and starts the Pods. The replaced volumes are kept until you release them.',
  ),
  undo: objectName
    .optional()
    .describe('With `inPlace` or `path`: brings back the data that the DRExecution of this name replaced.'),
  copyTo: objectName
    .optional()
    .describe(
      'For a Restore of one PVC: restores its data into a new PVC of this name, in the same namespace.',
    ),
  path: textMatching(
    /^(\/|(\/([^/.]|\.[^/.]|\.\.[^/])[^/]*)+)$/,
    'must start at the top of the volume with a slash, and have no `.`, `..` or final slash',
    { max: 4096 },
  )
    .optional()
    .describe(
      'For a Restore of one PVC: puts this file or folder back while the application runs. Files that were added since stay.',
    ),
  inspect: inspect.optional().describe('For an Inspect: what to read.'),
  approval: z
    .literal('Required')
    .optional()
    .describe(
      'With `Required`, the execution waits until `control.approved` is set. Default: it starts immediately.',
    ),
  requestedBy: nonEmptyText(512)
    .optional()
    .describe(
      "The requesting user, as authenticated by the API server. The CLI and the console set it. The chart's admission policy rejects any other user's name.",
    ),
  control: control.optional().describe('Controls a running execution. All other spec fields are immutable.'),
  reason: nonEmptyText(1024)
    .default('no reason given')
    .describe('Reason for the execution, recorded in the report.'),
});

/** CEL rule that makes every field except `control` immutable. */
const UNCHANGED = Object.entries(specFields.omit({ control: true }).shape)
  .map(([field, schema]) => {
    const isEqual = `self.${field} == oldSelf.${field}`;
    return schema instanceof z.ZodOptional
      ? `has(self.${field}) == has(oldSelf.${field}) && (!has(self.${field}) || ${isEqual})`
      : isEqual;
  })
  .join(' && ');

export const drExecutionSpec = specFields.meta(
  validatedBy(
    {
      rule: UNCHANGED,
      message: 'an execution cannot be changed: create another DRExecution instead',
    },
    {
      rule: "(has(self.objects) && size(self.objects) > 0) ? (self.kind == 'Restore' || (has(self.keepFor) && size(self.objects) == 1 && !has(self.group))) : self.kind != 'Restore'",
      message:
        '`objects` is required for a Restore and not allowed for other kinds, except one PVC for a Test with `keepFor`',
    },
    {
      rule: "(self.scenario == '*') == has(self.group)",
      message: '`group` and `scenario: "*"` must be set together',
    },
    {
      rule: "!has(self.group) || (self.kind in ['Failover', 'Switchover', 'Failback', 'Test'] && (self.recoveryPoint == 'latest' || self.recoveryPoint.contains(':')) && !has(self.leaveOut) && !has(self.from))",
      message:
        '`group` is for a Failover, Switchover, Failback or Test, and excludes `leaveOut`, `from` and the name of a recovery point',
    },
    {
      rule: "(self.kind == 'Inspect') == has(self.inspect)",
      message: '`inspect` is required for an Inspect and not allowed for other kinds',
    },
    {
      rule: "self.kind != 'Inspect' || !has(self.approval)",
      message: 'an Inspect cannot wait for approval: remove `approval`',
    },
    {
      rule: "self.kind == 'Test' || !(has(self.keepFor) || has(self.keepFailedFor))",
      message: '`keepFor` and `keepFailedFor` are allowed only for a Test',
    },
    {
      rule: "self.kind == 'Restore' || !(has(self.inPlace) || has(self.copyTo))",
      message: '`inPlace` and `copyTo` are allowed only for a Restore',
    },
    {
      rule: '!has(self.copyTo) || (!has(self.inPlace) && has(self.objects) && size(self.objects) == 1)',
      message: '`copyTo` needs exactly one PVC in `objects`, and excludes `inPlace`',
    },
    {
      rule: "!has(self.path) || (self.kind == 'Restore' && !has(self.inPlace) && !has(self.copyTo) && has(self.objects) && size(self.objects) == 1)",
      message:
        '`path` needs a Restore with exactly one PVC in `objects`, and excludes `inPlace` and `copyTo`',
    },
    {
      rule: "!has(self.undo) || ((has(self.inPlace) || has(self.path)) && self.recoveryPoint == 'latest')",
      message: '`undo` needs `inPlace` or `path`, and excludes `recoveryPoint`',
    },
    {
      rule: "self.kind in ['Failover', 'Switchover', 'Failback'] || !has(self.acceptEmpty)",
      message: '`acceptEmpty` is allowed only for a Failover, Switchover or Failback',
    },
    { rule: "self.kind == 'Capture' || !has(self.keep)", message: '`keep` is allowed only for a Capture' },
    {
      rule: "self.kind != 'Capture' || (self.recoveryPoint == 'latest' && !has(self.leaveOut) && !has(self.from) && !has(self.approval))",
      message:
        'a Capture copies the whole scenario at once: remove `recoveryPoint`, `leaveOut`, `from` and `approval`',
    },
    {
      rule: "!(self.kind in ['Switchover', 'Failback']) || self.recoveryPoint == 'latest'",
      message:
        'a Switchover or Failback captures its own recovery point: remove `recoveryPoint`, or use kind Failover',
    },
  ),
);
export type DRExecutionSpec = z.infer<typeof drExecutionSpec>;

const executionPhase = z.enum(['Pending', 'Running', 'Succeeded', 'Failed', 'Refused']);
const stepPhase = z.enum(['Pending', 'Running', 'Succeeded', 'Failed', 'Skipped']);
export const stepKind = z.enum([
  'Prepare',
  'Close',
  'Capture',
  'Clear',
  'Open',
  'Restore',
  'DNS',
  'Check',
  'Cleanup',
  'Report',
  'Withdraw',
  'Reopen',
  'Suspend',
  'Resume',
  'PrepareDemotion',
  'Demote',
  'StartPromotion',
  'Promote',
  'Revert',
  'Clone',
  'Fill',
  'PutBack',
  'Stop',
  'Swap',
  'Start',
  'Recapture',
  'Scenario',
  'Verify',
  'VerifyData',
  'SelfFence',
]);

const step = z.object({
  id: nonEmptyText(600).describe(
    'Step ID, derived from the plan: `prepare`, `close`, `capture`, `clear`, `self-fence`, `open`, `restore/<unit>`, `verify`, `verify-data`, `dns/<hostname>`, `check/<name>`, `cleanup`, `report`, and for a rollback `withdraw` and `reopen`. A replicator has `prepare-demotion/<name>`, `demote/<name>`, `start-promotion/<name>`, `promote/<name>`, `revert/<name>` and `clone/<name>`. A restore of PVC data has `fill/<PVC>`, `stop`, `swap` and `start`, or `put-back/<PVC>`. A Restore ends with `recapture`. A group has `scenario/<namespace>/<name>`, and in a planned move a check for each set of connected scenarios.',
  ),
  kind: stepKind.describe('Step type. Close and Open fence and unfence a region.'),
  phase: stepPhase.describe('Step phase.'),
  needs: listOf(2048, textUpTo(600))
    .optional()
    .describe(
      'IDs of the steps that must succeed first. Absent for a DNS step with an unknown backend, which waits for all restore steps.',
    ),
  aside: optionalBoolean.describe(
    'Internal: DNS steps do not wait for this step: a unit that runs to completion, like a Job.',
  ),
  optional: flag.describe(
    'A step of a Failover that needs the source. If it fails or takes over a minute, it is omitted.',
  ),
  predicted: predictedTimes
    .optional()
    .describe('For Scenario steps: the prediction when the group was planned. It has no effect on the step.'),
  objects: optionalInt.describe('Number of objects that the step applies.'),
  attempts: optionalInt.describe('Number of attempts.'),
  startedAt: timestamp.optional().describe('When the step started. Recorded before the step has any effect.'),
  appliedAt: timestamp
    .optional()
    .describe('For Restore steps: when the last object was applied and the wait for readiness began.'),
  manualSince: timestamp
    .optional()
    .describe('When the step began to wait for an administrator. Predictions exclude the time from then on.'),
  finishedAt: timestamp.optional().describe('When the step finished.'),
  message: messageText.optional().describe('What the step is waiting for, or its result.'),
  reason: z
    .enum(['TimedOut', 'DependencyNotMet', 'Cancelled', 'Omitted'])
    .optional()
    .describe('Why the operator ended or skipped the step. Absent when the step ended with its own result.'),
  cause: messageText
    .optional()
    .describe('Internal: for a failed Scenario step, the reasons for which its DRExecution failed.'),
  token: messageText
    .optional()
    .describe(
      "Internal: for a replicator's steps: the proof of the demotion, which the promotion needs. For a Fill step: its volume. For a Scenario step: its DRExecution. For a Capture, Verify or Withdraw step: its evidence.",
    ),
  waived: messageText
    .optional()
    .describe("The user's reason for skipping the step. Its dependents continue without it."),
  notes: listOf(8, messageText)
    .optional()
    .describe('Values that could not be restored unchanged, e.g. a node port that is in use.'),
});
export type StepStatus = z.infer<typeof step>;

export const drExecutionStatus = z.object({
  observedGeneration: optionalInt.describe('The spec generation that this status describes.'),
  phase: executionPhase.optional().describe('Execution phase.'),
  message: messageText.optional().describe('Current activity, or the result.'),
  startedAt: timestamp.optional().describe('When the execution was admitted.'),
  finishedAt: timestamp.optional().describe('When the execution finished.'),
  capturedPoint: objectName.optional().describe('For a Capture that has succeeded: its recovery point.'),
  waitsFor: textUpTo(317).optional().describe('While it is Pending: the scenario that is recovered first.'),
  download: download.optional().describe('Internal: where the client of a running Inspect gets its result.'),
  plan: plan
    .optional()
    .describe(
      'Internal: inputs frozen at the start. A Switchover or Failback updates them after its final capture.',
    ),
  // The list has one writer. As a map, it would make the API server track an owner for every field of every step.
  steps: listOf(2048, step).optional().describe('The journal. Each step is recorded before it runs.'),
  retries: optionalInt.describe('Internal: the last `control.retry` value that was processed.'),
  progress: textUpTo(32).optional().describe('Finished steps out of all steps, e.g. `7/23`.'),
  findings: findings
    .optional()
    .describe(
      'Internal: the results that the steps have collected for the report. Removed when the execution finishes.',
    ),
  report: report.optional().describe('The result, written once when the execution finishes.'),
  evidence: evidence.optional().describe('Location and state of the signed report.'),
  conditions: conditions.optional(),
});
export type DRExecutionStatus = z.infer<typeof drExecutionStatus>;

export const drExecutionKind: KindDefinition<DRExecutionSpec, DRExecutionStatus> = {
  kind: 'DRExecution',
  plural: 'drexecutions',
  shortNames: ['drx'],
  scope: 'Namespaced',
  description: 'One operation on a scenario: its frozen plan, journal and report.',
  spec: drExecutionSpec,
  status: drExecutionStatus,
  rules: [],
  selectableFields: [{ jsonPath: '.spec.scenario' }],
  columns: [
    column('Scenario', '.spec.scenario', 'The DRScenario.'),
    column('Kind', '.spec.kind', 'The operation.'),
    column('Phase', '.status.phase', 'Execution phase.'),
    column('Steps', '.status.progress', 'Finished steps out of all steps.'),
    column('Lost', '.status.report.lost', 'Achieved RPO.'),
    column('Took', '.status.report.took', 'Achieved RTO.'),
    AGE_COLUMN,
    messageColumn('Current activity, or the result.'),
  ],
};
