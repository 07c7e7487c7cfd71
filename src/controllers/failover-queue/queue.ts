/**
 * Queues automatic failovers within the installation's limits. Nothing here queries a cluster or awaits: a slot is
 * granted and recorded synchronously, so two reconciles never get the same one.
 */
import type { KubeObject } from '../../api/object.ts';
import {
  between,
  type Clock,
  elapsed,
  type Millis,
  millis,
  seconds,
  type Tick,
} from '../../domain/base/time.ts';
import type { AdmissionFacts } from '../../domain/executions/admission/admission-facts.ts';
import {
  type Candidate,
  type FailoverLimits,
  HOUR,
  orderQueue,
  type QueueOrder,
  queueWaitOf,
} from '../../domain/executions/failover-queue/order.ts';
import {
  priorityOf,
  queueSnapshotOf,
  type Start,
  type Verdicts,
  verdictsOf,
} from '../../domain/executions/failover-queue/snapshot.ts';
import {
  after,
  done,
  type Key,
  keyText,
  type Next,
  type Reconcile,
} from '../../system/kube/controller/reconciler.ts';
import type { WorkQueue } from '../../system/kube/controller/work-queue.ts';
import type { Watched } from '../deps.ts';
import type { Waiting } from '../dr-execution/decide.ts';
import type { WorkloadThrottle } from '../dr-execution/running/workload-throttle.ts';
import type { RegionOrder } from '../region-order.ts';

// The in-memory state of the failover queue: the starts that this process has granted, which the watches show late,
// and ages on its monotonic clock. After a restart, starts are listed from the cluster and ages begin again at zero.

/** All keys are `namespace/name` of executions. */
interface FailoverQueueState {
  readonly started: Map<string, Start & { readonly changed: Tick }>;
  /** When each execution was offered a slot. */
  readonly called: Map<string, Tick>;
  /** The executions that have been allowed to read their recovery point. */
  readonly preparing: Set<string>;
}

export interface FailoverQueueDeps {
  readonly limits: FailoverLimits;
  readonly watched: Watched;
  readonly clock: Pick<Clock, 'now' | 'tick'>;
  readonly order: RegionOrder['order'];
  readonly workloadThrottle: Pick<WorkloadThrottle, 'heldBack'>;
  /** Receives each execution that is offered a slot. */
  readonly executions: Pick<WorkQueue, 'add'>;
  /** The queue of `reconcile`. */
  readonly turns: Pick<WorkQueue, 'add'>;
}

type SlotFacts = Pick<AdmissionFacts, 'automatic' | 'spec' | 'scenario' | 'source' | 'recovery'>;

/** Call after all other admission rules have passed. @returns why the execution waits, or undefined to proceed */
type RequestSlot = (execution: Key, facts: SlotFacts) => Waiting | undefined;

export interface FailoverQueue {
  /** Call before reading the recovery point, so that high-priority failovers get the store and the operator first. */
  readonly requestPreparation: RequestSlot;
  /** Call right before publishing the start. The execution then occupies a slot. */
  readonly requestStart: RequestSlot;
  /** Has a single key, and polls for as long as any failover is queued. */
  readonly reconcile: Reconcile;
}

const POLL_INTERVAL = millis(250);

export function createFailoverQueue(deps: FailoverQueueDeps): FailoverQueue {
  const state: FailoverQueueState = { started: new Map(), called: new Map(), preparing: new Set() };
  return {
    requestPreparation(execution, facts) {
      const { approval, control } = facts.spec;
      // Request approval immediately, and only once the failover is known to be ready.
      const isUnapproved = approval === 'Required' && control?.approved !== true;
      if (!facts.automatic || isUnapproved || state.preparing.has(keyText(execution))) return undefined;
      const waiting = requestSlot(execution, facts, state, deps);
      if (waiting === undefined) state.preparing.add(keyText(execution));
      return waiting;
    },
    requestStart(execution, facts) {
      if (!facts.automatic) return undefined;
      const waiting = requestSlot(execution, facts, state, deps);
      const start = { startedAt: deps.clock.now(), progress: 0, changed: deps.clock.tick() };
      if (waiting === undefined) state.started.set(keyText(execution), start);
      return waiting;
    },
    reconcile: () => Promise.resolve(offerSlots(state, deps)),
  };
}

function offerSlots(state: FailoverQueueState, deps: FailoverQueueDeps): Next {
  const { offered, waiting } = evaluateQueue(state, deps);
  for (const key of offered.filter((one) => !state.called.has(one))) {
    state.called.set(key, deps.clock.tick());
    deps.executions.add(key);
  }
  return offered.length + waiting.length === 0 ? done : after(POLL_INTERVAL);
}

function requestSlot(
  execution: Key,
  facts: SlotFacts,
  state: FailoverQueueState,
  deps: FailoverQueueDeps,
): Waiting | undefined {
  const key = keyText(execution);
  const spec = facts.scenario?.acceptedSpec;
  // The caller has not started, even if it was granted a slot before: writing its start may have failed.
  state.started.delete(key);
  state.called.delete(key);
  const requester: Requester = {
    key,
    priority:
      deps.order().get(keyText({ ...execution, name: facts.spec.scenario }))?.priority ?? spec?.priority ?? 0,
    verdicts: new Map(
      spec && [
        [spec.source.region, facts.source],
        [spec.recovery.region, facts.recovery],
      ],
    ),
  };
  const hold = queueWaitOf(requester, evaluateQueue(state, deps, requester), deps.limits);
  if (hold === undefined) return undefined;
  deps.turns.add('all');
  const manualCommand = `kubectl dr failover ${facts.spec.scenario} -n ${execution.namespace}`;
  const message = `${hold.message}; a manual failover starts immediately: ${manualCommand}`;
  return { kind: 'waiting', reason: hold.rule, message, retryAfter: requeueDelay(hold.position) };
}

/**
 * Only refreshes the reported position, because an execution is woken when its slot is free. The delay grows with the
 * position, or the cost would be quadratic in the length of the queue.
 */
const requeueDelay = (place: number): Millis => seconds(Math.min(4 + place, 60));

/** The calling execution, with the verdicts that it has just read. They may be newer than the watches. */
interface Requester extends Candidate {
  readonly verdicts: Verdicts;
}

/** Records the changes that the watches show, drops the entries that no longer matter, and orders the queue. */
function evaluateQueue(
  { started, called, preparing }: FailoverQueueState,
  { watched, limits, clock, workloadThrottle, order }: FailoverQueueDeps,
  requester?: Requester,
): QueueOrder {
  const verdicts = new Map([...verdictsOf(watched.regions()), ...(requester?.verdicts ?? [])]);
  const rank = (scenario: KubeObject): number =>
    order().get(keyText(scenario.metadata))?.priority ?? priorityOf(scenario);
  const snapshot = queueSnapshotOf(watched.scenarios(), watched.executions(), verdicts, rank);
  const [now, tick] = [clock.now(), clock.tick()];
  // The failovers that wait for their turn are not stalled.
  const heldBack = workloadThrottle.heldBack();
  for (const [key, start] of snapshot.started) {
    const known = started.get(key);
    const isUnchanged = known !== undefined && known.progress === start.progress && !heldBack.has(key);
    started.set(key, { ...start, changed: isUnchanged ? known.changed : tick });
  }
  for (const [key, { startedAt }] of started) {
    const isPast = !snapshot.started.has(key) && elapsed(startedAt, now) >= HOUR;
    if (isPast || snapshot.refused.has(key)) started.delete(key);
  }
  const queued = new Set(snapshot.candidates.map(({ key }) => key));
  for (const entries of [called, preparing])
    for (const key of entries.keys()) if (!queued.has(key)) entries.delete(key);

  const begun = [...started.values()].map(({ startedAt, progress, changed }) => ({
    startedAt,
    stillFor: progress === undefined ? undefined : between(changed, tick),
  }));
  const others = snapshot.candidates
    .filter(({ key }) => !started.has(key) && key !== requester?.key)
    .map((candidate) => ({ ...candidate, calledFor: between(called.get(candidate.key) ?? tick, tick) }));
  const candidates = requester === undefined ? others : [...others, { ...requester, calledFor: millis(0) }];
  return orderQueue({ limits, begun, candidates, heldBackPriority: Math.max(...heldBack.values()), now });
}
