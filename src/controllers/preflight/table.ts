/**
 * The preflight checks, in the order in which they run and are reported. A row states for each occasion (see inputs.ts)
 * whether the check blocks, warns or is skipped. A function fits only the occasions that provide its input.
 */

import type { FindingReason } from '../../api/v1alpha1/dr-scenario-feasibility.ts';
import { separationFindings } from '../../domain/data/volumes/same-storage.ts';
import type { Finding, MissingDependency } from '../../domain/records/scenario/feasibility-finding.ts';
import { deployerFindings } from '../../recovery/gitops/deployer-findings.ts';
import { finalizerFindings, swapFindings } from '../../recovery/pvc-restore/preflight.ts';
import { checkNoSplit } from '../dr-execution/steps/replica-sets.ts';
import {
  discardedData,
  discardedInSwap,
  refusedInMove,
  refusedInRecovery,
  refusedInRestore,
  transformFindings,
} from './checks/dry-run.ts';
import {
  checkMoveChecks,
  checkNoSwap,
  checkPlatform,
  checkPvcClasses,
  checkSource,
  checkStore,
  checkUncopiedData,
  type Guard,
  inSource,
} from './checks/guards.ts';
import { regrantedAccess, undeletablePvcs } from './checks/leftovers.ts';
import { checkDatabases, deployersOfReverted, newestPointWarnings, refusedPods } from './checks/restore.ts';
import { checkSourceRegion, missingDependencies } from './checks/source-region.ts';
import type { Gathered, Inputs } from './inputs.ts';

export type Occasion = keyof Inputs;

/** A finding, a note or just its text. */
export type Remark = Omit<Finding, 'reason'> | string;

/** The `Feasible` condition needs reasons. A move has no place for notes, so none of its checks can warn. */
export interface Report<O extends Occasion> {
  readonly findings: readonly (O extends 'periodic' ? Finding : Remark)[];
  readonly notes: readonly { periodic: MissingDependency; move: never; restore: Remark; swap: Remark }[O][];
}

type Check<Input, Result> = (input: Input, signal: AbortSignal) => Result | Promise<Result>;

/** The findings of all such rows are reported together. A cell without `blocks` or `warns` does both. */
type CheckRow = { readonly [O in Occasion]: Check<Inputs[O], Report<O>> | 'skip' };

/** A move remembers which stages have passed. Only `access` runs despite `spec.skipPreflight`. */
export const STAGES = ['access', 'target', 'source', 'platform'] as const;

type GuardRow =
  | { readonly stage: 'access'; readonly move: Guard | 'skip'; readonly restore: Guard | 'skip' }
  | { readonly stage: (typeof STAGES)[number]; readonly move: Guard | 'skip'; readonly restore: 'skip' };

const blocks =
  <Input, T>(check: Check<Input, readonly T[]>) =>
  async (input: Input, signal: AbortSignal) => ({ findings: await check(input, signal), notes: [] });

const warns =
  <Input, T>(check: Check<Input, readonly T[]>) =>
  async (input: Input, signal: AbortSignal) => ({ findings: [], notes: await check(input, signal) });

const SKIP = { periodic: 'skip', move: 'skip', restore: 'skip', swap: 'skip' } as const;

const shortages = ({ capacity }: Gathered): readonly Finding[] => capacity.findings;

const separations = ({ point }: Gathered) => separationFindings(point.manifest.sharingFiles);

/** feasibility/view.ts derives these from the status, without a request to a cluster. */
type Derived = 'StoreInSourceRegion' | 'Unplannable' | 'RegionTooSmall' | 'RTOTooShort' | 'RPOTooShort';

/** Every other reason names a row. DeployerNotFound comes from the row DeployerInterferes. */
type CheckedReason = Exclude<FindingReason, Derived | 'DeployerNotFound'>;
type Row = CheckRow | GuardRow;

const TABLE: Record<string, Row> & Record<CheckedReason, Row> = {
  StoreNotWritable: { stage: 'access', move: checkStore, restore: 'skip' },
  MoveChecksDenied: { stage: 'access', move: checkMoveChecks, restore: 'skip' },
  UnfinishedSwap: { stage: 'access', move: checkNoSwap, restore: checkNoSwap },
  UncopiedData: { stage: 'access', move: inSource(checkUncopiedData), restore: 'skip' },
  NothingToRestore: { ...SKIP, restore: warns(newestPointWarnings) },
  PartialDatabase: { ...SKIP, restore: checkDatabases },
  TransformFails: { ...SKIP, periodic: blocks(transformFindings) },
  RecoveryRefuses: {
    periodic: blocks(refusedInRecovery),
    move: blocks(refusedInMove),
    restore: refusedInRestore,
    swap: blocks(({ region, pvcs }, signal) => swapFindings(region.cluster, pvcs, signal)),
  },
  DiscardsRestoredData: {
    ...SKIP,
    periodic: blocks(discardedData),
    move: blocks(discardedData),
    swap: blocks(discardedInSwap),
  },
  SeparatesSharedFiles: { ...SKIP, periodic: blocks(separations), move: blocks(separations) },
  PodsRefused: { ...SKIP, restore: blocks(refusedPods) },
  DeployerInterferes: {
    periodic: blocks(deployerFindings),
    move: blocks(deployerFindings),
    restore: warns(deployersOfReverted),
    swap: 'skip',
  },
  // A Restore only warns: the region has run these workloads before, and may have scaled down since.
  RecoveryTooSmall: {
    ...SKIP,
    periodic: blocks(shortages),
    move: blocks(shortages),
    restore: warns(shortages),
  },
  // A swap only warns, because the controller of a finalizer runs in that region.
  UndeletablePvcs: {
    ...SKIP,
    move: blocks(undeletablePvcs),
    swap: warns(({ pvcs }) => pvcs.flatMap(finalizerFindings)),
  },
  RegrantedAccess: { ...SKIP, move: blocks(regrantedAccess) },
  MissingDependencies: { ...SKIP, periodic: warns(missingDependencies) },
  ChangedByRestore: { ...SKIP, periodic: warns(({ dryRun }) => dryRun.changes ?? []) },
  NeedsNewNodes: { ...SKIP, periodic: warns(({ capacity: { scaleUp } }) => (scaleUp ? [scaleUp] : [])) },
  DependsOnSourceRegion: { ...SKIP, periodic: checkSourceRegion },
  UnprovisionablePvcs: { stage: 'target', move: checkPvcClasses, restore: 'skip' },
  SplitInSource: { stage: 'source', move: inSource(checkNoSplit), restore: 'skip' },
  DeletedInSource: { stage: 'source', move: inSource(checkSource), restore: 'skip' },
  // The periodic check compares the platforms on a schedule of its own: see feasibility/platform.ts.
  ControllerMissing: { stage: 'platform', move: inSource(checkPlatform), restore: 'skip' },
};

export const CHECKS: readonly CheckRow[] = Object.values(TABLE).flatMap((row) => ('stage' in row ? [] : row));
export const GUARDS: readonly GuardRow[] = Object.values(TABLE).filter((row) => 'stage' in row);
