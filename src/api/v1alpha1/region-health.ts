/** RegionHealth: how to reach a region's cluster, its health checks, and its current health. */
import { z } from 'zod';
import { access } from './access.ts';
import { conditions, dnsLabel, duration, labelValue, messageText, objectName, timestamp } from './common.ts';
import { AGE_COLUMN, column, type KindDefinition, messageColumn } from './kind-definition.ts';
import {
  observation,
  quorumSpec,
  quorumStatus,
  sharedView,
  verdict,
  zoneStatus,
} from './region-health-quorum.ts';
import {
  durationText,
  exactlyOneOf,
  flag,
  intBetween,
  keyedBy,
  listOf,
  nonEmptyText,
  optionalBoolean,
  optionalInt,
  portNumber,
  textMatching,
  textUpTo,
  UNIQUE,
  validatedBy,
} from './text.ts';

// `spec.clusterRef` of a RegionHealth: a kubeconfig in a Secret, or an endpoint that needs no stored credentials.

export const clusterEndpoint = z.object({
  server: textMatching(/^https:\/\/[^\s/@]+(\/\S*)?$/, 'must be an https URL without user and password', {
    max: 2048,
  }).describe('URL of the API server.'),
  certificateAuthority: nonEmptyText(65_536)
    .optional()
    .describe("The API server's CA certificates, as PEM. Default: the public CAs."),
  tlsServerName: nonEmptyText(253).optional().describe("Name to expect in the server's certificate."),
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
    key: nonEmptyText(253).default('kubeconfig').describe('Key of the Secret.'),
    endpoint: clusterEndpoint
      .optional()
      .describe(
        'Connects without a Secret, with the identity for this region in the chart value `regionIdentities`.',
      ),
  })
  .meta(validatedBy(exactlyOneOf('secretName', 'endpoint')));

const httpProbe = z.object({
  url: textMatching(
    /^https?:\/\/[^\s/@]+(\/\S*)?$/,
    'must be an http or https URL without user and password, e.g. https://shop.example.com/healthz',
    { max: 2048 },
  ).describe(
    'URL to GET. Redirects to the same host are followed; a redirect to another host makes the probe inconclusive.',
  ),
  expectedStatus: listOf(16, intBetween(100, 599))
    .default([200])
    .meta(UNIQUE)
    .describe('Status codes that count as success; a redirect that is listed is not followed.'),
});

const tcpProbe = z.object({
  host: nonEmptyText(253).describe('Name or IP address.'),
  port: portNumber.describe('TCP port. The probe passes when the connection opens.'),
});

const probe = z
  .object({
    name: dnsLabel.describe('Unique among the probes of this region.'),
    zone: labelValue
      .optional()
      .describe('The zone that this probe checks. If absent, it checks the whole region.'),
    scenario: textUpTo(317)
      .optional()
      .describe(
        'The DRScenario, as `namespace/name`, whose application answers this probe. While it is fenced in this region, a failing probe does not make the region Degraded. Default: this applies only if every scenario in the region is fenced.',
      ),
    http: httpProbe.optional().describe('An HTTP request.'),
    tcp: tcpProbe.optional().describe('A TCP connection.'),
  })
  .meta(validatedBy(exactlyOneOf('http', 'tcp')));

const intOrString = (rule: string, message: string) => ({
  'x-kubernetes-int-or-string': true,
  ...validatedBy({ rule, message }),
});

const failure = z.object({
  zones: z
    .union([z.int(), z.string()])
    .default('100%')
    .meta(
      intOrString(
        "type(self) == int ? int(self) >= 1 && int(self) <= 64 : string(self).matches(r'^(100|[1-9][0-9]?)%$')",
        'must be a number of zones from 1 to 64, or a percentage from 1% to 100% in quotes',
      ),
    )
    .describe(
      'How many zones (a number, or a percentage rounded up) must be failed for the region to be failed.',
    ),
  for: duration.default('60s').describe('How long they must stay failed before the verdict is Failed.'),
  recoverAfter: duration.default('5m').describe('Quiet time before a failed region counts as recovered.'),
  minReadyNodes: textMatching(/^(100|[1-9]?[0-9])%$/, 'must be a percentage from 0% to 100%, e.g. 50%', {
    min: 2,
    max: 4,
  })
    .default('50%')
    .describe('A zone with a smaller share of ready nodes is Failed, or Degraded while its own probes pass.'),
  probesSuffice: optionalBoolean.describe(
    'Whether failing probes alone mark the region Failed, even while its API server and nodes are healthy. By default that is treated as an application outage.',
  ),
  maxLatency: durationText('1ms').optional().describe('Probes slower than this make their zone Degraded.'),
  maxErrors: textMatching(/^[1-9]?[0-9]%$/, 'must be a percentage from 0% to 99%, e.g. 10%', {
    min: 2,
    max: 3,
  })
    .optional()
    .describe('A probe with a higher error rate over its last 20 attempts makes its zone Degraded.'),
});

const limit = z
  .union([z.int(), textUpTo(32)])
  .meta(
    intOrString(
      "type(self) == int ? int(self) >= 1 : string(self).matches(r'^[1-9][0-9]*([.][0-9]+)?(m|[kMGTP]|[KMGTP]i)?$')",
      'must be a positive quantity, e.g. 200 for cpu or 800Gi for memory',
    ),
  );

export const autoscaling = z.object({
  limits: z
    .object({
      cpu: limit.optional().describe('Total CPU of all nodes, e.g. `200`.'),
      memory: limit.optional().describe('Total memory of all nodes, e.g. `800Gi`.'),
    })
    .optional()
    .describe('How far the cluster can grow. An absent limit is not checked.'),
  nodeStartTime: duration
    .default('3m')
    .describe(
      'How long a new node takes to become ready. It is added to an RTO prediction without measurements. If the zone of a pre-filled volume has no node, a failover waits up to a minute longer than this, and then downloads the data.',
    ),
});
export type Autoscaling = z.infer<typeof autoscaling>;

export const managementCluster = z.object({
  name: objectName.optional().describe('The RegionHealth of that cluster. Default: the objective cluster.'),
  destinations: listOf(64, nonEmptyText(512))
    .min(1)
    .optional()
    .describe(
      "How deployers there refer to this region: Argo CD's cluster name or server URL, or the Secret or ConfigMap of Flux's `spec.kubeConfig`, as `name` or `namespace/name`. Default: the name of this RegionHealth, with or without `-kubeconfig`, its server URL, and the ARN of its EKS identity.",
    ),
});
export type ManagementCluster = z.infer<typeof managementCluster>;

export const regionHealthSpec = z.object({
  region: labelValue.describe(
    "The region's name at its provider, as in the node label topology.kubernetes.io/region.",
  ),
  clusterRef: clusterRef
    .optional()
    .describe(
      "How to connect to the region's cluster. Omit it while a recovery region has no cluster: its scenarios are then only backed up.",
    ),
  probes: listOf(64, probe)
    .default([])
    .meta(keyedBy('name'))
    .describe(
      "Checks of the application's endpoints. They distinguish a region failure from a control plane outage.",
    ),
  interval: durationText('500ms')
    .default('5s')
    .describe(
      'Time between health checks. Reported data loss can exceed the real loss by up to this interval.',
    ),
  // An observation lasts as long as its slowest probe. With a longer timeout, every observation of a failed
  // region would exceed the reconcile deadline, and no verdict would ever be reached.
  probeTimeout: durationText('1ms', '30s').default('2s').describe('How long a probe may take.'),
  failure: failure.default(failure.parse({})).describe('When the region counts as failed.'),
  quorum: quorumSpec.optional().describe('Other clusters that must agree before the region is Failed.'),
  autoscaling: autoscaling
    .optional()
    .describe(
      'Declares that the cluster adds nodes on demand. Preflight checks then report a lack of nodes as a note.',
    ),
  managementCluster: managementCluster
    .optional()
    .describe(
      'Another cluster whose Flux or Argo CD deploys to this region. Its deployers are checked and suspended too.',
    ),
  access: access.optional(),
});
export type RegionHealthSpec = z.infer<typeof regionHealthSpec>;

export type Verdict = z.infer<typeof verdict>;
export type ZoneState = z.infer<typeof zoneStatus>['state'];

export const regionHealthStatus = z.object({
  observedGeneration: optionalInt.describe('The spec generation that this status describes.'),
  verdict: verdict.optional().describe('Health of the region, combining all observers.'),
  verdictSince: timestamp.optional().describe('When the verdict last changed.'),
  failingSince: timestamp.optional().describe('For a Failed region: when the failure was first observed.'),
  outage: z
    .object({
      downSince: timestamp
        .optional()
        .describe(
          'Since when every check has found nothing running. Data loss is measured up to here. Absent if the region may still accept writes.',
        ),
      validUntil: timestamp.describe('When this evidence expires, unless another check renews it.'),
    })
    .optional()
    .describe('For a Failed region: the evidence that it accepts no writes.'),
  recoversAt: timestamp
    .optional()
    .describe('For a Failed region that is healthy again: when `failure.recoverAfter` will have passed.'),
  lastServedAt: timestamp
    .optional()
    .describe("When a probe last passed, by the observer's clock. Users were served until then."),
  withheld: messageText
    .optional()
    .describe(
      'Why a failure of this region could not trigger an automatic failover with the current spec. Absent if it could.',
    ),
  message: messageText.optional().describe('Explanation of the verdict.'),
  zonesFailed: optionalInt.describe('Number of Failed zones.'),
  zonesTotal: optionalInt.describe('Number of known zones.'),
  zonesHealthy: textUpTo(16).optional().describe('Healthy zones out of all zones, e.g. `2/3`.'),
  provenProbes: listOf(
    64,
    z.object({
      name: dnsLabel.describe('Name of the probe.'),
      asked: nonEmptyText(64).describe("Digest of the probe's settings when it passed."),
    }),
  )
    .optional()
    .meta(keyedBy('name'))
    .describe(
      'Internal: probes that have passed at least once with their current settings. Failures of other probes are ignored.',
    ),
  clusterUid: textUpTo(128)
    .optional()
    .describe(
      'UID of the kube-system namespace of the cluster that the region is known to be. No other cluster is used, unless the annotation `antipode.dev/cluster-uid` names it.',
    ),
  otherClusterUid: textUpTo(128)
    .optional()
    .describe(
      "UID of another cluster that has answered in the region's place. Absent once the region's own cluster answers.",
    ),
  rejected: flag.describe(
    'Internal: a server answers, but its certificate or its answer to the credentials shows that it cannot be used. It may be another cluster.',
  ),
  absent: flag.describe('True while the region has no cluster, because `spec.clusterRef` is omitted.'),
  scenariosIn: listOf(256, textUpTo(63))
    .optional()
    .describe(
      "The namespaces whose scenarios may use the region: those in `spec.access`, or without it the administrators'.",
    ),
  kubeconfigDigest: textUpTo(64)
    .optional()
    .describe(
      'Internal: digest of the kubeconfig that this status describes. It changes once a new kubeconfig has been tried.',
    ),
  operator: z
    .object({
      namespace: textUpTo(63).describe('Namespace of its Pods and its Lease.'),
      shard: textUpTo(63).optional().describe('Absent for the main operator.'),
    })
    .optional()
    .describe('The operator that checks this region. Absent while the spec is invalid.'),
  objective: flag.describe(
    "True if Antipode itself runs in this region, which by default cannot be a source or recovery region. Absent otherwise, or if the objective cluster's nodes have no region label.",
  ),
  zones: listOf(64, zoneStatus).optional().meta(keyedBy('name')).describe('State of each zone.'),
  observations: listOf(16, observation)
    .optional()
    .meta(keyedBy('observer'))
    .describe("This cluster's own observation."),
  view: sharedView
    .optional()
    .describe(
      'Internal: the view that this cluster shares with others, when it is an observer or has a quorum.',
    ),
  quorum: quorumStatus.optional().describe('The voters and their verdicts.'),
  conditions: conditions.optional(),
});
export type RegionHealthStatus = z.infer<typeof regionHealthStatus>;

export const regionHealthKind: KindDefinition<RegionHealthSpec, RegionHealthStatus> = {
  kind: 'RegionHealth',
  plural: 'regionhealths',
  shortNames: ['rh'],
  scope: 'Cluster',
  description: 'Declares a region: how to reach its cluster and how to check its health.',
  spec: regionHealthSpec,
  status: regionHealthStatus,
  rules: [],
  columns: [
    column('Region', '.spec.region', "The region's name at its provider."),
    column('Verdict', '.status.verdict', 'Health of the region.'),
    column('Since', '.status.verdictSince', 'Time since the verdict last changed.', 'date'),
    column('Zones', '.status.zonesHealthy', 'Healthy zones out of all zones.'),
    column(
      'Control plane',
      ".status.conditions[?(@.type=='Reachable')].status",
      'Whether the API server is reachable.',
    ),
    AGE_COLUMN,
    messageColumn('Explanation of the verdict.'),
  ],
};
