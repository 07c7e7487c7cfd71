/**
 * The background job that finds which recovery points have damaged volume data. It reads only the store, where
 * copies, restores, checks and prunes record what they have found, so it also runs while a region is down.
 */

import { MAX_DAMAGED_CLAIMS, type PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { between, minutes, type Tick } from '../../../domain/base/time.ts';
import { mayLackBlocks, OMITTED_BLOCKS } from '../../../domain/data/mover/block-copy.ts';
import { snapshotsOf } from '../../../domain/data/mover/repository.ts';
import type { RepositoryHealth } from '../../../domain/data/mover/repository-health.ts';
import { wasVerified } from '../../../domain/data/points/point-data.ts';
import { pvcNameFromKey } from '../../../domain/data/volumes/unprotected.ts';
import { type CopySnapshots, onlySnapshots } from '../../../domain/objects/point-format/copy-records.ts';
import { publishedPoint } from '../../../replication/points/points.ts';
import { readHealth, snapshotsIn } from '../../../replication/points/repositories.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { type Store, StoreError } from '../../../system/store/store.ts';
import { type BackgroundJobs, createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import type { Deps } from '../../deps.ts';
import type { Decision } from '../decide.ts';
import type { ScenarioInputs } from '../inputs.ts';
import { type IntegrityRequest, integrityRequestOf } from '../points/integrity.ts';
import type { MaintenanceResult } from './maintenance.ts';

interface Request extends IntegrityRequest {
  /** Changes whenever work has ended that may have found or repaired damage. */
  readonly occasion: string;
  /** Like `occasion`, without confirmations, refreshes and checks, which record the damage that they find. */
  readonly listingOccasion: string;
}

interface Copy extends CopySnapshots {
  readonly repository: string;
  readonly claim: string;
  /** Its time, if it relies on changed block tracking. */
  readonly trackedAt?: number | undefined;
}

export interface InspectedCopy extends Copy {
  readonly health: RepositoryHealth;
  /** The state, its cause and what happens next. */
  readonly damage: string | undefined;
  readonly listing?: Listing;
}

/** The snapshots of a repository. */
interface Listing {
  readonly snapshots: readonly string[];
  readonly occasion: string;
  readonly at: Tick;
}

/** The mover's copies in each point, by the point's digest. */
export type Inspection = ReadonlyMap<string, readonly InspectedCopy[]>;

type InspectionDeps = JobQueues & Deps<'store' | 'clock' | 'log'>;

const INTERVAL = minutes(5);
/** A capture that confirms a point has seen its snapshots, so a listing would only find the loss of older ones. */
const LISTING_LIFETIME = minutes(3);

export function inspectionRequestOf(
  inputs: ScenarioInputs,
  decision: Decision,
  maintenance: MaintenanceResult | undefined,
): Request | undefined {
  const { volumes = [], replication, lastExecution, recoveryPoint } = inputs.parsed.status;
  const request = volumes.some(({ repository }) => repository !== undefined)
    ? integrityRequestOf(inputs, decision)
    : undefined;
  const { attemptedAt, checkedAt, pruneAt } = maintenance ?? {};
  const { digest } = recoveryPoint ?? {};
  const listingOccasion = JSON.stringify([digest, replication?.consecutiveFailures, lastExecution, pruneAt]);
  const occasion = [listingOccasion, replication?.lastFinishedAt, attemptedAt, checkedAt].join();
  return request && { ...request, listingOccasion, occasion };
}

export function createInspections(deps: InspectionDeps): BackgroundJobs<Request, Inspection> {
  return createBackgroundJobs<Request, Inspection>(deps, {
    cache: { clock: deps.clock, inputKey: ({ occasion }) => occasion, refreshAfter: () => INTERVAL },
    work: (request, last = new Map(), signal) =>
      inspect(request, last, deps, signal).catch((error: unknown) => {
        if (!(error instanceof StoreError) || signal.aborted) throw error;
        deps.log.warn(
          { scenario: keyText(request.scenario), problem: error.message },
          'cannot read the state of volume data',
        );
        return last;
      }),
  });
}

interface Repository {
  readonly health: RepositoryHealth;
  readonly listing: Listing;
}

async function inspect(
  { scenario, points, listingOccasion: occasion }: Request,
  last: Inspection,
  deps: InspectionDeps,
  signal: AbortSignal,
): Promise<Inspection> {
  const known = new Map<string, InspectedCopy>();
  for (const { digest, spec } of points)
    for (const copy of last.get(digest) ?? [])
      known.set(`${deps.store(spec, scenario).location} ${copy.repository}`, copy);
  const at = deps.clock.tick();
  const isAllIntact = points.every(({ digest }) => last.get(digest)?.every(({ damage }) => !damage));
  const recent = ({ listing }: Partial<InspectedCopy> = {}): Listing | undefined =>
    isAllIntact && listing?.occasion === occasion && between(listing.at, at) < LISTING_LIFETIME
      ? listing
      : undefined;
  const repositories = new Map<string, Repository>();
  const inspection = new Map<string, readonly InspectedCopy[]>();
  for (const { name, digest, spec } of points) {
    const store = deps.store(spec, scenario);
    const copies = last.get(digest) ?? (await copiesIn(store, name, signal));
    if (copies === undefined) continue;
    const inspected: InspectedCopy[] = [];
    for (const { claim, repository, trackedAt, ...rest } of copies) {
      const key = `${store.location} ${repository}`;
      const found = repositories.get(key) ?? {
        health: unlessForgotten(
          await readHealth(store, repository, signal, 'followUp'),
          known.get(key)?.health,
        ),
        listing: recent(known.get(key)) ?? {
          snapshots: await snapshotsIn(store, repository, signal),
          occasion,
          at,
        },
      };
      repositories.set(key, found);
      const copy = { claim, repository, trackedAt, ...onlySnapshots(rest) };
      const omission = mayLackBlocks(trackedAt, found.health.omissions) ? OMITTED_BLOCKS : undefined;
      inspected.push({ ...copy, ...found, damage: damageOf(copy, found) ?? omission });
    }
    inspection.set(digest, inspected);
  }
  return inspection;
}

/** Deleting the record repairs nothing: known damage stays until all the data has been read again. */
const unlessForgotten = (health: RepositoryHealth, known: RepositoryHealth | undefined): RepositoryHealth =>
  known?.damage === undefined || health.rotation?.readAt !== undefined
    ? health
    : { damage: known.damage, isLost: known.isLost, ...health };

async function copiesIn(
  store: Store,
  point: string,
  signal: AbortSignal,
): Promise<readonly Copy[] | undefined> {
  const { manifest } = (await publishedPoint(store, point, signal)) ?? {};
  if (manifest === undefined) return undefined;
  return (manifest.volumes ?? []).flatMap(({ claim, restic }) =>
    restic ? { claim, ...restic, trackedAt: restic.blocks?.trackedAt } : [],
  );
}

const FIND_CAUSE = 'Check the bucket for lifecycle rules and other writers';

function damageOf(copy: Copy, { health: { damage, isLost }, listing }: Repository): string | undefined {
  if (isLost === true)
    return `its repository can no longer be opened (${damage}), so new copies go to another one. ${FIND_CAUSE}`;
  if (damage !== undefined)
    return `its repository is damaged (${damage}), and the next capture repairs it from the source. ${FIND_CAUSE}`;
  const lost = snapshotsOf(copy).find((snapshot) => !listing.snapshots.includes(snapshot));
  return lost && `its snapshot ${lost.slice(0, 8)} was deleted or could not be repaired. ${FIND_CAUSE}`;
}

/**
 * The point stays verified: its objects and other PVCs are intact, and a failover can still use a pre-filled volume or
 * an earlier copy. A repair can clear the damage again.
 */
export function withVolumeDamage(point: PointStatus, inspection: Inspection | undefined): PointStatus {
  const copies = inspection?.get(point.digest);
  if (copies === undefined || !wasVerified(point)) return point;
  const damaged = copies.filter(({ damage }) => damage !== undefined);
  const lacksBlocks = copies.some(({ trackedAt, health }) => mayLackBlocks(trackedAt, health.omissions));
  // No check finds an omission again once the repository's record of it is lost.
  if (point.lacksBlocks && !lacksBlocks) return point;
  const { damage: _damage, damagedClaims: _claims, ...intact } = point;
  if (damaged.length === 0) return intact;
  const { provenAt: _provenAt, ...unproven } = intact;
  const causes = damaged.map(({ claim, damage }) => `PVC ${pvcNameFromKey(claim)}: ${damage}`);
  return {
    ...unproven,
    damage: `recovery point ${point.name}, ${firstFew(causes, 1)}`,
    ...(damaged.length <= MAX_DAMAGED_CLAIMS && {
      damagedClaims: damaged.map(({ claim }) => pvcNameFromKey(claim)),
    }),
    ...(lacksBlocks && { lacksBlocks }),
  };
}
