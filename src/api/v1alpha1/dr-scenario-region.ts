/** The fields of a DRScenario's status that the plans and audits of a whole region read. */

import { z } from 'zod';
import { dnsLabel, timestamp } from './common.ts';
import { listOf, optionalBoolean, optionalInt, textUpTo } from './text.ts';

export const MAX_CALLS = 64;
export const MAX_CALL_CHANGES = 16;
export const MAX_EVIDENCE = 512;
export const MAX_BREACHES = 32;

export const callsStatus = listOf(
  MAX_CALLS,
  z.object({
    namespace: dnsLabel.describe('The namespace that is called.'),
    evidence: textUpTo(MAX_EVIDENCE).describe('The object and field that name it.'),
    isOptional: optionalBoolean.describe('Only a controller calls it.'),
  }),
);

export const callHistory = listOf(
  MAX_CALL_CHANGES,
  z.object({
    since: timestamp.describe('The first such point.'),
    namespaces: listOf(MAX_CALLS, textUpTo(63)).describe('What it calls.'),
  }),
);

const names = listOf(MAX_CALLS, textUpTo(600)).optional();

export const platformStatus = z.object({
  needs: listOf(
    MAX_CALLS,
    z.object({
      id: textUpTo(16).describe('Internal: its provider.'),
      what: textUpTo(400).describe('What is needed.'),
      registry: optionalBoolean.describe('It serves images.'),
      isOptional: optionalBoolean.describe('The application starts without it.'),
      isMutual: optionalBoolean.describe('Its provider needs a RoleBinding of the application.'),
    }),
  )
    .optional()
    .describe('Internal: what the recovery region lacks.'),
  serves: names.describe('Internal: the providers that it recovers.'),
  shared: names.describe(
    'Controllers that other applications use now. A fence spares them while that lasts.',
  ),
  addOn: z
    .enum(['Portable', 'Provided'])
    .optional()
    .describe('Set for an add-on. Provided: the recovery region has its own.'),
});
export type PlatformStatus = z.infer<typeof platformStatus>;

export const rpoHistory = z.object({
  since: timestamp.describe('When the record starts.'),
  breaches: listOf(
    MAX_BREACHES,
    z.object({
      from: timestamp.describe('When the RPO was first exceeded.'),
      to: timestamp.optional().describe('When it was met again. Absent while it is exceeded.'),
      metMillis: optionalInt.describe('For merged periods: how long the RPO was met between them.'),
    }),
  ).describe('The periods, oldest first. The closest ones are merged to fit.'),
});
export type RpoHistory = z.infer<typeof rpoHistory>;
