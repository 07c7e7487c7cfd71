/** The schema of a DRExecution's `status.evidence`, which records where its signed report is. */
import { z } from 'zod';
import { messageText, objectName, timestamp } from './common.ts';

export const evidence = z.object({
  state: z
    .enum(['Waiting', 'Written', 'None'])
    .describe(
      '`Waiting`: the report is not complete yet. `Written`: it is in the store. `None`: there is no store for it.',
    ),
  json: z.string().max(1024).optional().describe('Key of the signed JSON report in the store.'),
  html: z.string().max(1024).optional().describe('Key of the HTML version of the report in the store.'),
  configMap: objectName
    .optional()
    .describe(
      'ConfigMap in this namespace with a copy of both files, for `kubectl dr report --download` and the console.',
    ),
  keyId: z
    .string()
    .max(128)
    .optional()
    .describe('Fingerprint of the public key that verifies the signature.'),
  writtenAt: timestamp.optional().describe('When both files were written.'),
  message: messageText
    .optional()
    .describe('Why the report is delayed, missing, or not published in a ConfigMap.'),
});
export type EvidenceStatus = z.infer<typeof evidence>;
