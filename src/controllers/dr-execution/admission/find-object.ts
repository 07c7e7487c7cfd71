/** Names the recovery point to restore from if the chosen one lacks an object, as every point after its deletion does. */

import { inStoreOf, isIntact, wasVerified } from '../../../domain/data/points/point-data.ts';
import { newestFirst } from '../../../domain/data/points/point-order.ts';
import type { ScenarioFacts } from '../../../domain/executions/admission/admission-facts.ts';
import { type Refusal, refuse } from '../../../domain/executions/admission/admit.ts';
import { unmatchedNames } from '../../../domain/executions/exclusions.ts';
import { type OpenPoint, PointDamagedError } from '../../../replication/engine.ts';
import { renamedBy } from '../../../replication/points/wanted-point.ts';
import { StoreError } from '../../../system/store/store.ts';
import { readInBackground } from '../../background-read.ts';
import type { AdmissionState } from '../cache.ts';
import { type Waiting } from '../decide.ts';
import type { ExecutionDeps } from '../deps.ts';
import { waitingFor } from '../open-point.ts';
import type { Admitted } from './plan-execution.ts';

interface Search extends Pick<Admitted, 'spec'> {
  readonly objects: readonly string[] | undefined;
  readonly opened: OpenPoint;
  readonly scenario: Pick<ScenarioFacts, 'points' | 'historyTransforms'> | undefined;
}

/** @returns undefined if no readable point has the first object that `opened` lacks */
export async function referToOtherPoint(
  search: Search,
  state: AdmissionState,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Refusal | Waiting | undefined> {
  const what = 'the history of recovery points';
  const read = (readSignal: AbortSignal) => searchPoints(search, deps, readSignal);
  const found = await readInBackground(state.objectSearch, { id: what, what, read }, deps, signal);
  return found.kind === 'read' ? found.value : waitingFor(found.problem, `searching ${what}`);
}

async function searchPoints(
  { objects = [], opened, spec, scenario }: Search,
  deps: Pick<ExecutionDeps, 'points' | 'log'>,
  signal: AbortSignal,
): Promise<Refusal | undefined> {
  const [missing] = unmatchedNames(objects, opened, renamedBy(spec.replication.transforms));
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
