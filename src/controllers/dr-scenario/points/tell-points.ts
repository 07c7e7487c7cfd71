/** Has the RecoveryPoints of a scenario say what its status is about to say of them. */
import type { DRScenarioSpec, DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { StoreSpec } from '../../../api/v1alpha1/dr-scenario-store.ts';
import { recoveryPointKind } from '../../../api/v1alpha1/recovery-point.ts';
import { answered, asking, isAsking } from '../../../domain/protection/vanished.ts';
import { massDeletionMarker } from '../../../domain/stored-text.ts';
import type { Instant } from '../../../domain/time.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { KubeError } from '../../../kube/errors.ts';
import type { Log } from '../../../kube/log.ts';
import { publishPoints } from '../../recovery-point/publish-points.ts';
import { resourceOf } from '../../resources.ts';
import type { Outcome } from '../status.ts';
import { identityOf, type ScenarioWorld } from '../world.ts';
import { pointsAfter } from './points-after.ts';

export interface TellDeps {
  readonly objective: Cluster;
  readonly storePlace: (spec: DRScenarioSpec) => StoreSpec;
  /** `namespace/name` of points that somebody has deleted and this process removed. */
  readonly removed: ReadonlySet<string>;
  readonly log: Log;
}

/** @returns the status, which knows then whether a question was put */
export async function tellPoints(
  world: ScenarioWorld,
  status: DRScenarioStatus,
  outcome: Outcome,
  deps: TellDeps,
  now: Instant,
  signal: AbortSignal,
): Promise<DRScenarioStatus> {
  const { acceptedSpec: inForce } = status;
  if (inForce === undefined || world.points.objects === undefined) return status;
  const scenario = identityOf(world);
  const { offered, missing } = pointsAfter(
    world.points,
    outcome,
    world.parsed.status.acceptedSpec,
    inForce,
    now,
  );
  const isThere = ({ name }: { readonly name: string }): boolean =>
    !deps.removed.has(`${scenario.namespace}/${name}`);
  const seen = outcome.capture?.stored?.points ?? outcome.found?.points ?? [];
  const stored = new Map(seen.map((point) => [point.name, point]));
  const store = deps.storePlace(inForce);
  const wanted = {
    scenario,
    offered: offered.filter(isThere),
    missing: missing.filter(isThere),
    store,
    stored,
  };
  await publishPoints(world.points, wanted, deps, signal);
  return { ...status, vanished: await askOf(world, status.vanished, deps, signal) };
}

/** Puts the question of what has vanished on the point that has it, and takes it back when all is there again. */
async function askOf(
  { points, object, parsed }: ScenarioWorld,
  vanished: DRScenarioStatus['vanished'],
  { objective, log }: TellDeps,
  signal: AbortSignal,
): Promise<DRScenarioStatus['vanished']> {
  const { namespace = '' } = object.metadata;
  const say = async (name: string, keep: string | null): Promise<boolean> => {
    try {
      await objective.mergePatch(
        resourceOf(recoveryPointKind),
        { namespace, name },
        { spec: { keep } },
        signal,
      );
      return true;
    } catch (error) {
      if (!(error instanceof KubeError) || signal.aborted) throw error;
      log.warn({ point: `${namespace}/${name}`, error: error.message }, 'a RecoveryPoint is not written');
      return false;
    }
  };
  const { vanished: before } = parsed.status;
  const asked = before?.point;
  const isOver = asked !== undefined && asked !== vanished?.point;
  const keepOf = (name: string) => points.objects?.get(name)?.keep;
  const previousMarker = massDeletionMarker(before);
  if (isOver && isAsking(keepOf(asked), previousMarker))
    await say(asked, answered(keepOf(asked), previousMarker) ?? null);
  if (vanished?.point === undefined || vanished.isTold === true) return vanished;
  return {
    ...vanished,
    isTold: await say(vanished.point, asking(keepOf(vanished.point), massDeletionMarker(vanished))),
  };
}
