/** status.setAside: the pre-filled volumes that are kept while a mass deletion is unconfirmed. */
import { z } from 'zod';
import { messageText } from './common.ts';
import { MAX_VOLUME_STATUSES } from './dr-scenario-volumes.ts';

const setAsideVolume = z.object({
  region: z.string().max(253).describe('Where it is.'),
  volume: z.string().max(600).describe('Its kind and name.'),
  claim: z
    .string()
    .max(600)
    .optional()
    .describe('The PVC whose data it has, as `PersistentVolumeClaim/namespace/name`.'),
  point: z.string().max(253).optional().describe('The recovery point that restores this data.'),
  state: z
    .enum(['InStore', 'Uploading', 'OnlyCopy'])
    .describe('Whether the store has the data too. A Restore needs InStore, and a failover does not.'),
  message: messageText.optional().describe('For OnlyCopy: why it cannot be uploaded.'),
});
export type SetAsideVolume = z.infer<typeof setAsideVolume>;
export const setAsideStatus = z
  .array(setAsideVolume)
  .max(MAX_VOLUME_STATUSES)
  .meta({ 'x-kubernetes-list-type': 'atomic' });
