/**
 * Removes a recovery point that somebody has deleted: nothing chooses it any more,
 * then nothing needs it, then it goes from its store and from both regions, and at
 * last the object. It goes only when somebody has deleted this one object, and not
 * with its namespace or the definition. In doubt it stays in the store: then the
 * object is made again, as one that was lost is.
 */
import type { KubeObject } from '../../api/object.ts';
import { type DRScenarioSpec, drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { RecoveryPointReason } from '../../api/v1alpha1/reasons/recovery-point.ts';
import {
  POINT_FINALIZER,
  type RecoveryPointStatus,
  recoveryPointKind,
} from '../../api/v1alpha1/recovery-point.ts';
import { inStoreOf } from '../../domain/protection/point-store.ts';
import { seconds } from '../../domain/time.ts';
import type { Cluster, Clusters, ResourceType } from '../../kube/cluster.ts';
import { KubeError } from '../../kube/errors.ts';
import type { EventRecorder } from '../../kube/events.ts';
import type { Log } from '../../kube/log.ts';
import { after, done, type Next } from '../../kube/reconciler.ts';
import { CRDS, NAMESPACES } from '../../kube/resource-types.ts';
import type { Engine } from '../../replication/engine.ts';
import type { ScenarioIdentity } from '../../replication/scenario.ts';
import { StoreError } from '../../store/store.ts';
import { executionsOf, useOf } from '../executions.ts';
import { resourceOf } from '../resources.ts';
import { readPointObjects } from './known-points.ts';
import { say } from './status.ts';

export interface RemovalDeps {
  readonly objective: Cluster;
  readonly clusters: Pick<Clusters, 'region'>;
  readonly engine: (spec: DRScenarioSpec) => Pick<Engine, 'hold' | 'remove' | 'collectGarbage' | 'manifest'>;
  readonly events: EventRecorder;
  readonly log: Log;
  /** Throws when this replica no longer leads. */
  readonly assertLeading: () => void;
  /** `namespace/name` of points that this process has removed: a look into the store may have been before that. */
  readonly removed: Set<string>;
}

export interface ScenarioView {
  /** Name of the point by which the application has left a region. */
  readonly departure?: string | undefined;
  readonly uid: string;
  /** The one in force; undefined while there is none. */
  readonly spec: DRScenarioSpec | undefined;
  /** Names of the points that its status lists. */
  readonly listed: ReadonlySet<string>;
  /** Those that were verified. */
  readonly verified: ReadonlySet<string>;
}

export interface Point {
  readonly object: KubeObject;
  readonly status: RecoveryPointStatus;
  readonly of: { readonly namespace: string; readonly name: string };
  /** Undefined when it is gone. */
  readonly scenario: ScenarioView | undefined;
}

const SOON = after(seconds(2));
const LATER = after(seconds(15));

export async function removePoint(point: Point, deps: RemovalDeps, signal: AbortSignal): Promise<Next> {
  const { object, status } = point;
  const kept = status.foreign === true ? FOREIGN : await deletedWith(object, deps.objective, signal);
  if (kept !== undefined) return release(point, 'DataKept', kept, deps, signal);
  if (isOffered(point) && !isLast(point)) return SOON;
  const needed = isOffered(point) ? LAST : await needOf(point, deps.objective, signal);
  if (needed !== undefined) return wait(point, needed, deps, signal);
  deps.assertLeading();
  try {
    return await erase(point, deps, signal);
  } catch (error) {
    if (!(error instanceof StoreError) || signal.aborted) throw error;
    return wait(point, error.message, deps, signal);
  }
}

/** A scenario that looks at the object takes it from its list, unless there is no other way back. */
const isOffered = ({ object, scenario }: Point): boolean =>
  scenario?.listed.has(object.metadata.name) === true;
const isLast = ({ object, scenario }: Point): boolean =>
  [...(scenario?.verified ?? [])].every((name) => name === object.metadata.name);

const LAST = 'it is the last verified recovery point, and goes once there is another';
const FOREIGN = 'it was made for another objective cluster, and is removed from there';

/** Why nobody may have meant this one object; undefined when somebody did. */
async function deletedWith(
  { metadata: { namespace = '' } }: KubeObject,
  objective: Cluster,
  signal: AbortSignal,
): Promise<string | undefined> {
  const definition = `${recoveryPointKind.plural}.antipode.dev`;
  const ask = async (type: ResourceType, name: string): Promise<string | undefined> => {
    const parent = await objective.get(type, { name }, signal);
    return parent === undefined || parent.metadata.deletionTimestamp !== undefined
      ? `${type.kind} ${name} is being deleted, and what is stored outlives it`
      : undefined;
  };
  try {
    return (await ask(NAMESPACES, namespace)) ?? (await ask(CRDS, definition));
  } catch (error) {
    if (!(error instanceof KubeError) || error.code !== 'Forbidden') throw error;
    return `whether it was meant cannot be seen: ${error.message}`;
  }
}

/** What needs the point still, asked of the objective cluster as it is now. */
async function needOf(
  { object, of, scenario }: Point,
  objective: Cluster,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { name } = object.metadata;
  if (scenario?.departure === name) return 'the way back needs it, until the next move';
  const { inUse, undecided } = useOf(await executionsOf(of, objective, signal), []);
  const user = inUse.get(name) ?? undecided;
  return user === undefined ? undefined : `${user} needs it`;
}

async function wait(
  { object, status }: Point,
  message: string,
  { objective, events }: RemovalDeps,
  signal: AbortSignal,
): Promise<Next> {
  if (status.message === message) return LATER;
  await say({ ...status, message }, object, objective, signal);
  events.record(object, 'Warning', 'RemovalWaits' satisfies RecoveryPointReason, message);
  return LATER;
}

/** @throws StoreError, KubeError */
async function erase(point: Point, deps: RemovalDeps, signal: AbortSignal): Promise<Next> {
  const { object, of, scenario, status } = point;
  const { name } = object.metadata;
  const spec = inStoreOf(scenario?.spec ?? specOf(status), status.store);
  const engine = deps.engine(spec);
  const manifest = scenario === undefined ? await engine.manifest(name, signal) : undefined;
  if (manifest?.archive.objects !== undefined) {
    const message = `Velero has made it, and DRScenario ${of.name} is gone: \`velero backup delete ${name}\` removes it`;
    return release(point, 'DataKept', message, deps, signal);
  }
  const uid = scenario?.uid ?? manifest?.scenario.uid ?? '';
  deps.removed.add(`${of.namespace}/${name}`);
  if (!(await engine.remove({ ...of, uid }, name, signal)))
    return release(point, 'DataKept', FOREIGN, deps, signal);
  const left = await clear(point, spec, { ...of, uid }, deps, signal);
  // While there is a scenario, what is left is looked for with its captures.
  if (left !== undefined && scenario === undefined) return wait(point, left, deps, signal);
  return release(point, 'PointRemoved', 'removed with its data', deps, signal);
}

/** Of a scenario that is gone: as much as an engine needs to know. */
function specOf({ sourceRegion = 'unknown', dataRegion = 'none' }: RecoveryPointStatus): DRScenarioSpec {
  return drScenarioSpec.parse({
    source: { region: sourceRegion },
    recovery: { region: dataRegion },
    objectives: { rpo: '1h', rto: '1h' },
    resources: { namespaces: ['none'] },
  });
}

/** @returns why some of what its volumes have left in the regions is still there */
async function clear(
  { object, scenario, status }: Point,
  spec: DRScenarioSpec,
  identity: ScenarioIdentity,
  { clusters, engine, objective }: RemovalDeps,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (status.claimsWithData === 0) return undefined;
  const others = (await readPointObjects(objective, identity, signal)) ?? [];
  const listed = new Set([...(scenario?.listed ?? []), ...others.map(({ metadata }) => metadata.name)]);
  listed.delete(object.metadata.name);
  const regions = new Set([spec.source.region, spec.recovery.region]);
  const problems = await Promise.all(
    [...regions].map(async (region) => {
      const access = clusters.region(region);
      if (access.kind === 'available')
        return engine(spec).collectGarbage(identity, access.cluster, listed, signal);
      return access.reason === 'RegionNotFound' ? undefined : `${region}: ${access.message}`;
    }),
  );
  return problems.find((problem) => problem !== undefined);
}

async function release(
  { object, of }: Point,
  reason: RecoveryPointReason,
  message: string,
  { objective, events, log }: RemovalDeps,
  signal: AbortSignal,
): Promise<Next> {
  const { name, namespace = '', finalizers = [] } = object.metadata;
  const left = finalizers.filter((finalizer) => finalizer !== POINT_FINALIZER);
  events.record(object, 'Normal', reason, message);
  log.info({ scenario: `${of.namespace}/${of.name}`, point: name, reason }, message);
  await objective.mergePatch(
    resourceOf(recoveryPointKind),
    { namespace, name },
    { metadata: { finalizers: left } },
    signal,
  );
  return done;
}
