/** `spec.clusterRef` of a RegionHealth: a kubeconfig in a Secret, or an endpoint that needs no stored credentials. */
import { z } from 'zod';
import { dnsLabel, objectName } from './common.ts';
import { textMatching } from './text.ts';

export const clusterEndpoint = z.object({
  server: textMatching(/^https:\/\/[^\s/@]+(\/\S*)?$/, 'must be an https URL without user and password', {
    max: 2048,
  }).describe('URL of the API server.'),
  certificateAuthority: z
    .string()
    .min(1)
    .max(65_536)
    .optional()
    .describe("The API server's CA certificates, as PEM. Default: the public CAs."),
  tlsServerName: z
    .string()
    .min(1)
    .max(253)
    .optional()
    .describe("Name to expect in the server's certificate."),
  proxyURL: textMatching(
    /^[a-z0-9]+:\/\/[^\s@]+$/,
    "must be a URL without user and password; put a proxy that needs them in the operator's HTTPS_PROXY",
    { max: 2048 },
  )
    .optional()
    .describe("Proxy for this region. Default: the operator's HTTPS_PROXY."),
  serviceAccount: z
    .object({
      namespace: dnsLabel.describe('Its namespace.'),
      name: objectName.describe('Its name.'),
    })
    .default({ namespace: 'antipode-system', name: 'antipode-region' })
    .describe("The chart's ServiceAccount in the region, which the operator impersonates."),
});
export type ClusterEndpoint = z.infer<typeof clusterEndpoint>;

export const clusterRef = z
  .object({
    secretName: objectName.optional().describe("Secret in the operator's namespace that holds a kubeconfig."),
    key: z.string().min(1).max(253).default('kubeconfig').describe('Key of the Secret.'),
    endpoint: clusterEndpoint
      .optional()
      .describe(
        'Connects without a Secret, with the identity for this region in the chart value `regionIdentities`.',
      ),
  })
  .meta({
    'x-kubernetes-validations': [
      {
        rule: 'has(self.secretName) != has(self.endpoint)',
        message: 'set exactly one of secretName and endpoint',
      },
    ],
  });
