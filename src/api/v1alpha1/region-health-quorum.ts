/** The part of a RegionHealth by which several clusters judge one region: whom to ask, what each says, and the count. */
import { z } from 'zod';
import { dnsLabel, objectName, sentence } from './common.ts';

export const verdict = z.enum(['Healthy', 'Degraded', 'Failed', 'Unreachable', 'Unknown']);

const MAX_OBSERVERS = 8;
const byName = { 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] };

const observerRef = z.object({
  name: dnsLabel.describe('What it is called in verdicts.'),
  secretName: objectName.describe(
    "Secret in the operator's namespace with a kubeconfig that may read RegionHealths in the observer's cluster.",
  ),
  key: z.string().min(1).max(253).default('kubeconfig').describe('Key of the Secret.'),
});
export type ObserverRef = z.infer<typeof observerRef>;

export const quorumSpec = z
  .object({
    required: z
      .int()
      .min(2)
      .max(MAX_OBSERVERS + 1)
      .optional()
      .describe(
        'How many must see the region failed, of the observers and this cluster: more than half. Without it, the fewest that are.',
      ),
    observers: z
      .array(observerRef)
      .min(1)
      .max(MAX_OBSERVERS)
      .meta(byName)
      .describe('Other clusters that watch a RegionHealth of the same name.'),
  })
  .meta({
    'x-kubernetes-validations': [
      {
        rule: '!has(self.required) || self.required <= size(self.observers) + 1',
        message: 'required is more than the observers and this cluster are: lower it, or add observers',
      },
      {
        rule: '!has(self.required) || 2 * self.required > size(self.observers) + 1',
        message:
          'required must be more than half of the observers and this cluster: raise it, or leave it out',
      },
    ],
  });

/**
 * Installations of other versions read this. Fields may be added, which they ignore; one that
 * changes its meaning needs another name.
 */
export const sharedView = z.object({
  sequence: z.int().describe('Grows with every observation: readers age the view by their own clocks.'),
  cluster: z
    .string()
    .max(128)
    .optional()
    .describe('Uid of the namespace kube-system of the cluster that looks: each has one vote.'),
  region: z.string().max(63).describe('The `spec.region` that it is of.'),
  verdict: verdict.describe('What this cluster concludes by itself.'),
  loss: z
    .object({
      zones: z
        .array(z.string().max(63))
        .max(64)
        .meta({ 'x-kubernetes-list-type': 'atomic' })
        .describe('Those that are failed.'),
      seconds: z.int().min(0).max(2_147_483_647).describe('For how long, without a break.'),
    })
    .optional()
    .describe('Its vote: the region has looked failed for `failure.for`, and still does.'),
  cutOff: z.boolean().describe('Whether it reaches no region at all: then its view does not count.'),
  withheld: sentence.optional().describe('Why it would not vote though the whole region were lost.'),
  message: sentence.describe('Why it concludes so.'),
});
export type SharedView = z.infer<typeof sharedView>;

const standing = z.enum(['Counts', 'Blind', 'Waiting', 'Stale', 'Unreadable', 'CutOff', 'Duplicate']);
export type ViewStanding = z.infer<typeof standing>;

export const quorumStatus = z.object({
  required: z.int().describe('Views that must agree on Failed.'),
  available: z.int().describe('Views that are fresh and would notice the loss of the region.'),
  views: z
    .array(
      z.object({
        name: z.string().min(1).max(63).describe('Of the observer, or `this cluster`.'),
        standing: standing.describe('Whether the view counts, or why not.'),
        verdict: verdict.optional().describe('What it sees; absent unless the view is fresh and its own.'),
        message: sentence.describe('Why it sees that, or what is wrong with the view and what to do.'),
      }),
    )
    .max(MAX_OBSERVERS + 1)
    .meta(byName)
    .describe('This cluster and each observer.'),
});
export type QuorumStatus = z.infer<typeof quorumStatus>;
