/** The last step of an execution. It runs the hooks that belong to no unit, and collects data for the report. */

import { arrayAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, type ObjectRef, refKey, refOf } from '../../../api/object.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { objectsIn } from '../../../domain/data/platform/needs.ts';
import { missingWarnings } from '../../../domain/executions/feasibility/missing-dependencies/other-scenarios.ts';
import { frontendAddresses } from '../../../domain/graph/dns/desired.ts';
import { unswitchedHosts, unswitchedHostWarnings } from '../../../domain/graph/dns/unswitched-hosts.ts';
import { hasTrait, isMove, isRestore } from '../../../domain/records/journal/plan-kind.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { type OpenPoint, PointDamagedError, type TransformedPoint } from '../../../replication/engine.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { GATEWAYS } from '../../../system/kube/resource-types.ts';
import { StoreError } from '../../../system/store/store.ts';
import { ReadTimeoutError } from '../../background-read.ts';
import { readIfAllowed } from '../../optional-read.ts';
import { unmetDependencies } from '../../unmet-dependencies.ts';
import type { ActWorld } from '../gather.ts';
import { unfinishedMembers } from '../group/members.ts';
import { type Opened, openPoint } from '../open-point.ts';
import { afterAll, hookContextOf } from './after-restore.ts';
import { lateCrdNotes } from './late-crds.ts';
import { type UnchangedPvcs, unchangedPvcs, verifyPvcs } from './restored-pvcs.ts';
import type { Pass, StepActions, StepContext } from './step.ts';

/**
 * Finds the new addresses of the host names that a move has not switched, for its report.
 * @throws KubeError
 */
async function describeUnswitchedHosts(
  point: OpenPoint,
  cluster: Cluster | undefined,
  { plan, acceptedSpec }: ActWorld,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const known = new Map<string, Promise<readonly string[]>>();
  const addressesOf = (ref: ObjectRef): Promise<readonly string[]> =>
    known.getOrInsertComputed(refKey(ref), async () => {
      const live = cluster && (await readIfAllowed(ref, cluster, signal));
      return live === undefined ? [] : frontendAddresses(live);
    });
  const addresses = new Map<string, readonly string[]>();
  for (const [host, routes] of unswitchedHosts(objectsIn(point), acceptedSpec.dns)) {
    const found = await Promise.all(routes.flatMap(frontendsOf).map(addressesOf));
    addresses.set(host, [...new Set(found.flat())]);
  }
  return unswitchedHostWarnings(addresses, plan.sourceRegion, plan.recoveryRegion);
}

/** A Gateway API route has the addresses of its Gateways. */
function frontendsOf(route: KubeObject): readonly ObjectRef[] {
  const gateways = arrayAt(route, 'spec', 'parentRefs')
    .filter((parent) => (textAt(parent, 'kind') ?? GATEWAYS.kind) === GATEWAYS.kind)
    .map((parent) => ({
      group: GATEWAYS.group,
      kind: GATEWAYS.kind,
      namespace: textAt(parent, 'namespace') ?? route.metadata.namespace ?? '',
      name: textAt(parent, 'name') ?? '',
    }));
  return gateways.length === 0 ? [refOf(route)] : gateways;
}

export const report: StepActions = { act: finish };

/** @throws KubeError */
async function finish(context: StepContext, signal: AbortSignal): Promise<Observation> {
  const { step, world } = context;
  const opened = await openPoint(context, signal, step.id).catch(unreadable);
  if (opened.kind === 'reading') return { kind: 'waiting', message: opened.message };
  // The Pods of a DR test have been deleted by now.
  if (world.plan.hooks === undefined || !hasTrait(world.plan, 'changesProduction'))
    return collectReportData(opened, context, signal);
  const hooked = lastHooks(opened, context);
  if (hooked.kind !== 'done') return hooked;
  const { kind, message } = await collectReportData(opened, context, signal);
  return { kind, message: `${hooked.message}; ${message}` };
}

type ReadResult =
  Extract<Opened, { kind: 'open' }> | { readonly kind: 'unreadable'; readonly message: string };

/** A successful recovery must not fail just because its point can no longer be read. */
function unreadable(error: unknown): ReadResult {
  if (error instanceof StoreError || error instanceof PointDamagedError || error instanceof ReadTimeoutError)
    return { kind: 'unreadable', message: error.message };
  throw error;
}

function lastHooks(opened: ReadResult, context: StepContext): Observation {
  const { world, deps } = context;
  const access = deps.clusters.region(world.plan.recoveryRegion);
  if (access.kind === 'unavailable') return { kind: 'blocked', message: access.message };
  if (opened.kind === 'unreadable')
    return { kind: 'done', message: `hooks that belong to no unit were not run: ${opened.message}` };
  return afterAll(hookContextOf({ ...context, point: opened.point, target: access.cluster }));
}

/** Collects what the report lists as missing from the recovery point. */
async function collectReportData(
  opened: ReadResult,
  context: StepContext,
  signal: AbortSignal,
): Promise<Observation> {
  const { world, deps, record } = context;
  if (opened.kind === 'unreadable')
    return { kind: 'done', message: `written without the list of omitted objects: ${opened.message}` };
  const { point } = opened;
  const access = deps.clusters.region(world.plan.recoveryRegion);
  const target = access.kind === 'available' ? access.cluster : undefined;
  const pvcs = (point.manifest.volumes ?? []).map(({ claim }) => claim);
  if (hasTrait(world.plan, 'changesProduction') && target !== undefined) {
    await verifyPvcs(pvcs, { ...context, point, target }, signal);
    record({ notes: await lateCrdNotes(objectsIn(point), target, deps.clock, signal) });
  }
  if (isMove(world.plan)) {
    const hosts = deps.isRehearsal ? [] : await describeUnswitchedHosts(point, target, world, signal);
    record({ notes: [...hosts, ...(await missingDependencyNotes(point, target, context, signal))] });
  }
  if (!isRestore(world.plan)) return { kind: 'done', message: 'written' };
  if (access.kind === 'unavailable') return { kind: 'blocked', message: access.message };
  return reportUnchangedPvcs(await unchangedPvcs({ point, target: access.cluster }, signal), context);
}

/** A Restore never overwrites a PVC. It fails if that leaves the application without the captured data. */
function reportUnchangedPvcs(
  { kept, recreated }: UnchangedPvcs,
  { world, record }: StepContext,
): Observation {
  if (kept.length > 0)
    record({
      notes: [
        `Existing PVCs keep their current data: ${firstFew(kept, MAX_LISTED_PVCS)}. To replace it, restore them with --in-place.`,
      ],
    });
  if (recreated.length === 0) return { kind: 'done', message: 'written' };
  const message = `the data of ${firstFew(recreated, MAX_LISTED_PVCS)} was not restored: the PVC was recreated with another volume since ${world.plan.recoveryPoint}, and was not overwritten. Restore it with --in-place if the mover copies it. Otherwise suspend whatever recreates it, delete the PVC and its workload, then restore them again`;
  return { kind: 'failed', message };
}

const MAX_LISTED_PVCS = 5;

/** Lists the dependencies that are missing in the region where the application now runs. */
async function missingDependencyNotes(
  point: TransformedPoint,
  cluster: Cluster | undefined,
  { world: { plan, execution }, deps }: Pass,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { sourceRegion: source, recoveryRegion: recovery, transforms = [] } = plan;
  // Read first: a scenario that finishes after its objects were looked up must not be reported.
  const coming = await unfinishedMembers(execution, deps, signal);
  const missing = await unmetDependencies(point, { source, recovery, transforms }, cluster, signal);
  const key = `${execution.namespace}/${execution.spec.scenario}`;
  return missingWarnings(missing, (dependency) => deps.region?.providersFor(key)(dependency) ?? [], coming);
}
