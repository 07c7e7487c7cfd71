/** Reads what the latest point recorded as unready or mid-rollout again, before a planned move stops it. */
import { controllerOf, type KubeObject } from '../../../api/object.ts';
import { type Improvement, MAX_IMPROVEMENTS } from '../../../api/v1alpha1/dr-execution-report.ts';
import type { Observation } from '../../../domain/journal/reducer.ts';
import type { PointObject } from '../../../domain/point-format/point.ts';
import { canImprove, improvementOf } from '../../../domain/readiness-baseline/improvements.ts';
import { runningTemplateOf } from '../../../domain/readiness-baseline/running-template.ts';
import { unreadyStateOf } from '../../../domain/readiness-baseline/unready-state.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { listOf } from '../../../system/kube/requests.ts';
import { createPassReader } from '../running/pass-reader.ts';
import type { RestoreContext } from './in-region.ts';
import { attemptCheck } from './move-preflight.ts';
import { readinessContext } from './readiness-context.ts';

/** @returns undefined if the move can proceed. @throws KubeError, while it is worth retrying */
export async function recordImprovements(
  context: RestoreContext,
  signal: AbortSignal,
): Promise<Observation | undefined> {
  const { point, world, deps } = context;
  const entries = point.captured.objects.filter(canImprove);
  if (entries.length === 0) return undefined;
  const region = world.plan.sourceRegion;
  const source = deps.clusters.region(region);
  if (source.kind === 'unavailable')
    return { kind: 'blocked', message: `${region} cannot be reached: ${source.message}` };
  const read = readImprovements(entries, source.cluster, context, signal);
  const improvements = await attemptCheck(read, context, signal);
  if (!Array.isArray(improvements)) return improvements;
  if (improvements.length > MAX_IMPROVEMENTS)
    return {
      kind: 'failed',
      message: `${improvements.length} objects have become ready or finished a rollout since ${point.captured.name}, and a move can record ${MAX_IMPROVEMENTS}. Run "kubectl dr capture", then try again`,
    };
  context.record({ improvements });
  return undefined;
}

async function readImprovements(
  entries: readonly PointObject[],
  source: Cluster,
  { rules }: RestoreContext,
  signal: AbortSignal,
): Promise<Improvement[]> {
  const reader = createPassReader(
    source,
    entries.map(({ key }) => key),
  );
  // As in a capture, no signal is expected that the object does not report.
  const unjudged = { target: reader.cluster, rules, manifest: { objects: [] } };
  const improvements = entries.map(async (entry) => {
    const object = await reader.object(entry.key, signal);
    if (object === undefined) return [];
    const stood = unreadyStateOf(object, await readinessContext([object], unjudged, signal));
    const ran = entry.ran && runningTemplateOf(object, await revisionsOf(object, reader.cluster, signal));
    return improvementOf(entry.key, entry, { stood, ran }) ?? [];
  });
  return (await Promise.all(improvements)).flat();
}

async function revisionsOf(
  workload: KubeObject,
  source: Cluster,
  signal: AbortSignal,
): Promise<KubeObject[]> {
  const { namespace = '', uid } = workload.metadata;
  const kind = workload.kind === 'StatefulSet' ? 'ControllerRevision' : 'ReplicaSet';
  const revisions = await listOf(source, { group: 'apps', kind }, { namespace }, signal);
  return revisions.filter((revision) => controllerOf(revision)?.uid === uid);
}
