/** The part of a RegionHealth's status that says what one cluster sees by itself: of each zone, and of the whole. */
import { z } from 'zod';
import { labelValue, sentence, timestamp } from './common.ts';
import { verdict } from './region-health-quorum.ts';

export const zoneState = z.enum(['Healthy', 'Degraded', 'Failed', 'Unknown']);

export const zoneStatus = z.object({
  name: labelValue.describe('As in the node label topology.kubernetes.io/zone.'),
  state: zoneState.describe('How it is judged.'),
  since: timestamp.describe('Since when, on the clock of the observer that wrote it; for people.'),
  nodesReady: z.int().optional().describe('Absent while the control plane cannot be asked.'),
  nodesTotal: z.int().optional().describe('Absent while the control plane cannot be asked.'),
  probesPassed: z.int().describe('Probes of this zone that succeed.'),
  probesTotal: z.int().describe('Probes of this zone.'),
  latencyMillis: z
    .int()
    .optional()
    .describe('95th percentile over the recent successful probes, in milliseconds.'),
  message: sentence.describe('Why it is judged so.'),
});

export const observation = z.object({
  observer: z.string().min(1).max(253).describe('Who looked.'),
  sequence: z
    .int()
    .describe(
      'Grows by one with every observation of this observer: readers age it by their own clock since it last moved.',
    ),
  verdict: verdict.describe('What this observer concludes.'),
  controlPlaneReachable: z.boolean().describe('Whether the API server answered it.'),
  message: sentence.describe('Why.'),
});
