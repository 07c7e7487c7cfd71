/** Formats the objects that an engine could not apply for step messages. */

import { firstFew } from '../../../domain/base/first-few.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import type { ApplyOutcome } from '../../../replication/apply-outcome.ts';

const MAX_LISTED = 5;

export const joinMessages = (texts: readonly string[]): string => firstFew(texts, MAX_LISTED, '; ');

export type Unapplied = Exclude<ApplyOutcome, { kind: 'applied' }>;
export const isUnapplied = (outcome: ApplyOutcome): outcome is Unapplied => outcome.kind !== 'applied';
export const describeUnapplied = ({ key, message }: Unapplied): string =>
  message.includes(key) ? message : `${key}: ${message}`;

/** Builds the observation for outcomes that are all `awaited`. */
export const awaiting = (outcomes: readonly Unapplied[]): Observation => ({
  kind: 'waiting',
  message: joinMessages(outcomes.map(describeUnapplied)),
  ...(outcomes.some((outcome) => outcome.kind === 'awaited' && outcome.isProgressing === true) && {
    isProgressing: true,
  }),
});
