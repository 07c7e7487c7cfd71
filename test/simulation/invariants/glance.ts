/** A scenario's phase agrees with its conditions. */
import { conditionOf, keyOf, scenarios } from '../world/resources.ts';
import type { World } from '../world/world.ts';

export function checkGlance(world: World): void {
  for (const scenario of scenarios(world)) {
    const { phase, conditions = [] } = scenario.status ?? {};
    const failing = conditions.find(
      ({ type, status, reason }) => reason === 'ProofFailed' || (type === 'Feasible' && status === 'False'),
    );
    world.judge(
      'phase-contradicts',
      phase === 'Protected' &&
        failing !== undefined &&
        `${keyOf(scenario)} is Protected despite ${failing.reason}`,
    );
    world.judge(
      'phase-contradicts',
      phase === 'AtRisk' &&
        conditionOf(scenario, 'Protected') === 'True' &&
        `${keyOf(scenario)} is AtRisk, and its condition Protected is True`,
    );
  }
}
