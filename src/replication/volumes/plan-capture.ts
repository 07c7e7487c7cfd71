/**
 * Plans how a recovery point's PVCs are copied: reads both regions, chooses a method for each PVC and finds the
 * databases on them. This is slow and may reject the capture, so it runs before hooks freeze anything.
 */

import { textAt } from '../../api/fields.ts';
import { objectKey } from '../../api/object.ts';
import type { MethodName } from '../../api/v1alpha1/dr-scenario-volumes.ts';
import { parseQuantity } from '../../domain/base/quantity.ts';
import { type Millis, rpoOf, type Tick } from '../../domain/base/time.ts';
import type { PvcCopy } from '../../domain/data/databases/copy-plan.ts';
import { keepsLogs } from '../../domain/data/databases/online-backup.ts';
import { carriedForward, type LastCopies, shortWaits } from '../../domain/data/volumes/carry-forward.ts';
import { METHOD_TRAITS } from '../../domain/data/volumes/methods.ts';
import { snapshotTimeoutOf } from '../../domain/data/volumes/snapshots.ts';
import { chosenMethod, snapshotFor } from '../../domain/data/volumes/strategy.ts';
import { isLiveCopyAllowed, pvcNameFromKey } from '../../domain/data/volumes/unprotected.ts';
import { keyText } from '../../system/kube/controller/reconciler.ts';
import type { Log } from '../../system/runtime/log.ts';
import { DatabaseCapture } from '../databases/database-capture.ts';
import { type Database, findDatabases } from '../databases/find-databases.ts';
import { releaseLogs } from '../databases/online-backup.ts';
import {
  assignmentsOf,
  type Choices,
  chooseAll,
  regionPairOf,
  snapshotRequestsOf,
  unmetRequests,
} from './choose/choose.ts';
import { type FactsRequest, type VolumeFacts, volumeFacts } from './choose/facts.ts';
import { directClaims, planReading, type Reading } from './direct-read.ts';
import type { CopyContext, PreparedCopy, Problems } from './methods/method.ts';
import { byMethod } from './methods/methods.ts';
import { type GroupContext, possibleGroups } from './snapshot/groups.ts';
import { reserveSpace, type SpaceRequest } from './snapshot/reserve-space.ts';
import type { SnapshotRequest } from './snapshot/snapshots.ts';

export interface VolumeDeps extends Pick<CopyContext, 'clock' | 'trials' | 'creator' | 'mover'> {
  readonly log: Log;
}

export interface VolumeCaptureRequest
  extends Omit<FactsRequest, 'creator' | 'mover'>,
    Pick<SpaceRequest, 'ended'>,
    LastCopies {
  /** Name of the recovery point being captured. */
  readonly point: string;
  /** Why the direct reads of the previous attempt have failed. This attempt then takes snapshots. */
  readonly directFailure?: string | undefined;
  /** Receives the keys of the PVCs that are read directly only because their snapshots are slow. */
  readonly onDirectRead?: (claims: readonly string[]) => void;
}

/** The data of some PVCs could not be copied, so no recovery point is published. */
export interface Incomplete {
  readonly kind: 'incomplete';
  /** One message for each PVC, naming it. */
  readonly messages: readonly string[];
  readonly copyErrors?: Problems;
  readonly isDatabaseLocked?: true;
}

/** The work of one replication method in one round. */
export interface Batch<Copy> {
  readonly round: number;
  readonly name: MethodName;
  readonly copy: Copy;
}

/** How each PVC will be copied. */
export interface VolumeCapturePlan extends VolumeCaptureRequest, VolumeDeps, Pick<CopyContext, 'limits'> {
  readonly kind: 'planned';
  readonly facts: VolumeFacts;
  readonly choices: Choices;
  readonly reading: Reading;
  readonly startedAt: Tick;
  readonly wanted: readonly SnapshotRequest[];
  /** The PVCs that have failed so far. The capture goes on without them. */
  readonly failed: Problems;
  readonly timeout: Millis;
  readonly prepared: readonly Batch<PreparedCopy>[];
  readonly databases: DatabaseCapture;
  readonly warnings: readonly string[];
}

/** Does everything that can be done before the snapshots are taken. @throws KubeError */
export async function planVolumeCapture(
  request: VolumeCaptureRequest,
  deps: VolumeDeps,
  signal: AbortSignal,
): Promise<VolumeCapturePlan | Incomplete> {
  const [{ spec }, startedAt] = [request, deps.clock.tick()];
  const found = await volumeFacts({ ...request, ...deps }, signal);
  const regions = { ...request.regions, recovery: found.recovery };
  const choose = (known: VolumeFacts) => chooseAll(known, spec, regionPairOf(spec, regions), deps.trials);
  const shortages = await reserveSpace(choose(found), { ...request, ...deps }, signal);
  const factsWith = (direct: readonly string[]): VolumeFacts => ({
    ...found,
    claims: found.claims.map(({ facts: own, ...pvc }) => ({
      ...pvc,
      facts: { ...own, shortage: shortages.get(own.claim), avoidsSnapshot: direct.includes(own.claim) },
    })),
  });
  const usual = choose(factsWith([]));
  let failed = unmetRequests(usual);
  if (mustAbandon({ ...request, choices: usual, failed })) return incomplete(failed);
  const planning = { ...request, ...deps, regions };
  const { databases: members, warnings } = await searchDatabases(usual, planning, signal);
  const reading = planReading(usual, members, request, deps.clock.now());
  request.onDirectRead?.(directClaims(reading));
  const facts = factsWith(directClaims(reading));
  const choices = choose(facts);
  const timeout = snapshotTimeoutOf(spec.replication.volumes);
  const copied = new Set(
    assignedBy(choices).flatMap(({ items }) => items.map(({ surveyed }) => surveyed.facts.claim)),
  );
  const previous = regions.isSourceFenced === true ? [] : (request.previous ?? []);
  const limits = shortWaits(copied, previous, rpoOf(spec));
  const databases = await planDatabases(choices, members, planning, signal);
  await databases.removeLeftoverLocks(signal);
  if (databases.stuckLocks.length > 0) return stillLocked(databases);
  const context = { ...planning, timeout, limits, locked: databases.awaitedClaims, online: databases.online };
  const standBy = async (isPrepared: boolean): Promise<void> => {
    for (const { method, items } of assignedBy(choices))
      await method.standBy?.(items, { ...context, isPrepared }, signal);
  };
  await standBy(false);
  const prepared: Batch<PreparedCopy>[] = [];
  for (let round = 0; round <= databases.lastRound; round += 1)
    for (const { name, method, items } of assignedIn(round, choices, databases)) {
      const copy = await method.prepare(items, context, signal);
      failed = databases.withDependentPvcs(new Map([...failed, ...copy.problems]));
      if (mustAbandon({ ...request, choices, failed })) return incomplete(failed);
      prepared.push({ round, name, copy });
    }
  await standBy(true);
  return {
    kind: 'planned',
    ...context,
    facts,
    choices,
    reading,
    startedAt,
    failed,
    wanted: snapshotRequestsOf(choices),
    prepared,
    databases,
    warnings,
  };
}

/**
 * A point is published despite failed PVCs only if it has new data, because it pushes an older one out of retention.
 * The final capture of a planned move must have everything.
 */
export function mustAbandon(
  capture: VolumeCaptureRequest & Pick<VolumeCapturePlan, 'choices' | 'failed'>,
): boolean {
  const { choices, failed, regions } = capture;
  if (failed.size === 0) return false;
  const hasNewData = [...choices].some(
    ([claim, { choice }]) => !failed.has(claim) && chosenMethod(choice) !== undefined,
  );
  return (
    regions.isSourceFenced === true ||
    !hasNewData ||
    [...failed].some(([claim, problem]) => carriedForward(claim, problem, capture) === undefined)
  );
}

const assignedBy = (choices: Choices) =>
  byMethod(assignmentsOf(choices), ({ choice }) => chosenMethod(choice));

/** A copy from a snapshot can be made at any time, so all of those are left to the last round, and run in parallel. */
export function assignedIn(round: number, choices: Choices, databases: DatabaseCapture) {
  const { awaitedClaims, lastRound } = databases;
  const due = [...choices].filter(
    ([claim]) => round === (awaitedClaims.has(claim) ? databases.roundOf(claim) : lastRound),
  );
  return assignedBy(new Map(due)).filter(({ items }) => round === lastRound || items.length > 0);
}

export const incomplete = (problems: ReadonlyMap<string, string>): Incomplete => ({
  kind: 'incomplete',
  messages: [...problems].map(([claim, problem]) => `${claim}: ${problem}`),
  copyErrors: problems,
});

/** A failed capture is retried soon, and each attempt tries to remove the lock again. */
export const stillLocked = ({ stuckLocks }: DatabaseCapture): Incomplete => ({
  kind: 'incomplete',
  messages: stuckLocks,
  isDatabaseLocked: true,
});

// Finds the databases on the PVCs of a capture, and tells their profiles how each PVC is copied.

type Request = Pick<FactsRequest, 'spec' | 'previous'> & GroupContext;

const withData = (choices: Choices) =>
  [...choices].filter(
    ([, { choice }]) =>
      choice.kind !== 'shared' &&
      (choice.kind !== 'exclude' || (choice.hasData && choice.onPurpose !== true)),
  );

/** @throws the signal's reason */
function searchDatabases(
  choices: Choices,
  { spec, regions, previous = [] }: Request,
  signal: AbortSignal,
): ReturnType<typeof findDatabases> {
  const wanted = withData(choices);
  const users = regions.isSourceFenced === true ? [] : wanted.flatMap(([, { surveyed }]) => surveyed.users);
  const pods = [...new Map(users.map((pod) => [objectKey(pod), pod])).values()];
  const [claims, cluster] = [new Set(wanted.map(([claim]) => claim)), regions.source];
  return findDatabases({ pods, claims, spec: spec.replication.databases, cluster, previous }, signal);
}

/** @throws KubeError */
async function planDatabases(
  choices: Choices,
  databases: readonly Database[],
  request: Request & Pick<VolumeDeps, 'clock' | 'mover' | 'creator'>,
  signal: AbortSignal,
): Promise<DatabaseCapture> {
  const { regions, clock, previous = [] } = request;
  const { replication } = request.spec;
  const copies = new Map<string, PvcCopy>();
  for (const [claim, { choice, surveyed }] of withData(choices)) {
    const method = chosenMethod(choice);
    if (method === undefined) continue;
    const stage = snapshotFor(choice) === undefined ? 'copies' : 'snapshots';
    const isLive = stage === 'copies' && METHOD_TRAITS[method].readsLiveVolume;
    const isAtomic = surveyed.properties.atomicSnapshots && !isLive;
    const needsNoLock =
      surveyed.isQuiesced ||
      (!isAtomic &&
        surveyed.facts.avoidsSnapshot !== true &&
        isLiveCopyAllowed(pvcNameFromKey(claim), replication, 'Database'));
    copies.set(claim, {
      stage,
      isAtomic,
      needsNoLock,
      users: surveyed.users,
      capacity: parseQuantity(textAt(surveyed.volume, 'spec', 'capacity', 'storage')),
      isReadByMover: method === 'Mover' && stage === 'copies',
    });
  }
  const mayUseGroups = databases.flatMap((one) => one.claims).length > 1;
  const groups = mayUseGroups ? await possibleGroups(snapshotRequestsOf(choices), request, signal) : [];
  for (const { namespace, name, members } of groups)
    for (const claim of members.map((member) => objectKey(member.claim))) {
      const copy = copies.get(claim);
      if (copy !== undefined) copies.set(claim, { ...copy, snapshotGroup: `${namespace}/${name}` });
    }
  const [all, scenario] = [request.mover.kept, keyText(request.creator.owner)];
  const own = all?.byScenario.getOrInsert(scenario, { process: all.process, byMember: new Map() });
  const kept = keepsLogs(request.spec) ? own : undefined;
  if (kept === undefined) releaseLogs(own);
  const deps = { cluster: regions.source, clock, kept, rpo: rpoOf(request.spec) };
  return new DatabaseCapture(databases, copies, deps, previous);
}
