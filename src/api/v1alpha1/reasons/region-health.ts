/** Reasons on RegionHealth conditions and Events; docs/reference/reasons.md is generated from this. */

export const regionHealthReasons = {
  // Accepted
  SpecAccepted: 'The spec is valid and the kubeconfig is usable.',
  InvalidSpec: 'A spec field is invalid. The region is not monitored until it is corrected.',
  RegionNotFound: 'The RegionHealth has only just been created; its cluster is not known yet.',
  KubeconfigSecretNotFound: "The Secret named by clusterRef does not exist in the operator's namespace.",
  KubeconfigInvalid:
    'The kubeconfig in the Secret, or clusterRef.endpoint, is missing or cannot be used; the message says why.',
  IdentityUnavailable:
    'The region has clusterRef.endpoint, but the operator has no identity for it, or has not obtained a token.',
  // Reachable
  ControlPlaneAnswers: 'The API server is ready and its nodes can be read.',
  NoAnswer: 'The API server is unreachable. This alone never makes a region Failed.',
  UntrustedCertificate:
    "The API server's certificate is not signed by the kubeconfig's authority, or has expired.",
  Unauthorized: 'The API server refuses the credentials.',
  Forbidden: 'The credentials do not allow listing nodes.',
  NotReady: 'The API server reports that it is not ready or is overloaded.',
  UnexpectedAnswer: 'The endpoint responds, but not like a Kubernetes API server.',
  NoCluster: 'The region has no clusterRef, so there is nothing to check.',
  NotQueried: 'The API server was not queried because the kubeconfig or its credentials are unusable.',
  // CredentialsCurrent
  CredentialsCurrent:
    'The credentials are renewed automatically, are valid for more than a week, or have no known expiry.',
  CredentialsExpireSoon:
    'The token or client certificate of the kubeconfig expires within a week, and has at most a fifth of its lifetime left.',
  CredentialsExpired: 'The token of the kubeconfig has expired.',
  CredentialsNotRenewed:
    "The short-lived token of the operator's identity could not be renewed. The last one stays in use.",
  // SelfFencing
  AgentWatching:
    'The fence agent answers through the bucket, so the region can be fenced without its API server.',
  BucketKeyInRegion: "The fence agent answers, but the region has the bucket's key.",
  AgentUnresponsive: 'The fence agent does not answer. Its log says why.',
  AgentMissing: 'The region has no fence agent: its chart is older, or lacks bothWays.',
  AgentUnchecked: 'The operator cannot use the bucket, or cannot give the fence agent its credentials.',
  NoBucket: "The installation's store is not a bucket, so no region can fence itself.",
  // AccessRestricted
  AccessRestricted:
    'Only the scenarios listed in spec.access, or without it those of administrators, may protect and restore in this region.',
  OpenToAll:
    'Any user who can create a DRScenario can copy and restore anything in this region. Remove * from the chart value access.administrators, or set spec.access.',
  // Discovered
  ZonesDiscovered: "The region's zones have been read from its nodes, now or earlier.",
  NoZonesSeen:
    "No node with this region's label has been seen in the cluster, so the region cannot be marked Failed.",
  AnotherCluster:
    'The kubeconfig points to a different cluster than before. It is not used until you correct the kubeconfig or accept the cluster.',
  // Healthy
  RegionHealthy: 'All zones are healthy.',
  RegionDegraded: 'Some zones or probes fail or are slow, but not enough for the region to be failed.',
  RegionFailed: 'Enough zones have been failed for the configured time.',
  ControlPlaneUnreachable: 'The API server is unreachable, but the probes do not indicate a region failure.',
  HealthUnknown: 'Neither nodes nor probes provide any information about the region.',
  NoProbePassedYet:
    'The nodes are healthy, but no probe has passed since it was added or changed, so it is unknown whether users are served.',
  ScaledToZero:
    'The API server is reachable, and the cluster has neither nodes nor application Pods. It can still be the target of a failover.',
  ObserverIsolated:
    'No monitored region is reachable, so the objective cluster itself is probably isolated. No verdict is given.',
  // Quorate
  AllObserversCount: 'This cluster and all observers are able to detect a failure of the region.',
  EnoughObserversCount: 'Some observers cannot vote, but enough remain for a quorum.',
  WaitingForObservers:
    'The observers were just queried for the first time. An observer can vote once its view has been updated.',
  TooFewObservers:
    'Too few observers can vote to reach a quorum. Automatic failover is disabled; manual failover still works.',
  // Events only
  RegionRecovered: 'A failed region has been healthy for `failure.recoverAfter`.',
  VolumesKept:
    'The region has pre-filled volumes that no scenario updates. They may be the last copy of their data, so only you delete them.',
  VolumesRetained:
    'The region has volumes that were retained for a scenario that no longer exists. They stay, and cost money, until you release them.',
  ZoneHealthy: 'A zone became healthy.',
  ZoneDegraded: 'A zone became degraded.',
  ZoneFailed: 'A zone became failed.',
  ZoneUnknown: 'The state of a zone became unknown.',
} as const satisfies Record<string, string>;

export type RegionHealthReason = keyof typeof regionHealthReasons;
