/** Builds a recovery point's manifest from the collected objects and their graph. */

import { fieldsAt, pick, textAt } from '../../api/fields.ts';
import { type KubeObject, refKey } from '../../api/object.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { memoize } from '../../domain/base/memoize.ts';
import { compareText } from '../../domain/base/sorting.ts';
import { type Clock, type Instant, toRfc3339 } from '../../domain/base/time.ts';
import { identityOf } from '../../domain/data/operators/status-identity.ts';
import { missingInjectors } from '../../domain/data/platform/injectors.ts';
import type { ScenarioBaselines } from '../../domain/data/readiness-baseline/baseline.ts';
import { restarted } from '../../domain/data/readiness-baseline/last-good.ts';
import { separationWarnings } from '../../domain/data/volumes/same-storage.ts';
import { describeUncopied } from '../../domain/data/volumes/uncopied-data.ts';
import { missingPodIdentities } from '../../domain/executions/feasibility/missing-dependencies/pod-identities.ts';
import { missingUnprotectedReferences } from '../../domain/executions/feasibility/missing-dependencies/unprotected-references.ts';
import { markSpared } from '../../domain/executions/fencing/spared-objects.ts';
import type { ExcludedSince } from '../../domain/executions/protection/excluded-since.ts';
import { reportedOutside, uncopiedDataOf } from '../../domain/executions/protection/inventory.ts';
import { podsOfCaptured, unmetNeeds } from '../../domain/executions/protection/unmet-needs.ts';
import { fieldManagersOf } from '../../domain/graph/gitops/field-managers.ts';
import { scalesFromZero } from '../../domain/graph/infer/scaling.ts';
import { readinessSignalsOf } from '../../domain/graph/readiness/signals.ts';
import { hasLabels, type Resources } from '../../domain/graph/selection/select.ts';
import type { Graph, Inclusion, LeftOut } from '../../domain/graph/types.ts';
import {
  POINT_FORMAT,
  type PointManifest,
  type PointObject,
} from '../../domain/objects/point-format/point.ts';
import type { Regions } from '../engine.ts';
import { choicesOf } from '../objects/choices.ts';
import { canonicalJson, objectDigest, sha256 } from '../objects/digest.ts';
import { withExpandedManagedFields } from '../objects/managed-fields.ts';
import { normalize } from '../objects/normalize.ts';
import type { Draft } from '../points/publish.ts';
import type { CapturedScenario } from '../scenario.ts';
import type { SourceObject } from '../source/source.ts';
import type { VolumeData } from '../volumes/choose/choose.ts';
import { baselineFields } from './baselines.ts';
import type { Collection, DependencyDetails } from './collect.ts';
import { objectsOf } from './dependencies.ts';

export interface DraftParts {
  readonly name: string;
  readonly scenario: CapturedScenario;
  readonly spec: DRScenarioSpec;
  readonly collection: Collection;
  readonly dependencies: DependencyDetails;
  readonly baselines: ScenarioBaselines;
  readonly graph: Graph;
  readonly warnings: readonly string[];
  readonly orderWarnings?: readonly string[];
  readonly capturedAt: Instant;
  readonly clock: Clock;
  /** Earlier points that contain objects which have since been excluded. */
  readonly excluded?: ExcludedSince;
  /** If absent, every PVC is recorded as having no data in the point. */
  readonly data?: VolumeData;
  /** For a fenced source, whose Pods no longer show it: the uncopied data of the previous point. */
  readonly stopped?: PointManifest['uncopiedData'];
  readonly lastGood?: Regions['lastGood'];
}

/** Nearly a whole namespace can be unselected. Objects beyond this limit are counted but not listed. */
const MAX_LISTED_UNSELECTED = 1_000;

/** Builds the manifest, without its `archive` field. */
export function draftOf(parts: DraftParts): Draft {
  const { name, scenario, spec, collection, dependencies, baselines, graph } = parts;
  const { orderWarnings = [], capturedAt, clock, data, excluded, lastGood } = parts;
  const { included, include, missingNamespaces, resourceVersions } = collection;
  const { why, dangling } = dependencies;
  const keys = [...included.keys()];
  const objects = [...included].map(([key, found]) => {
    const entry = {
      ...pointObject(key, found, why.get(key)),
      ...baselineFields(baselines.objects.get(key) ?? { shown: readinessSignalsOf(found.object) }),
      ...(baselines.instances.has(key) && { instance: baselines.instances.get(key) }),
      ...(baselines.pods.has(key) && { pods: [...(baselines.pods.get(key) ?? [])] }),
    };
    return restarted(entry, found.object, lastGood);
  });
  return {
    formatVersion: POINT_FORMAT,
    name,
    scenario: { namespace: scenario.namespace, name: scenario.name, uid: scenario.uid },
    ...(scenario.record && { scenarioRecord: scenario.record }),
    sourceRegion: spec.source.region,
    recoveryRegion: spec.recovery.region,
    capturedAt: toRfc3339(capturedAt),
    finishedAt: toRfc3339(clock.now()),
    resourceVersions: Object.fromEntries(
      Object.entries(resourceVersions).toSorted(([a], [b]) => compareText(a, b)),
    ),
    objects: markSpared({ objects, scenarioRecord: scenario.record }, (key) => included.get(key)?.object),
    ...(baselines.isKnown ? { isStandingKnown: true } : {}),
    ...(include.length > 0 && { include: [...include] }),
    ...leftOutOf(collection),
    ...finishedJobsOf(collection, spec.resources),
    ...(missingNamespaces.length === 0 ? {} : { missingNamespaces: [...missingNamespaces] }),
    ...(dangling.length === 0 ? {} : { dangling: dangling.map(danglingEdge) }),
    ...orderOf(graph),
    ...(orderWarnings.length > 0 && { orderWarnings: [...orderWarnings] }),
    ...missingDependenciesOf(parts),
    ...(excluded === undefined || excluded.lastWith.length === 0
      ? {}
      : { lastWith: [...excluded.lastWith], exclusionWarnings: [...excluded.warnings] }),
    ...problemsOf(parts, objects),
    ...(data === undefined || data.volumes.length === 0 ? {} : { volumes: [...data.volumes] }),
    volumesWithoutData: [
      ...(data?.withoutData ?? keys.filter((key) => key.startsWith('PersistentVolumeClaim/'))),
    ],
  };
}

/** Unmet needs and uncopied data are warnings too, so that the report of a recovery has them. */
function problemsOf(
  { collection, warnings: others, spec, data, stopped }: DraftParts,
  objects: readonly PointObject[],
): Pick<Draft, 'unmetNeeds' | 'uncopiedData' | 'sharingFiles' | 'warnings'> {
  const { included, listed, unselected = new Map(), leftOut, support } = collection;
  const baselines = new Map(objects.map((object) => [object.key, object]));
  const unmet = unmetNeeds({ ...support, included: objectsOf(included), listed, leftOut, baselines });
  const pods = podsOfCaptured(included, new Map([...listed, ...unselected])).map(({ pod }) => pod);
  const all = [...objectsOf(included), ...pods];
  const known = reportedOutside(data?.volumes ?? [], all);
  const uncopiedData = uncopiedDataOf(all, { ...spec.replication, known }, stopped);
  const { sharingFiles = [] } = data ?? {};
  const uncopied = uncopiedData.flatMap((one) => describeUncopied([one]) ?? []);
  const warnings = [...others, ...unmet, ...uncopied, ...separationWarnings(sharingFiles)];
  return {
    ...(sharingFiles.length > 0 && { sharingFiles }),
    ...(unmet.length > 0 && { unmetNeeds: unmet }),
    ...(uncopiedData.length > 0 && { uncopiedData }),
    ...(warnings.length > 0 && { warnings }),
  };
}

function missingDependenciesOf({ collection, dependencies, spec }: DraftParts): Pick<Draft, 'lacks'> {
  const { included, injectors, listed, denied, support } = collection;
  const { region } = spec.recovery;
  const lacks = [
    ...missingInjectors(objectsOf(included), injectors, region),
    ...missingUnprotectedReferences(dependencies.unprotected, region, support.denial),
    ...denied,
    ...missingPodIdentities(objectsOf(included), objectsOf(listed), region),
  ];
  return lacks.length === 0 ? {} : { lacks };
}

function leftOutOf({ leftOut, notChosen }: Collection): Pick<Draft, 'leftOut' | 'notChosen'> {
  const named = notChosen
    .slice(0, MAX_LISTED_UNSELECTED)
    .map((key): LeftOut => ({ key, reason: 'NotChosen' }));
  return {
    leftOut: [...leftOut, ...named].map(({ key, reason }) => ({ key, reason })),
    ...(notChosen.length === 0 ? {} : { notChosen: notChosen.length }),
  };
}

function pointObject(key: string, { object }: SourceObject, why: Inclusion | undefined): PointObject {
  const choices = choicesOf(object);
  const identity = Object.keys(choices).length > 0 ? choices : (identityOf(object) ?? scalesFromZero(object));
  const makers = fieldManagersOf(object);
  return {
    key,
    apiVersion: object.apiVersion,
    digest: objectDigest(object),
    resourceVersion: object.metadata.resourceVersion ?? '',
    bytes: archivedBytes(object),
    ...(why?.kind === 'supports' ? { why: { by: why.by, rule: why.rule, field: why.field } } : {}),
    ...(identity && { identity: sha256(canonicalJson(identity)) }),
    ...(makers.length === 0 ? {} : { makers: [...makers] }),
  };
}

function danglingEdge({ optional: _optional, to, ...evidence }: DependencyDetails['dangling'][number]) {
  return { ...evidence, to: refKey(to) };
}

export function orderOf(graph: Graph): Pick<PointManifest, 'units' | 'edges' | 'longestPath'> {
  return {
    units: graph.units.map(({ id, objects }) => ({ id, objects: [...objects] })),
    edges: graph.edges.map(({ from, to, because }) => ({ from, to, because: [...because] })),
    longestPath: [...graph.longestPath],
  };
}

/** A namespace can collect thousands of finished Jobs. Those that a deployer would apply again are the newest. */
const MAX_FINISHED_JOBS = 100;

const STATUS_FIELDS: readonly string[] = [
  'startTime',
  'completionTime',
  'succeeded',
  'failed',
  'completedIndexes',
  'failedIndexes',
  'conditions',
];

/**
 * Selects the finished Jobs that a recovery point records.
 * Jobs with an owner or a generated name are skipped, because nothing applies them again.
 */
function finishedJobsOf(
  { leftOut, listed }: Pick<Collection, 'leftOut' | 'listed'>,
  resources: Resources,
): Pick<PointManifest, 'finishedJobs'> {
  const createdAt = ({ metadata }: KubeObject): string => metadata.creationTimestamp ?? '';
  const finishedJobs = leftOut
    .flatMap(({ key, reason }) =>
      reason === 'Completed' && key.startsWith('Job.batch/') ? (listed.get(key)?.object ?? []) : [],
    )
    .filter(
      (job) =>
        job.metadata.ownerReferences === undefined && textAt(job, 'metadata', 'generateName') === undefined,
    )
    .filter((job) => hasLabels(job, resources))
    .toSorted((a, b) => compareText(createdAt(b), createdAt(a)))
    .slice(0, MAX_FINISHED_JOBS)
    .map((job) => ({ ...normalize(job), status: pick(fieldsAt(job, 'status'), STATUS_FIELDS) }));
  return finishedJobs.length === 0 ? {} : { finishedJobs };
}

// Computes the digests and sizes that a manifest records, in advance and with pauses. For hundreds of megabytes this
// takes seconds, and blocking the event loop for that long could cost the operator its lease.

const BYTES_BETWEEN_PAUSES = 4 * 1024 * 1024;

/** The size of an object's file in the archive. */
const archivedBytes = memoize((object: KubeObject): number =>
  Buffer.byteLength(JSON.stringify(withExpandedManagedFields(object))),
);

/** Fills the caches of `objectDigest` and {@link archivedBytes}. @throws the signal's reason */
export async function measureObjects(
  { included }: Collection,
  clock: Clock,
  signal: AbortSignal,
): Promise<void> {
  let sincePause = 0;
  for (const { object } of included.values()) {
    objectDigest(object);
    sincePause += archivedBytes(object);
    if (sincePause < BYTES_BETWEEN_PAUSES) continue;
    sincePause = 0;
    await clock.yield();
    signal.throwIfAborted();
  }
}
