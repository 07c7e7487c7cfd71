/** Formats the objects that an engine could not apply for step messages. */
import type { Observation } from '../../../domain/execution/reducer.ts';
import { firstFew } from '../../../domain/first-few.ts';
import type { ApplyOutcome } from '../../../replication/apply-outcome.ts';

const MAX_LISTED = 5;

export const named = (texts: readonly string[]): string => firstFew(texts, MAX_LISTED, '; ');

export type Obstacle = Exclude<ApplyOutcome, { kind: 'applied' }>;
export const isObstacle = (outcome: ApplyOutcome): outcome is Obstacle => outcome.kind !== 'applied';
export const describe = ({ key, message }: Obstacle): string =>
  message.includes(key) ? message : `${key}: ${message}`;

/** Builds the observation for outcomes that are all `awaited`. */
export const awaiting = (outcomes: readonly Obstacle[]): Observation => ({
  kind: 'waiting',
  message: named(outcomes.map(describe)),
  ...(outcomes.some((outcome) => outcome.kind === 'awaited' && outcome.isProgressing === true) && {
    isProgressing: true,
  }),
});
