# What this release installs:
#   operator  in the objective cluster: the CRDs and the operator
#   observer  in an additional cluster: monitors regions and votes in the quorum, but takes no action
#   source    in a region: a ServiceAccount for the operator, which is equivalent to cluster admin, the mover
#             and the fence agent
#   recovery  the same. The regions swap their roles in a failover, so both need the same permissions.
part: operator

image:
  repository: antipode
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

nameOverride: ""
fullnameOverride: ""

# Do not set this. It lets the chart refuse `helm upgrade --reuse-values` from a chart with other defaults.
defaultsRevision: 1

crds:
  # The CRDs are kept on uninstall, because deleting them would delete all scenarios and executions.
  install: true

# Allows scenarios whose recovery region is the region of this operator. A third region is safer: see
# docs/installation.md.
allowRecoveryRegion: false
# Also allows scenarios whose source is that region, as with a single cluster. The operator is then lost with them.
allowSourceRegion: false

# One replica is the leader and the others are on standby. With more than one, store.existingClaim must be ReadWriteMany.
replicas: 1
# Names of additional operators, each for the regions with its label. See docs/operate/sizing-and-cost.md.
shards: []
# The regions that trust an identity of the operator instead of a stored token, by the name of their RegionHealth.
# Example: {eu-west: {provider: ServiceAccount}}. Shards share them. See docs/operate/security.md.
regionIdentities: {}
# trace, debug, info, warn, error
logLevel: info

serviceAccount:
  # Default: the release's full name.
  name: ""
  # For the workload identity of the operator, and in a region for that of the fence agent.
  annotations: {}

# Namespaces that contain DRScenarios. The operator gets RBAC permission to write its Services (for DNS records)
# and ConfigMaps there. Empty: all namespaces.
scenarioNamespaces: []

# Where recovery points are kept, unless a scenario has its own spec.replication.store. Set one of s3, azure and gcs,
# with the fields that they have there. Their Secrets are in the namespace of this release. See docs/configure/bucket.md.
#   s3: { bucket: points, region: eu-central-1, credentialsSecret: bucket }
#   azure: { account: example, container: points, credentialsSecret: bucket }
#   gcs: { bucket: points, credentialsSecret: bucket }
store:
  # A PVC in this namespace, mounted at /var/lib/antipode. It is the store if no bucket is set. The mover cannot copy
  # volumes to it.
  existingClaim: ""
  # Copies the recovery points in the emptyDir of 0.5.0 or earlier to the store, with an init container and pods/exec in
  # this namespace. Helm and Flux add them only while such a Pod exists. With rendered manifests or Argo CD, turn this
  # off after the upgrade.
  migrate: true

# Access to each region is controlled by spec.access of its RegionHealth.
access:
  # Namespaces whose scenarios may use the store, the receivers in notify, and regions without spec.access. Anyone who
  # can create a DRScenario there controls those regions. `*` is a wildcard. This release's namespace always counts.
  # The namespace dr is created if it is listed and missing, and is never deleted.
  administrators: [dr]
  # Denies access to regions without spec.access, and allows only the stores and receivers listed below.
  closed: false
  # The directories and buckets that scenarios may use, with their Secrets. See docs/operate/security.md.
  #   - { scenariosIn: [team-shop], location: "s3://bucket/shop", secrets: [shop-bucket] }
  # location: a directory, s3://, gs://, az://ACCOUNT/CONTAINER or https://SERVER/BUCKET, and everything below it.
  # use: Store (default) or Replicator. maxLockPeriod: the longest Object Lock period, by default 720h.
  # Keep the entry of an earlier store until its points have expired. A plain location does not separate teams.
  # Empty: any, unless closed is true or spec.access limits the scenario to some namespaces.
  stores: []
  # URL prefixes that scenarios may make the operator call. A plain URL applies to every scenario.
  #   - { scenariosIn: [team-shop], url: "https://hooks.example.com/shop" }
  # Empty: any, unless closed is true. The receivers in notify are always allowed.
  receivers: []

# Limits on automatic failovers across all scenarios; 0 means no limit. Queued failovers start in order of
# spec.priority. See docs/configure/automatic-failover.md.
failovers:
  atOnce: 30
  perHour: 0

# Default notification receivers for scenarios without spec.notify, in the same format.
# Their Secrets are in the namespace of this release.
#   - name: pager
#     webhook: { format: PagerDuty, connectionSecret: pagerduty }
#   - name: on-call
#     alertmanager: { url: http://alertmanager.monitoring.svc.cluster.local:9093 }
notify: []

resources:
  requests: { cpu: 100m, memory: 128Mi }
  limits: { memory: 512Mi }

# For the operator. In a region, all but affinity and topologySpreadConstraints apply to the fence agent.
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
topologySpreadConstraints: []
priorityClassName: ""

# Added to the operator's container and Pod, for example for a proxy or a private CA. See README.md.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# Whether the operator, the console and the fence agent run as user and group 65532: Always, Never, or Auto, which omits the IDs
# if the cluster serves security.openshift.io/v1.
fixedIDs: Auto
# For the same Pods. Each field replaces the chart's default for that field. The defaults meet the
# restricted Pod Security Standard.
podSecurityContext: {}
securityContext: {}

podDisruptionBudget:
  # Node drains evict one replica at a time. Delete your own budget first: a Pod with two cannot be evicted.
  enabled: false

networkPolicy:
  # Allows ingress only to the HTTP port of the operator and the console, and to the operator's port for downloads.
  enabled: false
  # NetworkPolicy peers that may reach the operator's metrics, and the console. Empty: any.
  metricsFrom: []
  consoleFrom: []
  # The operator's egress rules; DNS is added. Empty: unrestricted. They must allow every API server, store, probe
  # and receiver: a region that the operator cannot reach looks like a failed one.
  egress: []

service:
  port: 8080
  annotations: {}

# groups: those that can fetch the diffs and files that they have requested. A request needs the permission to create a
# DRExecution, and only its creator can decrypt the result. Default: ["system:authenticated"], but none on GKE, where
# that group includes every Google account.
downloads: {}

# The web console. Users log in with a token for this cluster; see README.md. It has its own
# Deployment and Service, and uses the nodeSelector and tolerations above.
console:
  enabled: false
  replicas: 1
  resources:
    requests: { cpu: 20m, memory: 64Mi }
    limits: { memory: 256Mi }

# For the Prometheus operator.
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}

# Alerts, for the Prometheus operator.
prometheusRule:
  enabled: false
  labels: {}
  # Base URL of a copy of docs/runbooks. Each alert links to NAME.md there. Empty: alerts only name the file.
  runbooks: ""

# A Grafana dashboard, as a ConfigMap with the label grafana_dashboard for Grafana's sidecar.
dashboard:
  enabled: false
  # Additional labels, if the sidecar uses another selector.
  labels: {}
  # For example { grafana_folder: Recovery }, if the sidecar has a folderAnnotation.
  annotations: {}

# For a cluster whose Flux or Argo CD deploys to a region: see spec.managementCluster of a RegionHealth.
deployers:
  # Allows reading Kustomizations, HelmReleases, Applications and ApplicationSets in all namespaces.
  read: false
  # Namespaces in which a move may suspend them, e.g. [argocd]. Implies read. RBAC cannot limit a patch
  # to one field, so the ServiceAccount could change what they deploy.
  suspendIn: []

tests:
  # Image of the Pods that check a DR test's network isolation. Any image that has `node` and a numeric non-root
  # user, and can be pulled in the recovery region. Default: the operator's image.
  probeImage: ""
  # A Secret in the operator's namespace with which that image is pulled. It is copied to each DR test's namespaces.
  probePullSecret: ""

# part=source, part=recovery
recovery:
  # API groups of custom resources that may be restored. The default is all, because a missing permission would
  # only show during a failover. An explicit list also denies pods/exec and serviceaccounts/token.
  customGroups: ["*"]
  # With bothWays=false, still grants `delete` for replication.standby: Warm and replication.conflicts: Recreate.
  removal: false
  # Allows DR tests in this region: running commands and proxying to Services in their
  # namespaces. An admission policy restricts these permissions to test namespaces.
  tests: true
  # Allows checks with beforeDNS during a switchover or failback. It grants access to Services and exec into
  # Pods in all namespaces. Set it in both regions.
  moveChecks: false

# part=source, part=recovery: allows fencing, switchover and failback: updating admission policies, and deleting PVCs
# and every kind that can be restored. Without it, no scenario of this region is Protected. It also runs the fence
# agent, one Pod that fences this region through the bucket. See docs/design/fence-agent.md.
bothWays: true

# part=source, part=recovery: for scenarios with replication.engine velero.
velero:
  # Allows creating and deleting Velero backups and restores. Antipode touches only its own, but RBAC cannot
  # restrict that: the ServiceAccount has access to every backup of this Velero.
  enabled: false
  # Must exist.
  namespace: velero

# part=source, part=recovery: for database profiles and replication.hooks.
hooks:
  # Grants pods/exec in all namespaces, which gives access to everything those Pods can access, and allows
  # freezing KubeVirt guests. Without it, databases are not flushed before a copy, and hooks fail.
  enabled: true

# part=source, part=recovery: for scenarios with replication.replicators. See docs/configure/replicators.md.
replicators:
  # Set it in both regions. Allows reading the status of CloudNativePG instances, and installs an
  # admission policy that refuses accidental promotions of a replica.
  cloudNativePG: false

# part=source, part=recovery: the built-in mover, which copies volume data through the bucket. See docs/configure/volumes.md.
mover:
  # Mover Pods run the image above as root, in the namespace antipode-data. That namespace has the pre-filled volumes,
  # so it is kept if you turn this off or uninstall the release.
  enabled: true
  # Mover Pods that run at the same time in this region. Failovers and planned moves are not limited.
  maxPods: 4
  # Bytes per second for all of these Pods together, for example 100Mi. Empty: no limit.
  bandwidth: ""
  # Memory limit of one Pod.
  memory: 1Gi
  # Size limit of the emptyDir that holds restic's cache.
  cacheSize: 4Gi
  # Ephemeral storage that one Pod requests. Set it to cacheSize where the default is lower, as on GKE Autopilot.
  ephemeralStorage: ""
  # PriorityClass of the Pods.
  priorityClassName: ""
  # HTTPS_PROXY and NO_PROXY of these Pods and the fence agent, if this region reaches the bucket through a proxy.
  httpsProxy: ""
  noProxy: ""
  serviceAccount:
    # For workload identity, if the store has no credentialsSecret: for example eks.amazonaws.com/role-arn.
    annotations: {}

# Other methods of replicating volume data.
volumes:
  # part=source, part=recovery: allows managing VolSync resources, and writing the Secrets with their TLS keys.
  volsync: false

# part=source, part=recovery: for regions with spec.quorum.
observers:
  # Creates a second ServiceAccount for observers, which may only read nodes.
  enabled: false
  # Like trustedUsers, for the observers' identities and that ServiceAccount.
  trustedUsers: []

# part=source, part=recovery: the user names of the operator's identity in this cluster. They may impersonate the
# ServiceAccount, which then needs no token.
trustedUsers: []

# part=source, part=recovery, part=observer
token:
  # Creates a Secret with a token that does not expire. `kubectl dr region add` needs it only for --dry-run.
  # Turning it off keeps a region's Secret, unless trustedUsers is set. To revoke it, see docs/operate/security.md.
  create: false
