/** A scenario with gates goes when its move has ended and the keeper has done what it can. It says what stays closed. */
import { drScenarioKind } from '../../../api/v1alpha1/dr-scenario.ts';
import type { DRScenarioReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import { type Clock, elapsed, fromRfc3339, minutes, seconds } from '../../../domain/time.ts';
import { removalCommand } from '../../../fencing/policy.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import type { EventRecorder } from '../../../kube/events.ts';
import type { Log } from '../../../kube/log.ts';
import { after, done, type Next } from '../../../kube/reconciler.ts';
import { setFinalizer } from '../../fencing-finalizer.ts';
import { identityOf } from '../world.ts';
import { isMoving } from './request.ts';
import { type GatesView, isClosedIn } from './view.ts';

interface DeletionDeps {
  readonly objective: Cluster;
  readonly events: EventRecorder;
  readonly clock: Clock;
  readonly log: Log;
}

/** For the keeper; a move has limits of its own. */
const PATIENCE = minutes(2);

/** @param isLookedAt whether the keeper has looked at things as they are. @throws KubeError */
export async function letGo(
  { world, conditions }: GatesView,
  isLookedAt: boolean,
  deps: DeletionDeps,
  signal: AbortSignal,
): Promise<Next> {
  const {
    object,
    parsed: { status },
  } = world;
  const fence = conditions.find(({ type }) => type === 'Fenced');
  const isBusy = !isLookedAt || fence?.reason === 'RegionClosing' || fence?.reason === 'GateClosed';
  const now = deps.clock.now();
  const waited = elapsed(fromRfc3339(object.metadata.deletionTimestamp ?? '') ?? now, now);
  if (isMoving(world) || (isBusy && waited < PATIENCE)) return after(seconds(1));
  const scenario = identityOf(world);
  const closed = (status.gates ?? [])
    .map(({ region }) => region)
    .filter((region) => isClosedIn(status, region));
  const message = [
    closed.length === 0 ? 'no region is left closed' : `left closed: ${closed.join(', ')}`,
    ...(fence?.status === 'False' ? [fence.message] : []),
    `a scenario of this name takes the gates up again; to remove one, in its region: ${removalCommand(scenario)}`,
  ].join('; ');
  await setFinalizer(deps.objective, drScenarioKind, object, false, signal);
  deps.events.record(
    object,
    closed.length === 0 ? 'Normal' : 'Warning',
    'GatesLeft' satisfies DRScenarioReason,
    message,
  );
  deps.log.warn({ scenario: `${scenario.namespace}/${scenario.name}` }, message);
  return done;
}
