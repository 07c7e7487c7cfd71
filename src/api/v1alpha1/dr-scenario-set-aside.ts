/** status.setAside and status.retainedVolumes: the volumes that may have the last copy of some data. */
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

const retainedVolume = z.object({
  region: z.string().max(253).describe('Where it is.'),
  volume: z.string().max(253).describe('Name of the PersistentVolume.'),
  claim: z.string().max(320).describe('The PVC whose data it has, as `namespace/name`.'),
});
export type RetainedVolume = z.infer<typeof retainedVolume>;
export const MAX_RETAINED_VOLUMES = 100;
export const retainedVolumesStatus = z
  .array(retainedVolume)
  .max(MAX_RETAINED_VOLUMES)
  .meta({ 'x-kubernetes-list-type': 'atomic' });
