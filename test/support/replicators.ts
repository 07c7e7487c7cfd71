/** Stand-ins for tests of controllers that use no replicator. */
import type { ReplicatorServices } from '../../src/replicators/replicator.ts';

export const NO_REPLICATOR_SERVICES: ReplicatorServices = {
  secrets: async () => undefined,
  signingKey: async (_, name) => ({ kind: 'unreadable', message: `there is no Secret ${name}` }),
  allowedUrls: undefined,
  random: () => 0,
};
