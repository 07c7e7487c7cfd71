/** Reads what the safety rules for a new execution are decided on. */
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { StoreSpec } from '../../api/v1alpha1/dr-scenario-store.ts';
import { announcedNames } from '../../dns/external-dns.ts';
import type { AccessPolicy } from '../../domain/access.ts';
import type { Announced } from '../../domain/dns/desired.ts';
import { type AdmissionFacts, AUTOMATIC_LABEL } from '../../domain/execution/admit.ts';
import { unfinishedOf } from '../../domain/execution/earlier.ts';
import { lastMove } from '../../domain/execution/last-move.ts';
import { MOVES } from '../../domain/execution/move-kinds.ts';
import { lastEndedMove } from '../../domain/execution/wait-period.ts';
import { oriented } from '../../domain/fencing/reverse.ts';
import { claimsOf } from '../../domain/protection/data-at-risk.ts';
import { openQuestion } from '../../domain/protection/vanished.ts';
import type { Clock } from '../../domain/time.ts';
import type { Cluster } from '../../kube/cluster.ts';
import { KubeError } from '../../kube/errors.ts';
import type { ExecutionView } from '../executions.ts';
import { knownPoints, readPointObjects } from '../recovery-point/known-points.ts';
import { type Execution, othersOf, regionFacts } from './gather.ts';
import { type Whereabouts, whereaboutsOf } from './move/whereabouts.ts';
import { scenarioOf } from './scenario-of.ts';

/** A new selection is in force once the source has shown that it can be replayed; leaving more out needs no source, which may be lost. */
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
  /** Default: it was never moved. */
  readonly whereabouts?: Whereabouts;
  /** The recovery point that was proven last. Default: none was. */
  readonly lastProven?: string | undefined;
  /** Empty when there is no scenario. */
  readonly scenarioUid: string;
  /** What its names are announced with; empty when that could not be read. */
  readonly names: readonly AnnouncedHere[];
}

type AnnouncedHere = Announced & { readonly hostname: string };

export interface AdmissionDeps {
  readonly objective: Cluster;
  readonly accessPolicy: AccessPolicy;
  /** Where a scenario's points are, said in full. */
  readonly storePlace: (spec: DRScenarioSpec) => StoreSpec;
  readonly clock: Pick<Clock, 'now'>;
}

/** What the safety rules are decided on. @throws KubeError */
export async function gatherAdmission(
  execution: Execution,
  { objective, accessPolicy, storePlace, clock }: AdmissionDeps,
  signal: AbortSignal,
): Promise<AdmissionWorld> {
  const named = { namespace: execution.namespace, name: execution.spec.scenario };
  const [objects, found, others] = await Promise.all([
    readPointObjects(objective, named, signal),
    scenarioOf(execution, objective, signal),
    othersOf(execution, objective, signal),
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
    acceptedSpec === undefined || acceptedSpec.dns.records.length === 0
      ? []
      : namesOf(execution, objective, signal),
  ]);
  const { rules, ...whereabouts } = whereaboutsOf(
    execution.name,
    scenario?.status ?? {},
    others,
    scenario?.uid,
  );
  const move = lastMove(others, scenario?.uid, whereabouts.placement);
  return {
    executionUid: execution.object.metadata.uid ?? '',
    lastProven: scenario?.status.proven?.recoveryPoint,
    scenarioUid: scenario?.uid ?? '',
    names,
    whereabouts,
    facts: {
      spec: execution.spec,
      automatic: execution.object.metadata.labels?.[AUTOMATIC_LABEL] === 'true',
      scenario:
        scenario === undefined
          ? undefined
          : {
              acceptedSpec,
              ...rules,
              // The scenario says so only after it has looked itself.
              activeRegion: move?.isWhole === true ? move.region : scenario.status.activeRegion,
              points: knownPoints(objects, scenario.status, accepted).offered,
              unfinished: unfinishedOf(others, scenario.uid, acceptedSpec?.recovery.region),
              moved: lastEndedMove(others, scenario.uid),
              lastCaptureMillis: scenario.status.replication?.lastCaptureMillis,
              vanished: openQuestion(scenario.status),
              vanishedFrom: scenario.status.vanished?.point,
              atRisk: acceptedSpec === undefined ? [] : claimsOf(scenario.status, acceptedSpec).atRisk,
              rights: { namespace: execution.namespace, policy: accessPolicy },
            },
      running: others.filter(isInTheWayOf(execution)).map((other) => other.name),
      source,
      recovery,
      now: clock.now(),
    },
  };
}

/** A failover waits for nothing that gives way to it, and may be one into a region that was lost; nobody waits for a test but another. */
const WAITS_FOR: Readonly<Record<Execution['spec']['kind'], readonly Execution['spec']['kind'][]>> = {
  Failover: MOVES,
  Switchover: [...MOVES, 'Restore'],
  Failback: [...MOVES, 'Restore'],
  Restore: [...MOVES, 'Restore'],
  Test: [...MOVES, 'Restore', 'Test'],
};

const isInTheWayOf =
  ({ spec }: Execution) =>
  (other: ExecutionView): boolean =>
    other.status.phase === 'Running' && WAITS_FOR[spec.kind].includes(other.spec.kind);

/** They are only warned of, so that they cannot be read must not hold up a failover. */
async function namesOf(
  { namespace, spec }: Execution,
  objective: Cluster,
  signal: AbortSignal,
): Promise<readonly AnnouncedHere[]> {
  try {
    const names = await announcedNames(objective, { namespace, name: spec.scenario }, signal);
    return names.map(({ hostname, service, targets }) => ({
      hostname,
      service: `${namespace}/${service}`,
      targets,
    }));
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    return [];
  }
}
