/** `status.feasibility` of a DRScenario: the results of the preflight checks. */

import { z } from 'zod';
import { messageText, timestamp } from './common.ts';
import { listOf, optionalInt, textUpTo } from './text.ts';

/** Ordered by severity: recovery would fail, would miss the RTO, would miss the RPO. */
export const findingReason = z.enum([
  'StoreInSourceRegion',
  'Unplannable',
  'RecoveryRefuses',
  'ControllerMissing',
  'DiscardsRestoredData',
  'SeparatesSharedFiles',
  'DeployerInterferes',
  'DeployerNotFound',
  'RecoveryTooSmall',
  'RegionTooSmall',
  'DependsOnSourceRegion',
  'RTOTooShort',
  'RPOTooShort',
]);
/** These values are also the reasons of the `Feasible` condition. */
export type FindingReason = z.infer<typeof findingReason>;

const finding = z.object({
  object: textUpTo(600).describe('The affected object or spec field.'),
  reason: findingReason.describe('Machine-readable reason. See the reasons reference.'),
  message: messageText.describe('Human-readable explanation.'),
  remedy: messageText.describe('How to fix it.'),
  mayStart: z.literal(true).optional().describe('The Pods would start despite it.'),
});

const note = z.object({
  object: textUpTo(600).describe(
    'The missing dependency (an object, hostname or IP address), or the object that uses it.',
  ),
  message: messageText.describe('What uses it, and why it is not replicated.'),
  remedy: messageText.describe('How to fix it.'),
});

export const feasibilityStatus = z.object({
  accepted: optionalInt.describe(
    'Number of objects that passed a server-side dry run in the recovery region.',
  ),
  notRehearsed: optionalInt.describe(
    'Number of objects that could not be dry-run, e.g. because their CRD does not exist there yet.',
  ),
  dryRunAt: timestamp
    .optional()
    .describe(
      'Internal: time of the last dry run, to within ten minutes. A restart postpones the next one only if this is recent.',
    ),
  findings: listOf(64, finding).describe('Problems that prevent meeting the objectives, most severe first.'),
  notes: listOf(64, note)
    .optional()
    .describe(
      'Hosts that no move switches, dependencies that would be missing in the recovery region, addresses of the source region that would remain, and chosen values that would be dropped.',
    ),
});
