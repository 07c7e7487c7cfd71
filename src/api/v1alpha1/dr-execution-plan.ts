/** `status.plan` of a DRExecution: the inputs that are frozen when it starts. */

import { z } from 'zod';
import { dnsLabel, messageText, objectName, timestamp } from './common.ts';
import { partOf } from './dr-execution-group.ts';
import { plannedReplicators } from './dr-scenario-replicators.ts';
import { readinessRule, resources } from './dr-scenario-selection.ts';
import { store } from './dr-scenario-store.ts';
import { frozenTransforms } from './dr-scenario-transforms.ts';
import { frozenVerification, testScope } from './dr-scenario-verification.ts';
import { hooks } from './dr-scenario-volumes.ts';
import { move } from './placement.ts';
import { flag, keyedBy, listOf, optionalBoolean, optionalInt, textUpTo, UNIQUE } from './text.ts';

const { exclude, excludeKinds } = resources.shape;

export const MAX_DATABASE_CHECKS = 128;
const texts = listOf(MAX_DATABASE_CHECKS, messageText);
const testedData = z.object({
  checks: texts.describe('Names of the checks that read a database.'),
  gaps: texts.describe('Data that the test cannot verify. With any, it does not count as passed.'),
  unreadPvcs: z.int().describe('Number of replicated PVCs that no database profile reads.'),
  emptyPvcs: z.int().describe('Number of PVCs that start empty.'),
  lostVolumes: optionalInt.describe('Number of volumes whose data a failover would lose entirely.'),
});

export const plan = z.object({
  series: textUpTo(16).optional().describe('The release series that planned it. Absent up to 0.5.'),
  scenarioUid: textUpTo(64).describe('UID of the DRScenario.'),
  sourceRegion: objectName.describe(
    'The region that the application leaves. For a Restore, the active region.',
  ),
  recoveryRegion: objectName.describe('The target region. For a Restore, the active region.'),
  recoveryPoint: objectName.describe('The recovery point to restore.'),
  pointDigest: textUpTo(80).describe("Digest of the recovery point's manifest."),
  pointCapturedAt: timestamp.describe('The point in time that the recovery point represents.'),
  pointConfirmedAt: timestamp
    .optional()
    .describe('The last time the source was confirmed to match the recovery point, as of planning.'),
  pointUnproven: messageText
    .optional()
    .describe('Warning for a recovery point that this scenario has not verified against the source.'),
  damagedPoints: listOf(100, objectName)
    .optional()
    .describe('Newer recovery points that were skipped because they are damaged.'),
  storeWarnings: listOf(8, messageText)
    .optional()
    .describe('Warnings for the report: the regional copy was used, or the store may have newer data.'),
  noWorkloads: flag.describe(
    'No restored workload has replicas, so readiness does not show that any Pod runs.',
  ),
  checks: frozenVerification.shape.checks
    .optional()
    .describe('For a Switchover or Failback: the checks that must pass before DNS is switched.'),
  store: store
    .unwrap()
    .optional()
    .describe('The store that the recovery point is read from, with defaults resolved.'),
  verdictAt: timestamp
    .optional()
    .describe(
      'When the source region was marked Failed, if it was. The RTO is measured from here, otherwise from startedAt.',
    ),
  lastServedAt: timestamp
    .optional()
    .describe("When the source region last served, if it was lost. The users' outage is measured from here."),
  lostAt: timestamp
    .optional()
    .describe(
      'Since when the source region had been observed to be down when the execution started, if it was.',
    ),
  objectives: z
    .object({
      rpo: textUpTo(16).describe('Recovery point objective.'),
      rto: textUpTo(16).describe('Recovery time objective.'),
    })
    .optional()
    .describe("The scenario's objectives when the execution started."),
  sourceVerdict: textUpTo(32).optional().describe("The source region's verdict when the execution started."),
  stepTimeout: textUpTo(16).describe('How long one unit may take to become ready.'),
  namesOnRequest: flag.describe('The DNS cutover waits for `control.moveNames`.'),
  dnsTimeout: textUpTo(16).describe(
    'How long to wait for the authoritative DNS servers to serve the new records.',
  ),
  readiness: listOf(64, readinessRule)
    .optional()
    .meta(keyedBy('name'))
    .describe("The scenario's custom readiness rules, if any."),
  exclude: exclude.describe('Objects that the scenario excluded when the execution started.'),
  excludeKinds: excludeKinds.describe('Kinds that the scenario excluded when the execution started.'),
  moved: listOf(
    64,
    z.object({
      from: dnsLabel.describe('The namespace that an earlier execution restored into.'),
      to: dnsLabel.describe('The namespace that this execution restores into.'),
    }),
  )
    .optional()
    .describe(
      'Namespace mappings that changed since an earlier execution. Workloads in the old namespace are stopped first.',
    ),
  transforms: frozenTransforms.optional().describe('Transforms applied to restored objects, if any.'),
  hooks: hooks.unwrap().optional().meta(keyedBy('name')).describe('Hooks to run after the restore, if any.'),
  replicators: plannedReplicators
    .optional()
    .describe("The scenario's replicators, with their lag at the start."),
  move: move
    .optional()
    .describe('For a Failover, Switchover or Failback: the regions to fence and activate.'),
  drill: frozenVerification
    .extend({
      id: dnsLabel.describe('Test ID, used in the test namespaces `drill-<id>-<namespace>`.'),
      namespaces: listOf(1024, dnsLabel)
        .meta(UNIQUE)
        .describe("The recovery point's namespaces, with their source names."),
      peers: partOf.shape.testNamespaces.describe(
        'In a joint test: the other namespaces in `spec.partOf.testNamespaces`.',
      ),
      guard: z
        .object({
          image: textUpTo(1024).describe('Its image.'),
          pullSecret: textUpTo(253).optional().describe("Its pull Secret, in the operator's namespace."),
          keepsNames: optionalBoolean.describe('Whether Pods run under their original host names.'),
        })
        .optional()
        .describe(
          'The init containers that hold each Pod back until it is isolated, and set its host names.',
        ),
      database: z
        .object({
          objects: listOf(1024, textUpTo(600)).describe('Its PVCs and workloads.'),
          connect: textUpTo(2048).describe('How to connect to it.'),
        })
        .optional()
        .describe('With `spec.objects`: the database that is opened.'),
      data: testedData.optional().describe('The data that the test covers.'),
      ...testScope.shape,
      hasOnlyOperators: flag.describe(
        'The test has nothing to run, because it omits operators and their custom resources.',
      ),
      lastProven: objectName.optional().describe('The recovery point of the last successful DR test.'),
    })
    .optional()
    .describe('For a Test: its namespaces and checks.'),
});
