/** Provides the cluster and the transformed recovery point to the steps that act on the recovery region. */

import { fromRfc3339, type Instant, instant } from '../../../domain/base/time.ts';
import { drTestIdentity } from '../../../domain/data/transforms/test-namespaces.ts';
import { allowedDataLoss } from '../../../domain/executions/protection/loss.ts';
import { adoptionOf } from '../../../domain/graph/gitops/adoption.ts';
import { compiledReadiness } from '../../../domain/graph/user-rules/compile.ts';
import type { CompiledReadiness } from '../../../domain/graph/user-rules/expression.ts';
import { hasTrait } from '../../../domain/records/journal/plan-kind.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import type { DeployedRegion } from '../../../recovery/gitops/deployer-hosts.ts';
import type { RestoreOptions } from '../../../replication/apply-outcome.ts';
import type { Engine, TransformedPoint } from '../../../replication/engine.ts';
import type { RestoringScenario } from '../../../replication/scenario.ts';
import type { Mover, Restorer } from '../../../replication/services.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import type { ActWorld } from '../gather.ts';
import { openPoint, plannedSpec } from '../open-point.ts';
import type { PassReader } from '../running/pass-reader.ts';
import type { StepContext } from './step.ts';

export interface RestoreContext extends StepContext, Pick<DeployedRegion, 'management'> {
  readonly engine: Engine;
  readonly restorer: Restorer;
  readonly mover: Mover;
  readonly identity: RestoringScenario;
  readonly target: Cluster;
  /** The cached reader for the target. */
  readonly reader: PassReader;
  readonly point: TransformedPoint;
  readonly options: RestoreOptions;
  /** The user-defined readiness rules. */
  readonly rules: readonly CompiledReadiness[];
}

/** Runs `work`, or reports why it cannot run yet. @throws the errors of openPoint and `work` */
export async function inRegion(
  context: StepContext,
  signal: AbortSignal,
  work: (restoring: RestoreContext) => Promise<Observation>,
): Promise<Observation> {
  const { step, world, cache, deps } = context;
  const { plan, acceptedSpec } = world;
  const access = deps.clusters.region(plan.recoveryRegion);
  if (access.kind === 'unavailable') {
    const kind = step.appliedAt === undefined ? 'blocked' : 'waiting';
    return { kind, message: `${plan.recoveryRegion} cannot be reached: ${access.message}` };
  }
  const opened = await openPoint(context, signal, step.id);
  if (opened.kind === 'reading') return { kind: 'waiting', message: opened.message };
  const { conflicts, volumes } = acceptedSpec.replication;
  const { overwrites } = cache.point;
  const spec = plannedSpec(world);
  return work({
    ...context,
    engine: deps.engine(spec),
    restorer: deps.restorer(spec),
    mover: deps.mover(spec),
    identity: identityOf(world),
    target: access.cluster,
    ...(access.management && { management: access.management }),
    reader: context.readerFor(access.cluster),
    point: opened.point,
    options: {
      conflicts,
      volumes,
      guard: world.scenario.kind === 'accepted' ? world.scenario.guard : undefined,
      isPlannedMove: plan.move?.planned === true,
      execution: world.execution.object.metadata.uid,
      oldestData: oldestFallbackOf(world),
      ...(overwrites && { overwrites }),
      ...(plan.move?.returns && { returnsTo: plan.move.to.namespaces }),
    },
    // This throws InvalidRulesError if another operator version froze the plan.
    rules: (cache.run.rules ??= compiledReadiness(plan.readiness ?? [])),
  });
}

/** A DR test exists to find damage, a planned move must lose nothing, and a user who names a point wants that one. */
function oldestFallbackOf({ execution, plan, acceptedSpec }: ActWorld): Instant | undefined {
  const { spec, status } = execution;
  if (!hasTrait(spec, 'mayUseOlderVolumes') || spec.recoveryPoint !== 'latest') return undefined;
  const writesEnd = fromRfc3339(plan.lostAt ?? status.startedAt);
  return writesEnd === undefined ? undefined : instant(writesEnd - allowedDataLoss(acceptedSpec));
}

function identityOf({ execution, plan, acceptedSpec }: ActWorld): RestoringScenario {
  const { drill, move, scenarioUid } = plan;
  if (drill !== undefined) return drTestIdentity(drill.id);
  const adoption =
    move &&
    adoptionOf(acceptedSpec, {
      replacesPvcs: move.returns === true,
      fenced: move.fenced && move.to,
      excluded: move.departure?.exclude,
    });
  return { namespace: execution.namespace, name: execution.spec.scenario, uid: scenarioUid, adoption };
}
