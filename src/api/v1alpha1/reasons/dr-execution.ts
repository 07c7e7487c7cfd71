/** Reasons on DRExecution conditions and Events; docs/reference/reasons.md is generated from this. */

export const drExecutionReasons = {
  // Admitted
  SafetyRulesHold: 'Every safety rule allowed the execution.',
  InvalidExecution: "The execution's spec is invalid. Nothing was changed.",
  ScenarioNotFound: 'spec.scenario does not name a DRScenario in this namespace. Nothing was changed.',
  ScenarioNotAccepted: 'The scenario has no accepted spec. Nothing was changed.',
  AccessDenied:
    "A region's spec.access does not allow this scenario. The message names the missing rule. Nothing was changed.",
  OneExecutionAtATime: 'Another execution is running for the scenario. Nothing was changed.',
  AlreadyFailedOver:
    'The application already runs in the recovery region, and restoring over it would lose changes. Nothing was changed.',
  AlreadyRun: 'A DRExecution with this name has already run for the scenario. Nothing was changed.',
  NotOwner:
    "The application is retired, or another scenario has it. See the scenario's status.ownership. Nothing was changed.",
  RunsElsewhere:
    'The application is not active in the region that this execution would leave. Nothing was changed.',
  CannotFence: 'A Switchover or Failback requires permission to fence both regions. Nothing was changed.',
  CaptureTooSlow:
    'The last capture took longer than `failover.stepTimeout`, which also limits the final copy of a Switchover or Failback if no PVC uses the mover. Nothing was changed.',
  LastMoveUnsettled:
    'The previous region is not fenced yet, or replication has not been reversed. Nothing was changed.',
  PreflightFailed:
    'The Switchover or Failback is unlikely to succeed, because captures are failing. Nothing was changed.',
  DNSStuck: 'A DNS record could not be switched by this Switchover or Failback. Nothing was changed.',
  NoVerifiedRecoveryPoint:
    'No usable recovery point: it does not exist, its volume data is in another region, or it is unverified and the failover is automatic. Nothing was changed.',
  RecoveryPointDamaged: 'The recovery point does not match its digests. Nothing was changed.',
  Unplannable:
    'The recovery point cannot be ordered, is too large, or lacks the requested data. Nothing was changed.',
  LeftOutUnknown: 'spec.leaveOut names an object that is not in the recovery point. Nothing was changed.',
  ObjectUnknown: 'spec.objects names an object that is not in the recovery point. Nothing was changed.',
  ActiveRegionUnknown:
    'The active region is unknown, so there is no target for the Restore. Nothing was changed.',
  DNSTypesMixed: 'A DNS record would change between A, AAAA and CNAME. Nothing was changed.',
  SourceNotFailed:
    'The source region was no longer Failed when the automatic failover was checked. Nothing was changed.',
  ManualMode:
    'failover.mode was set to Manual, or the scenario was suspended, before the automatic failover started. Nothing was changed.',
  NoCluster: 'A region that the execution needs has no cluster. Nothing was changed.',
  WrongCluster:
    'The credentials of a region that the execution needs point to a different cluster than before. Nothing was changed.',
  RecoveryRegionUnhealthy:
    'The recovery region is failed or unreachable, so the automatic failover was refused. Nothing was changed.',
  MaxDataLoss: 'An automatic failover would lose more than failover.maxDataLoss. Nothing was changed.',
  VolumeDataMissing:
    'A move would start a volume empty or load an older backup, and spec.acceptEmpty does not list it. Nothing was changed.',
  MuchVanished: 'A mass deletion in the source region has not been confirmed. Nothing was changed.',
  WaitPeriod: 'failover.waitPeriod has not passed since the active region last changed. Nothing was changed.',
  WaitsForDependency:
    'Another scenario is recovered first, because this one depends on it or does not fit beside it.',
  FailoversAtOnce:
    'The automatic failover is queued because of the concurrency limit. The message gives its position.',
  FailoversPerHour:
    'The automatic failover is queued because of the hourly limit. The message gives its position.',
  WaitsForApproval: 'The execution is waiting for approval. The message gives the command.',
  Cancelled: 'The execution was cancelled. The message lists what was left in place.',
  ReplicaNotReady: 'A Switchover or Failback needs every replicator to be replicating.',
  ReplicaNewerThanPoint:
    'The Failover names an older recovery point, but replicators can promote only their newest data.',
  ReadingRecoveryPoint: 'The recovery point is being downloaded.',
  OtherTestsRunning: 'The scheduled DR test is queued behind other tests.',
  TestPostponed: "The scheduled DR test yielded to an outage or a user's test.",
  StoreUnavailable: 'The recovery point cannot be read at the moment. Antipode keeps retrying.',
  RecoveryPointUnread: 'The recovery point could not be downloaded within 30 minutes. Nothing was changed.',
  // Complete
  StepsRunning: 'Steps are still pending or running.',
  Paused: 'The execution is paused. No new step starts.',
  Recovered: 'All units are ready in the recovery region and all DNS records are switched.',
  Moved: 'The Switchover or Failback moved the application without data loss.',
  RolledBack:
    'The Switchover or Failback was rolled back before DNS was switched. The message gives the cause and the active region.',
  Captured: 'A verified recovery point has the state of the application at the time of the request.',
  NotCaptured: 'The requested capture failed, lacks the data of a PVC, or could not start.',
  Inspected: 'The requested diff, listing or file was delivered.',
  NotInspected: 'The requested diff, listing or file could not be read, or no client fetched it.',
  Restored: 'The requested objects or files were restored, or the database is open.',
  FailoverBegan:
    'A failover started, which ended this execution. Objects from a Restore stay; a Test is cleaned up.',
  Proven: 'The DR test passed and was cleaned up.',
  DataNotVerified:
    'No step of the DR test failed, but a workload with data was omitted or renamed, or a database was not read.',
  NothingRan: 'The DR test restored its objects, but nothing shows that a Pod of the application ran.',
  StepsFailed: 'At least one step failed. The message names the steps and what to do.',
  OtherVersion: 'Antipode was upgraded during the execution. Its changes stay. Start it again.',
  ScenarioDeleted: 'The scenario was deleted during the execution. Restored objects stay.',
  // Serving
  ApplicationServes:
    'The application passed its health checks in the recovery region, even if other steps failed.',
  PodsReady:
    'The Pods are ready in the recovery region, but no check shows that the whole application accepts requests.',
  HealthCheckFailed:
    'The Pods are ready, but the step `verify` found that a database, Service or custom resource does not work as in the source.',
  NoWorkloads: 'No restored workload has replicas, so it is unknown whether anything serves users.',
  NotServing: 'No DNS record was switched, or not all long-running workloads became ready.',
  // Events
  ExecutionStarted: 'The plan was recorded and the first step is being started.',
  ExecutionRefused: 'A safety rule refused the execution; the message names the rule.',
  StepFailed: 'A step failed. Steps that do not depend on it continue.',
} as const satisfies Record<string, string>;

export type DRExecutionReason = keyof typeof drExecutionReasons;
