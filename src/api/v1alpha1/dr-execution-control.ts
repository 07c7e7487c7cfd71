/** What a user exchanges with a running DRExecution: `spec.control`, and the request and download of an Inspect. */
import { z } from 'zod';
import { dnsLabel, objectName } from './common.ts';
import {
  intBetween,
  keyedBy,
  listOf,
  nonEmptyText,
  optionalBoolean,
  textMatching,
  validatedBy,
} from './text.ts';

export const control = z
  .object({
    paused: optionalBoolean.describe(
      'Pauses the execution. Running steps continue, no new step starts, and the execution does not finish.',
    ),
    cancelled: optionalBoolean.describe(
      'Cancels the execution; this cannot be undone. A Test is cleaned up. A Switchover or Failback is rolled back unless a DNS record has already been switched, and a Failover unless it has begun to restore. Other restored objects are left in place.',
    ),
    approved: optionalBoolean.describe('Approves an execution that has `approval: Required`.'),
    moveNames: optionalBoolean.describe(
      'Approves the DNS cutover when `dns.moment` is `OnRequest`. Each record is switched once its backend is ready.',
    ),
    retry: intBetween(0, 1_000_000)
      .optional()
      .describe(
        'Increase this number to retry failed steps and the steps that were skipped because of them. Has no effect on a finished execution.',
      ),
    skip: listOf(
      128,
      z.object({
        step: nonEmptyText(600).describe(
          'ID of a restore, DNS, check or scenario step in status.steps, `withdraw`, `recapture`, or `close` or `capture` of a Failover.',
        ),
        comment: nonEmptyText(1024).describe('Reason for skipping the step, recorded in the report.'),
      }),
    )
      .optional()
      .meta(keyedBy('step'))
      .describe('Steps to skip. Steps that depend on them continue without them.'),
  })
  .meta(
    validatedBy({
      rule: '!(has(oldSelf.cancelled) && oldSelf.cancelled) || (has(self.cancelled) && self.cancelled)',
      message: 'a cancelled execution stays cancelled: create another DRExecution',
    }),
  );
export type Control = z.infer<typeof control>;

// `spec.inspect` and `status.download` of a DRExecution of kind Inspect.

export const inspect = z
  .object({
    action: z
      .enum(['Diff', 'List', 'Download'])
      .describe('Compare objects, list a folder, or download a file or folder.'),
    against: objectName
      .optional()
      .describe('For Diff: the other recovery point. Default: the active region.'),
    pvc: textMatching(/^[-a-z0-9]+\/[-.a-z0-9]+$/, 'must be `namespace/name`', { max: 317 })
      .optional()
      .describe('For List and Download: the PVC, as `namespace/name`. Without it, List lists the PVCs.'),
    path: textMatching(/^\/[\s\S]*$/, 'must start with a slash', { max: 4096 })
      .default('/')
      .describe('The path within the volume.'),
    recipient: textMatching(/^age1[a-z0-9]{58}$/, 'must be an age public key', { max: 62 }).describe(
      'The age public key for which the result is encrypted.',
    ),
  })
  .meta(
    validatedBy({
      rule: "self.action == 'List' || (self.action == 'Diff') != has(self.pvc)",
      message: '`pvc` is required for Download, and not allowed for Diff',
    }),
  );
export type InspectRequest = z.infer<typeof inspect>;

export const download = z.object({
  service: z
    .object({ namespace: dnsLabel.describe('Its namespace.'), name: dnsLabel.describe('Its name.') })
    .optional()
    .describe(
      "The operator's Service. Absent if the operator runs outside a cluster, on the loopback address.",
    ),
  port: z.int().describe('The port.'),
});
export type DownloadAddress = z.infer<typeof download>;
