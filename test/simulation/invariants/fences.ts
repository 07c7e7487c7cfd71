/** A fence follows its region: it spares a controller exactly while it has a user, and shows when it no longer denies. */
import { arrayAt, textAt } from '../../../src/api/fields.ts';
import { FENCE_LABEL } from '../../../src/api/ownership.ts';
import type { ModelCluster } from '../kubernetes/cluster.ts';
import { ADD_ON, TENANT } from '../world/add-on.ts';
import { conditionOf, movesOf, scenarios, scenariosOf, unfinished } from '../world/resources.ts';
import type { World } from '../world/world.ts';
import type { Stopwatch } from './stopwatch.ts';

/** Two checks of the fence, and a Pod's grace period. */
const FOLLOW_SECONDS = 80;
/** One round of the invariants, in which a watch has long reported the change. */
const NOTICE_SECONDS = 10;
/** A watch reconnects with a backoff, and a new operator waits for the Lease. */
const QUIET_SECONDS = 60;

/** The closed fence of a namespace. Only that denies Pods. */
export const fenceOf = ({ api }: ModelCluster, namespace: string) =>
  api
    .all('ValidatingAdmissionPolicy')
    .find(
      ({ metadata, spec }) =>
        metadata.labels?.[FENCE_LABEL]?.endsWith(`.${namespace}`) && arrayAt(spec, 'validations').length > 1,
    );

const runsOperator = ({ api }: ModelCluster): boolean => api.all('Pod', ADD_ON).length > 0;

export function checkSharedController(world: World, stopwatch: Stopwatch): void {
  const scenario = scenarios(world).find(({ spec }) => spec?.resources?.namespaces?.includes(ADD_ON));
  if (scenario === undefined || world.faults.quietSeconds() < QUIET_SECONDS || unfinished(world).length > 0)
    return;
  for (const region of world.regions) {
    if (region.isDown || fenceOf(region, ADD_ON) === undefined) continue;
    const isUsed =
      region.api.all('Queue', TENANT).length > 0 ||
      (region.api.all('Queue', 'login').length > 0 && fenceOf(region, 'login') === undefined);
    const runs = runsOperator(region);
    const problem =
      runs !== isUsed
        ? `${ADD_ON} ${runs ? 'runs without a user' : 'is stopped although it has a user'} in ${region.name}`
        : runs &&
          conditionOf(scenario, 'Fenced') === 'True' &&
          `${ADD_ON} runs in ${region.name}, but Fenced is True`;
    world.judge('fence-outdated', problem && stopwatch.secondsOf(problem) >= FOLLOW_SECONDS && problem);
  }
}

export function checkBindings(world: World, stopwatch: Stopwatch): void {
  if (world.faults.quietSeconds() < QUIET_SECONDS || world.objective.isDown) return;
  for (const application of world.applications())
    for (const region of world.regions) {
      const name = region.isDown ? undefined : fenceOf(region, application)?.metadata.name;
      if (name === undefined) continue;
      const binding = region.api.get('ValidatingAdmissionPolicyBinding', '', name);
      const isGreen = scenariosOf(world, application).some(
        (scenario) =>
          name.endsWith(`${scenario.metadata.namespace}.${scenario.metadata.name}`) &&
          (conditionOf(scenario, 'Fenced') === 'True' ||
            (textAt(scenario, 'status', 'phase') === 'Protected' &&
              movesOf(world, application).length === 0)),
      );
      const problem = `the fence of ${application} in ${region.name} denies nothing, but its scenario is green`;
      const isHidden = isGreen && !arrayAt(binding, 'spec', 'validationActions').includes('Deny');
      world.judge('fence-outdated', isHidden && stopwatch.secondsOf(problem) >= NOTICE_SECONDS && problem);
    }
}
