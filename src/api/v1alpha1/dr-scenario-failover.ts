/** The part of a DRScenario's spec that says who decides on a failover, and its limits. */
import { z } from 'zod';
import { durationText } from './text.ts';

export const priority = z
  .int()
  .min(-1_000_000)
  .max(1_000_000)
  .optional()
  .describe(
    'Of automatic failovers that wait for their turn, that with the highest begins first. Default: 0.',
  );

export const failover = z
  .object({
    mode: z
      .enum(['Manual', 'Automatic', 'AutomaticWithApproval'])
      .default('Manual')
      .describe(
        'Who decides: a person with a DRExecution, or Antipode when the region is judged Failed; with approval it prepares the failover, and a person lets it begin.',
      ),
    maxDataLoss: durationText('1s')
      .optional()
      .describe('Automatic failover is refused when more would be lost. Default: twice the RPO.'),
    waitPeriod: durationText('1s')
      .optional()
      .describe('For so long after the end of a move, no failover starts by itself. Default: no such time.'),
    allowEmptyVolumes: z
      .boolean()
      .default(false)
      .describe(
        'Whether a failover may start by itself although the data of some volume claims is not in the recovery point, so that they come back empty. Claims that replication.volumes excludes do not count.',
      ),
    reprotect: z
      .enum(['Automatic', 'Manual'])
      .optional()
      .describe(
        'Automatic, the default: copying turns round once the region that was left is closed. Manual: not before this is set to Automatic.',
      ),
    keepDivergence: durationText('1s')
      .optional()
      .describe(
        'How long that is kept which a region had of its own when it was left: the list of its objects, and volumes that a return replaces. Default: 720h, 30 days.',
      ),
    stepTimeout: durationText('1s')
      .default('5m')
      .describe('How long one unit may take to become ready before its step fails.'),
  })
  .default({ mode: 'Manual', allowEmptyVolumes: false, stepTimeout: '5m' });
