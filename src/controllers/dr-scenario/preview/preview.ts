/**
 * Previews what a suspended scenario would replicate, and how. If it selects no namespace yet, lists those that it may
 * select. Runs in the background, because the source may be slow.
 */

import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { type UncopiedData } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { compareText } from '../../../domain/base/sorting.ts';
import { type Clock, minutes, seconds, toRfc3339 } from '../../../domain/base/time.ts';
import { EMPTY_GRAPH } from '../../../domain/graph/diff/plan-diff.ts';
import { type GraphRecord, recordOf } from '../../../domain/graph/render/record.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { NAMESPACES } from '../../../system/kube/resource-types.ts';
import { type BackgroundJobs, createBackgroundJobs, type JobQueues } from '../../background-jobs.ts';
import type { Deps } from '../../deps.ts';
import { refusedCapture, toCaptureFailure } from '../capture/capture-with-spec.ts';
import type { CaptureFailure, CaptureOutcome } from '../capture/outcome.ts';
import { accessDenial, type Decision } from '../decide.ts';
import { identityOf, type ScenarioInputs } from '../inputs.ts';

interface PreviewRequest {
  readonly inputs: ScenarioInputs;
  readonly spec: DRScenarioSpec;
  /** The generation of `spec`. */
  readonly generation: number;
}

export interface SourceView {
  readonly kind: 'seen';
  readonly record: GraphRecord;
  readonly volumes: readonly PointVolume[];
  readonly uncopiedData?: readonly UncopiedData[] | undefined;
  readonly warnings: readonly string[];
}

export type Preview = SourceView | CaptureFailure;

type PreviewDeps = JobQueues & Deps<'clusters' | 'points' | 'store' | 'clock'>;

/** The source may change while a user reviews the preview. */
const REFRESH_INTERVAL = minutes(1);
const RETRY_DELAY = seconds(10);

/** @returns undefined unless the scenario is suspended */
export function previewRequestOf(
  inputs: ScenarioInputs,
  { effectiveSpec, acceptedGeneration, capture }: Decision,
): PreviewRequest | undefined {
  const isSuspended = capture.kind === 'held' && capture.reason === 'Suspended';
  return effectiveSpec === undefined || acceptedGeneration === undefined || !isSuspended
    ? undefined
    : { inputs, spec: effectiveSpec, generation: acceptedGeneration };
}

/** The new view of the source from a capture or a preview, if there is one. */
export function sourceViewOf(
  capture: CaptureOutcome | undefined,
  preview: Preview | undefined,
): SourceView | undefined {
  if (preview?.kind === 'seen') return preview;
  if (capture?.kind !== 'succeeded') return undefined;
  const { manifest } = capture.point;
  const { volumes = [], warnings = [], orderWarnings = [] } = manifest;
  const all = [...(capture.warnings ?? []), ...warnings, ...orderWarnings];
  return { kind: 'seen', record: recordOf(manifest), volumes, warnings: all };
}

export function createPreviews(deps: PreviewDeps): BackgroundJobs<PreviewRequest, Preview> {
  return createBackgroundJobs<PreviewRequest, Preview>(deps, {
    cache: {
      clock: deps.clock,
      inputKey: ({ generation }) => String(generation),
      refreshAfter: ({ kind }) => (kind === 'seen' ? REFRESH_INTERVAL : RETRY_DELAY),
      hidesOutdated: true,
    },
    work: (request, _last, signal) =>
      previewSource(request, deps, signal).catch((error: unknown) => toCaptureFailure(error, request.spec)),
  });
}

/** @throws KubeError, InvalidRulesError */
async function previewSource(
  { inputs, spec }: PreviewRequest,
  { clusters, points, clock, store }: PreviewDeps,
  signal: AbortSignal,
): Promise<Preview> {
  const scenario = identityOf(inputs);
  const access = clusters.region(spec.source.region, scenario);
  if (access.kind === 'unavailable')
    return { kind: 'failed', reason: 'SourceUnavailable', message: access.message };
  const source = access.cluster;
  if (spec.resources.namespaces.length === 0) {
    const names = await namespacesFor(inputs, spec, source, signal);
    return { kind: 'seen', record: namespaceGraph(names, inputs, spec, clock), volumes: [], warnings: [] };
  }
  // The mover needs it. If there is none, the preview of each PVC says so.
  await store(spec, scenario).ensureKey?.(signal);
  const recovery = clusters.region(spec.recovery.region, scenario);
  const regions = { source, recovery: recovery.kind === 'available' ? recovery.cluster : undefined };
  const result = await points(spec, scenario).preview(scenario, spec, regions, signal);
  if (result.kind !== 'seen') return refusedCapture(result);
  const { volumes = [], uncopiedData, warnings = [], orderWarnings = [] } = result.draft;
  const all = [...warnings, ...orderWarnings];
  return { kind: 'seen', record: recordOf(result.draft), volumes, uncopiedData, warnings: all };
}

/** The namespaces that the access rules let this scenario protect, except `kube-*`. */
async function namespacesFor(
  inputs: ScenarioInputs,
  spec: DRScenarioSpec,
  source: Cluster,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const mayProtect = (name: string): boolean =>
    accessDenial(inputs, { ...spec, resources: { ...spec.resources, namespaces: [name] } }) === undefined;
  const { items } = await source.list(NAMESPACES, {}, signal);
  return items
    .map(({ metadata }) => metadata.name)
    .filter((name) => !name.startsWith('kube-') && mayProtect(name))
    .toSorted(compareText);
}

function namespaceGraph(
  names: readonly string[],
  inputs: ScenarioInputs,
  { source }: DRScenarioSpec,
  clock: Clock,
): GraphRecord {
  const keys = names.map((name) => `Namespace/${name}`);
  const { namespace, name } = identityOf(inputs);
  return {
    ...EMPTY_GRAPH,
    formatVersion: 1,
    scenario: { namespace, name },
    sourceRegion: source.region,
    point: '',
    capturedAt: toRfc3339(clock.now()),
    objects: keys.map((key) => ({ key, bytes: 0 })),
    units: keys.map((key) => ({ id: key, objects: [key] })),
    missingNamespaces: [],
    volumesWithoutData: [],
    omitted: [],
  };
}
