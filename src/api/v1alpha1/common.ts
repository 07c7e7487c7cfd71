/** Schemas that all kinds share: names, durations and conditions. */

import { z } from 'zod';
import { durationText, keyedBy, listOf, nonEmptyText, optionalInt, textMatching, textUpTo } from './text.ts';

export const GROUP = 'antipode.dev';
export const VERSION = 'v1alpha1';
export const API_VERSION = `${GROUP}/${VERSION}`;

/** A name as Kubernetes writes it (RFC 1123 label). */
export const dnsLabel = textMatching(
  /^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/,
  "must be a name of lower-case letters, digits and '-', starting and ending with a letter or digit",
  { max: 63 },
);
/** An object name (RFC 1123 subdomain). */
export const objectName = textMatching(
  /^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/,
  "must be a name of lower-case letters, digits, '-' and '.', starting and ending with a letter or digit",
  { max: 253 },
);
/** The value of a label, as providers name regions and zones: `eu-west-1a`, `RegionOne`, `nova`. */
export const labelValue = textMatching(
  /^[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$/,
  "must be the value of a label: letters, digits, '-', '_' and '.', starting and ending with a letter or digit, e.g. eu-west-1a",
  { max: 63 },
);
export const podSelector = z
  .record(nonEmptyText(317), textUpTo(63))
  .refine((labels) => Object.keys(labels).length > 0, 'must have a label')
  .meta({ maxProperties: 16 });

/** `0s`, `30s`, `5m`, `1h30m`; parsed by domain/base/time.ts. */
export const duration = durationText();
/** RFC 3339, written by Antipode. */
export const timestamp = textUpTo(40).meta({ format: 'date-time' });
/** A human-readable message. */
export const messageText = textUpTo(4096);

/** A status condition (KEP-1623). `reason` comes from the catalogue of the kind, in reasons/. */
const condition = z.object({
  type: nonEmptyText(63).describe('Condition type.'),
  status: z.enum(['True', 'False', 'Unknown']).describe('Condition status.'),
  observedGeneration: optionalInt.describe('The spec generation that the condition was evaluated for.'),
  lastTransitionTime: timestamp.describe('When `status` last changed.'),
  reason: nonEmptyText(128).describe('Machine-readable reason. See the reasons reference.'),
  message: messageText.describe('Human-readable explanation.'),
});
export type Condition = z.infer<typeof condition>;

export const conditions = listOf(32, condition)
  .meta(keyedBy('type'))
  .describe('Standard Kubernetes conditions.');
