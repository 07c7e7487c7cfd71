/** The feature of the warm standby: builds status.standby and the `StandbyReady` condition. */

import type { StandbyStatus } from '../../../api/v1alpha1/dr-scenario-replication.ts';
import type { DRScenarioReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import { type ConditionUpdate, findCondition } from '../../../domain/base/conditions.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { type Instant, minutes, toRfc3339 } from '../../../domain/base/time.ts';
import type { Difference, StandbyReport } from '../../../replication/engine.ts';
import { condition } from '../condition.ts';
import type { Decision } from '../decide.ts';
import type { Feature } from '../feature.ts';
import { isPreviousRegion } from '../fencing/view.ts';
import type { ScenarioInputs } from '../inputs.ts';
import { createStandbys, isStandbyWanted, type StandbyCache, standbyRequestOf } from './standby.ts';

interface StandbyView {
  /** Undefined if there is no standby. */
  readonly status: StandbyStatus | undefined;
  /** Undefined to keep the current condition. */
  readonly condition: ConditionUpdate | undefined;
}

/** The schema's limits. */
const MAX_LISTED_DIFFERENCES = 16;
const MAX_LISTED_REASONS = 32;
/** Limits the objects named in the condition. The status lists more. */
const MAX_OBJECTS_IN_MESSAGE = 3;

export function standbyView(
  inputs: ScenarioInputs,
  decision: Decision,
  cache: StandbyCache | undefined,
): StandbyView {
  const before = inputs.parsed.status.standby;
  const { effectiveSpec, activeRegion, running } = decision;
  if (effectiveSpec === undefined || running !== undefined) return { status: before, condition: undefined };
  // After a failover these objects are the running application, and must not be removed as a standby.
  if (activeRegion !== effectiveSpec.source.region)
    return withoutStandby(inputs, 'FailedOver', 'a failover has activated the standby');
  const { region } = effectiveSpec.recovery;
  if (isPreviousRegion(inputs.parsed.status, region)) {
    const message = `${region} still holds the objects from when the application last ran there`;
    return withoutStandby(inputs, 'NoStandby', message);
  }
  if (inputs.parsed.status.ownership?.state === 'TakenOver')
    return before === undefined
      ? withoutStandby(inputs, 'NoStandby', 'another scenario has taken over')
      : removalView(inputs, before, cache);
  if (before !== undefined && (!isStandbyWanted(effectiveSpec) || before.region !== region))
    return removalView(inputs, before, cache);
  if (effectiveSpec.replication.standby !== 'Warm')
    return withoutStandby(inputs, 'NoStandby', 'spec.replication.standby is None');
  if (!isStandbyWanted(effectiveSpec)) {
    const message =
      'Velero cannot update existing objects, so it cannot activate a standby. Set engine: native or standby: None';
    return { status: undefined, condition: notReady('StandbyUnsupported', message) };
  }
  if (cache === undefined || cache.answer.kind === 'ended')
    return { status: before, condition: pendingCondition(inputs) };
  if (cache.answer.kind === 'unknown')
    return {
      status: before,
      condition: condition('StandbyReady', 'Unknown', 'StandbyUnknown', cache.answer.message),
    };
  const { point, report } = cache.answer;
  return {
    status: statusOf(cache.request.region, point, report, cache.at),
    condition: reportCondition(cache.request.region, point, report),
  };
}

/** Sets the condition only if it already exists, because most scenarios never have a standby. */
function withoutStandby(inputs: ScenarioInputs, reason: DRScenarioReason, message: string): StandbyView {
  const known = findCondition(inputs.parsed.status.conditions ?? [], 'StandbyReady');
  return { status: undefined, condition: known === undefined ? undefined : notReady(reason, message) };
}

function removalView(
  inputs: ScenarioInputs,
  before: StandbyStatus,
  cache: StandbyCache | undefined,
): StandbyView {
  const { region } = before;
  const answer = cache?.request.region === region && cache.request.kind === 'end' ? cache.answer : undefined;
  const removed = `the standby in ${region} was removed; its namespaces and CRDs remain`;
  if (answer?.kind === 'ended' && answer.removal.problems.length === 0)
    return withoutStandby(inputs, 'NoStandby', removed);
  if (answer === undefined || answer.kind === 'kept')
    return { status: before, condition: notReady('NoStandby', `the standby in ${region} is being removed`) };
  const cause = answer.kind === 'unknown' ? answer.message : describeDifferences(answer.removal.problems);
  const message = `the standby in ${region} cannot be removed: ${cause}`;
  return { status: before, condition: notReady('StandbyIncomplete', message) };
}

function pendingCondition(inputs: ScenarioInputs): ConditionUpdate | undefined {
  const { conditions = [], recoveryPoint } = inputs.parsed.status;
  // Keep the condition from an earlier process until this one has synced the standby.
  const known = findCondition(conditions, 'StandbyReady');
  if (known !== undefined && known.reason !== 'NoStandby') return undefined;
  const message =
    recoveryPoint === undefined ? 'there is no recovery point yet' : 'checking the recovery cluster';
  return condition('StandbyReady', 'Unknown', 'StandbyPending', message);
}

function reportCondition(region: string, point: string, report: StandbyReport): ConditionUpdate {
  const { applied, objects, collisions, inUse, differences } = report;
  const counts = `${applied} of ${objects} objects of ${point} are held in standby in ${region}`;
  if (collisions.length > 0)
    return notReady('StandbyCollision', `${describeDifferences(collisions)}; nothing was changed`);
  if (inUse.length > 0) {
    const message = `${list(inUse)} in ${region} were activated by an execution and are left unchanged. Delete them there to return them to standby`;
    return notReady('StandbyInUse', message);
  }
  if (differences.length > 0)
    return notReady('StandbyIncomplete', `${counts}: ${describeDifferences(differences)}`);
  const held = heldBack(report);
  const rest = held === 0 ? '' : `, ${held} are created only on failover`;
  return condition('StandbyReady', 'True', 'StandbyApplied', `${counts}${rest}`);
}

function statusOf(region: string, point: string, report: StandbyReport, at: Instant): StandbyStatus {
  const { objects, applied, repaired, pruned, differences, collisions } = report;
  return {
    region,
    point,
    at: toRfc3339(at),
    objects,
    applied,
    heldBack: heldBack(report),
    heldBackWhy: [...report.heldBack]
      .slice(0, MAX_LISTED_REASONS)
      .map(([reason, count]) => ({ reason, objects: count })),
    drifted: repaired.length,
    pruned: pruned.length,
    differences: [...collisions, ...differences]
      .slice(0, MAX_LISTED_DIFFERENCES)
      .map(({ object, message }) => ({ object, message })),
  };
}

const heldBack = (report: StandbyReport): number =>
  [...report.heldBack.values()].reduce((sum, count) => sum + count, 0);

const list = (texts: readonly string[]): string => firstFew(texts, MAX_OBJECTS_IN_MESSAGE);

const describeDifferences = (differences: readonly Difference[]): string =>
  list(
    differences.map(({ object, message }) => (message.includes(object) ? message : `${object}: ${message}`)),
  );

const notReady = (reason: DRScenarioReason, message: string): ConditionUpdate =>
  condition('StandbyReady', 'False', reason, message);

/** Keeps a warm standby in the recovery region, and reports it. */
export const standbyFeature: Feature<typeof createStandbys, StandbyView> = {
  // The first sync writes the whole application.
  pool: { name: 'standbys', workers: 2, deadline: minutes(15) },
  create: createStandbys,
  start: (job, { key, inputs, decision, capture }) =>
    standbyView(inputs, decision, job.start(key, standbyRequestOf(inputs, decision, capture))),
  status: (view) => ({ fields: { ...(view && { standby: view.status }) }, conditions: [view?.condition] }),
};
