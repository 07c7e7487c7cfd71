/** The first phase of a scenario's reconcile. Every later phase relies on the active region and the owner that it finds. */

import type { DRScenarioEventReason } from '../../api/v1alpha1/reasons/dr-scenario.ts';
import { elapsed, fromRfc3339, minutes, seconds } from '../../domain/base/time.ts';
import { type FencingState, isChanging } from '../../domain/executions/fencing/state.ts';
import { withUnconfirmedMove } from '../../domain/executions/fencing/unconfirmed-move.ts';
import { removalCommand } from '../../recovery/fencing/policy.ts';
import { after, done, type Key, keyText, type Next } from '../../system/kube/controller/reconciler.ts';
import { SCENARIOS } from '../../system/kube/resource-types.ts';
import type { Deps } from '../deps.ts';
import { setFinalizer } from '../resources.ts';
import { type Context, resetReplication } from './context.ts';
import { moveRecordRequestOf, withRecordProblem } from './fencing/move-recorder.ts';
import { fencingRequestOf, isMoving, runningMoveOf, writtenSpecOf } from './fencing/request.ts';
import { orderRequestOf, selfFencedState } from './fencing/standing-order.ts';
import { type FencingView, fencingView, hasFences, isFencedIn } from './fencing/view.ts';
import { identityOf, type ScenarioInputs } from './inputs.ts';
import { confirmedStanding, inheritsFences, withOwnership } from './ownership/view.ts';

type FencingPhase =
  { readonly kind: 'continue'; readonly view: FencingView } | { readonly kind: 'stop'; readonly next: Next };

/** Determines where the application runs and who owns it, and maintains the finalizer. Stops the reconcile of a deleted scenario. */
export async function reconcileFencing(
  key: Key,
  stored: ScenarioInputs,
  context: Context,
  signal: AbortSignal,
): Promise<FencingPhase> {
  const { fencing, moveRecords, standingOrders, deletionChecks } = context.jobs;
  const gathered = {
    ...stored,
    parsed: { ...stored.parsed, status: withUnconfirmedMove(stored.parsed.status) },
  };
  const recordRequest = moveRecordRequestOf(gathered);
  const recorded = moveRecords.start(key, recordRequest);
  // A new scenario may be a recreated one, and the application may have been recovered while the operator was stopped.
  // Only the store and the fences tell.
  const { recoveryPoint, placement } = gathered.parsed.status;
  const mustLocate = (recoveryPoint === undefined && placement === undefined) || fencing.isStarting(key);
  // The first attempt to read the store ends within seconds, and queues the scenario.
  if (mustLocate && recordRequest !== undefined && recorded === undefined)
    return { kind: 'stop', next: after(seconds(30)) };
  const standing = confirmedStanding(gathered, context.owners.standingOf(key));
  // If its successor is deleted, it starts again by reading the fences.
  if (standing?.state === 'TakenOver') fencing.cancel(key);
  const own =
    standing?.state === 'TakenOver'
      ? undefined
      : fencingRequestOf(gathered, recorded?.records, inheritsFences(gathered, standing));
  const orderRequest = orderRequestOf(gathered, own, fencing.resultOf(key));
  const orders = standingOrders.start(key, orderRequest);
  const request = own && { ...own, answer: orders?.result, unverified: recorded?.unverified };
  const fences = fencing.start(key, request);
  const breach = guardFences(key, gathered, context) ?? selfFencedState(orderRequest, orders);
  const located = withRecordProblem(fencingView(gathered, request, fences, breach), recorded);
  const { forgotten } = context.jobs.ownerRecords.resultOf(key) ?? {};
  const findings = {
    standing,
    fences,
    deletion: deletionChecks.check(key, located.inputs, forgotten),
    shortfall: context.owners.shortfallOf(key),
    successorAsOf: context.owners.successorAsOf(key),
  };
  const view = { ...located, inputs: withOwnership(located.inputs, findings, context.clock.now()) };
  const { object, parsed } = view.inputs;
  const isChecked = request === undefined || fencing.hasChecked(request);
  const isDeleted = object.metadata.deletionTimestamp !== undefined;
  if (isDeleted || view.hasReversed) resetReplication(key, context);
  const mayHaveOrder = orderRequest !== undefined && orders?.isWithdrawn !== true;
  const ending = { isChecked, mayHaveOrder, selfFenced: orders?.stopped };
  if (isDeleted) return { kind: 'stop', next: await finalizeScenario(view, ending, context, signal) };

  // The fence reconciler queues the scenario as soon as it has read them.
  if (mustLocate && !isChecked)
    return { kind: 'stop', next: after(seconds(fencing.isStarting(key) ? 2 : 30)) };
  // Deleting the scenario would leave a running failover unfinished too.
  if (!hasFences(parsed.status) && !isMoving(view.inputs)) return { kind: 'continue', view };
  // The status is written with the resourceVersion that this patch returns.
  const patched = await setFinalizer(context.objective, SCENARIOS, object, true, signal);
  return { kind: 'continue', view: { ...view, inputs: { ...view.inputs, object: patched } } };
}

/** @returns the state to show if a fence has not held during the running move */
function guardFences(key: Key, inputs: ScenarioInputs, { jobs }: Context): FencingState | undefined {
  const [execution, spec] = [runningMoveOf(inputs)?.name, writtenSpecOf(inputs)];
  const [scenario, { placement, uncopiedData }] = [identityOf(inputs), inputs.parsed.status];
  if (execution !== undefined && spec !== undefined)
    return jobs.fenceGuard.start(key, { scenario, spec, placement, uncopiedData, execution })?.breach;
  jobs.fenceGuard.cancel(key);
  return undefined;
}

/** How long to wait for the fence reconciler. A move has its own timeouts. */
const FENCING_TIMEOUT = minutes(2);

type Ending = Readonly<{ isChecked: boolean; mayHaveOrder: boolean; selfFenced: string | undefined }>;

/**
 * Finalizes a deleted scenario that has fences. Waits for a running move and for the fence reconciler, then reports
 * the regions that remain fenced.
 * @param isChecked whether the fence reconciler has processed the current request. @throws KubeError
 */
export async function finalizeScenario(
  { inputs, fence }: FencingView,
  { isChecked, mayHaveOrder, selfFenced }: Ending,
  deps: Deps<'objective' | 'events' | 'clock' | 'log'>,
  signal: AbortSignal,
): Promise<Next> {
  const { object } = inputs;
  const { status } = inputs.parsed;
  const isBusy = !isChecked || mayHaveOrder || isChanging(fence);
  const now = deps.clock.now();
  const waited = elapsed(fromRfc3339(object.metadata.deletionTimestamp ?? '') ?? now, now);
  if (isMoving(inputs) || (isBusy && waited < FENCING_TIMEOUT)) return after(seconds(1));
  const scenario = identityOf(inputs);
  const seen = (status.gates ?? []).flatMap(({ region }) => (isFencedIn(status, region) ? region : []));
  const fencedRegions = [...new Set(seen.concat(selfFenced ?? []))];
  const risks = [
    fencedRegions.length > 0 && `regions that remain fenced: ${fencedRegions.join(', ')}`,
    fence &&
      fence.kind !== 'Fenced' &&
      `fencing had not finished, and does not continue without a scenario. Its last state: ${fence.message}`,
    mayHaveOrder && 'the bucket may still hold an order, with which a cut-off region fences itself',
  ].filter(Boolean);
  const message = [
    ...(fencedRegions.length === 0 && !mayHaveOrder ? ['no region remains fenced'] : []),
    ...risks,
    `the next scenario for this application takes over the fences. To remove a fence, run in its region: ${removalCommand(scenario)}`,
  ].join('; ');
  await setFinalizer(deps.objective, SCENARIOS, object, false, signal);
  const type = risks.length > 0 ? 'Warning' : 'Normal';
  deps.events.record(object, type, 'FencesLeft' satisfies DRScenarioEventReason, message);
  deps.log.warn({ scenario: keyText(scenario) }, message);
  return done;
}
