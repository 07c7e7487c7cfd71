/**
 * Schedules the captures of all scenarios in the background, so that a long capture never delays a failover. The
 * scenario whose recovery point expires first is captured first. A reconcile requests a capture here and later collects
 * its outcome.
 *
 *     request ──► waiting ──(a slot in its region)──► running ──► outcome ──(published)──► idle
 *                    └──────────── cancel ───────────────┘
 */

import { between, type Clock, type Instant, millis, seconds, type Tick } from '../../../domain/base/time.ts';
import {
  type CaptureChoice,
  type CaptureRequest,
  chooseCaptures,
  type RunningCapture,
} from '../../../domain/executions/protection/earliest-deadline.ts';
import { after, done, type Key, keyText, type Next } from '../../../system/kube/controller/reconciler.ts';
import { linkAbort, waitAtMost } from '../../../system/runtime/deadline.ts';
import type { JobQueues } from '../../background-jobs.ts';
import type { CaptureEnd, CaptureSubject } from './capture.ts';

/** Concurrent captures that query one source region. A small API server can serve this many beside its own load. */
const MAX_CAPTURES_PER_REGION = 4;

/** Most captures end sooner, and then cost one status write instead of two. */
export const REPORT_START_AFTER = seconds(2);

/** Every waiting scenario asks for its position regularly, and sorting them all each time would take quadratic time. */
const MAX_SCHEDULE_AGE = seconds(1);
/** From this length, a new request also waits for the next schedule. */
const LONG_QUEUE = 50;

/** The latest capture request of a scenario. */
export type DesiredCapture = CaptureSubject & Pick<CaptureRequest, 'deadline' | 'length'>;

export type CaptureState =
  | { readonly kind: 'idle' }
  /** `ahead` counts the captures of the same source region that are queued before this one. */
  | { readonly kind: 'waiting'; readonly ahead: number }
  | { readonly kind: 'running'; readonly since: Instant };

/** `callers` receives a scenario when its capture turns out to be slow, and when it ends. */
export interface CapturesDeps extends JobQueues {
  /** Rejects only when it is aborted. */
  readonly run: (desired: DesiredCapture, signal: AbortSignal) => Promise<CaptureEnd>;
  readonly clock: Clock;
}

interface Slot {
  readonly requestedAt: Tick;
  readonly desired: DesiredCapture;
  /** Derived from `desired` once, because every schedule reads all requests. */
  readonly request: CaptureRequest;
  running: { readonly stop: AbortController; readonly since: Instant; readonly startedAt: Tick } | undefined;
}

export function createCaptures(deps: CapturesDeps) {
  const slots = new Map<string, Slot>();
  const outcomes = new Map<string, CaptureEnd>();
  let latest: { readonly choice: CaptureChoice; readonly at: Tick } | undefined;
  const schedule = (): CaptureChoice => {
    const [waiting, active]: [CaptureRequest[], RunningCapture[]] = [[], []];
    const now = deps.clock.tick();
    for (const { request, running } of slots.values())
      if (running === undefined) waiting.push(request);
      else active.push({ ...request, lasted: between(running.startedAt, now) });
    latest = { choice: chooseCaptures(waiting, active, MAX_CAPTURES_PER_REGION), at: now };
    return latest.choice;
  };
  const recentSchedule = (): CaptureChoice =>
    latest !== undefined && between(latest.at, deps.clock.tick()) < MAX_SCHEDULE_AGE
      ? latest.choice
      : schedule();
  const offerFreeSlots = (start = schedule().start): void => {
    for (const key of start) deps.queue.add(key);
  };
  return {
    /** Requests a capture, or updates a waiting request. Ignored while a capture is running. */
    request(key: Key, desired: DesiredCapture): void {
      const name = keyText(key);
      const slot = slots.get(name);
      if (slot === undefined ? slots.size < LONG_QUEUE : slot.desired.length !== desired.length)
        latest = undefined;
      const requestedAt = slot?.requestedAt ?? deps.clock.tick();
      if (slot?.running === undefined)
        slots.set(name, { requestedAt, desired, request: requestOf(name, desired), running: undefined });
      deps.queue.add(name);
    },
    /** Withdraws the request and aborts a running capture. Executions take precedence over captures. */
    cancel(key: Key): void {
      const name = keyText(key);
      const slot = slots.get(name);
      outcomes.delete(name);
      if (slot?.running !== undefined) slot.running.stop.abort(new Error('the capture was withdrawn'));
      // It may have been offered a slot that it has not taken yet.
      else if (slots.delete(name)) offerFreeSlots();
    },
    state(key: Key): CaptureState {
      const slot = slots.get(keyText(key));
      if (slot === undefined) return { kind: 'idle' };
      if (slot.running !== undefined) return { kind: 'running', since: slot.running.since };
      const { start, ahead } = recentSchedule();
      const name = keyText(key);
      if (start.includes(name)) return { kind: 'waiting', ahead: 0 };
      const isRival = (other: Slot): boolean =>
        other !== slot && other.request.region === slot.request.region;
      return { kind: 'waiting', ahead: ahead.get(name) ?? [...slots.values()].filter(isRival).length };
    },
    /** The outcome of the last capture, until it is acknowledged. */
    outcome: (key: Key): CaptureEnd | undefined => outcomes.get(keyText(key)),
    /**
     * Call once the outcome is in the status, because a point that is never published is lost. An outcome that arrived
     * while the status was being written is kept for the next reconcile.
     */
    acknowledge(key: Key, published: CaptureEnd): void {
      if (outcomes.get(keyText(key)) === published) outcomes.delete(keyText(key));
    },
    /** Called by the workers of the `captures` queue. */
    async reconcile(key: Key, signal: AbortSignal): Promise<Next> {
      const name = keyText(key);
      const slot = slots.get(name);
      if (slot === undefined || slot.running !== undefined) return done;
      const recent = recentSchedule().start;
      const start = recent.includes(name) ? schedule().start : recent;
      if (!start.includes(name)) {
        // Its request may have changed since it was offered a slot.
        offerFreeSlots(start);
        return recentSchedule().ahead.has(name) ? done : after(MAX_SCHEDULE_AGE);
      }
      const stop = new AbortController();
      const unfollow = linkAbort(signal, stop);
      slot.running = { stop, since: deps.clock.now(), startedAt: deps.clock.tick() };
      latest = undefined;
      try {
        const waited = between(slot.requestedAt, slot.running.startedAt);
        const running = deps.run(slot.desired, stop.signal);
        // A little later than the status accepts a start, because timers and timestamps are rounded.
        await waitAtMost(deps.clock, millis(1.1 * REPORT_START_AFTER), running, new AbortController().signal);
        if (between(slot.running.startedAt, deps.clock.tick()) >= REPORT_START_AFTER) deps.callers.add(name);
        const end = await running;
        outcomes.set(name, { ...end, capture: { ...end.capture, waited } });
      } catch (error) {
        // A cancelled capture has no outcome.
        if (!stop.signal.aborted || signal.aborted) throw error;
      } finally {
        unfollow();
        slots.delete(name);
        deps.callers.add(name);
        offerFreeSlots();
      }
      return done;
    },
  };
}

function requestOf(key: string, { deadline, length, inputs, spec }: DesiredCapture): CaptureRequest {
  const isFirst = inputs.parsed.status.recoveryPoint === undefined;
  return { key, region: spec.source.region, deadline, length, isFirst };
}
