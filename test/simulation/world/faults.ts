/** The faults that are in effect, and the one that waits for a write of the operator. */
import type { Scheduler } from '../kernel/scheduler.ts';
import type { Timeline } from '../kernel/timeline.ts';

export const WRITE_FAULTS = ['kill', 'freeze', 'reject', 'lose-response'] as const;
export type WriteFault = (typeof WRITE_FAULTS)[number];

export const ANY_WRITE = 'any';

export class Faults {
  /** The operator's writes so far, such as `north:POST:pods`. */
  readonly writes: string[] = [];
  armed: { readonly fault: WriteFault; readonly write: string; remaining: number } | undefined;
  /** The largest error that any clock has had. */
  maxSkewMillis = 0;
  readonly #active = new Map<string, () => void>();
  readonly #endedAt = new Map<string, number>();
  readonly #scheduler: Scheduler;
  readonly #timeline: Timeline;

  constructor(scheduler: Scheduler, timeline: Timeline) {
    this.#scheduler = scheduler;
    this.#timeline = timeline;
  }

  has(name: string): boolean {
    return this.#active.has(name);
  }

  /** @param seconds Infinity: until `endAll` */
  begin(name: string, seconds: number, undo?: () => void): void {
    const end = (): void => {
      if (this.#active.get(name) !== end) return;
      this.#active.delete(name);
      this.#endedAt.set(name, this.#scheduler.now);
      this.#timeline.note('steps', `ended: ${name}`);
      undo?.();
    };
    this.#active.set(name, end);
    if (seconds < Infinity) this.endAfter(name, seconds);
  }

  endAfter(name: string, seconds: number): void {
    const end = this.#active.get(name);
    if (end !== undefined) this.#scheduler.after(seconds * 1000, end);
  }

  endAll(): void {
    this.armed = undefined;
    this.endActive();
  }

  endActive(): void {
    for (const end of this.#active.values()) end();
  }

  /** For how long there has been no fault, apart from those that `ignored` matches. */
  quietSeconds(ignored?: RegExp): number {
    const counts = (name: string): boolean => ignored?.test(name) !== true;
    if ([...this.#active.keys()].some(counts)) return 0;
    const ends = [...this.#endedAt].flatMap(([name, at]) => (counts(name) ? at : []));
    return (this.#scheduler.now - Math.max(...ends)) / 1000;
  }

  /** Counts a write. @returns the fault that was waiting for it */
  strike(write: string): WriteFault | undefined {
    this.writes.push(write);
    const { armed } = this;
    if (armed === undefined || (armed.write !== ANY_WRITE && armed.write !== write)) return undefined;
    armed.remaining -= 1;
    if (armed.remaining > 0) return undefined;
    this.armed = undefined;
    this.#endedAt.set(armed.fault, this.#scheduler.now);
    this.#timeline.note('steps', `${armed.fault} at ${write}`);
    return armed.fault;
  }
}
