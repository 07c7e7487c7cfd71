/** Where an application runs and which region it left. Stored in execution plans, the scenario's status and both fences. */

import { z } from 'zod';
import { dnsLabel, objectName, timestamp } from './common.ts';
import { store } from './dr-scenario-store.ts';
import { frozenTransforms } from './dr-scenario-transforms.ts';
import { flag, listOf, textUpTo } from './text.ts';

/** Set on a DRScenario by `kubectl dr open`, as `<region>@<epoch>`. It takes effect once, if the epoch is the highest so far. */
export const RUNS_IN_ANNOTATION = 'antipode.dev/runs-in';
/** Blocks deletion of a DRScenario with fences, or of a planned move, while both regions may be fenced. */
export const FENCING_FINALIZER = 'antipode.dev/gates';
/** A fence lists its members in one CEL expression, which is limited to 100,000 characters. */
export const MAX_MEMBERS = 1000;

const keys = listOf(4096, textUpTo(600));
const epoch = z
  .int()
  .describe('Increases with each failover, switchover or failback. A fence never accepts a lower epoch.');

const side = z.object({
  region: objectName.describe('Name of a RegionHealth.'),
  namespaces: listOf(64, dnsLabel).describe("The application's namespaces in this region."),
  members: keys
    .optional()
    .describe(
      "The scenario's workloads and PVCs, as `Kind/namespace/name`. Absent: everything in these namespaces.",
    ),
  tooMany: flag.describe(
    `The scenario has more than ${MAX_MEMBERS} members, so the region cannot be fenced.`,
  ),
});
export type Side = z.infer<typeof side>;

const departure = z
  .object({
    recoveryPoint: objectName.describe(
      'The recovery point that was restored. It is kept until the active region changes again.',
    ),
    store: store.unwrap().optional().describe('The store that holds the point.'),
    lossless: flag.describe('The point was captured after the region was fenced, and nothing was lost.'),
    failoverCapture: flag.describe('A failover captured the point after it had fenced the region.'),
    transforms: frozenTransforms.optional().describe('Transforms that were applied.'),
    leaveOut: keys.optional().describe('Objects that were excluded or failed to restore.'),
    exclude: keys.optional().describe('Objects that the scenario excluded.'),
    excludeKinds: keys.optional().describe('Kinds that the scenario excluded.'),
  })
  .describe(
    'The recovery point with which the application left a region. It identifies the objects that remain there.',
  );
export type Departure = z.infer<typeof departure>;

const reversed = z
  .object({
    home: objectName.describe('`spec.source.region`, now the replication target.'),
    away: objectName.describe('`spec.recovery.region`, now the replication source.'),
    strangers: keys.describe(
      'Objects that already existed in the recovery region. They are neither replicated nor fenced.',
    ),
  })
  .describe('Present while replication is reversed.');
export type Reversed = z.infer<typeof reversed>;

export const MAX_EARLIER_REGIONS = 12;

const earlier = listOf(MAX_EARLIER_REGIONS, side)
  .optional()
  .describe('Regions that earlier moves left and that have been neither fenced nor retired.');

export const MAX_REMEMBERED_MOVES = 32;
export const movedBy = listOf(MAX_REMEMBERED_MOVES, objectName).describe(
  'Internal: names of the latest DRExecutions that changed the active region. One that is applied again, e.g. from Git, does not run twice.',
);

const arrivedAt = timestamp
  .optional()
  .describe(
    'Internal: when an earlier attempt brought the application to the same region. Objects that were created there since belong to it.',
  );

const rolledBackWrites = z
  .object({
    since: timestamp.describe('When it was unfenced.'),
    until: timestamp
      .optional()
      .describe('When its Pods had stopped. Absent: the rollback could not confirm that.'),
  })
  .describe('The fenced region may have accepted writes before a rollback. They exist only there.');
export type RolledBackWrites = z.infer<typeof rolledBackWrites>;

export const placement = z.object({
  epoch,
  state: z
    .enum(['Moving', 'Partial', 'Whole'])
    .describe(
      'Whole: all units are restored. Partial: users are served, but some units failed. Moving: an execution is running (only recorded in fences).',
    ),
  execution: objectName
    .optional()
    .describe('The DRExecution that made this placement. Absent: set with `kubectl dr open`.'),
  startedAt: timestamp.describe('The earliest time the application may have run in the active region.'),
  arrivedAt,
  active: side.describe('The active region.'),
  left: side.optional().describe('The region that is kept fenced, if any.'),
  earlier,
  departure: departure.optional(),
  closedAt: timestamp
    .optional()
    .describe('When the last Pod in the previous region was observed to have stopped.'),
  settled: flag.describe("The previous region's unreplicated changes have been recorded."),
  rolledBackWrites: rolledBackWrites.optional(),
  emergency: flag.describe('Made by `antipode recover`, without the operator.'),
  standby: flag.describe('The other region was fenced because of `spec.gitOps.fenceStandby`, not by a move.'),
  dnsOutdated: flag.describe(
    'The objective cluster was restored from before this move, and its DNS records have yet to follow.',
  ),
  unconfirmed: flag.describe(
    'A release before 0.6.0 made this move without a fence. Nothing is fenced or reversed until `kubectl dr open` or another move decides.',
  ),
  movedBy: movedBy.optional(),
  reversed: reversed.optional(),
});
export type Placement = z.infer<typeof placement>;

export const attemptedPlacement = placement
  .pick({
    epoch: true,
    execution: true,
    startedAt: true,
    arrivedAt: true,
    active: true,
    left: true,
    earlier: true,
  })
  .extend({
    fromStore: flag.describe('Only the store or its workloads show this move. It may not have completed.'),
  })
  .describe(
    'Internal: the target of a failover that started workloads but did not move the application. Kept until another move or `kubectl dr open` decides.',
  );
export type AttemptedPlacement = z.infer<typeof attemptedPlacement>;

export const move = z.object({
  epoch,
  from: side.describe('The region that the application leaves.'),
  to: side.describe('The target region.'),
  planned: flag.describe('A Switchover or Failback: it needs its source, and a failure is rolled back.'),
  continues: flag.describe(
    'An earlier failover has started workloads in the target region, so this one never unfences its source.',
  ),
  earlier,
  arrivedAt,
  unsettledSince: timestamp
    .optional()
    .describe(
      'When the application left the target region, if its unreplicated changes there are not recorded yet.',
    ),
  closable: flag.describe(
    'Antipode had the permission to fence the region that the application leaves. Otherwise the fence waits for it.',
  ),
  agent: textUpTo(64)
    .optional()
    .describe(
      'Internal: the UID of the cluster whose fence agent stops the application, if Antipode cannot.',
    ),
  returns: flag.describe(
    'The application ran in the target region before, so its leftover objects are replaced.',
  ),
  fenced: flag.describe(
    "The target region was fenced for this application, so the objects there are the application's own.",
  ),
  departure: departure.optional(),
  reversed: reversed.optional(),
});
export type MovePlan = z.infer<typeof move>;

export const fencingState = z
  .enum([
    'Fenced',
    'ChangesUnlisted',
    'InProgress',
    'PreviousUnreachable',
    'FormerRegionUnfenced',
    'NodesUnconfirmed',
    'PodsIsolated',
    'Unfenceable',
    'Undecided',
    'ActiveFenced',
    'StandbyPending',
  ])
  .describe('Internal: the state that the Fenced condition describes. Admission rules and clients read it.');
export type FencingStateName = z.infer<typeof fencingState>;
