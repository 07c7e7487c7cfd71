/** Previews a suspended scenario. The status reports the result in place of a capture's. */

import { type Feature, STORE_READ_DEADLINE } from '../feature.ts';
import { createPreviews, type Preview, previewRequestOf } from './preview.ts';

export const previewFeature: Feature<typeof createPreviews, Preview> = {
  pool: { name: 'looks', workers: 4, deadline: STORE_READ_DEADLINE },
  create: createPreviews,
  start: (job, { key, inputs, decision }) => job.start(key, previewRequestOf(inputs, decision)),
  findings: (preview) => ({ preview }),
};
