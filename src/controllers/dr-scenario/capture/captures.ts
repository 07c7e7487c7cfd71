/**
 * Runs the captures of all scenarios beside the scenarios' own reconciles, so
 * that a capture of minutes never delays a failover, and the scenario whose
 * point expires first goes first. A scenario's reconcile leaves here what is to be captured
 * and takes the outcome when there is one; everything else is the queue's.
 *
 *     request ──► waiting ──(a place in its region)──► running ──► outcome ──(published)──► idle
 *                    └──────────── withdraw ──────────────┘
 */
import {
  type CaptureRequest,
  chooseCaptures,
  type Length,
} from '../../../domain/protection/earliest-deadline.ts';
import { between, type Clock, type Instant, type Tick } from '../../../domain/time.ts';
import { follow } from '../../../kube/deadline.ts';
import { done, type Key, keyText, type Reconcile } from '../../../kube/reconciler.ts';
import type { JobQueues } from '../../background-jobs.ts';
import type { Subject } from './capture.ts';
import type { CaptureEnd } from './run-capture.ts';

/** Captures of one source region at once that ask its API server: what a small one bears besides its own work. */
const PER_REGION = 4;

/** What is to be captured, as the scenario saw it last. */
export interface DesiredCapture extends Subject {
  /** By when it is to be verified. */
  readonly deadline: Tick;
  /** How long it is expected to be. */
  readonly length: Length;
}

export type CaptureState =
  | { readonly kind: 'idle' }
  /** `ahead`: captures of the same source region that go first. */
  | { readonly kind: 'waiting'; readonly ahead: number }
  | { readonly kind: 'running'; readonly since: Instant };

export interface Captures {
  /** Asks for a capture, or renews what was asked while it waits; nothing while one runs. */
  request(key: Key, desired: DesiredCapture): void;
  /** Takes the request back, and breaks off what runs: an execution goes before any capture. */
  cancel(key: Key): void;
  state(key: Key): CaptureState;
  /** The outcome of the last capture, until it is acknowledged. */
  outcome(key: Key): CaptureEnd | undefined;
  /**
   * To be called when an outcome is in status: a point that is not told of there would be lost. One that came
   * while the status was written is not in it, and stays.
   */
  acknowledge(key: Key, told: CaptureEnd): void;
  /** For the loop of the queue `captures`. */
  readonly reconcile: Reconcile;
}

/** `callers` receives a scenario when its capture starts and when it ends. */
export interface CapturesDeps extends JobQueues {
  /** Rejects only when it is aborted. */
  readonly run: (desired: DesiredCapture, signal: AbortSignal) => Promise<CaptureEnd>;
  readonly clock: Pick<Clock, 'now' | 'tick'>;
}

interface Slot {
  desired: DesiredCapture;
  running: { readonly stop: AbortController; readonly since: Instant; readonly startedAt: Tick } | undefined;
}

export function createCaptures(deps: CapturesDeps): Captures {
  const slots = new Map<string, Slot>();
  const outcomes = new Map<string, CaptureEnd>();
  const choice = () => {
    const all = [...slots].map(([key, { desired, running }]) => ({ key, desired, running }));
    const waiting = all.filter(({ running }) => running === undefined).map(requestOf);
    const now = deps.clock.tick();
    const underWay = all.flatMap(({ desired, running }) =>
      running === undefined
        ? []
        : { region: regionOf(desired), length: desired.length, lasted: between(running.startedAt, now) },
    );
    return chooseCaptures(waiting, underWay, PER_REGION);
  };
  const lookAgain = (region: string): void => {
    for (const [key, { desired, running }] of slots)
      if (running === undefined && regionOf(desired) === region) deps.queue.add(key);
  };
  return {
    request(key, desired) {
      const name = keyText(key);
      const slot = slots.get(name);
      if (slot === undefined) slots.set(name, { desired, running: undefined });
      else if (slot.running === undefined) slot.desired = desired;
      deps.queue.add(name);
    },
    cancel(key) {
      const name = keyText(key);
      const slot = slots.get(name);
      outcomes.delete(name);
      if (slot?.running === undefined) slots.delete(name);
      else slot.running.stop.abort(new Error('the capture was withdrawn'));
    },
    state(key) {
      const slot = slots.get(keyText(key));
      if (slot === undefined) return { kind: 'idle' };
      if (slot.running !== undefined) return { kind: 'running', since: slot.running.since };
      return { kind: 'waiting', ahead: choice().ahead.get(keyText(key)) ?? 0 };
    },
    outcome: (key) => outcomes.get(keyText(key)),
    acknowledge(key, told) {
      if (outcomes.get(keyText(key)) === told) outcomes.delete(keyText(key));
    },
    async reconcile(key, signal) {
      const name = keyText(key);
      const slot = slots.get(name);
      if (slot === undefined || slot.running !== undefined || !choice().start.includes(name)) return done;
      const stop = new AbortController();
      const unfollow = follow(signal, stop);
      slot.running = { stop, since: deps.clock.now(), startedAt: deps.clock.tick() };
      deps.callers.add(name);
      try {
        outcomes.set(name, await deps.run(slot.desired, stop.signal));
      } catch (error) {
        // Withdrawn: there is nothing to tell.
        if (!stop.signal.aborted || signal.aborted) throw error;
      } finally {
        unfollow();
        slots.delete(name);
        deps.callers.add(name);
        lookAgain(regionOf(slot.desired));
      }
      return done;
    },
  };
}

const regionOf = ({ spec }: DesiredCapture): string => spec.source.region;

function requestOf({
  key,
  desired,
}: {
  readonly key: string;
  readonly desired: DesiredCapture;
}): CaptureRequest {
  return { key, region: regionOf(desired), deadline: desired.deadline, length: desired.length };
}
