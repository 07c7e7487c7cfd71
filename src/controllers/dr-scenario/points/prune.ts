/**
 * Removes the recovery points that retention does not keep. Before each removal it checks in the objective cluster
 * whether the point is in use, because an execution may have started during the capture. A failed removal does not
 * affect the new point.
 */
import { isPresent } from '../../../api/object.ts';
import { POINTS_GONE_ANNOTATION } from '../../../api/ownership.ts';
import { type DRScenarioSpec, drScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import { storedPoint, storedScenario } from '../../../api/v1alpha1/stored.ts';
import {
  indispensablePoints,
  keptPoints,
  setAsidePoints,
} from '../../../domain/data/points/last-good-data.ts';
import { pointStoreUpdater, wasVerified } from '../../../domain/data/points/point-data.ts';
import { retentionPolicy } from '../../../domain/data/points/retention.ts';
import { type Judgement, lossesIn, pointsOf } from '../../../domain/data/points/source-losses.ts';
import { newestDrTestResult } from '../../../domain/executions/dr-test/results.ts';
import type { Engine } from '../../../replication/engine.ts';
import type { PointUse } from '../../../replication/kept-points.ts';
import type { ScenarioIdentity } from '../../../replication/scenario.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { SCENARIOS } from '../../../system/kube/resource-types.ts';
import { StoreError } from '../../../system/store/store.ts';
import { departurePoint } from '../../departure-point.ts';
import { executionsOf, pointsUsedBy } from '../../executions.ts';
import { readPointObjects } from '../../recovery-point/known-points.ts';
import type { PointInStore, StoreContents } from '../capture/outcome.ts';
import type { ScenarioInputs } from '../inputs.ts';

export interface PruneInput {
  readonly inputs: ScenarioInputs;
  readonly scenario: ScenarioIdentity;
  readonly spec: DRScenarioSpec;
  readonly engine: Engine;
  readonly objective: Cluster;
  /** The judgement of the new point, which the status does not have yet. */
  readonly vanished: Judgement | undefined;
}

/** @param verifiedPoint the point that was just captured or confirmed; undefined if it failed verification */
export async function storedAfterPrune(
  input: PruneInput,
  verifiedPoint: PointInStore | undefined,
  signal: AbortSignal,
): Promise<StoreContents> {
  const { scenario, spec, engine, objective } = input;
  const { store } = spec.replication;
  const guarded = [...keptPoints(input.inputs.parsed.status), ...pointsOf(lossesIn(input.vanished))];
  const { known, awaited, lostBefore, verified } = listedPoints(input, guarded);
  const isGuarded = (name: string): boolean =>
    guarded.includes(name) || input.inputs.points.objects?.get(name)?.keep !== undefined;
  try {
    const request = {
      listed: [
        ...known.filter(({ foreign }) => foreign !== true),
        ...awaited.filter(({ isGone }) => !isGone),
      ].map((point) => (isGuarded(point.name) ? { ...point, isGuarded: true } : point)),
      policy: retentionPolicy(spec),
      verified: new Set(verifiedPoint === undefined ? verified : [...verified, verifiedPoint.name]),
      justVerified: verifiedPoint?.name,
      withObject: input.inputs.points.objects,
      use: (useSignal: AbortSignal) => pointUse(input, objective, useSignal),
    };
    const { kept, missing, problems = [] } = await engine.prune(scenario, request, signal);
    const problem = [missing?.message, problems.length > 0 && notRemoved(problems)]
      .filter(Boolean)
      .join('; ');
    const lost = [...(missing?.points ?? []), ...lostBefore];
    return { points: kept, store, missing: lost, ...(problem === '' ? {} : { problem }) };
  } catch (error) {
    if (!(error instanceof StoreError || error instanceof KubeError) || signal.aborted) throw error;
    const others = known.filter(
      (point) => point.name !== verifiedPoint?.name && isBefore(point, verifiedPoint),
    );
    const points = verifiedPoint === undefined ? others : [verifiedPoint, ...others];
    const lost = [...awaited.map(({ name }) => name), ...lostBefore];
    return { points, store, missing: lost, problem: notRemoved([error.message]) };
  }
}

/** Sorts the known points by store. Only those in the store being pruned can be looked up there. */
function listedPoints({ inputs, spec }: PruneInput, guarded: readonly string[]) {
  const { offered: recoveryPoints, missing: missingPoints } = inputs.points;
  const placed = pointStoreUpdater(inputs.parsed.status.acceptedSpec, spec);
  const isInThisStore = (point: Pick<PointStatus, 'store'>) => placed(point).store === undefined;
  // An administrator can declare missing points gone, but not available ones.
  const declared = (inputs.object.metadata.annotations?.[POINTS_GONE_ANNOTATION] ?? '').split(/[\s,]+/);
  const gone = new Set(declared.filter((name) => !guarded.includes(name)));
  const awaited = missingPoints.filter(isInThisStore);
  const elsewhere = missingPoints.filter((point) => !isInThisStore(point) && !gone.has(point.name));
  return {
    known: recoveryPoints.filter(isInThisStore),
    awaited: awaited.map((point) => ({ ...point, isGone: gone.has(point.name) })),
    /** The names of points missing from a previous store. They stay listed unchanged. */
    lostBefore: elsewhere.map(({ name }) => name),
    verified: recoveryPoints.filter(wasVerified).map(({ name }) => name),
  };
}

const notRemoved = (problems: readonly string[]): string =>
  `older recovery points could not be removed: ${problems.slice(0, 3).join('; ')}`;

/** A point with the same or a higher sequence number comes from a previous store, and is not in this one. */
const isBefore = ({ sequence = 0 }: PointStatus, verifiedPoint: PointInStore | undefined): boolean =>
  verifiedPoint?.sequence === undefined || sequence < verifiedPoint.sequence;

/** Reads from the objective cluster which points are in use now. @throws KubeError */
async function pointUse(
  { inputs: { object, points }, vanished }: PruneInput,
  objective: Cluster,
  signal: AbortSignal,
): Promise<PointUse> {
  const { name, namespace = '', uid } = object.metadata;
  const key = { namespace, name };
  // Read the available points first: an execution created after this read chooses from the same or a later list.
  const scenario = await objective.get(SCENARIOS, key, signal);
  if (scenario === undefined || scenario.metadata.uid !== uid)
    return { inUse: new Map(), offered: new Set(), undecided: 'the scenario, which was deleted' };
  const objects = (await readPointObjects(objective, key, signal)) ?? [];
  const listed = (storedScenario(scenario).status?.recoveryPoints ?? []).map((point) => point.name ?? '');
  const offered = [...listed, ...objects.filter(isPresent).map(({ metadata }) => metadata.name)];
  const holds = new Map(objects.map((point) => [point.metadata.name, storedPoint(point).spec?.keep]));
  const executions = await executionsOf(key, objective, signal);
  const use = pointsUsedBy(executions, offered);
  const status = drScenarioStatus.safeParse(scenario['status']).data ?? {};
  const kept = [...keptPoints(status), ...setAsidePoints(status), ...pointsOf(lossesIn(vanished))];
  for (const point of indispensablePoints(kept, status.recoveryPoints ?? points.offered))
    holds.set(point, 'the last good data');
  const departure = departurePoint(status);
  const inUse = new Map(use.inUse);
  if (departure !== undefined) inUse.set(departure, 'a future failback');
  return { ...use, proven: newestDrTestResult(executions, uid, status.proven)?.recoveryPoint, inUse, holds };
}
