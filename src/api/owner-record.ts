/** The file in which a store remembers that a scenario does not own its application, for `antipode recover`. */
import { z } from 'zod';
import { ownershipStatus } from './v1alpha1/dr-scenario-ownership.ts';

/** With neither `ownership` nor `deletedAt`, the scenario owns its application again. */
export const ownerRecord = z.object({
  version: z.literal(1),
  scenario: z.object({ namespace: z.string(), name: z.string() }),
  ownership: ownershipStatus.optional(),
  /** When the operator found that the DRScenario no longer exists. */
  deletedAt: z.iso.datetime().optional(),
});
export type OwnerRecord = z.infer<typeof ownerRecord>;
