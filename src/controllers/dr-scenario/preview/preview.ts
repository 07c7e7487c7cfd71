/**
 * Looks at the source of a scenario that is suspended: what would be copied, and how. One that selects no
 * namespace yet is told which there are to choose from. Beside the scenarios' own reconciles, since a source may be slow.
 */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { accessProblem } from '../../../domain/access.ts';
import { type GraphRecord, recordOf } from '../../../domain/graph/render/record.ts';
import { compareText } from '../../../domain/graph/sorting.ts';
import type { PointVolume } from '../../../domain/protection/point.ts';
import { type Clock, minutes, seconds, toRfc3339 } from '../../../domain/time.ts';
import type { Cluster, Clusters } from '../../../kube/cluster.ts';
import { NAMESPACES } from '../../../kube/resource-types.ts';
import type { Engine } from '../../../replication/engine.ts';
import { type BackgroundJobs, createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import { explain, type Failure, refusedCapture } from '../capture/capture-by.ts';
import type { CaptureOutcome } from '../capture/outcome.ts';
import type { Decision } from '../decide.ts';
import { identityOf, rightsOf, type ScenarioWorld } from '../world.ts';

interface LookRequest {
  readonly world: ScenarioWorld;
  readonly spec: DRScenarioSpec;
  /** Of `spec`. */
  readonly generation: number;
}

export interface Seen {
  readonly kind: 'seen';
  readonly record: GraphRecord;
  readonly volumes: readonly PointVolume[];
  readonly warnings: readonly string[];
}

export interface Look {
  readonly generation: number;
  readonly found: Seen | Failure;
}

export type Looks = BackgroundJobs<LookRequest, Look>;

export interface LookDeps extends JobQueues {
  readonly clusters: Pick<Clusters, 'region'>;
  readonly engine: (spec: DRScenarioSpec) => Pick<Engine, 'survey'>;
  readonly clock: Clock;
}

/** The source changes while somebody looks at it. */
const AGAIN = minutes(1);
const RETRY = seconds(10);

/** @returns undefined when nothing is to be looked at */
export function lookRequestOf(
  world: ScenarioWorld,
  { inForce, acceptedGeneration, capture }: Decision,
): LookRequest | undefined {
  const isResting = capture.kind === 'held' && capture.reason === 'Suspended';
  return inForce === undefined || acceptedGeneration === undefined || !isResting
    ? undefined
    : { world, spec: inForce, generation: acceptedGeneration };
}

/** What is newly known of the source, by a capture or a look; undefined when nothing is. */
export function seenBy(
  capture: CaptureOutcome | undefined,
  looked: Look['found'] | undefined,
): Seen | undefined {
  if (looked?.kind === 'seen') return looked;
  if (capture?.kind !== 'succeeded') return undefined;
  const { manifest } = capture.point;
  const { volumes = [], warnings = [] } = manifest;
  const all = [...(capture.warnings ?? []), ...warnings];
  return { kind: 'seen', record: recordOf(manifest), volumes, warnings: all };
}

/** The answer to this request, when there is one. */
export const answerTo = (
  request: LookRequest | undefined,
  look: Look | undefined,
): Look['found'] | undefined =>
  request !== undefined && request.generation === look?.generation ? look.found : undefined;

export function createLooks(deps: LookDeps): Looks {
  return createBackgroundJobs<LookRequest, Look>({
    queue: deps.queue,
    callers: deps.callers,
    cache: {
      clock: deps.clock,
      inputKey: ({ generation }) => String(generation),
      refreshAfter: ({ found }) => (found.kind === 'seen' ? AGAIN : RETRY),
    },
    work: async (request, _last, signal) => {
      const found = await lookAt(request, deps, signal).catch((error: unknown) =>
        explain(error, request.spec),
      );
      return { generation: request.generation, found };
    },
  });
}

/** @throws KubeError, InvalidRulesError */
async function lookAt(
  { world, spec }: LookRequest,
  { clusters, engine, clock }: LookDeps,
  signal: AbortSignal,
): Promise<Look['found']> {
  const access = clusters.region(spec.source.region);
  if (access.kind === 'unavailable')
    return { kind: 'failed', reason: 'SourceUnavailable', message: access.message };
  const source = access.cluster;
  if (spec.resources.namespaces.length === 0) {
    const names = await namespacesFor(world, spec, source, signal);
    return { kind: 'seen', record: listOf(names, world, spec, clock), volumes: [], warnings: [] };
  }
  const recovery = clusters.region(spec.recovery.region);
  const regions = { source, recovery: recovery.kind === 'available' ? recovery.cluster : undefined };
  const result = await engine(spec).survey(identityOf(world), spec, regions, signal);
  if (result.kind !== 'seen') return refusedCapture(result);
  const { volumes = [], warnings = [] } = result.draft;
  return { kind: 'seen', record: recordOf(result.draft), volumes, warnings };
}

/** Those that a scenario like this one may protect, without the cluster's own. */
async function namespacesFor(
  world: ScenarioWorld,
  spec: DRScenarioSpec,
  source: Cluster,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const rights = {
    ...rightsOf(world),
    source: world.regions.get(spec.source.region)?.access,
    recovery: world.regions.get(spec.recovery.region)?.access,
  };
  const mayProtect = (name: string): boolean =>
    accessProblem({ ...spec, resources: { ...spec.resources, namespaces: [name] } }, rights) === undefined;
  const { items } = await source.list(NAMESPACES, {}, signal);
  return items
    .map(({ metadata }) => metadata.name)
    .filter((name) => !name.startsWith('kube-') && mayProtect(name))
    .toSorted(compareText);
}

function listOf(
  names: readonly string[],
  world: ScenarioWorld,
  { source }: DRScenarioSpec,
  clock: Clock,
): GraphRecord {
  const keys = names.map((name) => `Namespace/${name}`);
  const { namespace, name } = identityOf(world);
  return {
    formatVersion: 1,
    scenario: { namespace, name },
    sourceRegion: source.region,
    point: '',
    capturedAt: toRfc3339(clock.now()),
    objects: keys.map((key) => ({ key, bytes: 0 })),
    units: keys.map((key) => ({ id: key, objects: [key] })),
    edges: [],
    longestPath: [],
    leftOut: [],
    dangling: [],
    missingNamespaces: [],
    volumesWithoutData: [],
    omitted: [],
  };
}
