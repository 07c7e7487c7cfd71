/** DRScenario: what to protect, in which regions and with which objectives, and the current state of protection. */

import { z } from 'zod';
import { type Fields, withoutDefaults } from '../fields.ts';
import { conditions, messageText, objectName, timestamp } from './common.ts';
import { dns, dnsState } from './dr-scenario-dns.ts';
import { failover, gitOps, priority } from './dr-scenario-failover.ts';
import { feasibilityStatus } from './dr-scenario-feasibility.ts';
import { divergenceStatus, fencesStatus } from './dr-scenario-fencing.ts';
import { notify } from './dr-scenario-notify.ts';
import { ownershipStatus } from './dr-scenario-ownership.ts';
import { massDeletionStatus, missingStatus, pointStatus, pointsStatus } from './dr-scenario-points.ts';
import { callHistory, callsStatus, platformStatus, rpoHistory } from './dr-scenario-region.ts';
import { graphStatus, replication, replicationStatus, standbyStatus } from './dr-scenario-replication.ts';
import { replicatorsStatus } from './dr-scenario-replicators.ts';
import { dependencies, resources } from './dr-scenario-selection.ts';
import { testScope, verification } from './dr-scenario-verification.ts';
import {
  retainedVolumesStatus,
  setAsideStatus,
  transfersStatus,
  uncopiedDataStatus,
  volumesStatus,
} from './dr-scenario-volumes.ts';
import { AGE_COLUMN, column, type KindDefinition } from './kind-definition.ts';
import { attemptedPlacement, fencingState, movedBy, placement } from './placement.ts';
import { defaultFalse, durationText, flag, listOf, optionalInt, textUpTo } from './text.ts';

// Label values are limited to 63 characters, and derived names append up to 11 to the scenario's name.
export const MAX_SCENARIO_NAME = 52;
export const MAX_KEY_ID_LENGTH = 128;
export const MAX_VOLUME_KEYS = 16;
export const MAX_ABOUT_LENGTH = 512;

export const drScenarioSpec = z.object({
  source: z
    .object({ region: objectName.describe('Name of a RegionHealth.') })
    .describe('The primary region, where the application normally runs.'),
  recovery: z
    .object({ region: objectName.describe('Name of a RegionHealth other than the source.') })
    .describe('The region to fail over to.'),
  objectives: z
    .object({
      rpo: durationText('1s').describe('Recovery point objective: the maximum data loss, as a duration.'),
      rto: durationText('1s').describe(
        'Recovery time objective: the maximum time from the decision to fail over until all units are ready and DNS is switched.',
      ),
    })
    .describe('Recovery objectives.'),
  resources: resources.describe('The objects to protect.'),
  dependencies: dependencies.describe('Restore order and readiness rules.'),
  replication: replication.describe('How recovery points are captured and retained.'),
  failover: failover.describe('Failover mode and safety limits.'),
  priority,
  dns: dns.describe('DNS records to switch on failover.'),
  verification: verification.describe('DR test schedule and checks.'),
  gitOps: gitOps.optional(),
  notify: notify.optional(),
  suspend: defaultFalse.describe(
    'Suspends captures, scheduled DR tests and automatic failover. status.graph and status.volumes preview what would be replicated. Recovery points are kept, and manual failover still works.',
  ),
});
export type DRScenarioSpec = z.infer<typeof drScenarioSpec>;
export type DnsRecordSpec = DRScenarioSpec['dns']['records'][number];

/** The spec without the fields that parsing fills in. */
export function conciseSpec(spec: DRScenarioSpec): Fields {
  const { source, recovery, objectives } = spec;
  const required = { source, recovery, objectives, resources: spec.resources };
  return { ...required, ...withoutDefaults(spec, drScenarioSpec.parse(required)) };
}

const scenarioPhase = z.enum([
  'Pending',
  'Protecting',
  'Protected',
  'BackedUp',
  'AtRisk',
  'FailingOver',
  'Moving',
  'FailedOver',
  'Suspended',
]);

export const drScenarioStatus = z.object({
  // `kubectl describe` sorts fields by name, and this one must come first.
  about: textUpTo(MAX_ABOUT_LENGTH)
    .optional()
    .describe('One line for people: the phase, the active region, the loss and what is wrong.'),
  observedGeneration: optionalInt.describe('The spec generation that this status describes.'),
  phase: scenarioPhase
    .optional()
    .describe('Summary of the protection state. `Moving` is a switchover or failback.'),
  activeRegion: textUpTo(253).optional().describe('The region where the application runs now.'),
  ownership: ownershipStatus
    .optional()
    .describe('Present while the application is retired, or another scenario owns it.'),
  weakerThanPolicy: z
    .object({
      message: messageText.describe('The differences, and the remedy.'),
      hasTakenOver: z.boolean().describe('Whether it has replaced that scenario, and is therefore at risk.'),
    })
    .optional()
    .describe('Present while the scenario protects its application less than a generated scenario does.'),
  successorAsOf: timestamp
    .optional()
    .describe('Internal: the oldest point with which another can take over.'),
  placement: placement
    .optional()
    .describe('Internal: where the last failover, switchover or failback placed the application.'),
  attemptedPlacement: attemptedPlacement.optional(),
  gates: fencesStatus.optional().describe('Internal: the state of the fence in each region.'),
  dnsState: dnsState.optional(),
  fencingState: fencingState.optional(),
  inheritedEpoch: optionalInt.describe(
    'Internal: the highest epoch of earlier moves that only the store remembers. Later moves exceed it.',
  ),
  divergence: divergenceStatus
    .optional()
    .describe('Unreplicated changes in the region that the last failover left.'),
  movedBy: movedBy.optional(),
  acceptedGeneration: optionalInt.describe(
    'The spec generation in effect. A later generation that was rejected has no effect.',
  ),
  acceptedSpec: drScenarioSpec
    .optional()
    .describe(
      'The spec of that generation, with its store filled in. It omits most fields that have their default.',
    ),
  recoveryPoint: pointStatus
    .optional()
    .describe(
      'The newest recovery point verified for the recovery region. The current RPO is measured from its confirmedAt.',
    ),
  recoveryPoints: pointsStatus.optional().describe('All retained recovery points.'),
  recoveryKey: z
    .object({
      id: textUpTo(MAX_KEY_ID_LENGTH).describe('The public ID of the key.'),
      encrypts: z.boolean().describe('False if the point is only signed.'),
      volumeKeys: listOf(MAX_VOLUME_KEYS, textUpTo(MAX_KEY_ID_LENGTH))
        .optional()
        .describe('The IDs of other keys that its volumes need, if some were copied before a rotation.'),
    })
    .optional()
    .describe('The recovery key that the newest point needs.'),
  unsavedKey: messageText
    .optional()
    .describe(
      'Present until you confirm a copy of the recovery key that the operator created. It has the commands.',
    ),
  missingPoints: missingStatus
    .optional()
    .describe(
      'Previously listed points that are incomplete or missing in the store although Antipode did not delete them. Their remaining data is kept.',
    ),
  vanished: massDeletionStatus
    .optional()
    .describe(
      'Internal: a mass deletion detected in the source. Automatic failover is blocked until you confirm it or restore the objects.',
    ),
  unsettledRestore: z
    .object({
      region: objectName.describe('The region in which the Restore ran.'),
      obstacle: messageText
        .optional()
        .describe('Why PVCs may be half swapped, and the remedy. It blocks captures and planned moves.'),
    })
    .optional()
    .describe('Set from the first change of a Restore until the next successful capture.'),
  failoverDeniedBy: textUpTo(64)
    .optional()
    .describe('The safety rule that currently blocks an automatic failover, for example `MaxDataLoss`.'),
  replication: replicationStatus.optional().describe('The last capture and the next planned one.'),
  standby: standbyStatus.optional().describe('State of the warm standby, with `standby: Warm`.'),
  graph: graphStatus.optional().describe('Summary of the dependency graph.'),
  calls: callsStatus
    .optional()
    .describe('Other namespaces that the application calls. Their scenarios are recovered first.'),
  callHistory: callHistory.optional().describe('Internal: the calls of earlier points.'),
  platform: platformStatus.optional().describe('Controllers and registries that it needs or runs.'),
  neededBy: textUpTo(512)
    .optional()
    .describe('The scenarios that depend on this one. Those in other namespaces are only counted.'),
  noStandby: flag.describe(
    'True while the recovery region has no cluster. The phase is then at best BackedUp.',
  ),
  rpoHistory: rpoHistory
    .optional()
    .describe('Internal: when the RPO was not met, for `kubectl dr region audit`.'),
  replicators: replicatorsStatus.optional().describe('State and lag of each replicator.'),
  setAside: setAsideStatus
    .optional()
    .describe('Pre-filled volumes from before a mass deletion, which are kept until it is confirmed.'),
  retainedVolumes: retainedVolumesStatus
    .optional()
    .describe(
      'The first of the volumes that may have writes which exist nowhere else. Each stays until you set its reclaim policy to Delete.',
    ),
  transfers: transfersStatus.optional().describe('Copies of volume data that are in progress.'),
  volumes: volumesStatus
    .optional()
    .describe('Replication state of each PVC. PVCs without data in the recovery point come first.'),
  uncopiedData: uncopiedDataStatus
    .optional()
    .describe('Data outside PVCs that is neither copied nor excluded. A recovery starts without it.'),
  data: textUpTo(16)
    .optional()
    .describe('Protected PVCs out of all PVCs that have data, e.g. `2/3`. Excluded PVCs are not counted.'),
  feasibility: feasibilityStatus
    .optional()
    .describe('Preflight results: whether a failover now would succeed and meet the objectives.'),
  rto: z
    .object({
      achievedMillis: optionalInt.describe('RTO of the last successful failover, in milliseconds.'),
      predictedP50Millis: optionalInt.describe('Predicted median failover time, in milliseconds.'),
      predictedP95Millis: optionalInt.describe('Predicted 95th percentile failover time, in milliseconds.'),
      predicted: textUpTo(32)
        .optional()
        .describe('`predictedP95Millis` as text, while a failover is possible.'),
      basis: z
        .enum(['measured', 'prior', 'mixed'])
        .optional()
        .describe(
          'Basis of the prediction: earlier executions (measured), built-in estimates (prior), or both (mixed).',
        ),
    })
    .optional()
    .describe('Recovery time.'),
  loss: textUpTo(64)
    .optional()
    .describe(
      'What a failover would lose, in words that stay true as time passes: `since TIME`, `41s until TIME` during an outage, `everything in 2 volumes`, `everything` without a recovery point, or `an unknown amount`.',
    ),
  rpo: z
    .object({
      achievedMillis: optionalInt.describe(
        'Data loss of the last failover, in milliseconds. Absent when it is unknown, or everything in some volumes.',
      ),
      emptyVolumes: optionalInt.describe('Number of volumes whose data the last failover lost entirely.'),
    })
    .optional()
    .describe('Achieved RPO.'),
  proven: z
    .object({
      at: timestamp.describe('When the test finished.'),
      execution: objectName.describe('Name of the DRExecution.'),
      recoveryPoint: objectName.describe('The recovery point that was tested.'),
      region: objectName.optional().describe('The region that it was restored in.'),
      covers: messageText.optional().describe('What the test observed, and which data it did not read.'),
      ...testScope.shape,
    })
    .optional()
    .describe('The last successful DR test.'),
  provenAt: timestamp
    .optional()
    .describe('`proven.at`, unless that test ran in another region than the current recovery region.'),
  lastExecution: z
    .object({
      name: objectName.describe('Name of the DRExecution.'),
      kind: textUpTo(32).describe('The operation.'),
      phase: textUpTo(32).describe('Execution phase.'),
    })
    .optional()
    .describe('The newest DRExecution of this scenario.'),
  observedProblems: listOf(
    16,
    z.object({
      reason: textUpTo(128).describe('Machine-readable reason. See the reasons reference.'),
      message: messageText.describe('The cause and the fix.'),
      since: timestamp.describe('When the operator first observed it.'),
    }),
  )
    .optional()
    .describe('The problems that no condition reports. `kubectl dr status` lists all problems.'),
  conditions: conditions.optional(),
});
export type DRScenarioStatus = z.infer<typeof drScenarioStatus>;

export const drScenarioKind: KindDefinition<DRScenarioSpec, DRScenarioStatus> = {
  kind: 'DRScenario',
  plural: 'drscenarios',
  shortNames: ['drs'],
  scope: 'Namespaced',
  description: 'Declares which workloads to protect, in which regions, and with which RPO and RTO.',
  spec: drScenarioSpec,
  status: drScenarioStatus,
  omitsDefaults: true,
  rules: [
    {
      rule: 'self.spec.source.region != self.spec.recovery.region',
      message: 'recovery.region must differ from source.region: a region cannot recover itself',
      fieldPath: '.spec.recovery.region',
    },
    {
      rule: 'size(self.spec.resources.namespaces) > 0 || (has(self.spec.suspend) && self.spec.suspend)',
      message: 'name at least one namespace',
      fieldPath: '.spec.resources.namespaces',
    },
    {
      rule: "!has(self.spec.gitOps) || !has(self.spec.gitOps.fenceStandby) || !self.spec.gitOps.fenceStandby || !has(self.spec.replication) || !has(self.spec.replication.standby) || self.spec.replication.standby != 'Warm'",
      message: 'a fenced region holds no warm standby: remove gitOps.fenceStandby or replication.standby',
      fieldPath: '.spec.gitOps.fenceStandby',
    },
    {
      rule: `size(self.metadata.name) <= ${MAX_SCENARIO_NAME}`,
      message: `metadata.name must be ${MAX_SCENARIO_NAME} characters or shorter: execution and recovery point names are derived from it`,
    },
  ],
  columns: [
    column('Source', '.spec.source.region', 'The primary region.'),
    column('Recovery', '.spec.recovery.region', 'The region to fail over to.'),
    column('Active', '.status.activeRegion', 'The region where the application runs now.'),
    column('Phase', '.status.phase', 'State of protection.'),
    column('RPO', '.spec.objectives.rpo', 'Recovery point objective.'),
    column('Loss', '.status.loss', 'What a failover would lose.'),
    column(
      'Point age',
      '.status.recoveryPoint.confirmedAt',
      'Time since the newest verified recovery point last matched the source.',
      'date',
    ),
    column('Data', '.status.data', 'Protected PVCs out of all PVCs that have data.'),
    column('RTO', '.spec.objectives.rto', 'Recovery time objective.'),
    column('Predicted', '.status.rto.predicted', 'Predicted 95th percentile of the failover time.'),
    column('Proven', '.status.provenAt', 'Time since the last successful DR test.', 'date'),
    AGE_COLUMN,
  ],
};
