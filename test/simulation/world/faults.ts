/** The faults that are in effect, and the one that waits for a write of the operator. */
import type { Scheduler } from '../kernel/scheduler.ts';
import type { Timeline } from '../kernel/timeline.ts';

export const WRITE_FAULTS = ['kill', 'freeze', 'reject', 'lose-response'] as const;
export type WriteFault = (typeof WRITE_FAULTS)[number];

export const ANY_WRITE = 'any';
/** The finalizer of a controller that has stopped working. */
export const FINALIZER = 'example.com/backup';

interface Period {
  readonly name: string;
  readonly from: number;
  /** Infinity while it lasts. */
  until: number;
}

export class Faults {
  /** Oldest first. */
  readonly periods: Period[] = [];
  readonly #operatorSkews: { readonly millis: number; readonly until: number }[] = [];
  /** The operator's writes so far, such as `north:POST:pods`. */
  readonly writes: string[] = [];
  armed: { readonly fault: WriteFault; readonly write: string; remaining: number } | undefined;
  /** The largest error that any clock has had. */
  maxSkewMillis = 0;
  readonly #active = new Map<string, () => void>();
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
    const period = this.periods.find((one) => one.name === name && one.until === Infinity) ?? {
      name,
      from: this.#scheduler.now,
      until: Infinity,
    };
    if (!this.#active.has(name)) this.periods.push(period);
    const end = (): void => {
      if (this.#active.get(name) !== end) return;
      this.#active.delete(name);
      period.until = this.#scheduler.now;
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
    const ends = this.periods.flatMap(({ name, until }) => (ignored?.test(name) ? [] : until));
    return Math.max(0, this.#scheduler.now - Math.max(...ends)) / 1000;
  }

  /** Whether a fault that `pattern` matches was in effect at that time or later. */
  occurredSince(time: number, pattern: RegExp): boolean {
    return this.periods.some(({ name, until }) => until >= time && pattern.test(name));
  }

  noteOperatorSkew(millis: number, seconds: number): void {
    this.#operatorSkews.push({ millis, until: this.#scheduler.now + seconds * 1000 });
  }

  /**
   * By how much the operator's timestamps can shorten a period from `time` until now. A point that a fast clock dated
   * looks newer until that date has passed, and a slow clock dates the end too early.
   */
  understatementSince(time: number): number {
    const skews = this.#operatorSkews.flatMap(({ millis, until }) =>
      until + Math.max(0, millis) >= time ? millis : [],
    );
    return Math.max(0, ...skews) - Math.min(0, ...skews);
  }

  /** Counts a write. @returns the fault that was waiting for it */
  strike(write: string): WriteFault | undefined {
    this.writes.push(write);
    const { armed } = this;
    if (armed === undefined || (armed.write !== ANY_WRITE && armed.write !== write)) return undefined;
    armed.remaining -= 1;
    if (armed.remaining > 0) return undefined;
    this.armed = undefined;
    this.periods.push({ name: armed.fault, from: this.#scheduler.now, until: this.#scheduler.now });
    this.#timeline.note('steps', `${armed.fault} at ${write}`);
    return armed.fault;
  }
}
