/** Previews what a recovery point for a spec would contain, without writing or copying anything. */
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { spreadWarnings } from '../../domain/volumes/spread.ts';
import type { Regions, SurveyResult } from '../engine.ts';
import type { ScenarioIdentity } from '../scenario.ts';
import { viewOf } from '../source/view.ts';
import { chooseAll, NO_DATA, pairOf, plannedData, type VolumeData } from '../volumes/choose/choose.ts';
import { type FactsRequest, volumeFacts } from '../volumes/choose/facts.ts';
import type { CaptureDeps } from './capture.ts';
import { collectFrom, evidenceOf } from './collect.ts';
import { draftOf, orderOf } from './draft.ts';
import { orderIn } from './order-of.ts';
import { readerWarnings } from './reader-warnings.ts';
import { NOTHING_KNOWN } from './standings.ts';
import { claimsIn } from './with-data.ts';

type SurveyDeps = Pick<CaptureDeps, 'clock' | 'trials' | 'mover'>;

/** See Engine.survey. @throws KubeError, InvalidRulesError */
export async function survey(
  { clock, trials, mover }: SurveyDeps,
  scenario: ScenarioIdentity,
  spec: DRScenarioSpec,
  regions: Regions,
  signal: AbortSignal,
): Promise<SurveyResult> {
  // Bypass the mirrors, so that a preview starts no watches for an idle scenario.
  const view = await viewOf({ clock }, { ...scenario, spec, source: regions.source }, signal);
  const collection = await collectFrom(spec, view.reader, signal);
  const order = orderIn(collection, spec);
  if (order.kind !== 'graph') return order;
  const { graph } = order;
  const evidence = evidenceOf(collection);
  const request = { claims: claimsIn(collection), spec, regions, maker: { owner: scenario }, mover };
  const data = await dataOf({ ...request, copiedBefore: new Set() }, trials, signal);
  const warnings = [
    ...order.warnings,
    ...readerWarnings(collection, evidence, view, spec.source.region),
    ...spreadWarnings(data.volumes, orderOf(graph)),
  ];
  const parts = { collection, graph, warnings, data };
  return {
    kind: 'seen',
    draft: draftOf({
      ...parts,
      evidence,
      standings: NOTHING_KNOWN,
      scenario,
      spec,
      name: '',
      capturedAt: view.asOf(),
      clock,
    }),
  };
}

async function dataOf(
  request: FactsRequest,
  trials: SurveyDeps['trials'],
  signal: AbortSignal,
): Promise<VolumeData> {
  const { claims, spec, regions } = request;
  if (claims.length === 0) return NO_DATA;
  return plannedData(chooseAll(await volumeFacts(request, signal), spec, pairOf(spec, regions), trials));
}
