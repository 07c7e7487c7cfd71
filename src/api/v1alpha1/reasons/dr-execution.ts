/** Reasons on DRExecution conditions and Events; docs/reference/reasons.md is generated from this. */

export const drExecutionReasons = {
  // Admitted
  SafetyRulesHold: 'Every safety rule allowed the execution.',
  InvalidExecution: 'The spec of the execution cannot be understood; nothing was touched.',
  ScenarioNotFound: 'spec.scenario names no DRScenario of the namespace; nothing was touched.',
  ScenarioNotAccepted: 'The scenario has no accepted spec; nothing was touched.',
  AccessDenied:
    'The owner of a region does not let scenarios of this namespace do what the scenario says; the message names the rule that is missing; nothing was touched.',
  OneExecutionAtATime: 'Another execution runs on the scenario; nothing was touched.',
  AlreadyFailedOver:
    'The scenario already runs in the recovery region, and restoring over it would lose changes; nothing was touched.',
  AlreadyRun: 'A DRExecution of this name has moved the scenario before; nothing was touched.',
  RunsElsewhere: 'The application is not in the region that the move is to leave; nothing was touched.',
  NotClosable: 'A Switchover or Failback could not close one of the regions; nothing was touched.',
  CaptureTooSlow:
    'The last capture took longer than `failover.stepTimeout`, which also limits the final copy of a Switchover or Failback. Nothing was changed.',
  LastMoveUnsettled:
    'The region that the last move left is not closed yet, or copying has not turned round; nothing was touched.',
  NamesStuck: 'A name could not follow a Switchover or Failback; nothing was touched.',
  NoVerifiedRecoveryPoint:
    'There is no recovery point that may be taken: it does not exist, has the data of its volumes in another region than the recovery region, or is not verified while no person asked for it; nothing was touched.',
  RecoveryPointDamaged: 'The recovery point no longer matches its digests; nothing was touched.',
  Unplannable: 'The recovery point cannot be put into an order or is too large; nothing was touched.',
  LeftOutUnknown: 'spec.leaveOut names an object that the recovery point does not have; nothing was touched.',
  ObjectUnknown: 'spec.objects names an object that the recovery point does not have; nothing was touched.',
  ActiveRegionUnknown:
    'It is not known in which region the application runs, so nothing can be put back there; nothing was touched.',
  DNSTypesMixed: 'A record would change between A, AAAA and CNAME; nothing was touched.',
  SourceNotFailed: 'An automatic failover found the source region not Failed; nothing was touched.',
  ManualMode: 'failover.mode became Manual before an automatic failover had started; nothing was touched.',
  RecoveryRegionUnhealthy:
    'An automatic failover found the recovery region failed or unreachable; nothing was touched.',
  MaxDataLoss: 'An automatic failover would lose more than failover.maxDataLoss; nothing was touched.',
  VolumeDataMissing:
    'An automatic failover, a Switchover or a Failback would bring volume claims back empty, and failover.allowEmptyVolumes does not allow it; nothing was touched.',
  MuchVanished:
    'Much of the application had vanished from the source, and nobody has said that it was meant; nothing was touched.',
  WaitPeriod:
    'An automatic failover would follow the last move sooner than failover.waitPeriod allows; nothing was touched.',
  FailoversAtOnce:
    'An automatic failover waits for its turn: the installation allows only so many at once. The message has its place.',
  FailoversPerHour:
    'An automatic failover waits for its turn: the installation allows only so many an hour. The message has its place.',
  WaitsForApproval: 'It begins when a person approves it; the message says how.',
  Cancelled: 'A person has cancelled it; the message says what stays.',
  ReadingRecoveryPoint: 'The recovery point is being read; a large one over a slow line takes its time.',
  OtherTestsRunning: 'Tests by schedule are made a few at a time.',
  StoreUnavailable: 'The recovery point cannot be read for now; reading it is tried again.',
  RecoveryPointUnread:
    'The recovery point was not read within half an hour: its store gives too little, or nothing; nothing was touched.',
  // Complete
  StepsRunning: 'Steps are still to be done.',
  Paused: 'A person has paused it: no further step begins.',
  Recovered: 'Every unit is ready in the recovery region and every name answers there.',
  Moved: 'A Switchover or Failback has brought the application to its other region, with all its data.',
  RolledBack:
    'A Switchover or Failback was given up before a name had moved; the message says why, and where the application is.',
  Restored: 'What was asked for is there again.',
  FailoverBegan:
    'A failover has begun meanwhile: nothing more is put back, and what was put back stays; of a test, everything is removed.',
  Proven: 'A test has restored a recovery point, found the application at work, and removed it.',
  StepsFailed: 'At least one step failed; the message names them and what to do.',
  ScenarioDeleted: 'The scenario was deleted while the execution ran; what was restored stays.',
  // Serving
  ApplicationServes: 'What users ask for runs in the recovery region, whatever became of the rest.',
  NothingServes: 'No name has moved, or what has to go on running did not all come up.',
  // Events
  ExecutionStarted: 'The plan was recorded and the first step is being started.',
  ExecutionRefused: 'A safety rule refused the execution; the message names the rule.',
  StepFailed: 'One step failed; steps that do not need it go on.',
} as const satisfies Record<string, string>;

export type DRExecutionReason = keyof typeof drExecutionReasons;
