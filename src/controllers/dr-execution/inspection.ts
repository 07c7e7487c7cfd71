/**
 * Reconciles a DRExecution of kind Inspect: offers its diff, listing or file for download, and records whether it was
 * delivered. It shows only what the scenario may restore in its active region.
 */

import { type KubeObject, parseRefKey } from '../../api/object.ts';
import type { InspectRequest } from '../../api/v1alpha1/dr-execution-control.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { PointStatus } from '../../api/v1alpha1/dr-scenario-points.ts';
import { counted } from '../../domain/base/first-few.ts';
import { elapsed, fromRfc3339, millis, minutes, toRfc3339 } from '../../domain/base/time.ts';
import type { PvcEntry } from '../../domain/data/points/point-contents.ts';
import { inStoreOf } from '../../domain/data/points/point-data.ts';
import { type Refusal, refuse, scenarioNotFound } from '../../domain/executions/admission/admit.ts';
import {
  type Choice,
  choosePoint,
  type FoundPoint,
  type PointFacts,
} from '../../domain/executions/admission/choose-point.ts';
import { whyNoFiles } from '../../domain/executions/pvc-restore.ts';
import type { PointManifest } from '../../domain/objects/point-format/point.ts';
import { describeFinding } from '../../domain/records/scenario/feasibility-finding.ts';
import { oriented, transformsOfHistory } from '../../domain/records/scenario/reverse-replication.ts';
import type { OpenPoint } from '../../replication/engine.ts';
import type { Offer } from '../../replication/inspect/downloads.ts';
import { InspectError } from '../../replication/inspect/error.ts';
import { objectDiff } from '../../replication/inspect/object-diff.ts';
import { listFolder, readFile } from '../../replication/inspect/read-files.ts';
import { objectDigest } from '../../replication/objects/digest.ts';
import { permittedPoint } from '../../replication/points/permitted-point.ts';
import { wantedPoint } from '../../replication/points/wanted-point.ts';
import type { ScenarioIdentity } from '../../replication/scenario.ts';
import { connector, recoveryKeys } from '../../replication/volumes/mover/access.ts';
import { after, done, type Key, keyText, type Next } from '../../system/kube/controller/reconciler.ts';
import { getOne } from '../../system/kube/requests.ts';
import { EXECUTIONS } from '../../system/kube/resource-types.ts';
import { refuseExecution } from './admission/begin.ts';
import type { ExecutionDeps } from './deps.ts';
import { type Execution, type FoundScenario, scenarioIdentity, scenarioOf } from './gather.ts';
import { deniedKeys } from './open-point.ts';
import { publishRequest } from './status.ts';

type Deps = ExecutionDeps & Required<Pick<ExecutionDeps, 'inspection'>>;

interface Reading {
  readonly identity: ScenarioIdentity;
  readonly spec: DRScenarioSpec;
  readonly historyTransforms: DRScenarioSpec['replication']['transforms'];
  readonly deps: Deps;
}

export function inspectionOffer(
  execution: Execution,
  request: InspectRequest,
  scenario: FoundScenario | undefined,
  deps: Deps,
): Offer | Refusal {
  const { scenario: name, recoveryPoint } = execution.spec;
  if (scenario === undefined) return scenarioNotFound(name);
  const { acceptedSpec, placement, recoveryPoints = [] } = scenario.status;
  if (acceptedSpec === undefined)
    return refuse(
      'ScenarioNotAccepted',
      `DRScenario ${name} has not been accepted: check its Accepted condition`,
    );
  const spec = oriented(acceptedSpec, placement);
  const choose = (wanted: string): Choice =>
    choosePoint(
      {
        scenario: name,
        recoveryPoint: wanted,
        sourceRegion: spec.source.region,
        recoveryRegion: spec.recovery.region,
        staysInSource: true,
      },
      recoveryPoints,
      readableByName(recoveryPoints.find((point) => point.name === wanted)),
    );
  const { action, against, pvc, path, recipient } = request;
  const [chosen, other] = [choose(recoveryPoint), against === undefined ? undefined : choose(against)];
  if (chosen.kind === 'none') return refuse('NoVerifiedRecoveryPoint', chosen.message);
  if (other?.kind === 'none') return refuse('NoVerifiedRecoveryPoint', other.message);
  const { point } = chosen;
  const reading = {
    identity: scenarioIdentity(execution, { scenarioUid: scenario.uid }),
    spec,
    historyTransforms: transformsOfHistory(scenario.status),
    deps,
  };
  const offer = { uid: execution.object.metadata.uid ?? '', recipient };
  if (action === 'List' && pvc === undefined)
    return { ...offer, what: `the PVCs in ${point.name}`, read: (signal) => pvcs(point, reading, signal) };
  return action === 'Diff'
    ? {
        ...offer,
        what: `the changes from ${point.name} to ${other?.point.name ?? spec.source.region}`,
        read: (signal) => diff(point, other?.point, reading, signal),
      }
    : {
        ...offer,
        what: `${action === 'List' ? 'the listing of ' : ''}${path} of PVC ${pvc} in ${point.name}`,
        read: (signal) => files(point, request, reading, signal),
      };
}

/** A move by version 0.3.0 has cleared the verification of earlier points. As in a restore, they must be named. */
function readableByName(point: PointStatus | undefined): readonly FoundPoint[] | undefined {
  if (point === undefined || point.foreign === true || point.damage !== undefined) return undefined;
  const { name, capturedAt, digest, sourceRegion = '' } = point;
  return [{ name, capturedAt, digest, sourceRegion }];
}

async function open(
  { name, digest, store }: PointFacts,
  { spec, historyTransforms, deps }: Reading,
  signal: AbortSignal,
): Promise<OpenPoint> {
  const point = await deps.points(inStoreOf(spec, store)).open(name, signal);
  if (point.digest !== digest)
    throw new InspectError(`recovery point ${name} was changed after it was verified: choose another one`);
  const stored = { ...point, access: point.access && { ...point.access, target: spec.source.region } };
  if (point.manifest.sourceRegion === spec.source.region || historyTransforms.length === 0)
    return permittedPoint(stored, new Map());
  // A point from before a move is shown as a restore would create it in the active region.
  const moved = wantedPoint(stored, {}, historyTransforms);
  const objects = moved.manifest.objects.map((entry) => {
    const object = moved.object(entry.key);
    return object === undefined ? entry : { ...entry, digest: objectDigest(object) };
  });
  return { ...moved, manifest: { ...moved.manifest, objects } };
}

const denialOf = ({ manifest }: OpenPoint, key: string): string | undefined =>
  deniedKeys(manifest).has(key)
    ? manifest.lacks?.filter(({ object }) => object === key).map(describeFinding)[0]
    : undefined;

async function* pvcs(chosen: PointFacts, reading: Reading, signal: AbortSignal): AsyncIterable<Uint8Array> {
  const point = await open(chosen, reading, signal);
  const entries = (point.manifest.volumes ?? [])
    .filter(({ claim }) => point.object(claim) !== undefined)
    .map(
      ({ claim, strategy, restic, databases = [] }): PvcEntry => ({
        claim,
        strategy,
        copiedAs: restic && (restic.blocks === undefined ? 'Files' : 'Blocks'),
        isDatabase: databases.length > 0,
      }),
    );
  yield Buffer.from(JSON.stringify(entries));
}

async function* files(
  chosen: PointFacts,
  { action, pvc, path }: InspectRequest,
  reading: Reading,
  signal: AbortSignal,
): AsyncIterable<Uint8Array> {
  const { spec, deps } = reading;
  const { secrets, readSnapshot } = deps.inspection;
  const key = `PersistentVolumeClaim/${pvc}`;
  const point = await open(chosen, reading, signal);
  const restic = point.object(key) && point.manifest.volumes?.find(({ claim }) => claim === key)?.restic;
  if (restic === undefined) throw new InspectError(denialOf(point, key) ?? whyNoFiles(key, point.manifest));
  if (restic.blocks !== undefined)
    throw new InspectError(
      `${pvc} is copied as blocks, so its files cannot be listed: restore it beside the original with kubectl dr restore --copy-to, and mount that PVC`,
    );
  const keyring = await recoveryKeys(secrets, signal);
  if (typeof keyring === 'string') throw new InspectError(keyring);
  const place = deps.storePlace(inStoreOf(spec, chosen.store));
  const connect = await connector(place, keyring, { secrets, name: undefined }, signal);
  if (typeof connect === 'string') throw new InspectError(connect);
  const source = { ...restic, connection: connect(restic.repository), readSnapshot };
  yield* (action === 'List' ? listFolder : readFile)(source, path, signal);
}

interface State {
  readonly manifest: Pick<PointManifest, 'objects' | 'leftOut'>;
  readonly object: (key: string) => Promise<KubeObject | undefined> | KubeObject | undefined;
}

async function* diff(
  from: PointFacts,
  to: PointFacts | undefined,
  reading: Reading,
  signal: AbortSignal,
): AsyncIterable<Uint8Array> {
  const earlier = await open(from, reading, signal);
  const later: State = to === undefined ? await liveState(reading, signal) : await open(to, reading, signal);
  const digestsOf = ({ manifest }: State): ReadonlyMap<string, string> =>
    new Map(manifest.objects.map(({ key, digest }) => [key, digest]));
  const [left, right] = [digestsOf(earlier), digestsOf(later)];
  const denied = deniedKeys(earlier.manifest).union(deniedKeys(later.manifest));
  for (const key of [...new Set([...left.keys(), ...right.keys()])].toSorted())
    if (left.get(key) !== right.get(key) && !denied.has(key))
      yield Buffer.from(objectDiff(key, earlier.object(key), await later.object(key)));
  if (denied.size > 0)
    yield Buffer.from(
      `not compared: ${counted(denied.size, 'object')} that the access rules do not allow you to restore\n`,
    );
}

async function liveState({ identity, spec, deps }: Reading, signal: AbortSignal): Promise<State> {
  const access = deps.clusters.region(spec.source.region);
  if (access.kind === 'unavailable') throw new InspectError(access.message);
  const seen = await deps
    .points(spec)
    .preview(identity, spec, { source: access.cluster, recovery: undefined }, signal);
  if (seen.kind === 'unorderable')
    throw new InspectError(
      'the current objects have no restore order: check the Accepted condition, or compare two recovery points',
    );
  return {
    manifest: seen.kind === 'seen' ? seen.draft : { objects: [], leftOut: [] },
    object: (key) => {
      const ref = parseRefKey(key);
      return ref && getOne(access.cluster, ref, ref, signal);
    },
  };
}

const OFFER_TIMEOUT = minutes(2);
/** Browsing creates many executions. Their signed reports stay in the store. */
const LIFETIME = minutes(60);

/** @throws KubeError */
export async function offerInspection(
  execution: Execution,
  request: InspectRequest,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Next> {
  const { spec, status, object } = execution;
  const { inspection, clock } = deps;
  if (inspection === undefined) throw new Error('only the operator can run an Inspect');
  if (spec.control?.cancelled === true)
    return refuseExecution(execution, refuse('Cancelled', 'the request was cancelled'), deps, signal);
  let delivery = inspection.downloads.get(keyText(execution));
  if (delivery === undefined || delivery.uid !== object.metadata.uid) {
    const scenario = await scenarioOf(execution, deps.objective, signal);
    const offer = inspectionOffer(execution, request, scenario, { ...deps, inspection });
    if ('rule' in offer) return refuseExecution(execution, offer, deps, signal);
    delivery = inspection.downloads.offer(keyText(execution), offer);
  }
  const now = clock.now();
  const startedAt = fromRfc3339(status.startedAt) ?? now;
  const { what, problem = 'no client fetched it' } = delivery;
  const state =
    delivery.state === 'offered' && elapsed(startedAt, now) > OFFER_TIMEOUT ? 'failed' : delivery.state;
  const results = {
    offered: ['Running', 'StepsRunning', `delivering ${what}`],
    sent: ['Succeeded', 'Inspected', `delivered ${what}`],
    failed: ['Failed', 'NotInspected', `cannot deliver ${what}: ${problem}`],
  } as const;
  const result = results[state === 'sending' ? 'offered' : state];
  const download = result[0] === 'Running' && { download: inspection.downloads.address };
  return publishRequest(execution, result, { startedAt: toRfc3339(startedAt), ...download }, deps, signal);
}

/** @throws KubeError */
export async function expireInspection(
  key: Key,
  finishedAt: string,
  { clock, objective }: Pick<ExecutionDeps, 'clock' | 'objective'>,
  signal: AbortSignal,
): Promise<Next> {
  const remaining = LIFETIME - elapsed(fromRfc3339(finishedAt) ?? clock.now(), clock.now());
  if (remaining > 0) return after(millis(remaining));
  await objective.remove(EXECUTIONS, key, signal);
  return done;
}
