/** The fields of a DRScenario's status that the plans and audits of a whole region read. */
import { z } from 'zod';
import { dnsLabel, timestamp } from './common.ts';

export const MAX_CALLS = 64;
export const MAX_CALL_CHANGES = 16;
export const MAX_EVIDENCE = 512;
export const MAX_BREACHES = 32;

export const callsStatus = z
  .array(
    z.object({
      namespace: dnsLabel.describe('The namespace that is called.'),
      evidence: z.string().max(MAX_EVIDENCE).describe('The object and field that name it.'),
      isOptional: z.boolean().optional().describe('Only a controller calls it.'),
    }),
  )
  .max(MAX_CALLS)
  .meta({ 'x-kubernetes-list-type': 'atomic' });

export const callHistory = z
  .array(
    z.object({
      since: timestamp.describe('The first such point.'),
      namespaces: z
        .array(z.string().max(63))
        .max(MAX_CALLS)
        .meta({ 'x-kubernetes-list-type': 'atomic' })
        .describe('What it calls.'),
    }),
  )
  .max(MAX_CALL_CHANGES)
  .meta({ 'x-kubernetes-list-type': 'atomic' });

const ATOMIC = { 'x-kubernetes-list-type': 'atomic' };
const names = z.array(z.string().max(600)).max(MAX_CALLS).meta(ATOMIC).optional();

export const platformStatus = z.object({
  needs: z
    .array(
      z.object({
        id: z.string().max(16).describe('Internal: its provider.'),
        what: z.string().max(400).describe('What is needed.'),
        registry: z.boolean().optional().describe('It serves images.'),
        isOptional: z.boolean().optional().describe('The application starts without it.'),
        isMutual: z.boolean().optional().describe('Its provider needs a RoleBinding of the application.'),
      }),
    )
    .max(MAX_CALLS)
    .meta(ATOMIC)
    .optional()
    .describe('What the recovery region lacks.'),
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
  breaches: z
    .array(
      z.object({
        from: timestamp.describe('When the RPO was first exceeded.'),
        to: timestamp.optional().describe('When it was met again. Absent while it is exceeded.'),
        metMillis: z.int().optional().describe('For merged periods: how long the RPO was met between them.'),
      }),
    )
    .max(MAX_BREACHES)
    .meta({ 'x-kubernetes-list-type': 'atomic' })
    .describe('The periods, oldest first. The closest ones are merged to fit.'),
});
export type RpoHistory = z.infer<typeof rpoHistory>;
