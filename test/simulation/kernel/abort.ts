/**
 * An AbortController with only the members that the product uses. Each request creates two, and those of Node.js,
 * which are full EventTargets, slow the simulation down.
 */

type Listener = (this: Signal) => void;

class Signal {
  aborted = false;
  reason: unknown;
  #listeners: Listener[] = [];

  static abort(reason?: unknown): Signal {
    const signal = new Signal();
    signal.fire(reason);
    return signal;
  }

  static any(signals: readonly Signal[]): Signal {
    const combined = new Signal();
    for (const signal of signals)
      if (signal.aborted) combined.fire(signal.reason);
      else signal.addEventListener('abort', () => combined.fire(signal.reason));
    return combined;
  }

  throwIfAborted(): void {
    if (this.aborted) throw this.reason;
  }

  addEventListener(_type: 'abort', listener: Listener): void {
    if (!this.#listeners.includes(listener)) this.#listeners = [...this.#listeners, listener];
  }

  removeEventListener(_type: 'abort', listener: Listener): void {
    this.#listeners = this.#listeners.filter((other) => other !== listener);
  }

  /** `events.setMaxListeners` calls it. There is no limit to raise. */
  setMaxListeners(): this {
    return this;
  }

  fire(reason: unknown): void {
    if (this.aborted) return;
    this.aborted = true;
    this.reason = reason ?? new DOMException('This operation was aborted', 'AbortError');
    for (const listener of this.#listeners) if (this.#listeners.includes(listener)) listener.call(this);
  }
}

class Controller {
  readonly signal = new Signal();

  abort(reason?: unknown): void {
    this.signal.fire(reason);
  }
}

export const LIGHT_ABORT = { AbortController: Controller, AbortSignal: Signal };
