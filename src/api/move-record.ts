/** The file in which a store remembers a scenario's last move. docs/design/fencing-epochs.md describes its use. */
import { z } from 'zod';
import { placement } from './v1alpha1/placement.ts';

/** The `antipode.dev/runs-in` annotation has nine digits for the epoch. */
const epoch = z.int().min(0).max(100_000_000);

const recordedMove = placement
  .pick({ execution: true, startedAt: true, active: true, left: true, earlier: true, emergency: true })
  .extend({
    epoch,
    outcome: z.enum(['Running', 'Incomplete', 'Complete']),
    /** The UID of the first namespace in the target, which tells this application from others with the same names. */
    namespaceUid: z.string().optional(),
  });
export type RecordedMove = z.infer<typeof recordedMove>;

export const moveRecord = z.object({
  version: z.literal(1),
  scenario: z.object({ namespace: z.string(), name: z.string(), uid: z.string() }),
  /** The highest epoch that the scenario has used. */
  epoch,
  move: recordedMove.optional(),
});
export type MoveRecord = z.infer<typeof moveRecord>;
