/**
 * Reconciles the warm standby in the recovery cluster. It lists the live objects, reports conflicts before changing
 * anything, writes missing, outdated and drifted objects using the normal restore code, and prunes the rest.
 */
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { isOurs } from '../../../api/ownership.ts';
import { kindOf } from '../../../domain/objects/kinds.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { ifPermitted, retryOnConflict, unlessCode } from '../../../system/kube/requests.ts';
import type { Log } from '../../../system/runtime/log.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import type { ApplyOutcome } from '../../apply-outcome.ts';
import type { Difference, Removal, StandbyReport, StandbyRequest, TransformedPoint } from '../../engine.ts';
import type { ScenarioIdentity } from '../../scenario.ts';
import type { RestoreBlocker } from '../blockers.ts';
import { preflight } from '../preflight.ts';
import { restoreObjects } from '../restore.ts';
import { Target } from '../target.ts';
import { ownByApply } from '../write.ts';
import {
  decideStandby,
  desiredStandby,
  fieldsThatDiffer,
  isRemovable,
  type StandbyDecision,
  standbyPoint,
  toPrune,
} from './desired.ts';
import { onlyStandby } from './guard.ts';
import { type Live, listScenarioObjects } from './live.ts';

interface StandbyInputs extends Pick<StandbyRequest, 'scenario' | 'kinds' | 'isPruning'> {
  /** The point, transformed for the recovery region. */
  readonly point: TransformedPoint;
  readonly target: Cluster;
  readonly log: Log;
}

/** The maximum number of concurrent requests that only prepare for a failover, or remove its standby. */
const PARALLEL = 4;

/**
 * Writes standby objects. Rejected objects are reported and do not block the others.
 * @returns the keys of the objects that now match the desired state, and how the others differ
 * @throws KubeError, and the reason of `signal`
 */
async function writeStandby(
  { point, scenario, target, log }: StandbyInputs,
  desired: ReadonlyMap<string, KubeObject>,
  keys: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<{ readonly kept: readonly string[]; readonly differences: readonly Difference[] }> {
  const whole = standbyPoint(point, desired, new Set(desired.keys()));
  const replay = {
    target: new Target(onlyStandby(target), whole),
    recreating: new Map(),
    point: whole,
    scenario,
    // Nothing is running, so recreating is safe, and it is better done now than during a failover.
    options: { conflicts: 'Recreate' as const },
    log,
  };
  const kept: string[] = [];
  const differences: Difference[] = [];
  let remaining = [...desired.keys()].filter((key) => keys.has(key));
  while (remaining.length > 0) {
    const outcomes = await restoreObjects(replay, remaining, signal);
    for (const outcome of outcomes) {
      const difference = differenceOf(outcome, desired, (object) => isOurs(object, scenario));
      if (difference === undefined) kept.push(keyOf(outcome));
      else differences.push(difference);
    }
    await inParallel(outcomes, PARALLEL, (outcome) =>
      takeApplyOwnership(outcome, replay.target, scenario, signal),
    );
    // A restore skips the objects that depend on a blocked one, so continue with those.
    const settled = new Set(outcomes.map(keyOf));
    remaining = remaining.filter((key) => !settled.has(key));
  }
  return { kept, differences };
}

/** Takes apply ownership of the object's fields now, which saves a failover one request. */
async function takeApplyOwnership(
  outcome: ApplyOutcome,
  target: Target,
  scenario: ScenarioIdentity,
  signal: AbortSignal,
): Promise<void> {
  if (outcome.kind !== 'applied' || !isOurs(outcome.object, scenario)) return;
  const served = await target.serves(keyOf(outcome), outcome.object, signal);
  if (served.kind !== 'served') return;
  const own = (current: KubeObject) => ownByApply(target, served.type, current, signal);
  const owning = retryOnConflict(target.cluster, served.type, outcome.object, own, signal);
  // Its controller writes the status soon after creation. If conflicts persist, the failover does this step.
  await unlessCode(owning, 'Conflict', undefined);
}

const keyOf = (outcome: ApplyOutcome): string =>
  outcome.kind === 'applied' ? objectKey(outcome.object) : outcome.key;

/** Describes how the written object differs from the desired state, if it does. */
function differenceOf(
  outcome: ApplyOutcome,
  desired: ReadonlyMap<string, KubeObject>,
  isOwned: (object: KubeObject) => boolean,
): Difference | undefined {
  if (outcome.kind !== 'applied') return { object: outcome.key, message: outcome.message };
  const object = keyOf(outcome);
  const wanted = desired.get(object);
  // An existing object that was accepted unchanged is not a standby object.
  if (wanted === undefined || !isOwned(outcome.object)) return undefined;
  const fields = fieldsThatDiffer(wanted, outcome.object);
  if (fields.length === 0) return undefined;
  return { object, message: `the recovery cluster changes ${fields.slice(0, 5).join(', ')}` };
}

/** @throws KubeError when the cluster cannot be read, and the reason of `signal` */
export async function keepStandby(standby: StandbyInputs, signal: AbortSignal): Promise<StandbyReport> {
  const { point, scenario, target, kinds, isPruning } = standby;
  const desired = desiredStandby(point);
  const needed = new Set([...desired.objects.values()].map(kindOf));
  const kindsToScan = kinds === undefined ? undefined : new Set([...kinds, ...needed]);
  const live = await listScenarioObjects(target, scenario, kindsToScan, needed, signal);
  const decisions = new Map(
    [...desired.objects].map(([key, object]) => [key, decideStandby(object, live.get(key)?.object)]),
  );
  const asDesired = keysOf(decisions, 'as-desired').length;
  const base = {
    objects: point.manifest.objects.length,
    heldBack: desired.heldBack,
    inUse: keysOf(decisions, 'in-use'),
    kinds: new Set([...live.values()].map(({ object }) => kindOf(object)).concat([...needed])),
  };
  // Only missing objects can conflict, so no request is sent if nothing is missing.
  const absent = standbyPoint(point, desired.objects, new Set(keysOf(decisions, 'missing')));
  const blockers = await preflight(absent, scenario, new Target(onlyStandby(target), absent), signal);
  const collisions = blockers.filter(({ kind }) => kind === 'foreign').map(difference);
  if (collisions.length > 0)
    return { ...base, applied: asDesired, repaired: [], pruned: [], differences: [], collisions };
  const blocked = new Set(blockers.map(({ key }) => key));
  const keys = ['missing', 'outdated', 'drifted'] as const;
  const toWrite = new Set(keys.flatMap((kind) => keysOf(decisions, kind)).filter((key) => !blocked.has(key)));
  const written = await writeStandby(standby, desired.objects, toWrite, signal);
  const removal = await removeStandbyObjects(target, isPruning ? toPrune(live, desired) : [], signal);
  return {
    ...base,
    applied: asDesired + written.kept.length,
    repaired: repairs(decisions, new Set(written.kept)),
    pruned: removal.removed,
    differences: [
      ...blockers.map(difference),
      ...[...desired.failed].map(([object, message]) => ({ object, message })),
      ...keysOf(decisions, 'being-deleted').map((object) => ({ object, message: BEING_DELETED })),
      ...written.differences,
      ...removal.problems,
    ],
    collisions,
  };
}

const BEING_DELETED = 'it is being deleted, and will be recreated once it is gone';

type Decisions = ReadonlyMap<string, StandbyDecision>;

const keysOf = (decisions: Decisions, kind: StandbyDecision['kind']): readonly string[] =>
  [...decisions].flatMap(([key, decision]) => (decision.kind === kind ? [key] : []));

const difference = ({ key, message }: RestoreBlocker): Difference => ({ object: key, message });

function repairs(decisions: Decisions, kept: ReadonlySet<string>): readonly Difference[] {
  return [...decisions].flatMap(([key, decision]) =>
    decision.kind === 'drifted' && kept.has(key)
      ? [{ object: key, message: decision.fields.slice(0, 5).join(', ') }]
      : [],
  );
}

// Removes standby objects. Each delete has uid and resourceVersion preconditions, so an object that has since been
// activated or replaced is never removed.

/** @throws KubeError when the cluster does not answer, and the reason of `signal` */
async function removeStandbyObjects(
  cluster: Cluster,
  found: readonly Live[],
  signal: AbortSignal,
): Promise<Removal> {
  const removed: string[] = [];
  const problems: Difference[] = [];
  await inParallel(found, PARALLEL, async ({ object, type }) => {
    const { uid, resourceVersion } = object.metadata;
    if (uid === undefined || resourceVersion === undefined) return;
    const text = objectKey(object);
    const remove = () => cluster.remove(type, object.metadata, signal, { uid, resourceVersion });
    const result = await ifPermitted<boolean | string>(remove, (message) => message);
    if (result === true) removed.push(text);
    if (typeof result === 'string')
      problems.push({ object: text, message: `it is no longer needed but could not be deleted: ${result}` });
  });
  return { removed: removed.toSorted(), problems };
}

/**
 * Removes all of a scenario's standby objects from a cluster, except namespaces and CRDs, whose deletion would cascade
 * to other objects.
 * @throws KubeError, and the reason of `signal`
 */
export async function endStandby(
  cluster: Cluster,
  scenario: ScenarioIdentity,
  signal: AbortSignal,
): Promise<Removal> {
  const live = await listScenarioObjects(cluster, scenario, undefined, new Set(), signal);
  const found = [...live.values()].filter(({ object }) => isRemovable(object));
  return removeStandbyObjects(cluster, found, signal);
}
