/** Previews what a recovery point for a spec would contain, without writing or copying anything. */
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { snapshotSkewWarnings } from '../../domain/data/volumes/snapshots.ts';
import type { CapturePreview, Regions } from '../engine.ts';
import { newestPoint } from '../points/points.ts';
import type { ScenarioIdentity } from '../scenario.ts';
import { viewOf } from '../source/view.ts';
import { chooseAll, NO_DATA, plannedData, regionPairOf } from '../volumes/choose/choose.ts';
import { volumeFacts } from '../volumes/choose/facts.ts';
import { baselinesFromManifest, NO_BASELINES, readZones, updateBaselines } from './baselines.ts';
import { draftOf, measureObjects, orderOf } from './build-manifest.ts';
import type { CaptureDeps } from './capture.ts';
import { collectFrom, dependencyDetailsOf, restoreOrderOf } from './collect.ts';
import { readerWarnings } from './reader-warnings.ts';
import { pvcsIn } from './with-data.ts';

type SurveyDeps = Pick<CaptureDeps, 'clock' | 'memory' | 'mirrors' | 'trials' | 'mover'>;

/** See Points.preview. @throws KubeError, InvalidRulesError */
export async function survey(
  { clock, memory, mirrors, trials, mover }: SurveyDeps,
  scenario: ScenarioIdentity,
  spec: DRScenarioSpec,
  regions: Regions,
  signal: AbortSignal,
): Promise<CapturePreview> {
  const { source, notBefore } = regions;
  // The view is never marked as done, so a preview starts no watches for an idle scenario.
  const view = await viewOf(
    { clock, memory, mirrors: notBefore === undefined ? undefined : mirrors },
    { ...scenario, spec, source, notBefore, isPreview: true },
    signal,
  );
  const collection = await collectFrom(spec, view.reader, signal);
  const order = restoreOrderOf(collection, spec);
  if (order.kind !== 'graph') return order;
  const { graph } = order;
  await measureObjects(collection, clock, signal);
  const dependencies = dependencyDetailsOf(collection);
  const claims = pvcsIn(collection);
  const request = {
    claims,
    spec,
    regions,
    creator: { owner: scenario },
    mover,
    copiedBefore: new Set<string>(),
  };
  const data =
    claims.length === 0
      ? NO_DATA
      : plannedData(
          chooseAll(await volumeFacts(request, signal), spec, regionPairOf(spec, regions), trials),
          spec,
        );
  const warnings = [
    ...readerWarnings(collection, dependencies, view, spec.source.region),
    ...(data.warnings ?? []),
    ...snapshotSkewWarnings(data.volumes, orderOf(graph)),
  ];
  const parts = { scenario, spec, collection, dependencies, graph, warnings, data, clock };
  const unpublished = { name: '', baselines: NO_BASELINES, capturedAt: view.asOf() };
  return { kind: 'seen', draft: draftOf({ ...parts, ...unpublished, orderWarnings: order.warnings }) };
}

/** See Points.baselines. */
export async function readBaselines(
  deps: CaptureDeps,
  scenario: ScenarioIdentity,
  spec: DRScenarioSpec,
  { source, isSourceHealthy: isHealthy = false }: Pick<Regions, 'source' | 'isSourceHealthy'>,
  signal: AbortSignal,
): Promise<Regions['baselines']> {
  const newest = await newestPoint(deps, scenario, signal);
  const before = baselinesFromManifest(newest?.manifest, spec.source.region);
  const view = await viewOf(deps, { ...scenario, spec, source, bypassCache: true, isPreview: true }, signal);
  const collection = await collectFrom(spec, view.reader, signal);
  const zones = await readZones(collection, before, source, signal);
  return updateBaselines(collection, before, { isHealthy, at: deps.clock.now(), zones });
}
