/** `spec.failover` of a DRScenario: what starts a failover, and the safety limits. */

import { z } from 'zod';
import { objectName } from './common.ts';
import { durationText } from './text.ts';

export const priority = z
  .int()
  .min(-1_000_000)
  .max(1_000_000)
  .optional()
  .describe(
    'Automatic failovers, and the scenarios of a region execution, start in order of descending priority, after their dependencies. Default: 0.',
  );

export const failover = z
  .object({
    mode: z
      .enum(['Manual', 'Automatic', 'AutomaticWithApproval'])
      .default('Manual')
      .describe(
        'Manual: you create a DRExecution. Automatic: Antipode starts a failover when the active region is Failed. AutomaticWithApproval: Antipode creates the DRExecution, and it waits for your approval.',
      ),
    maxDataLoss: durationText('1s')
      .optional()
      .describe(
        'An automatic failover is refused if it would lose more data than this. Default: twice the RPO.',
      ),
    waitPeriod: durationText('1s')
      .optional()
      .describe(
        'Minimum time between the last failover, switchover or failback and an automatic failover. Default: none.',
      ),
    allowEmptyVolumes: z
      .boolean()
      .optional()
      .describe(
        'Ignored. Exclude the PVCs in replication.volumes.claims, or name them in acceptEmpty of a DRExecution.',
      ),
    reprotect: z
      .enum(['Automatic', 'Manual'])
      .optional()
      .describe(
        'Automatic (default): replication is reversed once the previous region is fenced, or at once if it is unreachable. Manual: it is not reversed until you set this to Automatic.',
      ),
    retiredRegions: z
      .array(objectName)
      .max(16)
      .optional()
      .meta({ 'x-kubernetes-list-type': 'set' })
      .describe(
        'Former regions of this scenario in which you guarantee that the application cannot run again. Antipode stops trying to fence them.',
      ),
    keepDivergence: durationText('1s')
      .optional()
      .describe(
        "How long to keep the previous region's volumes after a move that copied all of their data. Other volumes stay until you release them. Default: 720h (30 days).",
      ),
    stepTimeout: durationText('1s')
      .default('5m')
      .describe('How long one unit may take to become ready before its step fails.'),
  })
  .default({ mode: 'Manual', stepTimeout: '5m' });
