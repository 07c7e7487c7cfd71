/**
 * Builds the plan of an admitted execution: a copy of every setting that must not change while it runs, to which
 * its kind adds the steps. Pure.
 */

import type { StoreSpec } from '../../../api/v1alpha1/dr-scenario-store.ts';
import { isRestoreHook } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { toRfc3339 } from '../../../domain/base/time.ts';
import { isDataElsewhere, pointData } from '../../../domain/data/points/point-data.ts';
import { type Admission, type Refusal, refuse } from '../../../domain/executions/admission/admit.ts';
import { describeUnverifiedPoint } from '../../../domain/executions/admission/choose-point.ts';
import { refusalOfEmpty } from '../../../domain/executions/admission/empty-volumes.ts';
import { namedIn, unmatchedNames } from '../../../domain/executions/exclusions.ts';
import { outageStartOf, writesEndOf } from '../../../domain/executions/health/observed-outage.ts';
import type { PointManifest } from '../../../domain/objects/point-format/point.ts';
import { type ExecutionPlan, hasTrait, moves } from '../../../domain/records/journal/plan-kind.ts';
import { describeFinding } from '../../../domain/records/scenario/feasibility-finding.ts';
import type { DrTest } from '../../../domain/records/scenario/test-namespace.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import { dataLostWith } from '../../../replication/points/point-to-restore.ts';
import { chosenPoint, renamedBy } from '../../../replication/points/wanted-point.ts';
import type { Planned } from '../kinds/kind.ts';
import { requestedKind } from '../kinds/kinds.ts';
import { deniedKeys } from '../open-point.ts';
import type { AdmissionWorld } from './gather-admission.ts';

export type Admitted = Extract<Admission, { kind: 'admitted' }>;

/**
 * @param store the store that the point was read from
 * @param guard the settings of the init container in a DR test's Pods
 * @throws InvalidTransformsError
 */
export function planExecution(
  world: AdmissionWorld,
  admitted: Admitted,
  opened: OpenPoint,
  store: StoreSpec,
  guard?: DrTest['guard'],
): Planned | Refusal {
  const { spec, point } = admitted;
  const { manifest: permitted } = chosenPoint(opened, {}, spec.replication.transforms);
  const refusal = refusalOf(world, admitted, opened, permitted);
  if (refusal !== undefined) return refusal;
  const frozen = freezePlan(world, admitted, store);
  return requestedKind(world.facts.spec).plan({ world, spec, point, opened, permitted, frozen, guard });
}

/** Applies the admission rules that need the contents of the point. */
function refusalOf(
  { facts }: AdmissionWorld,
  { spec, point: { name } }: Admitted,
  opened: OpenPoint,
  permitted: PointManifest,
): Refusal | undefined {
  const { leaveOut = [], objects = [], kind } = facts.spec;
  const data = pointData(opened.manifest);
  // A Restore checks the location of the data for each PVC instead.
  if (kind !== 'Restore' && isDataElsewhere(data, spec.recovery.region)) {
    const { dataRegion } = data;
    const message = `recovery point ${name} has its volume data in ${dataRegion}, not in ${spec.recovery.region}: choose another recovery point, or set the scenario's spec.recovery.region back to ${dataRegion}`;
    return refuse('NoVerifiedRecoveryPoint', message);
  }
  const renamed = renamedBy(spec.replication.transforms);
  const denied = deniedKeys(permitted);
  // An execution that may restore nothing, or not what it names, must not succeed.
  const needed = permitted.objects.length === 0 ? [...denied] : namedIn(objects, opened, renamed);
  const lacking = permitted.lacks?.find(({ object }) => denied.has(object) && needed.includes(object));
  if (lacking !== undefined) return refuse('AccessDenied', describeFinding(lacking));
  const [left] = unmatchedNames(leaveOut, opened, renamed);
  if (left !== undefined) {
    const message = `spec.leaveOut lists ${left}, which is not in recovery point ${name}: use the form Kind/namespace/name, as in the step IDs, or remove the entry`;
    return refuse('LeftOutUnknown', message);
  }
  if (moves(kind)) {
    const lost = dataLostWith(opened, { ...spec.resources, leaveOut }, spec.replication);
    const asked = { ...facts.spec, ...(facts.spec.recoveryPoint !== 'latest' && { recoveryPoint: name }) };
    const empty = refusalOfEmpty(lost, asked, facts.namespace);
    if (empty !== undefined) return { kind: 'refused', ...empty };
  }
  const [unknown] = unmatchedNames(objects, opened, renamed);
  if (unknown === undefined) return undefined;
  const message = `spec.objects lists ${unknown}, which is not in recovery point ${name}: use the form Kind/namespace/name, or choose another point in spec.recoveryPoint`;
  return refuse('ObjectUnknown', message);
}

/** @param store the store that the point was read from */
export function freezePlan(
  { facts, scenarioUid }: AdmissionWorld,
  { spec, point }: Pick<Admitted, 'spec' | 'point'>,
  store: StoreSpec,
): ExecutionPlan {
  const { verdict, since } = facts.source;
  const lostAt = since === undefined ? undefined : writesEndOf(facts.source, facts.now);
  // Only a Failover is a response to the region's failure.
  const hasFailed = verdict === 'Failed' && hasTrait(facts.spec, 'isUrgent');
  const servedAt = hasTrait(facts.spec, 'isUrgent') ? outageStartOf(facts.source) : undefined;
  const { readiness } = spec.dependencies;
  const { transforms } = spec.replication;
  const { exclude = [], excludeKinds = [] } = spec.resources;
  const hooks = spec.replication.hooks.filter(isRestoreHook);
  return {
    scenarioUid,
    sourceRegion: spec.source.region,
    recoveryRegion: spec.recovery.region,
    recoveryPoint: point.name,
    pointDigest: point.digest,
    pointCapturedAt: point.capturedAt,
    ...(point.confirmedAt === undefined ? {} : { pointConfirmedAt: point.confirmedAt }),
    ...(point.unproven !== undefined && {
      pointUnproven: describeUnverifiedPoint(point.name, point.unproven),
    }),
    store,
    ...(hasFailed && since !== undefined ? { verdictAt: toRfc3339(since) } : {}),
    ...(hasFailed && lostAt !== undefined ? { lostAt: toRfc3339(lostAt) } : {}),
    ...(servedAt !== undefined && { lastServedAt: toRfc3339(servedAt) }),
    objectives: { rpo: spec.objectives.rpo, rto: spec.objectives.rto },
    sourceVerdict: verdict,
    stepTimeout: spec.failover.stepTimeout,
    dnsTimeout: spec.dns.timeout,
    ...(spec.dns.moment === 'OnRequest' && moves(facts.spec.kind) ? { namesOnRequest: true as const } : {}),
    ...(readiness.length === 0 ? {} : { readiness: [...readiness] }),
    ...(exclude.length === 0 ? {} : { exclude }),
    ...(excludeKinds.length === 0 ? {} : { excludeKinds }),
    ...(transforms.length === 0 ? {} : { transforms: [...transforms] }),
    ...(hooks.length === 0 ? {} : { hooks }),
  };
}
