/** All actions, by the names that steps use. */

import { disaster } from '../invariants/disaster.ts';
import { type Actions, choice } from './action.ts';
import { ADD_ON_ACTIONS } from './add-on.ts';
import { ADMINISTRATION_ACTIONS } from './administration.ts';
import { APPLICATION_ACTIONS } from './applications.ts';
import { DAMAGE_ACTIONS } from './damage.ts';
import { DATABASE_ACTIONS } from './database.ts';
import { DELETION_ACTIONS } from './deletions.ts';
import { EVERYDAY_RESTORE_ACTIONS } from './everyday-restores.ts';
import { EXECUTION_ACTIONS } from './executions.ts';
import { FAILING_SOURCE_ACTIONS } from './failing-source.ts';
import { FENCE_AGENT_ACTIONS } from './fence-agent.ts';
import { IDENTITY_ACTIONS } from './identity.ts';
import { MISTAKE_ACTIONS } from './mistakes.ts';
import { OBJECT_ACTIONS } from './objects.ts';
import { OUTAGE_ACTIONS } from './outages.ts';
import { OUTSIDE_DATA_ACTIONS } from './outside-data.ts';
import { PLACEMENT_ACTIONS } from './placement.ts';
import { PROTECTION_ACTIONS } from './protection.ts';
import { RESCUE_ACTIONS } from './rescue.ts';
import { ROLLBACK_ACTIONS } from './rollback.ts';
import { ROLLOUT_ACTIONS } from './rollouts.ts';
import { STANDBY_ACTIONS } from './standby.ts';

export const ACTIONS: Actions = {
  ...EXECUTION_ACTIONS,
  ...EVERYDAY_RESTORE_ACTIONS,
  ...PROTECTION_ACTIONS,
  ...APPLICATION_ACTIONS,
  ...ADMINISTRATION_ACTIONS,
  ...OUTAGE_ACTIONS,
  ...DAMAGE_ACTIONS,
  ...MISTAKE_ACTIONS,
  ...RESCUE_ACTIONS,
  ...ROLLBACK_ACTIONS,
  ...FAILING_SOURCE_ACTIONS,
  ...FENCE_AGENT_ACTIONS,
  ...ROLLOUT_ACTIONS,
  ...IDENTITY_ACTIONS,
  ...STANDBY_ACTIONS,
  ...DELETION_ACTIONS,
  ...DATABASE_ACTIONS,
  ...ADD_ON_ACTIONS,
  ...OBJECT_ACTIONS,
  ...OUTSIDE_DATA_ACTIONS,
  ...PLACEMENT_ACTIONS,
  disaster: {
    weight: 3,
    choices: (world) =>
      world.regions
        .filter(
          (region) =>
            !region.isDown &&
            [...world.truth.deployedAt.keys()].some(
              (name) => world.homeOf(name) !== world.otherRegion(region),
            ),
        )
        .flatMap((region) => [
          ...choice(region.name, () => disaster(world, region, false)),
          ...choice(`${region.name} and store`, () => disaster(world, region, true)),
        ]),
  },
};
