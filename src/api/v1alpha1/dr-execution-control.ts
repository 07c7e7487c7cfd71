/** `spec.control` of a DRExecution: the only fields that may change while it runs. */
import { z } from 'zod';

export const control = z
  .object({
    paused: z
      .boolean()
      .optional()
      .describe(
        'Pauses the execution. Running steps continue, no new step starts, and the execution does not finish.',
      ),
    cancelled: z
      .boolean()
      .optional()
      .describe(
        'Cancels the execution; this cannot be undone. A Test is cleaned up. A Switchover or Failback is rolled back unless a DNS record has already been switched, and a Failover unless it has begun to restore. Other restored objects are left in place.',
      ),
    approved: z.boolean().optional().describe('Approves an execution that has `approval: Required`.'),
    moveNames: z
      .boolean()
      .optional()
      .describe(
        'Approves the DNS cutover when `dns.moment` is `OnRequest`. Each record is switched once its backend is ready.',
      ),
    retry: z
      .int()
      .min(0)
      .max(1_000_000)
      .optional()
      .describe(
        'Increase this number to retry failed steps and the steps that were skipped because of them. Has no effect on a finished execution.',
      ),
    skip: z
      .array(
        z.object({
          step: z
            .string()
            .min(1)
            .max(600)
            .describe(
              'ID of a restore, DNS, check or scenario step in status.steps, `withdraw`, `recapture`, or `close` or `capture` of a Failover.',
            ),
          comment: z
            .string()
            .min(1)
            .max(1024)
            .describe('Reason for skipping the step, recorded in the report.'),
        }),
      )
      .max(128)
      .optional()
      .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['step'] })
      .describe('Steps to skip. Steps that depend on them continue without them.'),
  })
  .meta({
    'x-kubernetes-validations': [
      {
        rule: '!(has(oldSelf.cancelled) && oldSelf.cancelled) || (has(self.cancelled) && self.cancelled)',
        message: 'a cancelled execution stays cancelled: create another DRExecution',
      },
    ],
  });
export type Control = z.infer<typeof control>;
