/** What an engine found in the way of objects, as messages of steps tell of it. */
import type { Observation } from '../../../domain/execution/reducer.ts';
import type { ApplyOutcome } from '../../../replication/apply-outcome.ts';

/** How many objects a message names; the rest are counted. */
const NAMED = 5;

export const named = (texts: readonly string[]): string =>
  texts.slice(0, NAMED).join('; ') + (texts.length > NAMED ? `; and ${texts.length - NAMED} more` : '');

export type Obstacle = Exclude<ApplyOutcome, { kind: 'applied' }>;
export const isObstacle = (outcome: ApplyOutcome): outcome is Obstacle => outcome.kind !== 'applied';
export const describe = ({ key, message }: Obstacle): string =>
  message.includes(key) ? message : `${key}: ${message}`;

/** For obstacles that are all `awaited`. */
export const awaiting = (obstacles: readonly Obstacle[]): Observation => ({
  kind: 'waiting',
  message: named(obstacles.map(describe)),
  ...(obstacles.some((one) => one.kind === 'awaited' && one.isProgressing === true) && {
    isProgressing: true,
  }),
});
