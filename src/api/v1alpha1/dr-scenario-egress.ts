/** `spec.verification.allowEgress` of a DRScenario: the outside services that a DR test may reach. */
import { z } from 'zod';
import { textMatching } from './text.ts';

const entry = z
  .object({
    service: textMatching(
      /^[a-z0-9]([-a-z0-9]*[a-z0-9])?\/[a-z0-9]([-a-z0-9]*[a-z0-9])?$/,
      'must be namespace/name, e.g. vault/vault',
      { max: 127 },
    )
      .optional()
      .describe(
        'A Service in the recovery region, as `namespace/name`. `default/kubernetes` is the API server.',
      ),
    host: textMatching(
      /^([a-z0-9]([-a-z0-9]*[a-z0-9])?[.])+[a-z]([-a-z0-9]*[a-z0-9])?$/,
      'must be a lower-case host name without wildcards, e.g. vault.example.com',
      { max: 253 },
    )
      .optional()
      .describe('A host outside the cluster. It is resolved in the recovery region when the test starts.'),
    cidr: textMatching(
      /^([0-9]{1,3}([.][0-9]{1,3}){3}|[0-9a-f]*:[0-9a-f:]+)\/[0-9]{1,3}$/,
      'must be an address range, e.g. 10.8.0.0/24',
      { max: 43 },
    )
      .optional()
      .describe('An address range outside the cluster.'),
    port: z.int().min(1).max(65_535).describe('The TCP port.'),
  })
  .meta({
    'x-kubernetes-validations': [
      {
        rule: '[has(self.service), has(self.host), has(self.cidr)].filter(one, one).size() == 1',
        message: 'set exactly one of service, host and cidr',
      },
    ],
  });
export type EgressEntry = z.infer<typeof entry>;

export const allowEgress = z
  .array(entry)
  .max(16)
  .meta({ 'x-kubernetes-list-type': 'atomic' })
  .optional()
  .describe(
    "Outside services that the test's Pods may connect to, such as a secrets manager. Default: none.",
  );
