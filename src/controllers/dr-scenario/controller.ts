/**
 * Keeps one scenario protected: capture often enough for the RPO, verify, keep
 * DNS announced, start a failover when the source is lost and the user said so.
 */
import { textAt } from '../../api/fields.ts';
import {
  type DRScenarioSpec,
  type DRScenarioStatus,
  drScenarioKind,
} from '../../api/v1alpha1/dr-scenario.ts';
import type { DRScenarioReason } from '../../api/v1alpha1/reasons/dr-scenario.ts';
import { afterAttempt, type PastCaptures } from '../../domain/protection/past-captures.ts';
import { millis } from '../../domain/time.ts';
import { KubeError } from '../../kube/errors.ts';
import { after, done, type Key, keyText, type Reconcile } from '../../kube/reconciler.ts';
import { sparingLog } from '../../kube/watch-log.ts';
import type { Engines } from '../../replication/engines.ts';
import type { Transfers } from '../../replication/volumes/transfers.ts';
import { setFinalizer } from '../fencing-finalizer.ts';
import { publishStatus } from '../resources.ts';
import type { Subject } from './capture/capture.ts';
import type { Captures } from './capture/captures.ts';
import { recordGraph } from './capture/graph-record.ts';
import type { Appearances } from './capture/namespace-poller.ts';
import type { CaptureEnd } from './capture/run-capture.ts';
import { type Decision, decide } from './decide.ts';
import type { ActDeps } from './deps.ts';
import { type NameLooks, namesRequestOf } from './dns/dns-checks.ts';
import { startDueTest } from './dr-test/schedule.ts';
import { startFailover } from './failover/start-failover.ts';
import type { Reviews } from './feasibility/feasible-reviews.ts';
import { feasibilityView } from './feasibility/feasible-view.ts';
import { questionOf } from './feasibility/question.ts';
import { letGo } from './fencing/deleted.ts';
import { type GateKeeper } from './fencing/keeper.ts';
import { gateRequestOf } from './fencing/request.ts';
import { gatesView, hasGates } from './fencing/view.ts';
import { type GatherDeps, gather } from './gather.ts';
import { nextLook } from './next-look.ts';
import { type Discovery, discoveryRequestOf } from './points/discovery.ts';
import type { Garbage } from './points/garbage.ts';
import { type TellDeps, tellPoints } from './points/tell-points.ts';
import { answerTo, type Looks, lookRequestOf, seenBy } from './preview/preview.ts';
import { type ReportDeps, report } from './report.ts';
import { standbyRequestOf } from './standby/standby.ts';
import { standbyView } from './standby/standby-view.ts';
import type { Standbys } from './standby/standbys.ts';
import { statusFor } from './status.ts';
import { type Maintenance, maintenanceRequestOf } from './volumes/maintenance.ts';
import { identityOf, type ScenarioWorld } from './world.ts';

export interface DRScenarioDeps extends ActDeps, GatherDeps, TellDeps, ReportDeps {
  readonly gates: Omit<GateKeeper, 'reconcile'>;
  readonly captures: Omit<Captures, 'reconcile'>;
  readonly appearances: Omit<Appearances, 'reconcile'>;
  readonly reviews: Pick<Reviews, 'start' | 'cancel'>;
  readonly standbys: Pick<Standbys, 'start' | 'cancel'>;
  readonly garbage: Pick<Garbage, 'start' | 'cancel'>;
  readonly finds: Pick<Discovery, 'start' | 'cancel'>;
  readonly nameLooks: Pick<NameLooks, 'start' | 'cancel'>;
  readonly looks: Pick<Looks, 'start' | 'cancel'>;
  readonly maintenance: Pick<Maintenance, 'start' | 'cancel'>;
  readonly transfers: Pick<Transfers, 'of'>;
  readonly engines: Pick<Engines, 'forget'>;
  /** Throws when this replica no longer leads; called before every effect. */
  readonly assertLeading: () => void;
}

export function drScenarioReconciler(deps: DRScenarioDeps): Reconcile {
  const caches = new Map<string, PastCaptures>();
  // Of a source that is away every capture fails alike.
  const log = sparingLog(deps.log, deps.clock, (fields) => textAt(fields, 'scenario') ?? '');
  /** What is known of its source, and asked of its recovery region. */
  const forget = (key: Key): void => {
    caches.delete(keyText(key));
    deps.captures.withdraw(key);
    deps.appearances.forget(key);
    const { reviews, standbys, garbage, finds, nameLooks, looks, maintenance } = deps;
    for (const jobs of [reviews, standbys, garbage, finds, nameLooks, looks, maintenance]) jobs.cancel(key);
    deps.engines.forget({ ...key, namespace: key.namespace ?? '' });
  };
  return async (key, signal) => {
    const read = await gather(key, deps, signal);
    if (read.kind === 'gone') {
      forget(key);
      deps.gates.cancel(key);
      deps.metrics.forgetScenario(keyText(key));
      return done;
    }
    const request = gateRequestOf(read);
    const kept = deps.gates.start(key, request);
    const gates = gatesView(read, request, kept);
    const { world } = gates;
    const isDeleted = world.object.metadata.deletionTimestamp !== undefined;
    if (isDeleted || gates.hasTurned) forget(key);
    if (isDeleted) return letGo(gates, request === undefined || deps.gates.hasLooked(request), deps, signal);
    // A new scenario may be an old one, of which only its gates know that it has left its source.
    const { recoveryPoint, placement } = world.parsed.status;
    if (request && !recoveryPoint && !placement && !deps.gates.hasLooked(request)) return after(millis(200));
    if (hasGates(world.parsed.status))
      await setFinalizer(deps.objective, drScenarioKind, world.object, true, signal);
    const cache = deps.appearances.look(key, world, caches.get(keyText(key)));
    const judged = deps.captures.outcome(key)?.capture.judged;
    const decision = decide(world, cache, { tick: deps.clock.tick(), instant: deps.clock.now() }, judged);
    const ended = await act(key, world, decision, deps, signal);
    const capture = ended?.capture;
    const captured = capture === undefined ? cache : afterAttempt(cache, capture, deps.clock.tick());
    const asked = deps.reviews.start(key, questionOf(world, decision, capture));
    const feasibility = feasibilityView(world, decision, captured.durations, asked);
    const looked = deps.standbys.start(key, standbyRequestOf(world, decision, capture));
    const lookRequest = lookRequestOf(world, decision);
    const found = answerTo(lookRequest, deps.looks.start(key, lookRequest));
    const outcome = {
      capture,
      looked: found,
      announcements: ended?.announcements,
      seen: deps.nameLooks.start(key, namesRequestOf(world, decision))?.names,
      feasibility,
      gates: gates.conditions,
      standby: standbyView(world, decision, looked),
      found: deps.finds.start(key, discoveryRequestOf(world, decision.inForce)),
      replication: deps.captures.state(key),
      maintenance: deps.maintenance.start(key, maintenanceRequestOf(world, decision)),
      transfers: deps.transfers.of(identityOf(world)),
    };
    const now = deps.clock.now();
    const told = statusFor(world, decision, outcome, now);
    const status = await tellPoints(world, told, outcome, deps, now, signal);
    // First: whoever sees the status finds the graph that it speaks of.
    await recordGraph(world.object, seenBy(capture, found)?.record, deps, signal);
    const isPublished = await publish(world, status, deps, signal);
    caches.set(keyText(key), captured);
    if (ended !== undefined) deps.captures.acknowledge(key, ended);
    if (isPublished) report(key, world, decision, capture, status, { ...deps, log });
    return after(nextLook(decision, capture !== undefined, caches.size));
  };
}

/** Starts what the decision asks for; what ended since the last look is taken along. */
async function act(
  key: Key,
  world: ScenarioWorld,
  decision: Decision,
  deps: DRScenarioDeps,
  signal: AbortSignal,
): Promise<CaptureEnd | undefined> {
  const { inForce, failover, capture } = decision;
  if (failover.kind === 'start') {
    deps.assertLeading();
    await startFailover(world, failover, deps.objective, signal);
  }
  await startDueTest(world, decision, deps.objective, deps.clock.now(), signal);
  if (inForce === undefined || capture.kind === 'held') {
    deps.captures.withdraw(key);
    deps.garbage.start(key, undefined);
    // The source is another one from here on.
    if (capture.kind === 'held' && capture.reason === 'FailedOver') deps.engines.forget(identityOf(world));
    return undefined;
  }
  const ended = deps.captures.outcome(key);
  const { points = [], missing = [] } = ended?.capture.stored ?? {};
  const [newest] = points;
  if (newest !== undefined) {
    const listed = new Set([...points.map(({ name }) => name), ...missing]);
    deps.garbage.start(key, { scenario: identityOf(world), spec: inForce, point: newest.name, listed });
  }
  if (ended === undefined && capture.kind === 'now') {
    const { deadline, length } = capture;
    deps.captures.request(key, { ...subjectOf(world, decision, inForce), deadline, length });
  }
  return ended;
}

/**
 * False when the API server will not take this status, however often it is sent: what it told of the last capture
 * is lost then, since waiting for it would be the end of all captures. @throws KubeError when it is worth another try
 */
async function publish(
  { object }: ScenarioWorld,
  status: DRScenarioStatus,
  deps: DRScenarioDeps,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    await publishStatus(deps.objective, object, status, signal);
    return true;
  } catch (error) {
    if (!(error instanceof KubeError) || error.retry !== 'never' || error.code === 'NotFound') throw error;
    const { namespace = '', name } = object.metadata;
    const message = `the status of this scenario is older than it says, because a newer one is refused: ${error.message}`;
    deps.log.error({ scenario: `${namespace}/${name}`, error: error.message }, 'the status is refused');
    deps.events.record(object, 'Warning', 'StatusRefused' satisfies DRScenarioReason, message);
    return false;
  }
}

function subjectOf(world: ScenarioWorld, decision: Decision, spec: DRScenarioSpec): Subject {
  const { candidate, acceptedGeneration } = decision;
  const { generation } = world.parsed;
  return {
    world,
    spec,
    generation: acceptedGeneration,
    candidate: candidate === undefined ? undefined : { spec: candidate, generation },
  };
}
