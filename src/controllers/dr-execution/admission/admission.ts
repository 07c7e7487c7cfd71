/**
 * Decides whether an execution is admitted, and with which recovery point. The scenario's known points are tried
 * first. Only if no verified point is usable is the store searched for others: points of a lost scenario or
 * objective cluster, points that are not verified yet, and backups that Velero created on its own.
 */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import {
  describeStore,
  inStoreOf,
  isIntact,
  pointData,
  wasVerified,
} from '../../../domain/data/points/point-data.ts';
import { newestFirst } from '../../../domain/data/points/point-order.ts';
import {
  admit,
  type Refusal,
  refuse,
  shouldSearchStore,
} from '../../../domain/executions/admission/admit.ts';
import type { FoundPoint } from '../../../domain/executions/admission/choose-point.ts';
import { unmatchedNames } from '../../../domain/executions/exclusions.ts';
import {
  type Imported,
  type OpenPoint,
  PointDamagedError,
  type PublishedPoint,
} from '../../../replication/engine.ts';
import { renamedBy } from '../../../replication/points/wanted-point.ts';
import { isSegment, StoreError } from '../../../system/store/store.ts';
import { storeSpecKey } from '../../../system/store/stores.ts';
import { readInBackground } from '../../background-read.ts';
import type { Waiting } from '../decide.ts';
import { scenarioIdentity } from '../gather.ts';
import { waitingFor, waitingToRead } from '../open-point.ts';
import type { AdmissionPass } from './gather-admission.ts';
import type { Admitted } from './plan-execution.ts';

/** @throws StoreError, ReadTimeoutError, InvalidRulesError */
export async function decideAdmission(
  pass: AdmissionPass,
  signal: AbortSignal,
): Promise<Admitted | Waiting | Refusal> {
  const { facts } = pass.world;
  const decided = admit(facts);
  if (decided.kind === 'admitted' || !shouldSearchStore(facts, decided)) return decided;
  const found = await pointsInStore(pass, signal);
  if (found.kind !== 'found') return found;
  const { scenario } = facts;
  return admit({ ...facts, scenario: scenario && { ...scenario, found: found.points } });
}

type Found = { readonly kind: 'found'; readonly points: readonly FoundPoint[] } | Waiting | Refusal;

/** @throws StoreError, ReadTimeoutError, InvalidRulesError */
async function pointsInStore(pass: AdmissionPass, signal: AbortSignal): Promise<Found> {
  const { world, execution, cache, deps } = pass;
  const { scenario } = world.facts;
  const spec = scenario?.acceptedSpec;
  if (scenario === undefined || spec === undefined) return { kind: 'found', points: [] };
  const identity = scenarioIdentity(execution, world);
  const place = deps.storePlace(spec);
  const where = `the recovery points of ${identity.name} in ${describeStore(place)}`;
  const request = {
    id: JSON.stringify([storeSpecKey(place), identity]),
    what: where,
    read: (readSignal: AbortSignal) => deps.points(spec).list(identity, readSignal),
  };
  const reading = await readInBackground(cache.admission.storedPoints, request, deps, signal);
  if (reading.kind === 'reading') return waitingFor(reading.problem, `listing ${where}`);
  const points = reading.value;
  const { recoveryPoint } = execution.spec;
  const isKnown = [...scenario.points, ...points].some(({ name }) => name === recoveryPoint);
  // A name that is not a valid path segment can never exist in a store.
  if (isKnown || recoveryPoint === 'latest' || !isSegment(recoveryPoint)) return { kind: 'found', points };
  const backup = await importNamedBackup(spec, pass, signal);
  return backup.kind === 'found' ? { kind: 'found', points: [...points, ...backup.points] } : backup;
}

/**
 * Imports a backup that Velero created without Antipode as a recovery point. Finds no points if it does not exist.
 * @throws StoreError, ReadTimeoutError, InvalidRulesError
 */
async function importNamedBackup(
  spec: DRScenarioSpec,
  { world, execution, cache, deps }: AdmissionPass,
  signal: AbortSignal,
): Promise<Found> {
  const [identity, name] = [scenarioIdentity(execution, world), execution.spec.recoveryPoint];
  const request = {
    // The ID includes the spec because a different store or selection produces a different point.
    id: JSON.stringify([name, identity, spec]),
    what: `Velero backup ${name}`,
    read: async (readSignal: AbortSignal): Promise<Imported> =>
      (await deps.points(spec).importBackup?.(name, identity, spec, readSignal)) ?? { kind: 'not-found' },
  };
  const reading = await readInBackground(cache.admission.backup, request, deps, signal);
  if (reading.kind === 'reading') return waitingToRead(reading.problem, name);
  const imported = reading.value;
  if (imported.kind === 'unusable') return refuse('NoVerifiedRecoveryPoint', imported.message);
  return { kind: 'found', points: imported.kind === 'imported' ? [toFoundPoint(name, imported.point)] : [] };
}

function toFoundPoint(name: string, { manifest, digest }: PublishedPoint): FoundPoint {
  const { sequence, capturedAt, sourceRegion } = manifest;
  const { dataRegion } = pointData(manifest);
  return { name, sequence, capturedAt, sourceRegion, digest, dataRegion };
}

/**
 * Names the recovery point to restore from if the chosen one lacks an object, as every point after its deletion does.
 * @returns undefined if no readable point has the first object that `opened` lacks
 */
export async function referToOtherPoint(
  opened: OpenPoint,
  spec: DRScenarioSpec,
  pass: AdmissionPass,
  signal: AbortSignal,
): Promise<Refusal | Waiting | undefined> {
  const { cache, deps } = pass;
  const what = 'the history of recovery points';
  const read = (readSignal: AbortSignal) => searchPoints(opened, spec, pass, readSignal);
  const found = await readInBackground(cache.admission.objectSearch, { id: what, what, read }, deps, signal);
  return found.kind === 'read' ? found.value : waitingFor(found.problem, `searching ${what}`);
}

async function searchPoints(
  opened: OpenPoint,
  spec: DRScenarioSpec,
  { world: { facts }, deps }: AdmissionPass,
  signal: AbortSignal,
): Promise<Refusal | undefined> {
  const { scenario } = facts;
  const [missing] = unmatchedNames(facts.spec.objects ?? [], opened, renamedBy(spec.replication.transforms));
  if (missing === undefined || scenario === undefined) return undefined;
  const renamed = renamedBy(scenario.historyTransforms ?? []);
  const readable = scenario.points.filter(wasVerified).filter(isIntact);
  for (const { name, capturedAt, store } of newestFirst(readable)) {
    const manifest = await deps
      .points(inStoreOf(spec, store))
      .manifest(name, signal)
      .catch((error: unknown) => {
        if (!(error instanceof StoreError || error instanceof PointDamagedError)) throw error;
        deps.log.warn({ point: name, error: error.message }, 'a recovery point could not be searched');
        return undefined;
      });
    if (manifest !== undefined && unmatchedNames([missing], { ...opened, manifest }, renamed).length === 0)
      return refuse(
        'ObjectUnknown',
        `spec.objects lists ${missing}, which is not in recovery point ${opened.manifest.name}. It was last captured at ${capturedAt}: restore it with --point ${name} (spec.recoveryPoint)`,
      );
  }
  return undefined;
}
