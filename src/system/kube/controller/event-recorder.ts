/**
 * Writes Kubernetes Events in the background, one at a time. An Event repeated within an hour increments the count of
 * the existing one, and new Events are rate limited per object. An Event that cannot be written is dropped, logged
 * and counted, because callers must never wait for one.
 */

import { createHash } from 'node:crypto';
import type { KubeObject } from '../../../api/object.ts';
import {
  type Clock,
  between as elapsedBetween,
  minutes,
  seconds,
  type Tick,
  toRfc3339,
  toSeconds,
} from '../../../domain/base/time.ts';
import { describeError, type Log } from '../../runtime/log.ts';
import type { Cluster } from '../cluster.ts';
import { unlessCode } from '../requests.ts';
import { EVENTS } from '../resource-types.ts';
import { throttledLog } from '../watch/watch-log.ts';
import type { EventRecorder } from './events.ts';

/** Events of cluster-scoped objects live here, where kubectl describe looks for them. */
const NAMESPACE_OF_CLUSTER_SCOPED = 'default';
/** An identical Event within this time increments the count of the existing one. */
const AGGREGATION_WINDOW = minutes(60);
/** The token bucket for the new Events of one object, as in client-go. */
const BURST = 25;
const REFILL = seconds(30);
/** Events waiting to be written; more are dropped. Routine Events leave room for warnings. */
const MAX_WAITING = { Normal: 500, Warning: 1000 } as const;
/** Limits the objects and Events that are tracked. The least recently used are evicted. */
const MAX_TRACKED = 4096;
/** The API's limit on a message is 1024 bytes. */
const MAX_MESSAGE_BYTES = 1024;

export interface EventRecorderDeps {
  readonly cluster: Cluster;
  readonly clock: Clock;
  readonly log: Log;
  /** Name of this replica, shown as the Event's reporting instance. */
  readonly identity: string;
  /** Counts an Event that could not be written. */
  readonly onFailed: () => void;
}

interface PendingEvent {
  readonly key: string;
  readonly regarding: KubeObject;
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly message: string;
}

interface Written {
  readonly name: string;
  readonly namespace: string;
  readonly since: Tick;
  count: number;
}

interface Recorder extends EventRecorderDeps {
  readonly written: Map<string, Written>;
  readonly budgets: Map<string, { tokens: number; at: Tick }>;
}

/** Writes until `signal` aborts. */
export function createEventRecorder(deps: EventRecorderDeps, signal: AbortSignal): EventRecorder {
  const recorder: Recorder = { ...deps, written: new Map(), budgets: new Map() };
  const waiting: PendingEvent[] = [];
  let writing = false;
  // Thousands are dropped at once when many scenarios change.
  const overflowLog = throttledLog(deps.log, deps.clock, () => '');
  const drop = (pending: PendingEvent, error: string, log: Log = deps.log): void => {
    deps.onFailed();
    const { kind, metadata } = pending.regarding;
    log.warn({ kind, name: metadata.name, reason: pending.reason, error }, 'failed to write an Event');
  };
  const writeAll = async (): Promise<void> => {
    for (let pending = waiting.shift(); pending !== undefined; pending = waiting.shift()) {
      if (signal.aborted) return;
      try {
        await write(recorder, pending, signal);
      } catch (error) {
        if (!signal.aborted) drop(pending, describeError(error));
      }
    }
  };
  return {
    record: (regarding, type, reason, message) => {
      const text = truncate(message);
      const pending = { key: keyOf(regarding, type, reason, text), regarding, type, reason, message: text };
      if (waiting.length >= MAX_WAITING[type]) drop(pending, 'too many Events are waiting', overflowLog);
      else if (!isRepeated(recorder, pending) && !withinBudget(recorder, pending))
        drop(pending, 'rate limited');
      else waiting.push(pending);
      if (writing) return;
      writing = true;
      writeAll()
        .catch((error: unknown) => deps.log.error({ error: describeError(error) }, 'writing Events failed'))
        .finally(() => {
          writing = false;
        });
    },
  };
}

async function write(recorder: Recorder, pending: PendingEvent, signal: AbortSignal): Promise<void> {
  const { cluster, clock } = recorder;
  const before = isRepeated(recorder, pending) ? recorder.written.get(pending.key) : undefined;
  if (before !== undefined) {
    before.count += 1;
    const patch = { count: before.count, lastTimestamp: wholeSeconds(clock) };
    // The server expires Events after an hour or less, so create it again.
    if (await unlessCode(cluster.mergePatch(EVENTS, before, patch, signal), 'NotFound', false)) return;
  }
  const event = eventOf(recorder, pending);
  const { name, namespace = NAMESPACE_OF_CLUSTER_SCOPED } = event.metadata;
  await cluster.create(event, signal);
  remember(recorder.written, pending.key, { name, namespace, since: clock.tick(), count: 1 });
}

function eventOf({ clock, identity }: EventRecorderDeps, pending: PendingEvent): KubeObject {
  const { regarding, type, reason, message } = pending;
  const { apiVersion, kind, metadata } = regarding;
  const { name, namespace, uid, resourceVersion } = metadata;
  const now = wholeSeconds(clock);
  const suffix = createHash('sha256').update(`${pending.key} ${clock.now()}`).digest('hex').slice(0, 16);
  const eventNamespace = namespace ?? NAMESPACE_OF_CLUSTER_SCOPED;
  return {
    apiVersion: 'v1',
    kind: 'Event',
    metadata: { namespace: eventNamespace, name: `${name.slice(0, 230)}.${suffix}` },
    involvedObject: { apiVersion, kind, name, namespace, uid, resourceVersion },
    type,
    reason,
    message,
    count: 1,
    firstTimestamp: now,
    lastTimestamp: now,
    source: { component: 'antipode' },
    reportingComponent: 'antipode',
    reportingInstance: identity,
  };
}

function isRepeated({ written, clock }: Recorder, { key }: PendingEvent): boolean {
  const before = written.get(key);
  return before !== undefined && elapsedBetween(before.since, clock.tick()) < AGGREGATION_WINDOW;
}

/**
 * A bucket per object, so that one noisy object does not silence the others. Each reason for a warning has its own,
 * because two failovers use up an object's bucket, and a warning may be the only report of a split-brain risk.
 */
function withinBudget({ budgets, clock }: Recorder, { regarding, type, reason }: PendingEvent): boolean {
  const object = regarding.metadata.uid ?? `${regarding.kind}/${regarding.metadata.name}`;
  const key = type === 'Warning' ? `${object} ${reason}` : object;
  const now = clock.tick();
  const before = budgets.get(key) ?? { tokens: BURST, at: now };
  const refilled = toSeconds(elapsedBetween(before.at, now)) / toSeconds(REFILL);
  const tokens = Math.min(BURST, before.tokens + refilled);
  const allowed = tokens >= 1;
  remember(budgets, key, { tokens: allowed ? tokens - 1 : tokens, at: now });
  return allowed;
}

/** Sets an entry, and evicts the least recently used one if the map is full. */
function remember<V>(map: Map<string, V>, key: string, value: V): void {
  map.delete(key);
  map.set(key, value);
  if (map.size > MAX_TRACKED) map.delete(map.keys().next().value ?? '');
}

function keyOf(regarding: KubeObject, type: string, reason: string, message: string): string {
  const { namespace, name, uid } = regarding.metadata;
  return [regarding.kind, namespace ?? '', name, uid ?? '', type, reason, message].join('\n');
}

function truncate(message: string): string {
  const bytes = Buffer.from(message);
  if (bytes.length <= MAX_MESSAGE_BYTES) return message;
  // Truncating inside a character leaves a replacement character, which is removed.
  return `${bytes.toString('utf8', 0, MAX_MESSAGE_BYTES - 3).replace(/\uFFFD+$/u, '')}…`;
}

/** The API's Time has whole seconds. */
function wholeSeconds(clock: Clock): string {
  return toRfc3339(clock.now()).replace(/\.\d+Z$/, 'Z');
}
