/** Reasons on DRScenario conditions and Events; docs/reference/reasons.md is generated from this. */

/** By condition type. A reason that several conditions use is listed once. */
export const conditionReasons = {
  // Ready, Reconciling and Stalled. They also use the reasons of the condition that they summarise.
  Ready: {
    Protected: 'The spec is in effect, and the phase is Protected.',
    BackedUp: 'The spec is in effect, and the phase is BackedUp.',
    Progressing:
      'Antipode is validating the spec, taking the first recovery point or moving the application.',
    AtRisk: 'The phase is AtRisk although the newest recovery point meets the RPO.',
    RecoveryInDoubt:
      'The phase is AtRisk only because of a failed DR test, a preflight estimate, a DNS record, an unhealthy database or an unfinished move. `Protected` is False. `Ready` stays True, so that you can deploy the fix.',
  },
  Accepted: {
    SpecAccepted: 'The spec is valid and in effect.',
    InvalidSpec: 'A spec field is invalid. The last accepted spec stays in effect.',
    AccessDenied:
      "A region's spec.access, or the operator's settings, do not allow this scenario. The message names the missing rule. Nothing is captured or restored.",
    NoStore: "Neither the installation nor the scenario has a store that outlasts the operator's Pod.",
    RegionNotFound: 'source.region or recovery.region does not name a RegionHealth.',
    ClustersNotCompared:
      'Both regions have the same provider region, and have not yet been seen to be different clusters.',
    ObjectiveInProtectedRegion:
      "The operator's own cluster is in the source or recovery region and would be lost with it.",
    DependencyCycle: 'The dependency edges form a cycle; the message shows its path.',
    UnknownDependency: 'An edge in dependencies.edges names an object that is not part of the selection.',
    InvalidRule:
      'A rule in dependencies.rules or dependencies.readiness is invalid or too expensive. The message names it.',
  },
  Protected: {
    RecoveryPointVerified: 'A recovery point younger than the RPO exists and has been verified.',
    RecoveryPointTooOld: 'The newest verified recovery point is older than the RPO.',
    ActiveRegionUnconfirmed:
      'The application may have moved without this operator, which has yet to confirm where it runs.',
    RecoveryPointAhead:
      'The newest verified recovery point has a timestamp in the future, so its age is unknown until the next capture.',
    NoRecoveryPoint: 'There is no verified recovery point yet whose data the recovery region can use.',
    FailedOver: 'The application runs in the recovery region and is not protected there yet.',
    NotOwner: 'The application is retired, or another scenario has it. See status.ownership.',
    ReplicatorLagging: "A replicator's lag is unknown or exceeds the RPO. The message names it.",
  },
  // It replaces a Protected condition that would be True, and has its reason.
  BackedUp: {},
  ReplicatorsReady: {
    ReplicatorsCurrent: 'Every replicator has a replica and a measured lag.',
    ReplicatorInitializing: 'A replica is being created or rebuilt, so it cannot be promoted yet.',
    ReplicatorStalled:
      'A replicator has stopped, does not respond or gives invalid responses. The message names it.',
    NoHistory: 'A database has neither a WAL archive nor snapshots, so its replica cannot undo a mistake.',
    ReplicaOutdated: "A change to a database's settings or credentials could not be applied to its replica.",
    DeletionsHeld:
      'Nearly all objects were deleted from a bucket, or more than maxDeletions allows, so its copy keeps them.',
    RetrievalTooSlow:
      'The copy of a bucket has archived objects, and retrieving them takes longer than the RTO.',
  },
  Proven: {
    TestPassed: 'The last DR test passed.',
    ProofFailed: 'The last DR test failed. The message gives the cause.',
    TestTooOld: 'No test has succeeded for more than twice the interval of scheduled tests.',
    DataNotVerified: 'The last DR test omitted or renamed a workload with data, or did not read a database.',
    NothingRan: 'The last DR test restored its objects, but nothing shows that a Pod of the application ran.',
    NeverProven:
      'No DR test has passed in the current recovery region. The message says when one is scheduled, or why none is.',
  },
  SourceIntact: {
    NoMassDeletion: 'No unconfirmed mass deletion was detected in the source region.',
    MuchVanished:
      'A mass deletion was detected in the source region. The last complete recovery point is kept. Automatic failover and standby pruning are blocked until you confirm the deletion; the message gives the command.',
  },
  Replicated: {
    CaptureSucceeded: 'The last capture was published and verified.',
    DatabaseLocked: 'A database profile could not remove its lock, so the database may not accept writes.',
    CaptureFailed: 'The last capture failed. Earlier recovery points remain usable.',
    VerificationFailed: 'The last capture differs from the source and is not used as a recovery point.',
    NothingSelected: 'The selection matches no object in the source.',
    SourceUnavailable: 'The source cluster cannot be reached, so nothing can be captured.',
    RecoveryUnavailable:
      'The recovery cluster is unreachable, so the recovery point cannot be verified for it.',
    SourceFailed: 'The source region is Failed. Captures have stopped and recovery points are kept.',
    NamesElsewhere:
      'DNS records point to the recovery region although no failover succeeded. Captures and DNS updates are paused until you resolve it; see the DNSReady condition.',
    Suspended: 'spec.suspend is true, so nothing is replicated. The message previews what would be.',
    RestoreIncomplete:
      'An in-place restore is neither complete nor rolled back, or its record is damaged, so nothing is captured. The message gives the remedy.',
    ExecutionRunning: 'Captures are paused while an execution is running.',
  },
  Feasible: {
    Feasible:
      'Measurements indicate that the objectives can be met, and all objects that could be dry-run were accepted. They are at least half of all objects, or a DR test has passed.',
    StoreInSourceRegion:
      'The bucket, or the location of volume snapshots, is in the source region and would be lost with it.',
    Unplannable:
      'The newest recovery point is too large for one execution or cannot be ordered. The message gives the fix.',
    RPOTooShort: 'Captures take too long for the RPO. The message gives an achievable value.',
    RTOTooShort: 'The measured recovery time exceeds the RTO. The message names the slowest steps.',
    RecoveryRefuses:
      'The recovery cluster would reject an object or is missing a dependency. The message names it and the fix.',
    DiscardsRestoredData: 'A workload would replace its restored data with an older backup when it starts.',
    SeparatesSharedFiles: 'PVCs that share files in the source would be restored as separate volumes.',
    DeployerInterferes:
      'Flux or Argo CD would undo a failover. The message gives the setting that prevents it.',
    DeployerNotFound:
      'Flux or Argo CD manages a workload in the recovery cluster and may undo a failover, but Antipode cannot find or reach it.',
    RecoveryTooSmall: "The recovery cluster's nodes or quotas have too little capacity for the workload.",
    ControllerMissing:
      'An object needs a controller, or its credentials, that the recovery region lacks and no scenario brings.',
    RegionTooSmall:
      'If the whole source region fails, the scenarios that start earlier leave too little capacity for this one.',
    DependsOnSourceRegion:
      'After transforms, an object still uses a registry, certificate, key, subnet, address or zone of the source region. The message gives the transform that fixes it.',
    CapacityUnknown:
      'The dry run passed, but the nodes, Pods or quotas of the recovery cluster may not be listed, or it has no nodes and its RegionHealth has no spec.autoscaling. Only a DR test shows whether its autoscaler adds enough.',
    AdmissionUnknown:
      'A namespace does not exist in the recovery cluster, or has other rules there, and a stand-in namespace with its rules could not be created or gave no certain answer. The message gives the cause.',
    MostObjectsUnchecked:
      'The dry run found no problem but skipped most objects, and no DR test has passed. The message gives the causes.',
    NoDryRun:
      'The dry run in the recovery cluster has not run yet or cannot run. The message gives the cause.',
  },
  StandbyReady: {
    StandbyApplied:
      'The objects of the newest recovery point are applied and inactive in the recovery cluster.',
    StandbyIncomplete:
      'A standby object differs from its desired state. See the message and status.standby.differences.',
    StandbyCollision:
      'Objects with the same names but another owner exist in the recovery cluster. The standby was not changed.',
    StandbyInUse: 'An execution activated the standby objects, so they are no longer reconciled.',
    StandbyPending: 'The standby has not been reconciled yet.',
    StandbyUnknown: 'The standby could not be read or updated. The message gives the cause.',
    StandbyUnsupported: "The scenario's engine does not support a warm standby.",
    NoStandby: 'The scenario has no warm standby configured.',
  },
  VolumeDataProtected: {
    NoVolumes: 'The selection contains no PVCs.',
    VolumeDataCopied: 'The newest recovery point includes the data of every bound PVC.',
    VolumeDataNotCopied:
      'Some PVCs would be restored empty: their data is not in the recovery point, or not in the recovery region. The message gives the cause.',
    RestoreNotVerified:
      'The data is in the recovery point, but the recovery region has not yet restored data by that method.',
    RestoreFailed:
      'The recovery region could not restore the newest data of a PVC. The message gives the cause.',
    VolumeDataDamaged: 'The stored data of a PVC is damaged. The next capture repairs it from the source.',
    VolumeDataStale:
      'A PVC could not be copied, so the newest recovery point has its earlier data. The message gives the cause.',
    CheckOverdue: 'The stored data of a PVC has not been read back as mover.checkPeriod requires.',
    DatabaseNotFlushed:
      'The profile of an in-memory database could not write its data to the PVC before the copy.',
    DatabaseNotPrepared:
      'A PVC has a database whose profile did not run in full. The PVC is still copied. The message gives the cause.',
    LiveCopyNotAllowed:
      'A PVC is copied while in use, without a snapshot or a lock, and is not listed in mover.allowLiveCopy.',
  },
  DNSReady: {
    RecordsServed:
      'The authoritative servers resolve every record to the active region, and external-dns owns the records.',
    RecordsNotOwned:
      'A record resolves correctly, but has no external-dns ownership record, so a failover may not switch it. The message gives the TXT record to add.',
    RecordsNotServed:
      'The authoritative servers do not serve a record as published. The message gives their answer and the likely cause.',
    RecordsUnclear:
      'It is unknown whether a record can be switched: its servers are unreachable, it appears to have another owner, or it is served with a longer TTL than was published.',
    RecordsPublished:
      'The records are about to be published to external-dns, or the DNS servers have not been queried for them yet.',
    NoRecords: 'The scenario has no DNS records.',
    PublishingFailed: 'A record could not be published to external-dns. The message gives the cause.',
    DNSTypesMixed:
      'A record could not be switched by a failover, because its type would change between A, AAAA and CNAME.',
  },
  AutomaticFailover: {
    ManualMode: 'Failover must be started manually.',
    Armed: 'A failure of the source region starts a failover.',
    Withheld:
      'A failure of the source region would currently not start an automatic failover. The message gives the cause and the fix.',
    FailoverStarted: 'The source region failed and a failover was started.',
    FailoverDenied:
      'The source region failed, but a safety rule blocks the automatic failover. The message names the rule.',
  },
  RegionalCopyReady: {
    RegionalCopyComplete:
      'The recovery region has a copy of the recovery point and its pre-filled volumes, so a failover does not need the store.',
    RegionalCopyIncomplete:
      'A failover to the newest recovery point needs the store. The message gives the cause.',
  },
  MovesRecorded: {
    MoveRecordsIntact: 'The records of moves in the store can be read and written again.',
    MoveRecordUnreadable: 'The record of a move is damaged, or not signed with an installed key.',
    MoveRecordNotWritten: 'The last move could not be recorded in the store.',
  },
  Immutable: {
    PointsLocked: 'The listed recovery points and their volume data are protected by S3 Object Lock.',
    LockFailed: 'Object Lock could not be applied or extended. The message gives the cause.',
  },
  RegionsIndependent: {
    SameProviderRegion: 'Both clusters are in one region of the provider, so one outage can stop both.',
  },
  Closable: {
    MayFence: 'Antipode is permitted to fence both regions, so switchover and failback are available.',
    PermissionsUnchecked:
      'A newly chosen region has not been reachable yet, so it is unknown whether it can be fenced.',
    MayNotFence:
      'RBAC or spec.access does not permit fencing a region, so the scenario is not Protected. Failover still works.',
  },
  Fenced: {
    OtherRegionClosed: 'The other region is fenced, so the application can run only in the active region.',
    ControllersRunTwice:
      'The other region is fenced, except for the controllers that something unfenced there still uses. The message names them.',
    RegionClosing:
      'A failover is running, the previous region is being fenced, or its unreplicated changes are being recorded.',
    RegionSilent:
      'The previous region is unreachable and may still accept writes (split-brain risk). It will be fenced when it is reachable.',
    EarlierRegionNotFenced:
      'A region that the scenario no longer uses has not been fenced (split-brain risk). The message names it, and how to retire it.',
    StandbyNotFenced:
      'The fence that `gitOps.fenceStandby` asks for is not in place yet. Do not deploy to the recovery region.',
    NotFenced:
      'The previous region cannot be fenced yet, usually for lack of a permission (split-brain risk). The message gives the fix.',
    PersonDecides:
      'It is unclear which region should be active. The message gives the `kubectl dr open` command to decide.',
    NodesUnconfirmed:
      'The previous region is fenced, but has a lost node on which the application may still be running.',
    PodsIsolated:
      'A Pod in the previous region has the only copy of a database, so the fence has isolated it instead of deleting it. Save its data, then delete it.',
    GateClosed: 'The active region is fenced, so the application is not running and nothing is captured.',
  },
} as const;

/** The entries of `status.observedProblems`. They also use `SourceFailed`. */
const observedReasons = {
  SourceUnreachable:
    "The source region's API server has been unreachable for longer than its `failure.for`. Check whether the application is down, and fail over if so.",
  SourceRejects: "The source region rejects the operator's credentials, or has an untrusted certificate.",
  StoreUnreachable: 'The last two checks could not list the store. The message gives the cause.',
  RecoveryKeyMissing:
    'The key of the newest recovery point is not installed, so the point cannot be restored. `Protected` has this reason too.',
  VeleroBackupsUnencrypted:
    'Recovery points are signed, but the backups that Velero writes are not encrypted.',
  HealthCheckFailed: 'A member of a database failed the health check of its profile in the last capture.',
  MaxAgeTooShort:
    'The value of `retention.maxAge` is shorter than the RPO or than one configured period, so it is ignored. Raise or remove it.',
  PruneFailed:
    'Removing the data of deleted recovery points has failed at least twice in a row, so the bucket keeps growing. The message gives the cause.',
  OperatorInRecoveryRegion:
    'The operator runs in the recovery region, so an outage there also stops replication and monitoring.',
  OperatorInSourceRegion: 'The operator runs in the source region, so it would be lost with the application.',
} as const;

export type ObservedReason = keyof typeof observedReasons | 'SourceFailed';

/** No condition has these. */
const eventReasons = {
  CaptureWarning:
    'A capture succeeded, but part of its verification could not run, or the bucket did not confirm its encryption.',
  RecoveryPointDamaged: 'A stored recovery point no longer matches its digests and is not used any more.',
  RecoveryPointsMissing:
    'Previously listed points are missing from the store. Their snapshots and other data are kept until you confirm the loss.',
  StatusRefused:
    'The API server rejects status updates, so the status is stale. Captures continue. The message gives the error.',
  StandbyRepaired: 'A standby object was modified externally and has been reverted.',
  NotificationDelayed: 'Delivery to a receiver in spec.notify failed and is being retried.',
  NotificationLost: 'A notification could not be delivered within a day and was dropped.',
  ReceiverNotAllowed:
    "The operator's allowlist does not include this receiver from spec.notify, so nothing is sent to it.",
  OwnershipNotRecorded: 'status.ownership could not be written to the store, where recover --all reads it.',
  FencesLeft: 'The scenario was deleted. The Event names the region that stays fenced and how to unfence it.',
} as const;

export const drScenarioReasons: Readonly<Record<string, string>> = Object.fromEntries(
  [...Object.values(conditionReasons), observedReasons, eventReasons].flatMap((reasons) =>
    Object.entries(reasons),
  ),
);

export type DRScenarioCondition = keyof typeof conditionReasons;

/** The reasons that a condition uses although they are listed under another. */
interface SharedReasons {
  Protected: 'RecoveryKeyMissing' | 'AtRisk' | 'RecoveryInDoubt';
  DNSReady: 'NamesElsewhere';
}

/** A reason of the given conditions. Default: of any condition. */
export type DRScenarioReason<Type extends DRScenarioCondition = DRScenarioCondition> =
  { [T in Type]: keyof (typeof conditionReasons)[T] }[Type] | SharedReasons[Type & keyof SharedReasons];

export type DRScenarioEventReason = keyof typeof eventReasons;
