/** The one event queue. It runs an event, lets all promises settle, and then advances virtual time to the next. */

export const START = Date.parse('2027-01-04T10:00:00Z');

/** A program that runs promises: an operator, a CLI command or the test script. */
export interface Process {
  readonly name: string;
  /** Its events are dropped, so none of its `finally` blocks runs. */
  isKilled: boolean;
  /** Its events wait until this time. */
  frozenUntil: number;
}

export const newProcess = (name: string): Process => ({ name, isKilled: false, frozenUntil: 0 });

export interface Timer {
  cancel(): void;
}

class QueuedEvent implements Timer {
  at: number;
  order: number;
  run: (() => void) | undefined;
  readonly owner: Process | undefined;

  constructor(at: number, order: number, run: () => void, owner: Process | undefined) {
    this.at = at;
    this.order = order;
    this.run = run;
    this.owner = owner;
  }

  cancel(): void {
    this.run = undefined;
  }

  isBefore(other: QueuedEvent): boolean {
    return this.at < other.at || (this.at === other.at && this.order < other.order);
  }
}

/** A model was asked for something that it does not implement. It ends the run. */
export class NotModelled extends Error {
  override readonly name = 'NotModelled';
}

const BATCH = 200;

/**
 * Gives a function that waits until all promises have settled. Node.js settles them between any two immediates, so a
 * batch of those shares one turn of the event loop and its system calls.
 */
function promiseBarrier(): () => Promise<void> {
  let queued = 0;
  let wake: () => void;
  const next = (): void => {
    queued -= 1;
    wake();
  };
  return () =>
    new Promise((resolve) => {
      wake = resolve;
      if (queued === 0) for (; queued < BATCH; queued += 1) setImmediate(next);
    });
}

export class Scheduler {
  /** In epoch milliseconds. */
  now = START;
  readonly #heap: QueuedEvent[] = [];
  readonly #script = newProcess('script');
  #order = 0;

  /** @param owner omit it for an event of a model, which must not use promises */
  after(delayMillis: number, run: () => void, owner?: Process): Timer {
    const event = new QueuedEvent(this.now + Math.max(0, Math.ceil(delayMillis)), this.#order++, run, owner);
    this.#push(event);
    return event;
  }

  /** For the script that `run` was given. */
  pause(delayMillis: number): Promise<void> {
    return new Promise((resolve) => this.after(delayMillis, resolve, this.#script));
  }

  /** Runs events until `script` ends. @throws what the script or an event throws */
  async run<T>(script: () => Promise<T>): Promise<T> {
    const state = { isDone: false };
    const settled = promiseBarrier();
    const result = this.pause(0).then(script);
    const end = (): boolean => (state.isDone = true);
    result.then(end, end);
    while (!state.isDone) {
      const event = this.#pop();
      if (event === undefined) throw new Error('the script is waiting, but no event is left');
      const { owner, run } = event;
      if (run === undefined || owner?.isKilled) continue;
      if (owner !== undefined && owner.frozenUntil > event.at) {
        event.at = owner.frozenUntil;
        event.order = this.#order++;
        this.#push(event);
        continue;
      }
      this.now = event.at;
      run();
      if (owner !== undefined) await settled();
    }
    return result;
  }

  #push(event: QueuedEvent): void {
    const heap = this.#heap;
    let index = heap.length;
    while (index > 0) {
      const parent = heap[(index - 1) >> 1];
      if (parent === undefined || !event.isBefore(parent)) break;
      heap[index] = parent;
      index = (index - 1) >> 1;
    }
    heap[index] = event;
  }

  #pop(): QueuedEvent | undefined {
    const heap = this.#heap;
    const [first, last] = [heap[0], heap.pop()];
    if (last === undefined || heap.length === 0) return first;
    let index = 0;
    for (;;) {
      const left = heap[2 * index + 1];
      const right = heap[2 * index + 2];
      const child = left !== undefined && right?.isBefore(left) ? right : left;
      if (child === undefined || !child.isBefore(last)) break;
      heap[index] = child;
      index = 2 * index + (child === left ? 1 : 2);
    }
    heap[index] = last;
    return first;
  }
}
