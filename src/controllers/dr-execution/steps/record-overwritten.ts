/** Saves the objects that a move or a restore is about to overwrite or stop, unless a recovery point has them. */

import type { MovePlan } from '../../../api/v1alpha1/placement.ts';
import { counted, firstFew } from '../../../domain/base/first-few.ts';
import { seconds } from '../../../domain/base/time.ts';
import { inStoreOf } from '../../../domain/data/points/point-data.ts';
import { belongsTo } from '../../../domain/executions/fencing/pod-membership.ts';
import { ACTIVATION_FIELDS, adoptionPolicyOf } from '../../../domain/graph/gitops/adoption.ts';
import { InvalidRulesError } from '../../../domain/graph/user-rules/compile.ts';
import { podTemplatesOf } from '../../../domain/objects/pod-template.ts';
import type { Conflicts } from '../../../domain/records/journal/conflicts.ts';
import { reversedSpec } from '../../../domain/records/scenario/reverse-replication.ts';
import {
  type Change,
  changesSince,
  changesTo,
  describeChange,
  divergenceFile,
} from '../../../recovery/fencing/divergence/divergence.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import { classifyFailure, withSecondAttempt } from '../../../system/request-outcome.ts';
import { withinDeadline } from '../../../system/runtime/deadline.ts';
import { surveyRegion } from '../../settle-left-region.ts';
import type { RestoreContext } from './in-region.ts';

const WRITE_DEADLINE = seconds(15);
const FAILOVER_RETRY_TIME = seconds(15);

/**
 * The divergence that was recorded when the region was fenced does not cover them: deployers and users go on changing
 * a fenced region. A planned move waits for the record, because the application still runs. Otherwise an error soon
 * becomes a note.
 * @returns notes for the prepare step
 * @throws KubeError or StoreError, while it is worth retrying
 */
export async function recordOverwritten(
  context: RestoreContext,
  conflicts: Conflicts | undefined,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { world, identity, point, target, deps } = context;
  const { move, store } = world.plan;
  const overwrites = move?.fenced === true || adoptionPolicyOf(world.acceptedSpec) !== 'Identical';
  // For an unsettled region, the prepare step has just recorded every change.
  if (move !== undefined && (!overwrites || move.unsettledSince !== undefined)) return [];
  try {
    const keys = point.manifest.units.flatMap(({ objects }) => objects);
    const read = () =>
      move === undefined
        ? changesTo(point, keys, target, signal)
        : overwrittenChanges(context, move, conflicts, signal);
    const changes = await withSecondAttempt(read, signal);
    if (changes.length === 0) return [];
    const { startedAt: since = '' } = world.execution.status;
    const content = { region: target.name, since, overlapMillis: 0, claims: [], changes };
    const opened = deps.store(inStoreOf(world.acceptedSpec, store));
    const epoch = (move?.epoch ?? 1) - 1;
    const { file, body } = await divergenceFile(opened, { scenario: identity, epoch }, content, signal);
    // A repeated step must not replace the record, because the objects may have been overwritten since.
    await withinDeadline(deps.clock, WRITE_DEADLINE, signal, (bounded) =>
      withSecondAttempt(() => opened.create(file, body, bounded), bounded),
    );
    return [
      `${counted(changes.length, 'object')} in ${target.name} differed from the recovery point and can be found in the store, in ${file}: ${firstFew(changes.map(describeChange), 5, '; ')}`,
    ];
  } catch (error) {
    signal.throwIfAborted();
    const failure = classifyFailure(error);
    const canWait =
      (move?.planned === true && world.execution.spec.skipPreflight !== true) ||
      (failure?.from === 'cluster' && context.age < FAILOVER_RETRY_TIME);
    if (failure !== undefined && failure.kind !== 'refused' && canWait) throw error;
    const cause = error instanceof InvalidRulesError ? error : failure?.error;
    if (cause === undefined) throw error;
    return [`the objects that are overwritten in ${target.name} were not saved first: ${cause.message}`];
  }
}

/** @throws KubeError, InvalidRulesError */
async function overwrittenChanges(
  { world: { acceptedSpec }, identity, target, point, cache, deps }: RestoreContext,
  { to, fenced }: MovePlan,
  conflicts: Conflicts | undefined,
  signal: AbortSignal,
): Promise<readonly Change[]> {
  const resources = { ...reversedSpec(acceptedSpec, []).resources, namespaces: to.namespaces };
  const spec = { ...acceptedSpec, resources };
  const found = await surveyRegion(identity, spec, { source: target }, deps, signal);
  cache.run.surveyed = { objects: found.objects };
  const departed = new Map(cache.point.returning?.departed.objects.map(({ key, digest }) => [key, digest]));
  const untouched = new Set(blockedKeys(point, conflicts));
  const changed = found.objects.filter(
    ({ key, digest }) => departed.get(key) !== digest && !untouched.has(key),
  );
  const region = { cluster: target, namespaces: to.namespaces };
  const changes = await changesSince(point, { ...found, objects: changed }, region, signal);
  return changes.filter(({ change, fields = [], object }) =>
    change === 'Changed'
      ? fields.some((field) => !ACTIVATION_FIELDS.includes(field) && !field.startsWith('metadata.'))
      : object !== undefined && fenced === true && podTemplatesOf(object).length > 0 && belongsTo(to)(object),
  );
}

const blockedKeys = ({ manifest }: OpenPoint, conflicts: Conflicts | undefined): readonly string[] =>
  manifest.units.flatMap(({ id, objects }) =>
    conflicts?.failed.has(id) || conflicts?.held.has(id) ? objects : [],
  );
