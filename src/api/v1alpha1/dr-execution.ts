/** DRExecution: one operation on a scenario, its frozen plan, its journal and its report. Of its spec only `control` changes. */
import { z } from 'zod';
import { conditions, objectName, sentence, timestamp } from './common.ts';
import { control } from './dr-execution-control.ts';
import { evidence } from './dr-execution-evidence.ts';
import { plan } from './dr-execution-plan.ts';
import { report } from './dr-execution-report.ts';
import { resources } from './dr-scenario-selection.ts';
import type { KindDefinition } from './kind-definition.ts';
import { textMatching } from './text.ts';

const pointName = textMatching(
  /^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/,
  'must be `latest`, the name of a recovery point as status.recoveryPoints of the DRScenario lists it, or that of a Velero backup; a time is none',
  { max: 253 },
);

const { exclude } = resources.shape;

/** All but `control`. */
const UNCHANGED = [
  ...['scenario', 'kind', 'recoveryPoint', 'reason'].map((field) => `self.${field} == oldSelf.${field}`),
  ...['leaveOut', 'objects', 'approval', 'requestedBy', 'from'].map(
    (field) =>
      `has(self.${field}) == has(oldSelf.${field}) && (!has(self.${field}) || self.${field} == oldSelf.${field})`,
  ),
].join(' && ');

export const drExecutionSpec = z
  .object({
    scenario: objectName.describe('A DRScenario of the same namespace.'),
    kind: z
      .enum(['Failover', 'Switchover', 'Failback', 'Restore', 'Test'])
      .describe(
        'The operation. Failover: bring the scenario up in its other region, from a recovery point. Switchover: move it to its recovery region without loss. Failback: move it home without loss. Restore: put objects of a recovery point back where the application runs. Test: restore a recovery point into isolated namespaces of the recovery region, ask the application what `verification.checks` say, and remove it.',
      ),
    from: objectName
      .optional()
      .describe(
        'Of a move, the region that it is to leave: refused when the application is not there. A Failover home needs it unless the other region is Failed.',
      ),
    recoveryPoint: pointName
      .default('latest')
      .describe(
        'Name of a recovery point, or `latest`: the newest that is verified, and while none is, the newest in the store, which an automatic failover does not take. For a Restore, when much has vanished, the point that was kept because of it.',
      ),
    leaveOut: exclude.describe(
      'Objects that this execution leaves out, as `resources.exclude` of the DRScenario does for all: `Kind/namespace/name`. A workload goes with all of its unit, a namespace with everything in it.',
    ),
    objects: exclude.describe(
      'Of a Restore, what to put back: `Kind/namespace/name`. What is missing is made again, with what it needs: of a workload all of its unit, of a namespace everything in it. Of what is there, only the objects that are named here are changed, and no namespace or claim.',
    ),
    approval: z
      .literal('Required')
      .optional()
      .describe('Required: it begins only when a person has set `control.approved`. Default: at once.'),
    requestedBy: z
      .string()
      .min(1)
      .max(512)
      .optional()
      .describe(
        'Who asks, as the API server knows them: the command line and the console fill it in. A policy of the chart refuses any other name.',
      ),
    control: control.optional().describe('What people ask of it while it runs; all else stays as it is.'),
    reason: z.string().min(1).max(1024).default('no reason given').describe('Why; kept in the report.'),
  })
  .meta({
    'x-kubernetes-validations': [
      {
        rule: UNCHANGED,
        message: 'an execution cannot be changed: create another DRExecution instead',
      },
      {
        rule: "(self.kind == 'Restore') == (has(self.objects) && size(self.objects) > 0)",
        message: 'a Restore needs `objects`, the ones to put back, and no other kind has them',
      },
      {
        rule: "!(self.kind in ['Switchover', 'Failback']) || self.recoveryPoint == 'latest'",
        message:
          'a Switchover or Failback makes its own recovery point: leave `recoveryPoint` out, or take kind Failover',
      },
    ],
  });
export type DRExecutionSpec = z.infer<typeof drExecutionSpec>;

const executionPhase = z.enum(['Pending', 'Running', 'Succeeded', 'Failed', 'Refused']);
const stepPhase = z.enum(['Pending', 'Running', 'Succeeded', 'Failed', 'Skipped']);
const stepKind = z.enum([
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
]);

const step = z.object({
  id: z
    .string()
    .min(1)
    .max(600)
    .describe(
      'Deterministic from the plan: `prepare`, `close`, `capture`, `clear`, `open`, `restore/<unit>`, `dns/<hostname>`, `check/<name>`, `cleanup`, `report`; on the way back `withdraw`, `reopen`.',
    ),
  kind: stepKind.describe('What it does.'),
  phase: stepPhase.describe('How far it is.'),
  needs: z
    .array(z.string().max(600))
    .max(2048)
    .optional()
    .meta({ 'x-kubernetes-list-type': 'atomic' })
    .describe(
      'Ids of the steps that must have succeeded first. DNS: absent when it is not known where the name leads; it then waits for all that is restored.',
    ),
  aside: z
    .boolean()
    .optional()
    .describe(
      'Restore: it ends by itself, as a Job does, and only what needs it waits for it; no DNS name does.',
    ),
  objects: z.int().optional().describe('Objects it applies.'),
  attempts: z.int().optional().describe('How often it was tried.'),
  startedAt: timestamp.optional().describe('When it was first tried; written before its effect.'),
  appliedAt: timestamp
    .optional()
    .describe('Restore: when the last object was applied; what remains is waiting for readiness.'),
  finishedAt: timestamp.optional().describe('When it ended.'),
  message: sentence.optional().describe('What it waits for, or how it ended.'),
  reason: z
    .enum(['TimedOut', 'DependencyNotMet', 'Cancelled'])
    .optional()
    .describe('Why the operator ended or skipped the step. Absent when the step ended with its own result.'),
  waived: sentence.optional().describe('Why a person had it left out; what needs it goes on without it.'),
  notes: z
    .array(sentence)
    .max(8)
    .optional()
    .meta({ 'x-kubernetes-list-type': 'atomic' })
    .describe('What of its objects could not be kept as it was, e.g. a node port that is taken.'),
});
export type StepStatus = z.infer<typeof step>;

export const drExecutionStatus = z.object({
  observedGeneration: z.int().optional().describe('The generation of the spec this status speaks of.'),
  phase: executionPhase.optional().describe('How far it is.'),
  message: sentence.optional().describe('What it is doing, or why it ended.'),
  startedAt: timestamp.optional().describe('When it was accepted.'),
  finishedAt: timestamp.optional().describe('When it ended.'),
  plan: plan
    .optional()
    .describe('Frozen when the execution starts; a Switchover or Failback goes on by its last copy.'),
  steps: z
    .array(step)
    .max(2048)
    .optional()
    // It has one writer. As a map, each write would have the API server note an owner for each field of each step.
    .meta({ 'x-kubernetes-list-type': 'atomic' })
    .describe('The journal: what was and is being done, written before it is done.'),
  retries: z.int().optional().describe('The `control.retry` that was followed last.'),
  progress: z.string().max(32).optional().describe('Steps done of all, `7/23`.'),
  report: report.optional().describe('What came of it; written once, at the end.'),
  evidence: evidence
    .optional()
    .describe(
      'The report that is kept in the store of the recovery point, from the end of the execution on.',
    ),
  conditions: conditions.optional(),
});
export type DRExecutionStatus = z.infer<typeof drExecutionStatus>;

export const drExecutionKind: KindDefinition = {
  kind: 'DRExecution',
  plural: 'drexecutions',
  singular: 'drexecution',
  shortNames: ['drx'],
  scope: 'Namespaced',
  description: 'One operation on a scenario: its frozen plan, journal and report.',
  spec: drExecutionSpec,
  status: drExecutionStatus,
  rules: [],
  selectableFields: [{ jsonPath: '.spec.scenario' }],
  columns: [
    { name: 'Scenario', type: 'string', jsonPath: '.spec.scenario', description: 'What is operated on.' },
    { name: 'Kind', type: 'string', jsonPath: '.spec.kind', description: 'The operation.' },
    { name: 'Phase', type: 'string', jsonPath: '.status.phase', description: 'How far it is.' },
    { name: 'Steps', type: 'string', jsonPath: '.status.progress', description: 'Steps done of all.' },
    {
      name: 'Lost',
      type: 'string',
      jsonPath: '.status.report.lost',
      description: 'Achieved RPO.',
    },
    {
      name: 'Took',
      type: 'string',
      jsonPath: '.status.report.took',
      description: 'Achieved RTO.',
    },
    {
      name: 'Age',
      type: 'date',
      jsonPath: '.metadata.creationTimestamp',
      description: 'Age of this object.',
    },
    {
      name: 'Message',
      type: 'string',
      jsonPath: '.status.message',
      description: 'What it is doing or why it ended.',
      priority: 1,
    },
  ],
};
