/** The messages between the runner and its worker processes. */
import type { Check, Violation } from '../invariants/checks.ts';
import type { Detail } from '../kernel/timeline.ts';
import type { Sequence } from '../sequence.ts';

export interface Job {
  /** The seed of a random run, or the steps to repeat. */
  readonly input: number | Sequence;
  readonly detail?: Detail;
}

export interface Result {
  /** The steps that were reached. They repeat the run exactly. */
  readonly sequence: Sequence;
  /** One for each of those steps. `firstWrite` is an index of `writes`. */
  readonly steps: readonly {
    readonly outcome: 'succeeded' | 'failed' | 'impossible';
    readonly firstWrite: number;
  }[];
  readonly violations: readonly Violation[];
  readonly judged: Partial<Record<Check, number>>;
  /** The operator's writes until the end of the last step. */
  readonly writes: readonly string[];
  readonly timeline: readonly string[];
  /** Of all writes and their times. */
  readonly digest: string;
}

export type Run = (job: Job) => Promise<Result>;
