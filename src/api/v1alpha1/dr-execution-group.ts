/** The fields of a DRExecution that acts on many scenarios of a region, and of the executions that it creates. */

import { z } from 'zod';
import { dnsLabel, objectName } from './common.ts';
import { labelSelector } from './dr-scenario-selection.ts';
import { intBetween, listOf, optionalBoolean, textMatching, textUpTo } from './text.ts';

/** The value of `spec.scenario` in such an execution. */
export const ALL_SCENARIOS = '*';

/** A test's DNS proxy gets all their names in one argument. */
export const MAX_JOINT_NAMESPACES = 500;

const patterns = listOf(
  2048,
  textMatching(
    /^([-a-z0-9*]+\/)?[-a-z0-9.*]+$/,
    'must be `name` or `namespace/name`, where `*` matches any text',
    { max: 128 },
  ),
);

export const group = z.object({
  region: objectName.describe(
    'The region in which the applications run. For a Failback, also their primary region.',
  ),
  only: patterns
    .optional()
    .describe(
      'The scenarios, as `name` or `namespace/name`; `*` matches any text. Default: all that are not suspended.',
    ),
  except: patterns.optional().describe('Scenarios to leave out. Their dependents start without them.'),
  matchLabels: labelSelector.shape.matchLabels.describe(
    'Labels that the scenarios must have, such as `antipode.dev/tier`.',
  ),
  allNamespaces: optionalBoolean.describe(
    "Includes the scenarios of all namespaces. Allowed only in the operator's namespace.",
  ),
  atOnce: intBetween(1, 1000)
    .optional()
    .describe(
      'How many scenarios start together. In a Failover or Test, one that has run for 30s no longer counts. Default: 10.',
    ),
});
export type GroupSpec = z.infer<typeof group>;

export const partOf = z.object({
  namespace: dnsLabel.describe('Its namespace.'),
  name: objectName.describe('Its name.'),
  uid: textUpTo(64).describe('Its UID.'),
  testNamespaces: listOf(MAX_JOINT_NAMESPACES, dnsLabel)
    .optional()
    .describe('For a Test: its namespaces that belong to the same team, or that this application calls.'),
});

export const predictedTimes = z.object({
  startMillis: z.int().describe('When the scenario starts, in milliseconds since the start of the group.'),
  readyMillis: z.int().describe('When it is ready, in milliseconds since the start of the group.'),
  alsoAfter: listOf(2048, textUpTo(600))
    .optional()
    .describe('Scenarios that come first but need not succeed, such as add-ons, as `namespace/name`.'),
});
