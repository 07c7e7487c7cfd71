/** Version 1 of the contract with Job and webhook replicators. docs/reference/replicator.v1.schema.json is generated from it. */
import { z } from 'zod';

/** The environment variable in which a Job receives the request. */
export const REQUEST_VARIABLE = 'ANTIPODE_REQUEST';

const request = z.object({
  version: z.literal(1).describe('Version of this contract. Ignore unknown fields.'),
  verb: z.enum(['prepare', 'status', 'demote', 'promote', 'verify']).describe('What to do.'),
  id: z.string().describe('Identifies the request. The same ID can arrive again.'),
  epoch: z
    .int()
    .describe('Increases with each move. Refuse to change a role for a lower epoch than you have seen.'),
  scenario: z.string().describe('The DRScenario, as `namespace/name`.'),
  subject: z.string().describe('Name of the replicator.'),
  from: z.string().describe('The region of the current primary.'),
  to: z.string().describe('The region of the replica.'),
  planned: z.boolean().describe('For `promote`: true if `from` was demoted, so that no write may be lost.'),
  token: z.string().optional().describe('For a planned `promote`: the token that `demote` returned.'),
  deadline: z.string().describe('RFC 3339 time after which the response is ignored.'),
});
export type ReplicatorRequest = z.infer<typeof request>;

export const replicatorResponse = z.object({
  state: z
    .enum(['Done', 'Working', 'Refused'])
    .describe('Working: the request is repeated until it is done.'),
  role: z
    .enum(['Primary', 'Replica', 'None'])
    .optional()
    .describe('The observed role of `from` for `demote`, and otherwise of `to`. Required with Done.'),
  lagSeconds: z
    .number()
    .min(0)
    .max(1e9)
    .optional()
    .describe('For `status`: the age of the oldest write that the replica lacks. Omit it if it is unknown.'),
  token: z.string().max(2048).optional().describe('For `demote`: identifies the last write.'),
  message: z.string().optional().describe('Shown to users.'),
});
export type ReplicatorResponse = z.infer<typeof replicatorResponse>;

export const replicatorContract = z
  .object({ request, response: replicatorResponse })
  .meta({ title: 'Antipode replicator contract, version 1' });
