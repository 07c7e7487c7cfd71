# What this release installs:
#   operator  in the objective cluster: the CRDs and the operator
#   observer  in a further cluster: watches regions for the operator's quorum, and decides nothing
#   source    in a region that is only copied from: a user that may read, nothing else
#   recovery  in a region that may take over: a user that may also create what was copied
part: operator

image:
  repository: antipode
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

nameOverride: ""
fullnameOverride: ""

crds:
  # They are kept when the release is uninstalled: with them would go every scenario and record.
  install: true

# One replica works, the others wait for its lease. More than one needs store.existingClaim.
replicas: 1
# trace, debug, info, warn, error
logLevel: info

serviceAccount:
  # Default: the release's full name.
  name: ""
  annotations: {}

# Namespaces of scenarios: in these the operator may write the Services that own DNS names, and the
# ConfigMaps with the graphs of scenarios.
# Empty: all.
scenarioNamespaces: []

store:
  # A PersistentVolumeClaim of this namespace that keeps the recovery points. Empty: an emptyDir,
  # which is lost with the Pod: for trying out only.
  existingClaim: ""
  # Limit of the emptyDir, e.g. 10Gi.
  sizeLimit: ""

# Who may do what in a region is said by its RegionHealth, in spec.access.
access:
  # Lets no scenario into a region that does not say who may, and lets scenarios name only the stores and
  # receivers below.
  closed: false
  # Directories and buckets that scenarios may name as their store, with all that is below them:
  # /points/team-shop, s3://bucket/folder, https://s3.example.com/bucket. Empty: any, unless closed.
  stores: []
  # Addresses that scenarios may have notifications sent to, with all that is below them:
  # https://hooks.example.com/team-shop. Empty: any, unless closed. Those of notify are always allowed.
  receivers: []

# Limits of automatic failovers, for all scenarios together; 0 is no limit. The others wait, and begin by
# spec.priority of their scenarios: see docs/automatic-failover.md.
failovers:
  atOnce: 10
  perHour: 0

# Who hears of regions and failovers, for all scenarios without a spec.notify of their own, in the same words.
# Secrets with signing keys are in the namespace of this release.
#   - name: pager
#     webhook: { url: https://hooks.example.com/dr, secretName: pager-key }
#   - name: on-call
#     alertmanager: { url: http://alertmanager.monitoring.svc.cluster.local:9093 }
notify: []

resources:
  requests: { cpu: 100m, memory: 128Mi }
  limits: { memory: 512Mi }

podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
topologySpreadConstraints: []
priorityClassName: ""

service:
  port: 8080
  annotations: {}

# The web console, for everybody who has a token of this cluster: see docs/console.md. It is a Service of its own,
# and runs where nodeSelector and tolerations let it.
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
  # Where the folder docs/runbooks can be read: each alert links to its page there, NAME.md.
  runbooks: https://antipode.dev/docs/runbooks

# A dashboard, for the sidecar of Grafana: it takes ConfigMaps with the label grafana_dashboard.
dashboard:
  enabled: false
  # More labels, where the sidecar looks for others.
  labels: {}
  # For example the folder, where the sidecar has folderAnnotation: { grafana_folder: Recovery }
  annotations: {}

# part=source
source:
  # API groups of custom resources that may be read one by one, e.g. cert-manager.io. Listing and
  # watching is allowed for all kinds. Not "*": that would cover pods/exec and the proxies of Pods,
  # Services and nodes too, through which reading becomes writing.
  customGroups: []

tests:
  # For the Pods by which a test in a recovery region sees whether it is isolated: any image with node
  # that can be pulled there. Default: the operator's.
  probeImage: ""

# part=recovery
recovery:
  # API groups of custom resources that may be created. Which will be needed is only known when it
  # is too late to ask, so the default is all. Listing them keeps this user from pods/exec and
  # from serviceaccounts/token.
  customGroups: ["*"]
  # Lets this user delete, for scenarios with replication.standby Warm or replication.conflicts
  # Recreate. Only what Antipode has put there is ever deleted, but rights know no labels. Without it,
  # what the source has no more stays in a standby, doing nothing, and the scenario says so.
  removal: false
  # Lets this user make tests here (DRExecution with kind Test): delete the namespaces that a test has made,
  # and run commands and ask Services in these. Kubernetes 1.30 and later holds it to such namespaces; before,
  # it could do so with all.
  tests: false

# part=source, part=recovery: set it in both regions, so that a region which an application has left is closed,
# copying turns round, and Switchover and Failback work. This user then has the rights of part=recovery with
# recovery.removal, and may delete claims: as good as administrator of this cluster.
bothWays: false

# part=source, part=recovery: for scenarios with replication.engine velero.
velero:
  # Lets this user make, restore and have deleted what Antipode marks as its own. Rights know no
  # marks, though: whoever holds this account can do so with every backup of this Velero.
  enabled: false
  # Must exist.
  namespace: velero

# part=source, part=recovery: for scenarios with replication.hooks.
hooks:
  # Lets this user run programs in every Pod of the cluster, which is as good as reading and writing
  # what those Pods can. Without it, hooks fail and say so.
  enabled: false

# part=source, part=recovery: the built-in mover, which copies volume data through the bucket. See docs/mover.md.
mover:
  # Set it in both regions. Creates the namespace antipode-data, in which mover Pods run the image above as root.
  enabled: false
  # Mover Pods that run at the same time in this region. Failovers and planned moves are not limited.
  maxPods: 4
  # Bytes per second for all of these Pods together, for example 100Mi. Empty: no limit.
  bandwidth: ""
  # Memory limit of one Pod.
  memory: 1Gi
  # Size limit of the emptyDir that holds restic's cache.
  cacheSize: 4Gi
  serviceAccount:
    # For workload identity, if the store has no credentialsSecret: for example eks.amazonaws.com/role-arn.
    annotations: {}

# Other methods of replicating volume data.
volumes:
  # part=source: lets this user take and delete VolumeSnapshots. Rights know no owner: it could delete
  # those of others too. Without it, volumes are not copied by snapshots, and the scenario says so.
  # part=recovery may in any case.
  snapshots: false
  # part=source, part=recovery: lets this user direct VolSync, and write Secrets, which the keys of its
  # connections are in.
  volsync: false

# part=source, part=recovery: for regions with spec.quorum.
observers:
  # A second user, for observers: it may read nodes, and nothing of applications.
  enabled: false

# part=source, part=recovery, part=observer
token:
  # A token that does not expire, in a Secret. Otherwise make one with `kubectl create token`.
  create: false
