/**
 * Finalizes a deleted scenario that has fences. Waits for a running move and for the fence reconciler, then reports
 * the regions that remain fenced.
 */

import { drScenarioKind } from '../../../api/v1alpha1/dr-scenario.ts';
import type { DRScenarioEventReason } from '../../../api/v1alpha1/reasons/dr-scenario.ts';
import { elapsed, fromRfc3339, minutes, seconds } from '../../../domain/base/time.ts';
import { isChanging } from '../../../domain/executions/fencing/state.ts';
import { removalCommand } from '../../../recovery/fencing/policy.ts';
import { after, done, keyText, type Next } from '../../../system/kube/controller/reconciler.ts';
import type { Deps } from '../../deps.ts';
import { setFinalizer } from '../../fencing-finalizer.ts';
import { identityOf } from '../inputs.ts';
import { isMoving } from './request.ts';
import { lacksAttemptFence } from './unfinished-failover.ts';
import { type FencingView, isFencedIn } from './view.ts';

/** How long to wait for the fence reconciler. A move has its own timeouts. */
const FENCING_TIMEOUT = minutes(2);

/** @param isChecked whether the fence reconciler has processed the current request. @throws KubeError */
export async function finalizeScenario(
  { inputs, fence }: FencingView,
  isChecked: boolean,
  deps: Deps<'objective' | 'events' | 'clock' | 'log'>,
  signal: AbortSignal,
): Promise<Next> {
  const { object } = inputs;
  const { status } = inputs.parsed;
  const isBusy = !isChecked || isChanging(fence) || lacksAttemptFence(status);
  const now = deps.clock.now();
  const waited = elapsed(fromRfc3339(object.metadata.deletionTimestamp ?? '') ?? now, now);
  if (isMoving(inputs) || (isBusy && waited < FENCING_TIMEOUT)) return after(seconds(1));
  const scenario = identityOf(inputs);
  const fencedRegions = (status.gates ?? [])
    .map(({ region }) => region)
    .filter((region) => isFencedIn(status, region));
  const isUnsettled = fence !== undefined && fence.kind !== 'Fenced';
  const message = [
    fencedRegions.length === 0
      ? 'no region remains fenced'
      : `regions that remain fenced: ${fencedRegions.join(', ')}`,
    ...(isUnsettled
      ? [
          `fencing had not finished, and does not continue without a scenario. Its last state: ${fence.message}`,
        ]
      : []),
    `the next scenario for this application takes over the fences. To remove a fence, run in its region: ${removalCommand(scenario)}`,
  ].join('; ');
  await setFinalizer(deps.objective, drScenarioKind, object, false, signal);
  deps.events.record(
    object,
    isUnsettled || fencedRegions.length > 0 ? 'Warning' : 'Normal',
    'GatesLeft' satisfies DRScenarioEventReason,
    message,
  );
  deps.log.warn({ scenario: keyText(scenario) }, message);
  return done;
}
