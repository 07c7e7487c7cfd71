/** Quorum fields of a RegionHealth: the observers, their observations and votes, and the tally. */
import { z } from 'zod';
import { dnsLabel, labelValue, messageText, objectName, timestamp } from './common.ts';
import { intBetween, keyedBy, listOf, nonEmptyText, optionalInt, textUpTo, validatedBy } from './text.ts';

export const verdict = z.enum(['Healthy', 'Degraded', 'Failed', 'Unreachable', 'Unknown']);

const MAX_OBSERVERS = 8;
const byName = keyedBy('name');

const observerRef = z.object({
  name: dnsLabel.describe('Name of the observer, shown in messages.'),
  secretName: objectName.describe(
    "Secret in the operator's namespace with a kubeconfig that may read RegionHealths in the observer's cluster.",
  ),
  key: nonEmptyText(253).default('kubeconfig').describe('Key of the Secret.'),
});
export type ObserverRef = z.infer<typeof observerRef>;

export const quorumSpec = z
  .object({
    required: intBetween(2, MAX_OBSERVERS + 1)
      .optional()
      .describe(
        'Number of Failed votes required, counting this cluster. Must be a majority. Default: the smallest majority.',
      ),
    observers: listOf(MAX_OBSERVERS, observerRef)
      .min(1)
      .meta(byName)
      .describe('Other clusters that monitor a RegionHealth with the same name.'),
  })
  .meta(
    validatedBy(
      {
        rule: '!has(self.required) || self.required <= size(self.observers) + 1',
        message: 'required exceeds the number of observers plus this cluster: lower it, or add observers',
      },
      {
        rule: '!has(self.required) || 2 * self.required > size(self.observers) + 1',
        message: 'required must be more than half of the observers and this cluster: raise it, or remove it',
      },
    ),
  );

/**
 * Other Antipode versions read this. Fields may be added, but a field whose meaning changes
 * must get a new name.
 */
export const sharedView = z.object({
  sequence: z
    .int()
    .describe('Increases with every observation. Readers measure staleness with their own clocks.'),
  cluster: textUpTo(128)
    .optional()
    .describe("UID of the observing cluster's kube-system namespace. Each cluster has one vote."),
  region: textUpTo(63).describe('The `spec.region` that was observed.'),
  verdict: verdict.describe("This cluster's own verdict."),
  loss: z
    .object({
      zones: listOf(64, textUpTo(63)).describe('The failed zones.'),
      seconds: intBetween(0, 2_147_483_647).describe('How long they have been continuously failed.'),
    })
    .optional()
    .describe('The Failed vote. Present while the region has appeared failed for at least `failure.for`.'),
  cutOff: z
    .boolean()
    .describe('True if this cluster can reach no region at all, in which case it cannot vote.'),
  withheld: messageText
    .optional()
    .describe('Why this cluster could not vote Failed even if the whole region failed.'),
  message: messageText.describe('Explanation of the verdict.'),
});
export type SharedView = z.infer<typeof sharedView>;

const voterState = z.enum(['Counts', 'Blind', 'Waiting', 'Stale', 'Unreadable', 'CutOff', 'Duplicate']);
export type VoterState = z.infer<typeof voterState>;

export const quorumStatus = z.object({
  required: z.int().describe('Number of votes required for a Failed verdict.'),
  available: z
    .int()
    .describe('Number of voters that are up to date and able to detect a failure of the region.'),
  views: listOf(
    MAX_OBSERVERS + 1,
    z.object({
      name: nonEmptyText(63).describe('Name of the observer, or `this cluster`.'),
      standing: voterState.describe('Whether the observer can vote, or why not.'),
      verdict: verdict
        .optional()
        .describe("The observer's verdict. Absent if its view is stale or a duplicate."),
      message: messageText.describe(
        'Explanation of the verdict, or the problem with the observer and its fix.',
      ),
    }),
  )
    .meta(byName)
    .describe('This cluster and each observer.'),
});
export type QuorumStatus = z.infer<typeof quorumStatus>;

// The observations of a single cluster in the status of a RegionHealth.

export const zoneState = z.enum(['Healthy', 'Degraded', 'Failed', 'Unknown']);

export const zoneStatus = z.object({
  name: labelValue.describe('Value of the node label topology.kubernetes.io/zone.'),
  state: zoneState.describe('State of the zone.'),
  since: timestamp.describe("When the state last changed, by the observer's clock. Informational only."),
  nodesReady: optionalInt.describe('Number of ready nodes. Absent while the API server is unreachable.'),
  nodesTotal: optionalInt.describe('Number of nodes. Absent while the API server is unreachable.'),
  probesPassed: z.int().describe('Number of passing probes in this zone.'),
  probesTotal: z.int().describe('Number of probes in this zone.'),
  latencyMillis: optionalInt.describe('95th percentile over the recent successful probes, in milliseconds.'),
  message: messageText.describe('Explanation of the state.'),
});

export const observation = z.object({
  observer: nonEmptyText(253).describe('Name of the observer.'),
  sequence: sharedView.shape.sequence,
  verdict: verdict.describe("This observer's verdict."),
  controlPlaneReachable: z.boolean().describe('Whether the observer reached the API server.'),
  message: messageText.describe('Explanation of the verdict.'),
});
