/**
 * Reconciles a DRScenario: schedules captures to meet the RPO, starts automatic failovers and scheduled DR tests, and
 * publishes the status. Slow work runs in the background jobs of jobs.ts, so a reconcile never waits for a region.
 */
import { textAt } from '../../api/fields.ts';
import { type DRScenarioStatus, drScenarioKind } from '../../api/v1alpha1/dr-scenario.ts';
import type { DRScenarioEventReason } from '../../api/v1alpha1/reasons/dr-scenario.ts';
import { between, type Millis, millis, tick } from '../../domain/base/time.ts';
import { afterAttempt, type PastCaptures } from '../../domain/executions/protection/past-captures.ts';
import { effectiveSpec as specInEffect } from '../../domain/records/scenario/reverse-replication.ts';
import { hasCopiedData } from '../../replication/capture/capture-cache.ts';
import {
  after,
  done,
  type Key,
  keyText,
  type Next,
  type Reconcile,
} from '../../system/kube/controller/reconciler.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { throttledLog } from '../../system/kube/watch/watch-log.ts';
import { orRejection } from '../../system/request-outcome.ts';
import { publishStatus } from '../resources.ts';
import type { IsForeign } from '../shard.ts';
import type { CaptureEnd } from './capture/capture.ts';
import { unpreparedAfter } from './capture/database-poller.ts';
import { recordGraph } from './capture/graph-record.ts';
import { type Context, type DRScenarioDeps, resetReplication } from './context.ts';
import { decide } from './decide.ts';
import { startDueTest } from './dr-test/schedule.ts';
import { startFailover } from './failover/automatic.ts';
import type { Run } from './feature.ts';
import { reconcileFencing } from './fencing-phase.ts';
import { gather } from './gather.ts';
import { identityOf, type ScenarioInputs } from './inputs.ts';
import { type JobResults, startFeatures } from './jobs.ts';
import { deletionRecordRequestOf, ownerRecordRequestOf } from './ownership/recorder.ts';
import { syncRecoveryPoints } from './points/sync-points.ts';
import { sourceViewOf } from './preview/preview.ts';
import { report } from './report.ts';
import { isNewScenario, isQuiet, requeueDelay, startDelay } from './requeue.ts';
import { statusFor, storedStatus } from './status.ts';

export function drScenarioReconciler(
  deps: DRScenarioDeps & { readonly isForeign?: IsForeign | undefined },
): Reconcile {
  const { jobs, clock } = deps;
  const histories = new Map<string, PastCaptures>();
  const context: Context = { ...deps, histories, starts: new Map() };
  // While a source region is down, every capture fails with the same message.
  const log = throttledLog(deps.log, clock, (fields) => textAt(fields, 'scenario') ?? '');
  const reconcile: Reconcile = async (key, signal) => {
    if (await deps.isForeign?.(key, signal)) return forgetScenario(key, context);
    const gathered = await gather(key, deps, signal);
    if (gathered.kind === 'gone') return retireScenario(key, context, signal);
    const canWait = isNewScenario(gathered) && jobs.captures.outcome(key) === undefined;
    if (canWait && !deps.pacing.admit(keyText(key))) return done;
    if (!histories.has(keyText(key))) {
      expectCapture(gathered, deps);
      const delay = untilStart(key, gathered, context);
      if (delay > 0) return after(delay);
    }

    const fencing = await reconcileFencing(key, gathered, context, signal);
    if (fencing.kind === 'stop') return fencing.next;
    const { inputs, conditions } = fencing.view;

    const polled = jobs.namespacePoller.poll(key, inputs, histories.get(keyText(key)));
    const history = withUrgentChange(jobs.databasePoller.poll(key, inputs, polled), inputs, deps);
    const specCheck = jobs.captures.outcome(key)?.capture.specCheck;
    const now = { tick: clock.tick(), instant: clock.now() };
    const decision = decide(inputs, history, now, specCheck);
    const run = { key, inputs, decision };

    if (decision.failover.kind === 'start')
      await startFailover(inputs, decision.failover, deps.objective, signal);
    await startDueTest(inputs, decision, deps.objective, clock.now(), signal);
    const ended = scheduleCapture(run, deps);
    const capture = ended?.capture;
    // Reading unchanged volumes takes about as long as copying a small change.
    const isSample = capture?.kind === 'unchanged' && hasCopiedData(capture.point.manifest);
    const attempt = capture && {
      ...capture,
      ...(isSample && { kind: 'succeeded' as const }),
      unprepared: unpreparedAfter(capture),
    };
    const newHistory = attempt === undefined ? history : afterAttempt(history, attempt, clock.tick());
    const { durations } = newHistory;
    const outcome = {
      ...startFeatures(jobs, { ...run, capture, durations, regionOrder: deps.regionOrder }),
      capture,
      announcements: ended?.announcements,
      replication: jobs.captures.state(key),
      transfers: deps.transfers.of(identityOf(inputs)),
      fences: conditions,
    };

    // Publish the time of the next capture together with the result of the last one.
    const next =
      capture === undefined ? decision.capture : decide(inputs, newHistory, now, specCheck).capture;
    const status = await publish({ ...run, decision: { ...decision, capture: next } }, outcome, deps, signal);
    histories.set(keyText(key), newHistory);
    jobs.ownerRecords.start(key, ownerRecordRequestOf(inputs));
    if (ended !== undefined) jobs.captures.acknowledge(key, ended);
    if (status !== undefined) report(run, capture, status, { ...deps, log });
    // The jobs got the status from before the capture. A plain confirmation gives them nothing new.
    const isSteady = [inputs.parsed.status, status].every((one) => one?.phase === 'Protected');
    const isPlain = attempt?.kind === 'unchanged' && isSteady && next.kind === 'wait';
    const hasNews = capture !== undefined && !isPlain;
    return after(requeueDelay({ ...decision, capture: next }, hasNews, context.starts.size, clock.tick()));
  };
  return (key, signal) => reconcile(key, signal).finally(() => deps.pacing.finish(keyText(key)));
}

function untilStart(key: Key, inputs: ScenarioInputs, { starts, clock }: Context): Millis {
  const now = clock.tick();
  const start = starts.getOrInsertComputed(keyText(key), () =>
    tick(now + startDelay(inputs, starts.size, clock.now())),
  );
  return start > now && isQuiet(inputs) ? between(now, start) : millis(0);
}

/** Only a scenario whose last capture succeeded is known to fit into memory. */
function expectCapture(inputs: ScenarioInputs, { engines }: DRScenarioDeps): void {
  const { activeRegion, replication } = inputs.parsed.status;
  const spec = specInEffect(inputs.parsed.status);
  if (spec?.suspend === true || replication?.lastResult !== 'Succeeded') return;
  if (spec !== undefined && activeRegion !== undefined)
    engines.expect(identityOf(inputs), spec, activeRegion);
}

function withUrgentChange(history: PastCaptures, inputs: ScenarioInputs, deps: DRScenarioDeps): PastCaptures {
  const { last, consecutiveFailures, change } = history;
  if (last === undefined || consecutiveFailures > 0 || change !== undefined) return history;
  const [scenario, spec] = [identityOf(inputs), specInEffect(inputs.parsed.status)];
  const source = spec && deps.clusters.region(spec.source.region, scenario);
  if (spec === undefined || source?.kind !== 'available') return history;
  const because = deps.engine(spec, scenario).urgentChange?.(scenario, spec, source.cluster);
  return because === undefined ? history : { ...history, change: { because, seenAt: deps.clock.tick() } };
}

async function retireScenario(key: Key, context: Context, signal: AbortSignal): Promise<Next> {
  forgetScenario(key, context);
  // This queues the scenario that it had taken over.
  context.owners.standingOf(key);
  const request = await deletionRecordRequestOf(key, context, signal);
  if (request !== undefined) context.jobs.ownerRecords.start(key, request);
  return done;
}

function forgetScenario(key: Key, context: Context): Next {
  resetReplication(key, context);
  context.starts.delete(keyText(key));
  context.jobs.fencing.cancel(key);
  context.jobs.fenceGuard.cancel(key);
  context.jobs.moveRecords.cancel(key);
  context.jobs.standingOrders.cancel(key);
  context.metrics.forgetScenario(keyText(key));
  return done;
}

/**
 * The last phase of a scenario's reconcile, which writes its results to the objective cluster.
 * Writes the RecoveryPoints, the graph and then the status, so that a reader of the status finds what it refers to.
 * @returns undefined if the API server rejects the status permanently. The result of the last capture is then
 * dropped, because waiting to publish it would block all further captures.
 * @throws KubeError if a retry may succeed
 */
async function publish(
  { inputs, decision }: Run,
  outcome: JobResults,
  deps: DRScenarioDeps,
  signal: AbortSignal,
): Promise<DRScenarioStatus | undefined> {
  const { object } = inputs;
  const now = deps.clock.now();
  const wanted = statusFor(inputs, decision, outcome, now);
  const status = await syncRecoveryPoints(inputs, wanted, outcome, deps, now, signal);
  await recordGraph(object, sourceViewOf(outcome.capture, outcome.preview)?.record, deps, signal);
  const result = await orRejection(
    publishStatus(deps.objective, drScenarioKind, object, storedStatus(status), signal),
  );
  if (!(result instanceof KubeError)) return status;
  if (result.code === 'NotFound') throw result;
  const fields = { scenario: keyText(object.metadata), error: result.message };
  deps.log.error(fields, 'the API server rejected the status update');
  const message = `the status of this scenario is out of date, because the API server rejected the update: ${result.message}`;
  deps.events.record(object, 'Warning', 'StatusRefused' satisfies DRScenarioEventReason, message);
  return undefined;
}

/**
 * Requests or cancels the scenario's capture, and starts garbage collection after one has ended.
 * @returns the capture that has ended since the last reconcile
 */
function scheduleCapture(run: Run, { jobs, engines }: DRScenarioDeps): CaptureEnd | undefined {
  const { key, inputs, decision } = run;
  const { effectiveSpec, capture } = decision;
  if (effectiveSpec === undefined || capture.kind === 'held') {
    jobs.captures.cancel(key);
    jobs.garbageCollection.start(key, undefined);
    if (capture.kind !== 'held' || capture.reason !== 'ExecutionRunning') engines.releaseLogs(key);
    // After a failover, the next capture reads from another region.
    if (capture.kind === 'held' && capture.reason === 'FailedOver') engines.forget(identityOf(inputs));
    return undefined;
  }
  const ended = jobs.captures.outcome(key);
  const { points = [], missing = [] } = ended?.capture.stored ?? {};
  const [newest] = points;
  if (newest !== undefined) {
    const listed = new Set([...points.map(({ name }) => name), ...missing]);
    jobs.garbageCollection.start(key, {
      scenario: identityOf(inputs),
      spec: effectiveSpec,
      // A capture of volumes may leave objects behind, also if it only confirms a point.
      point: newest.claimsWithData ? `${newest.name} ${ended?.capture.startedAt}` : newest.name,
      listed,
    });
  }
  if (ended === undefined && capture.kind === 'now') {
    const { deadline, length } = capture;
    const { parsed } = inputs;
    const written = parsed.kind === 'valid' ? parsed.spec : undefined;
    const candidate = decision.candidate && {
      spec: decision.candidate,
      written,
      generation: parsed.generation,
    };
    const accepted = {
      spec: effectiveSpec,
      written: decision.accepted,
      generation: decision.acceptedGeneration,
    };
    jobs.captures.request(key, { inputs, ...accepted, candidate, deadline, length });
  }
  return ended;
}
