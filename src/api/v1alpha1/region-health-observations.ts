/** The observations of a single cluster in the status of a RegionHealth. */
import { z } from 'zod';
import { labelValue, messageText, timestamp } from './common.ts';
import { verdict } from './region-health-quorum.ts';

export const zoneState = z.enum(['Healthy', 'Degraded', 'Failed', 'Unknown']);

export const zoneStatus = z.object({
  name: labelValue.describe('Value of the node label topology.kubernetes.io/zone.'),
  state: zoneState.describe('State of the zone.'),
  since: timestamp.describe("When the state last changed, by the observer's clock. Informational only."),
  nodesReady: z
    .int()
    .optional()
    .describe('Number of ready nodes. Absent while the API server is unreachable.'),
  nodesTotal: z.int().optional().describe('Number of nodes. Absent while the API server is unreachable.'),
  probesPassed: z.int().describe('Number of passing probes in this zone.'),
  probesTotal: z.int().describe('Number of probes in this zone.'),
  latencyMillis: z
    .int()
    .optional()
    .describe('95th percentile over the recent successful probes, in milliseconds.'),
  message: messageText.describe('Explanation of the state.'),
});

export const observation = z.object({
  observer: z.string().min(1).max(253).describe('Name of the observer.'),
  sequence: z
    .int()
    .describe('Increases with every observation. Readers measure staleness with their own clocks.'),
  verdict: verdict.describe("This observer's verdict."),
  controlPlaneReachable: z.boolean().describe('Whether the observer reached the API server.'),
  message: messageText.describe('Explanation of the verdict.'),
});
