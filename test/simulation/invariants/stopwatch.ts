/** Measures how long problems have lasted, because status may trail the world for a short time. */
import type { Scheduler } from '../kernel/scheduler.ts';

export class Stopwatch {
  readonly #scheduler: Scheduler;
  #previous = new Map<string, number>();
  #current = new Map<string, number>();

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  /** Starts a round of checks. A problem that the last round did not see has ended. */
  nextRound(): void {
    [this.#previous, this.#current] = [this.#current, new Map()];
  }

  /** Notes that a problem exists now. */
  secondsOf(problem: string): number {
    const since = this.#previous.get(problem) ?? this.#scheduler.now;
    this.#current.set(problem, since);
    return (this.#scheduler.now - since) / 1000;
  }

  get isRunning(): boolean {
    return this.#current.size > 0;
  }
}
