/** Reads the input of the safety rules for a new execution. */

import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { FenceStatus } from '../../../api/v1alpha1/dr-scenario-fencing.ts';
import type { AttemptedPlacement, Placement, Reversed, Side } from '../../../api/v1alpha1/placement.ts';
import { isScheduledTest } from '../../../api/v1alpha1/scheduled-test.ts';
import type { Clock } from '../../../domain/base/time.ts';
import {
  type AdmissionFacts,
  scenarioFactsOf,
} from '../../../domain/executions/admission/admission-facts.ts';
import { isAutomatic, RESUMES_ANNOTATION } from '../../../domain/executions/admission/admit.ts';
import { nextEpoch } from '../../../domain/executions/fencing/epochs.ts';
import { type Executed, placementAfter } from '../../../domain/executions/fencing/placement.ts';
import { attemptedAfter, unfencedSides } from '../../../domain/executions/fencing/unfenced-regions.ts';
import type { PublishedTargets } from '../../../domain/graph/dns/desired.ts';
import { accessProblem, fenceAccessProblem } from '../../../domain/records/access/spec.ts';
import { blocks } from '../../../domain/records/journal/plan-kind.ts';
import { oriented, reversalOf } from '../../../domain/records/scenario/reverse-replication.ts';
import { listPublishedRecords } from '../../../recovery/dns/external-dns.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { orError } from '../../../system/runtime/deadline.ts';
import { knownPoints, readPointObjects } from '../../recovery-point/known-points.ts';
import type { Cache } from '../cache.ts';
import type { ExecutionDeps } from '../deps.ts';
import { type Execution, otherExecutionsOf, regionFacts, scenarioOf } from '../gather.ts';

interface MoveHistory {
  /** The epoch of the new move. */
  readonly epoch: number;
  readonly placement?: Placement | undefined;
  readonly attempted?: AttemptedPlacement | undefined;
  readonly fences?: readonly FenceStatus[];
  readonly reversed?: Reversed | undefined;
  /** Every region in which an earlier move may have left the application running. */
  readonly unfenced?: readonly Side[];
}

/** Summarises the placement and fence state that earlier moves have left for a new one. */
function moveHistoryOf(
  status: DRScenarioStatus,
  others: readonly Executed[],
  scenarioUid: string | undefined,
): MoveHistory {
  const { acceptedSpec, gates = [] } = status;
  const placement = placementAfter(status.placement, others, scenarioUid);
  const reversed = acceptedSpec && reversalOf(acceptedSpec, status.placement);
  const attempted = attemptedAfter({ ...status, placement }, others, scenarioUid);
  return {
    unfenced: unfencedSides(placement, attempted),
    epoch: nextEpoch([
      { epoch: status.inheritedEpoch },
      placement,
      attempted,
      ...gates,
      ...others.map((other) => other.status.plan?.move),
    ]),
    placement,
    attempted,
    fences: gates,
    reversed,
  };
}

/**
 * Applies the newest exclusions to the accepted spec. A new selection is normally accepted only after it has been
 * validated against the source, but excluding more does not need the source, which may be down.
 */
function withNewestExclusions(
  accepted: DRScenarioSpec | undefined,
  newest: DRScenarioSpec | undefined,
): DRScenarioSpec | undefined {
  if (accepted === undefined || newest === undefined) return accepted;
  const { exclude, excludeKinds } = newest.resources;
  return { ...accepted, resources: { ...accepted.resources, exclude, excludeKinds } };
}

export interface AdmissionWorld {
  readonly facts: AdmissionFacts;
  readonly executionUid: string;
  /** Default: the application was never moved. */
  readonly whereabouts?: MoveHistory;
  /** Whether the access rules let the scenario fence its source. */
  readonly mayFenceSource?: boolean | undefined;
  /** The recovery point of the last successful DR test, if any. */
  readonly lastProven?: string | undefined;
  /** Empty when there is no scenario. */
  readonly scenarioUid: string;
  /** The scenario's published DNS records. Empty if they could not be read. */
  readonly names: readonly (PublishedTargets & { readonly hostname: string })[];
}

/** One attempt to admit an execution. */
export interface AdmissionPass {
  readonly world: AdmissionWorld;
  readonly execution: Execution;
  readonly cache: Cache;
  readonly deps: ExecutionDeps;
}

type AdmissionDeps = Pick<ExecutionDeps, 'objective' | 'accessPolicy' | 'storePlace'> & {
  readonly clock: Pick<Clock, 'now'>;
};

/** @throws KubeError */
export async function gatherAdmission(
  execution: Execution,
  { objective, accessPolicy, storePlace, clock }: AdmissionDeps,
  signal: AbortSignal,
): Promise<AdmissionWorld> {
  const scenarioKey = { namespace: execution.namespace, name: execution.spec.scenario };
  const [objects, found, others] = await Promise.all([
    readPointObjects(objective, scenarioKey, signal),
    scenarioOf(execution, objective, signal),
    otherExecutionsOf(execution, objective, signal),
  ]);
  const scenario = found?.isDeleted === true ? undefined : found;
  const written = withNewestExclusions(scenario?.status.acceptedSpec, scenario?.newest);
  const acceptedSpec = written && oriented(written, scenario?.status.placement);
  const accepted = acceptedSpec && {
    sourceRegion: acceptedSpec.source.region,
    store: storePlace(acceptedSpec),
  };
  const [source, recovery, names] = await Promise.all([
    regionFacts(acceptedSpec?.source.region, objective, signal),
    regionFacts(acceptedSpec?.recovery.region, objective, signal),
    // DNS problems are only a warning, so a failure to read the records must not delay a failover.
    acceptedSpec?.dns.records.length
      ? orError(listPublishedRecords(objective, scenarioKey, signal), KubeError)
      : [],
  ]);
  const whereabouts = moveHistoryOf(scenario?.status ?? {}, others, scenario?.uid);
  const requester = { namespace: execution.namespace, policy: accessPolicy };
  const side = acceptedSpec && { ...acceptedSpec.source, namespaces: acceptedSpec.resources.namespaces };
  return {
    mayFenceSource: side && fenceAccessProblem(side, source.access, requester) === undefined,
    executionUid: execution.object.metadata.uid ?? '',
    lastProven: scenario?.status.proven?.recoveryPoint,
    scenarioUid: scenario?.uid ?? '',
    names:
      names instanceof KubeError
        ? []
        : names.map((one) => ({ ...one, service: `${execution.namespace}/${one.service}` })),
    whereabouts,
    facts: {
      spec: execution.spec,
      namespace: execution.namespace,
      automatic: isAutomatic(execution.object),
      isScheduled: isScheduledTest(execution.object),
      resumes: execution.object.metadata.annotations?.[RESUMES_ANNOTATION],
      scenario: scenario && {
        ...scenarioFactsOf(scenario, others, { ...execution.spec, name: execution.name }),
        acceptedSpec,
        points: knownPoints(objects, scenario.status, accepted).offered,
        checkAccess: (used, regions) => accessProblem(used, { ...requester, ...regions }),
      },
      running: others.filter(blocks(execution.spec.kind)).map((other) => other.name),
      source,
      recovery,
      now: clock.now(),
    },
  };
}
