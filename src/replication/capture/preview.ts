/** Previews what a recovery point for a spec would contain, without writing or copying anything. */
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { snapshotSkewWarnings } from '../../domain/data/volumes/snapshots.ts';
import type { CapturePreview, Regions } from '../engine.ts';
import { newestPoint } from '../points/points.ts';
import type { ScenarioIdentity } from '../scenario.ts';
import { viewOf } from '../source/view.ts';
import { chooseAll, NO_DATA, plannedData, regionPairOf, type VolumeData } from '../volumes/choose/choose.ts';
import { type FactsRequest, volumeFacts } from '../volumes/choose/facts.ts';
import { baselinesFromManifest, NO_BASELINES, updateBaselines } from './baselines.ts';
import { draftOf, orderOf } from './build-manifest.ts';
import type { CaptureDeps } from './capture.ts';
import { collectFrom, dependencyDetailsOf } from './collect.ts';
import { measureObjects } from './measure-objects.ts';
import { readZones } from './pod-zones.ts';
import { readerWarnings } from './reader-warnings.ts';
import { restoreOrderOf } from './restore-order.ts';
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
  const request = { claims: pvcsIn(collection), spec, regions, creator: { owner: scenario }, mover };
  const data = await dataOf({ ...request, copiedBefore: new Set() }, trials, signal);
  const warnings = [
    ...readerWarnings(collection, dependencies, view, spec.source.region),
    ...(data.warnings ?? []),
    ...snapshotSkewWarnings(data.volumes, orderOf(graph)),
  ];
  const parts = { collection, graph, warnings, orderWarnings: order.warnings, data };
  return {
    kind: 'seen',
    draft: draftOf({
      ...parts,
      dependencies,
      baselines: NO_BASELINES,
      scenario,
      spec,
      name: '',
      capturedAt: view.asOf(),
      clock,
    }),
  };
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

async function dataOf(
  request: FactsRequest,
  trials: SurveyDeps['trials'],
  signal: AbortSignal,
): Promise<VolumeData> {
  const { claims, spec, regions } = request;
  if (claims.length === 0) return NO_DATA;
  return plannedData(
    chooseAll(await volumeFacts(request, signal), spec, regionPairOf(spec, regions), trials),
  );
}
