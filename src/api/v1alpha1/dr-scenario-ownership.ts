/** `status.ownership` of a DRScenario: why it is not the scenario that recovers its application. */

import { z } from 'zod';
import { messageText, timestamp } from './common.ts';
import { flag } from './text.ts';

export const ownershipStatus = z.object({
  state: z
    .enum(['Duplicate', 'Blocked', 'RunsElsewhere', 'TakenOver', 'Ignored', 'NamespaceDeleted'])
    .describe(
      "Duplicate: another scenario recovers all its objects. Blocked: another scenario's fence would deny its Pods. RunsElsewhere: another scenario has moved the application. TakenOver, Ignored (by its policy) and NamespaceDeleted: it is retired.",
    ),
  since: timestamp.describe('When the operator first observed this state.'),
  message: messageText.describe('The cause.'),
  hasOnlyBucket: flag.describe(
    'Internal: the scenario that has taken over has no bucket, so `recover --all` still uses this one.',
  ),
});
export type OwnershipStatus = z.infer<typeof ownershipStatus>;
