/** The entries of the chart values `access.stores` and `access.receivers`. A string applies to every scenario. */
import { z } from 'zod';
import { patterns } from './v1alpha1/access.ts';
import { objectName } from './v1alpha1/common.ts';
import { durationText } from './v1alpha1/text.ts';

export const scopedStore = z.strictObject({
  scenariosIn: patterns().min(1),
  location: z
    .string()
    .regex(
      /^(\/|(s3|gs|az|https?):\/\/)[^,\s]+$/,
      'must be a directory or a bucket, e.g. s3://bucket/folder',
    ),
  secrets: z.array(objectName).default([]),
  use: z.enum(['Store', 'Replicator']).default('Store'),
  maxLockPeriod: durationText('1m').optional(),
});
export type ScopedStore = z.infer<typeof scopedStore>;

export const scopedReceiver = z.strictObject({
  scenariosIn: patterns().min(1),
  url: z.string().regex(/^(https?|tcp):\/\/[^,\s@]+$/, 'must be a URL, e.g. https://hooks.example.com/shop'),
});

export type StoreEntry = string | ScopedStore;
export type ReceiverEntry = string | z.infer<typeof scopedReceiver>;
