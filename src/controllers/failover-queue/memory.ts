/**
 * What this process adds to what its watches show: the turns it has given, which they show late, and ages
 * by its own clock. The next process lists the former before it decides, and counts the ages anew.
 */

import { type Begun, HOUR, type LineFacts } from '../../domain/failover-queue/line.ts';
import type { Sight, Start } from '../../domain/failover-queue/sight.ts';
import { between, elapsed, type Instant, type Tick } from '../../domain/time.ts';

/** By `namespace/name` of executions. */
export interface Memory {
  readonly started: Map<string, Start & { readonly changed: Tick }>;
  /** Since when it is its turn. */
  readonly called: Map<string, Tick>;
  /** Those that were let read their point. */
  readonly preparing: Set<string>;
}

export const emptyMemory = (): Memory => ({ started: new Map(), called: new Map(), preparing: new Set() });

/** Notes what has changed, and forgets what counts no more. */
export function remember(
  { started, called, preparing }: Memory,
  sight: Sight,
  now: Instant,
  tick: Tick,
): void {
  for (const [key, start] of sight.started) {
    const known = started.get(key);
    const isStill = known !== undefined && known.progress === start.progress;
    started.set(key, { ...start, changed: isStill ? known.changed : tick });
  }
  for (const [key, { startedAt }] of started) {
    const isPast = !sight.started.has(key) && elapsed(startedAt, now) >= HOUR;
    if (isPast || sight.refused.has(key)) started.delete(key);
  }
  const inLine = new Set(sight.candidates.map(({ key }) => key));
  for (const kept of [called, preparing])
    for (const key of kept.keys()) if (!inLine.has(key)) kept.delete(key);
}

export function recall(
  { started, called }: Memory,
  { candidates }: Sight,
  tick: Tick,
): Pick<LineFacts, 'begun' | 'candidates'> {
  return {
    begun: [...started.values()].map(
      ({ startedAt, progress, changed }): Begun => ({
        startedAt,
        stillFor: progress === undefined ? undefined : between(changed, tick),
      }),
    ),
    candidates: candidates
      .filter(({ key }) => !started.has(key))
      .map((one) => ({ ...one, calledFor: between(called.get(one.key) ?? tick, tick) })),
  };
}
