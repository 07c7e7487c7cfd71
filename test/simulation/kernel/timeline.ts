/** What happened in a run, for its reader, and a digest with which two runs can be compared. */
import { createHash } from 'node:crypto';
import { type Scheduler, START } from './scheduler.ts';

/** Each level includes those before it. */
export const DETAILS = ['steps', 'status', 'writes', 'requests'] as const;
export type Detail = (typeof DETAILS)[number];

export class Timeline {
  readonly lines: string[] = [];
  readonly #scheduler: Scheduler;
  readonly #level: number;
  readonly #hash = createHash('sha1');

  constructor(scheduler: Scheduler, detail: Detail) {
    this.#scheduler = scheduler;
    this.#level = DETAILS.indexOf(detail);
  }

  shows(detail: Detail): boolean {
    return DETAILS.indexOf(detail) <= this.#level;
  }

  note(detail: Detail, text: string): void {
    if (!this.shows(detail)) return;
    const time = ((this.#scheduler.now - START) / 1000).toFixed(3).padStart(9);
    this.lines.push(`${time}  ${text.trimEnd().replaceAll('\n', '\n             ')}`);
  }

  /** Adds an effect, with its time, to the digest. */
  trace(text: string): void {
    this.#hash.update(`${this.#scheduler.now}${text}`);
  }

  digest(): string {
    return this.#hash.copy().digest('hex').slice(0, 12);
  }
}
