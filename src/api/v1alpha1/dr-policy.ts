/** DRPolicy: keeps a DRScenario for each application of a region, and reports what is not protected. */

import { z } from 'zod';
import { conditions, dnsLabel, timestamp } from './common.ts';
import { drScenarioKind, drScenarioSpec } from './dr-scenario.ts';
import { labelSelector, objectPatterns, resources } from './dr-scenario-selection.ts';
import { AGE_COLUMN, column, type KindDefinition } from './kind-definition.ts';
import { listOf, optionalInt, textMatching, textUpTo, validatedBy } from './text.ts';

const patterns = listOf(
  1024,
  textMatching(/^[-a-z0-9*]+$/, 'must be a namespace name, in which `*` matches any text', { max: 63 }),
);

const { source, recovery, objectives, priority } = drScenarioSpec.shape;
const { excludeKinds, exclude } = resources.shape;

const tier = z.object({
  name: dnsLabel.describe('Name of the tier. Its scenarios get the label `antipode.dev/tier`.'),
  matchLabels: labelSelector.shape.matchLabels.describe(
    'Labels that a namespace must have. Default: every namespace matches.',
  ),
  objectives,
  priority,
});

export const drPolicySpec = z.object({
  source: source.meta({
    description: source.description,
    ...validatedBy({
      rule: 'self == oldSelf',
      message: 'the source region cannot be changed: create another DRPolicy',
    }),
  }),
  recovery,
  namespaces: z
    .object({
      include: patterns
        .optional()
        .describe(
          'Names to protect; `*` matches any text. Default: all. A system namespace must be named in full. With an empty list, the policy only reports coverage.',
        ),
      selector: labelSelector.optional().describe('Labels that they must also have.'),
      ignore: patterns.optional().describe('Names that are unprotected on purpose.'),
    })
    .optional()
    .describe('The namespaces to protect. Default: all, except those of Kubernetes and Antipode.'),
  objects: z
    .object({
      include: objectPatterns
        .optional()
        .describe('Objects to protect. The scenario `kube-system` holds the cluster-scoped ones.'),
      ignore: objectPatterns.optional().describe('Objects that are unprotected on purpose.'),
    })
    .optional()
    .describe(
      "Cluster-scoped objects, and objects in system namespaces. The cluster's own components are never copied.",
    ),
  tiers: listOf(16, tier)
    .min(1)
    .describe(
      'Objectives by label. The first match applies, and a namespace without a match is not protected.',
    ),
  template: drScenarioSpec
    .pick({
      dependencies: true,
      replication: true,
      failover: true,
      verification: true,
      gitOps: true,
      notify: true,
    })
    .extend({
      resources: z
        .object({ excludeKinds, exclude })
        .optional()
        .describe('Objects to exclude from every scenario.'),
    })
    .optional()
    .describe('Settings that all scenarios share, as in the spec of a DRScenario.'),
});
export type DRPolicySpec = z.infer<typeof drPolicySpec>;

export const MAX_COVERAGE_ENTRIES = 1000;

const counts = z.object({
  protected: z.int().describe('Protected now.'),
  backedUp: optionalInt.describe('Only backed up, because the recovery region has no cluster.'),
  ignored: z.int().describe('Unprotected on purpose, or empty.'),
  unprotected: z.int().describe('None of these.'),
});

const entriesOf = (name: z.ZodString, max: number) =>
  listOf(
    max,
    z.object({
      name,
      state: z.enum(['Unprotected', 'Ignored']).describe('Its state.'),
      message: textUpTo(400).describe('The cause.'),
    }),
  ).describe('What is not protected, with the ignored ones last.');

export const MAX_OBJECT_ENTRIES = 300;

const objectCoverage = z.object({
  counts: counts
    .extend({ present: z.int().describe('The recovery region has an object of the same name.') })
    .describe('Numbers of objects.'),
  entries: entriesOf(textUpTo(512).describe('`Kind/name` or `Kind/namespace/name`.'), MAX_OBJECT_ENTRIES),
});
export type ObjectCoverage = z.infer<typeof objectCoverage>;

const coverage = z.object({
  observedAt: timestamp.optional().describe('When the region was last read, to the minute.'),
  namespaces: counts.describe('Numbers of namespaces.'),
  pvcs: counts.describe('Numbers of PVCs.'),
  entries: entriesOf(
    textUpTo(317).describe('A namespace, or a PVC as `namespace/name`.'),
    MAX_COVERAGE_ENTRIES,
  ),
  objects: objectCoverage
    .optional()
    .describe(
      'What users have added to the source at cluster scope and in system namespaces. Absent until that has been listed.',
    ),
});
export type RegionCoverage = z.infer<typeof coverage>;

const following = z.object({
  since: timestamp.describe('When the applications began to leave the source region.'),
  until: timestamp.optional().describe('When they were seen to have returned.'),
  cluster: textUpTo(64).optional().describe('Internal: the UID of the cluster that they moved to.'),
});
export type Following = z.infer<typeof following>;

export const drPolicyStatus = z.object({
  observedGeneration: optionalInt.describe('The spec generation that this status describes.'),
  sourceCluster: textUpTo(64)
    .optional()
    .describe('Internal: the UID of the cluster that scenarios are generated from.'),
  coverage: coverage
    .optional()
    .describe('The source region when it was last read, as far as the access rules show it.'),
  following: following
    .optional()
    .describe('Namespaces that are created in the recovery region during this period get a scenario.'),
  recoveryCoverage: coverage
    .optional()
    .describe(
      'The recovery region when it was last read: the applications that run there, and its new namespaces.',
    ),
  conditions: conditions.optional(),
});
export type DRPolicyStatus = z.infer<typeof drPolicyStatus>;

export const drPolicyKind: KindDefinition<DRPolicySpec, DRPolicyStatus> = {
  kind: 'DRPolicy',
  plural: 'drpolicies',
  shortNames: ['drp'],
  scope: 'Namespaced',
  description: 'Keeps a DRScenario for each application of a region, and reports what is not protected.',
  spec: drPolicySpec,
  status: drPolicyStatus,
  rules: [
    ...drScenarioKind.rules.filter(({ fieldPath }) => fieldPath === '.spec.recovery.region'),
    {
      rule: 'size(self.metadata.name) <= 63',
      message: 'metadata.name must be 63 characters or shorter: it labels the scenarios',
    },
  ],
  columns: [
    column('Source', '.spec.source.region', 'The primary region.'),
    column(
      'Ready',
      '.status.conditions[?(@.type=="Ready")].status',
      'Whether the scenarios and the counts are current.',
    ),
    ...(['Protected', 'Unprotected', 'Ignored'] as const).map((name) =>
      column(name, `.status.coverage.namespaces.${name.toLowerCase()}`, `${name} namespaces.`, 'integer'),
    ),
    AGE_COLUMN,
  ],
};
