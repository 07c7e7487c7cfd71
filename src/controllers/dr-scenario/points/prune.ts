/**
 * Has the points removed that retention does not keep. What needs a point is
 * asked of the objective cluster before every removal, since an execution may
 * have started while a capture ran; that something cannot be removed makes the
 * new point no worse.
 */
import { arrayAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { POINTS_GONE_ANNOTATION } from '../../../api/ownership.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { drScenarioKind, drScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import { isVerified } from '../../../domain/protection/point-data.ts';
import { placing } from '../../../domain/protection/point-store.ts';
import { retentionPolicy } from '../../../domain/protection/retention.ts';
import { MISTAKE, type Vanished } from '../../../domain/protection/vanished.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { KubeError } from '../../../kube/errors.ts';
import type { Engine } from '../../../replication/engine.ts';
import type { PointUse } from '../../../replication/kept-points.ts';
import type { ScenarioIdentity } from '../../../replication/scenario.ts';
import { StoreError } from '../../../store/store.ts';
import { departurePoint } from '../../departure.ts';
import { executionsOf, useOf } from '../../executions.ts';
import { readPointObjects } from '../../recovery-point/known-points.ts';
import { resourceOf } from '../../resources.ts';
import type { ScenarioWorld } from '../world.ts';
import type { Stored, StoredPoint } from './stored.ts';

export interface Retaining {
  readonly world: ScenarioWorld;
  readonly scenario: ScenarioIdentity;
  readonly spec: DRScenarioSpec;
  readonly engine: Engine;
  readonly objective: Cluster;
  /** What vanished from the source since an earlier point, which is held for it from now on. */
  readonly vanished: Vanished | undefined;
}

/** @param proven the point that was made or found current just now; undefined when it did not pass its proof */
export async function storedAfterPrune(
  retaining: Retaining,
  proven: StoredPoint | undefined,
  signal: AbortSignal,
): Promise<Stored> {
  const { scenario, spec, engine, objective } = retaining;
  const { store } = spec.replication;
  const { known, awaited, lostBefore, verified } = listedPoints(retaining);
  try {
    const request = {
      listed: [
        ...known.filter(({ foreign }) => foreign !== true),
        ...awaited.filter(({ isGone }) => !isGone),
      ],
      policy: retentionPolicy(spec),
      verified: new Set(proven === undefined ? verified : [...verified, proven.name]),
      proven: proven?.name,
      use: (asking: AbortSignal) => pointUse(retaining, objective, asking),
    };
    const { kept, missing, problems = [] } = await engine.prune(scenario, request, signal);
    const problem = [
      ...(missing === undefined ? [] : [missing.message]),
      ...(problems.length === 0 ? [] : [notRemoved(problems)]),
    ].join('; ');
    const lost = [...(missing?.points ?? []), ...lostBefore];
    return { points: kept, store, missing: lost, ...(problem === '' ? {} : { problem }) };
  } catch (error) {
    if (!(error instanceof StoreError || error instanceof KubeError) || signal.aborted) throw error;
    const others = known.filter((point) => point.name !== proven?.name && isBefore(point, proven));
    const points = proven === undefined ? others : [proven, ...others];
    const lost = [...awaited.map(({ name }) => name), ...lostBefore];
    return { points, store, missing: lost, problem: notRemoved([error.message]) };
  }
}

/** What is known of points, of which only those of the store that is pruned can be looked for in it. */
function listedPoints({ world, spec }: Retaining) {
  const { offered: recoveryPoints, missing: missingPoints } = world.points;
  const placed = placing(world.parsed.status.acceptedSpec, spec);
  const isHere = (point: Pick<PointStatus, 'store'>) => placed(point).store === undefined;
  const gone = pointsGone(world.object);
  const awaited = missingPoints.filter(isHere);
  const elsewhere = missingPoints.filter((point) => !isHere(point) && !gone.has(point.name));
  return {
    known: recoveryPoints.filter(isHere),
    awaited: awaited.map((point) => ({ ...point, isGone: gone.has(point.name) })),
    /** Of a store of before, by name: they stay as they are. */
    lostBefore: elsewhere.map(({ name }) => name),
    verified: recoveryPoints.filter(isVerified).map(({ name }) => name),
  };
}

/** Names that a person has given up. Counted only for points that are missing: one that is on offer is not gone. */
function pointsGone({ metadata }: KubeObject): ReadonlySet<string> {
  const text = metadata.annotations?.[POINTS_GONE_ANNOTATION] ?? '';
  return new Set(text.split(/[\s,]+/));
}

const notRemoved = (problems: readonly string[]): string =>
  `older points are not removed: ${problems.slice(0, 3).join('; ')}`;

/** What has a count that high was made in another store, which the scenario had before: this one does not have it. */
const isBefore = ({ sequence = 0 }: PointStatus, proven: StoredPoint | undefined): boolean =>
  proven?.sequence === undefined || sequence < proven.sequence;

/** As the objective cluster tells now. @throws KubeError */
async function pointUse(
  { world: { object }, vanished }: Retaining,
  objective: Cluster,
  signal: AbortSignal,
): Promise<PointUse> {
  const { name, namespace = '', uid } = object.metadata;
  const key = { namespace, name };
  // What is offered first: an execution that is created after that was read finds the same or a later one.
  const scenario = await objective.get(resourceOf(drScenarioKind), key, signal);
  if (scenario === undefined || scenario.metadata.uid !== uid)
    return { inUse: new Map(), offered: new Set(), undecided: 'the scenario, which was deleted' };
  const objects = (await readPointObjects(objective, key, signal)) ?? [];
  const listed = arrayAt(scenario, 'status', 'recoveryPoints').map((point) => textAt(point, 'name') ?? '');
  const offered = [...listed, ...objects.filter(isThere).map(({ metadata }) => metadata.name)];
  const holds = new Map(objects.map((point) => [point.metadata.name, textAt(point, 'spec', 'keep')]));
  if (vanished !== undefined) holds.set(vanished.point, MISTAKE);
  const use = useOf(await executionsOf(key, objective, signal), offered);
  const departure = departurePoint(drScenarioStatus.safeParse(scenario['status']).data ?? {});
  return {
    ...use,
    inUse: new Map([
      ...use.inUse,
      ...(departure === undefined ? [] : [[departure, 'the way back'] as const]),
    ]),
    holds,
  };
}

const isThere = ({ metadata }: KubeObject): boolean => metadata.deletionTimestamp === undefined;
