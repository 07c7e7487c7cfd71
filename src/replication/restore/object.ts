/**
 * This file puts one object of a point into the target: it looks what is there under its name,
 * decides whose that is, and writes, accepts or waits accordingly.
 */
import type { KubeObject } from '../../api/object.ts';
import { accountOfToken } from '../../domain/graph/account-token.ts';
import { operatedFor } from '../../domain/operated.ts';
import { KubeError, type KubeErrorCode } from '../../kube/errors.ts';
import type { ApplyOutcome } from '../apply-outcome.ts';
import { decideIn } from './decide-in.ts';
import { forgottenBy } from './kept-fields.ts';
import { isLeftBehind, restoreLiving, unreadableData } from './living-object.ts';
import { accountMissing, beingDeleted, foreign, type Obstacle } from './obstacles.ts';
import { besideDefault } from './only-default.ts';
import { leftToOperator } from './operators.ts';
import { completePlace } from './place.ts';
import type { DesiredObject, Replay } from './replay.ts';
import { complement, create, update } from './write.ts';

/** An object is decided about anew so often because it appeared just before it was created. */
const ATTEMPTS = 3;
/**
 * These refusals say something of the object, rather than of the server or the way to it:
 * others may fare better.
 */
export const OBJECT_REFUSALS: ReadonlySet<KubeErrorCode> = new Set([
  'AlreadyExists',
  'Conflict',
  'Forbidden',
  'Invalid',
  'NotFound',
  'Unavailable',
]);

/** @throws KubeError */
export async function restoreObject(
  replay: Replay,
  key: string,
  captured: KubeObject,
  signal: AbortSignal,
): Promise<ApplyOutcome> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await restoreOnce(replay, key, captured, signal);
    } catch (error) {
      const appeared = error instanceof KubeError && error.code === 'AlreadyExists';
      if (!appeared || attempt === ATTEMPTS) throw error;
    }
  }
}

/** @throws KubeError */
async function restoreOnce(
  replay: Replay,
  key: string,
  captured: KubeObject,
  signal: AbortSignal,
): Promise<ApplyOutcome> {
  const { target } = replay;
  const served = await target.serves(key, captured, signal);
  if (served.kind === 'obstacle') return served.obstacle;
  const inTheWay = await missingAccount(replay, key, captured, signal);
  if (inTheWay !== undefined) return inTheWay;
  const { type, apiVersion } = served;
  const { captured: fitting, note } = await besideDefault(target.cluster, captured, type, signal);
  const desired = { key, captured: { ...fitting, apiVersion }, type, capturedAs: captured.apiVersion };
  return noted(await fulfil(replay, desired, signal), note);
}

/** @throws KubeError */
async function fulfil(replay: Replay, desired: DesiredObject, signal: AbortSignal): Promise<ApplyOutcome> {
  const { target, point, scenario, options } = replay;
  const { key, captured, type } = desired;
  const { overwrites } = options;
  // What an operator makes may have come since the target was looked through.
  const isLeft = operatedFor(captured, point) !== undefined;
  if (!isLeft && overwrites === undefined && (await target.presence.isAbsent(key, type, captured, signal))) {
    const outcome = await createUnseen(replay, desired, signal);
    if (outcome !== undefined) return outcome;
  }
  const existing =
    target.presence.takeStandby(key) ?? (await target.cluster.get(type, captured.metadata, signal));
  const { cluster } = target;
  if (overwrites !== undefined) {
    if (existing !== undefined && existing.metadata.deletionTimestamp === undefined)
      return restoreLiving(replay, desired, existing, overwrites.has(key), signal);
    const unreadable = unreadableData(key, point.manifest, cluster.name);
    if (unreadable !== undefined) return unreadable;
  }
  if (existing !== undefined && isLeftBehind(replay, captured, existing))
    return restoreLiving(replay, desired, existing, existing.kind !== 'PersistentVolumeClaim', signal);
  const decision = await decideIn({ cluster, point, scenario }, key, { captured, existing, type }, signal);
  switch (decision.kind) {
    case 'create':
      return (await leftToOperator(replay, key, captured, signal)) ?? createIn(replay, desired, signal);
    case 'update':
      return update(replay, desired, decision.existing, signal);
    case 'complement':
      return complement(replay, desired, decision.existing, signal);
    case 'accept':
      return accept(replay, desired, decision, signal);
    case 'foreign':
      return foreign(key, cluster.name, decision);
    case 'being-deleted':
      break;
  }
  return beingDeleted(key, 'an object of this name', decision.existing, cluster.name);
}

/** @throws KubeError */
async function accept(
  { target, point, scenario }: Replay,
  { captured }: DesiredObject,
  { existing, note }: { readonly existing: KubeObject; readonly note?: string },
  signal: AbortSignal,
): Promise<ApplyOutcome> {
  target.owners.learn(existing);
  if (captured.kind !== 'Namespace') return noted({ kind: 'applied', object: existing }, note);
  const context = { cluster: target.cluster, point, scenario };
  const place = await completePlace(context, captured, existing, { dryRun: false }, signal);
  return noted({ kind: 'applied', object: place.existing }, place.note);
}

function noted(outcome: ApplyOutcome, note: string | undefined): ApplyOutcome {
  if (outcome.kind !== 'applied' || note === undefined) return outcome;
  return { ...outcome, note: outcome.note === undefined ? note : `${outcome.note}; ${note}` };
}

/**
 * Checks that the account of a token Secret is there. It is restored before the Secret, unless
 * it is the one that the cluster makes in every namespace.
 * @throws KubeError
 */
async function missingAccount(
  { target: { cluster } }: Replay,
  key: string,
  captured: KubeObject,
  signal: AbortSignal,
): Promise<Obstacle | undefined> {
  const name = accountOfToken(captured);
  const { namespace } = captured.metadata;
  if (name === undefined || namespace === undefined) return undefined;
  const type = await cluster.typeFor({ apiVersion: 'v1', kind: 'ServiceAccount' }, signal);
  const account = type && (await cluster.get(type, { namespace, name }, signal));
  return account === undefined ? accountMissing(key, name, cluster.name) : undefined;
}

/** @throws KubeError */
async function make(replay: Replay, desired: DesiredObject, signal: AbortSignal): Promise<ApplyOutcome> {
  const forgotten = await forgottenBy(replay.target, desired, signal);
  return forgotten ?? create(replay, desired, signal);
}

/**
 * Creates what is believed to be absent, without looking. A refusal counts only
 * once it is sure that there is none: quotas and webhooks answer before the API
 * server notices that the object is there already.
 * @returns undefined when it has to be looked at. @throws KubeError
 */
async function createUnseen(
  replay: Replay,
  desired: DesiredObject,
  signal: AbortSignal,
): Promise<ApplyOutcome | undefined> {
  try {
    return await make(replay, desired, signal);
  } catch (error) {
    if (signal.aborted || !(error instanceof KubeError) || !OBJECT_REFUSALS.has(error.code)) throw error;
    await replay.target.presence.appeared(desired.key, desired.captured.metadata.name);
    return undefined;
  }
}

/** @throws KubeError */
async function createIn(replay: Replay, desired: DesiredObject, signal: AbortSignal): Promise<ApplyOutcome> {
  const { namespace } = desired.captured.metadata;
  try {
    return await make(replay, desired, signal);
  } catch (error) {
    if (signal.aborted || !(error instanceof KubeError) || namespace === undefined) throw error;
    if (error.code === 'AlreadyExists' || error.code === 'Invalid') throw error;
    // The server's words for a namespace that is missing or going name neither it nor what holds it.
    const found = await replay.target.namespace(namespace, signal);
    const obstacle = replay.target.namespaceObstacle(desired.key, namespace, found);
    if (obstacle === undefined) throw error;
    return obstacle;
  }
}
