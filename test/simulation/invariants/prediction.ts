/** The preview of a region's failover is true in both directions, before the engineer on call does anything. */
import type { PlannedScenario, RegionPlan } from '../../../src/domain/views/region/plan.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import type { Application } from '../sequence.ts';
import { DEPENDENCIES, workloadsOf } from '../world/applications.ts';
import { query } from '../world/cli.ts';
import { keyOf, scenariosOf, unfinished } from '../world/resources.ts';
import { runsWhole } from '../world/truth.ts';
import type { World } from '../world/world.ts';
import { describeStatus } from './on-call.ts';

export interface Predicted extends PlannedScenario {
  readonly application: Application;
}

/**
 * No preview can know of damage that no check has read yet, to an application or its dependency, or of what a fault or
 * another execution will do.
 */
export const predictableApplications = (world: World): Application[] =>
  unfinished(world).length > 0 || world.faults.quietSeconds() <= world.rpoSeconds
    ? []
    : world
        .applications()
        .filter((application) =>
          [
            application,
            ...DEPENDENCIES.flatMap(({ dependent, dependency }) =>
              dependent === application ? dependency : [],
            ),
          ].every((one) => world.recentHarms(one).length === 0),
        );

/** Call this while the region is down, because that is when the user reads the preview. */
export async function readPredictions(
  world: World,
  region: ModelCluster,
  applications: readonly Application[],
): Promise<Predicted[]> {
  if (applications.length === 0) return [];
  const plan = (await query(world, `region status ${region.name} -A`)) as RegionPlan | undefined;
  return applications.flatMap((application) => {
    const own = scenariosOf(world, application).map(keyOf);
    const [planned, other] = plan?.scenarios.filter(({ key }) => own.includes(key)) ?? [];
    const isWhole = planned?.key.endsWith(`/${application}`) === true && other === undefined;
    const isOnlyHere =
      workloadsOf(region, application).length > 0 &&
      !world.runningIn(application).includes(world.otherRegion(region));
    return isWhole && isOnlyHere ? { ...planned, application } : [];
  });
}

const RECOVERY_SECONDS = 300;

export const isPromised = ({ outcome }: Predicted): boolean => outcome === 'Tested' || outcome === 'Expected';

/** @param phaseOf returns the phase of a scenario's step in the region's failover */
export async function checkPredictions(
  world: World,
  predictions: readonly Predicted[],
  target: ModelCluster,
  phaseOf: (key: string) => string | undefined,
): Promise<void> {
  const isBack = ({ key, application }: Predicted): boolean =>
    phaseOf(key) === 'Succeeded' && runsWhole(target, application);
  await world.until(RECOVERY_SECONDS, () => predictions.filter(isPromised).every(isBack));
  for (const predicted of predictions) {
    const { application, outcome, basis, point } = predicted;
    world.timeline.note('steps', `${application} was predicted as ${outcome}: ${basis}`);
    // Without a verified point, the operator may still find one in the store.
    const isFalseAlarm = outcome === 'WillNotReturn' && point !== undefined && isBack(predicted);
    world.judge(
      'prediction-wrong',
      (isFalseAlarm || (isPromised(predicted) && !isBack(predicted))) &&
        `${application} was predicted as ${outcome} (${basis}), but ${isFalseAlarm ? 'returned' : 'did not return'} without help. ${await describeStatus(world, application)}`,
    );
  }
}
