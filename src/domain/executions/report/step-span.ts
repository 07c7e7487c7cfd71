/** The time interval during which a step ran. Pure. */
import { fromRfc3339, type Instant } from '../../base/time.ts';

export interface StepSpan {
  readonly from: Instant;
  readonly to: Instant;
}

interface Dated {
  readonly startedAt?: string | undefined;
  readonly finishedAt?: string | undefined;
}

/** Returns undefined if the step has not started or not finished. */
export function spanOf({ startedAt = '', finishedAt = '' }: Dated): StepSpan | undefined {
  const [from, to] = [fromRfc3339(startedAt), fromRfc3339(finishedAt)];
  return from === undefined || to === undefined ? undefined : { from, to };
}
