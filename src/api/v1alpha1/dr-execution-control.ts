/** The part of a DRExecution's spec that may change while it runs: what people ask of it. */
import { z } from 'zod';

export const control = z
  .object({
    paused: z
      .boolean()
      .optional()
      .describe('No further step begins, and the execution does not end; steps that have begun go on.'),
    cancelled: z
      .boolean()
      .optional()
      .describe(
        'Nothing more is done but what has to be: of a test everything is removed, and a Switchover or Failback goes back unless a name has moved. What was restored otherwise stays. This cannot be taken back.',
      ),
    approved: z.boolean().optional().describe('Of an execution that waits for approval: it begins.'),
    moveNames: z
      .boolean()
      .optional()
      .describe('With `dns.moment: OnRequest`, names move as soon as that is ready which they lead to.'),
    retry: z
      .int()
      .min(0)
      .max(1_000_000)
      .optional()
      .describe(
        'Each time this is raised, steps that have failed are tried once more, and those that were not started because of them. An execution that has ended is not begun again.',
      ),
    skip: z
      .array(
        z.object({
          step: z
            .string()
            .min(1)
            .max(600)
            .describe('Id of a step of status.steps that restores, moves a name or checks; or `withdraw`.'),
          comment: z.string().min(1).max(1024).describe('Why; kept in the report.'),
        }),
      )
      .max(128)
      .optional()
      .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['step'] })
      .describe('Steps that are left out: what needs them goes on without them.'),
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
