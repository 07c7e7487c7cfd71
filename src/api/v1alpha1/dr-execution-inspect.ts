/** `spec.inspect` and `status.download` of a DRExecution of kind Inspect. */
import { z } from 'zod';
import { dnsLabel, objectName } from './common.ts';
import { textMatching } from './text.ts';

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
      .describe('For List and Download: the PVC, as `namespace/name`.'),
    path: textMatching(/^\/[\s\S]*$/, 'must start with a slash', { max: 4096 })
      .default('/')
      .describe('The path within the volume.'),
    recipient: textMatching(/^age1[a-z0-9]{58}$/, 'must be an age public key', { max: 62 }).describe(
      'The age public key for which the result is encrypted.',
    ),
  })
  .meta({
    'x-kubernetes-validations': [
      {
        rule: "(self.action == 'Diff') != has(self.pvc)",
        message: '`pvc` is required for List and Download, and not allowed for Diff',
      },
    ],
  });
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
