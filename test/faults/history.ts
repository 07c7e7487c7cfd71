/** What is recorded during a sequence. It is the checker's only input. All times are Unix milliseconds. */

/** What the DRScenario's status reported. */
export interface Claims {
  readonly phase: string;
  readonly activeRegion: string;
  /** The `Protected` condition is True. */
  readonly hasCurrentPoint: boolean;
  /** The status of the `Fenced` condition, which is absent before the first move. */
  readonly fenced?: string | undefined;
  /** When the newest verified recovery point last matched the source. */
  readonly pointAt?: number | undefined;
}

/** The application's data in one region, read from the volume's directory and from its ConfigMap. */
export interface Data {
  /** The directory of the volume. It identifies one copy of the database. */
  readonly volume: string;
  /** The checksum of the last row, which covers all earlier rows. */
  readonly lastRow?: string | undefined;
  readonly isIntact: boolean;
  readonly edits: readonly string[];
}

export interface RegionSample {
  /** The number of running Pods. It is 0 if the region is down. */
  readonly pods: number;
  /** The address of the application's load balancer. */
  readonly address?: string | undefined;
  /** Present while a Pod is running. */
  readonly data?: Data | undefined;
  /** Why the region could not be read. */
  readonly error?: string | undefined;
}

export interface Sample {
  readonly at: number;
  /** Absent while the objective cluster is down. */
  readonly claims?: Claims | undefined;
  readonly objectiveError?: string | undefined;
  /** Whether the operator was running. Otherwise nothing can update the status. */
  readonly hasOperator: boolean;
  readonly regions: Readonly<Record<string, RegionSample>>;
  readonly dns: readonly string[];
}

export interface Write {
  readonly kind: 'row' | 'edit';
  /** A row's checksum, or an edit's key in the ConfigMap. */
  readonly id: string;
  /** The checksum of the preceding row. */
  readonly parent?: string | undefined;
  readonly volume: string;
  /** Absent if the Pod stopped during the write, which may then be lost. */
  readonly acknowledgedAt?: number | undefined;
}

export interface Execution {
  readonly name: string;
  readonly kind: string;
  readonly phase: string;
  readonly from?: string | undefined;
  readonly to?: string | undefined;
  readonly startedAt?: number | undefined;
  readonly finishedAt?: number | undefined;
  readonly reportedLossMillis?: number | undefined;
  /** The report warns that the previous region may still accept writes. */
  readonly isLossGrowing: boolean;
}

/** A period in which Antipode had to reach a goal. The runner ends it when the goal is reached, or at its deadline. */
export interface Checkpoint {
  readonly from: number;
  readonly to: number;
  /** The region that is still lost. Absent if all faults have ended. */
  readonly lost?: { readonly region: string; readonly since: number } | undefined;
  /** Whether new recovery points are required. Snapshots cannot be verified while the other region is lost. */
  readonly needsPoints: boolean;
}

/** The test's own reading of the mover's data, after Antipode has had time to deal with a fault. */
export interface ReadBack {
  readonly after: string;
  readonly phase: string | undefined;
  /** What could not be read, or had the wrong content. */
  readonly problems: readonly string[];
}

/** Where the application ran when etcd was restored, or after `antipode recover`. No move is requested afterwards. */
export interface Forgotten {
  readonly at: number;
  readonly region: string;
  readonly data: Data;
}

export interface History {
  readonly forgotten?: Forgotten | undefined;
  /** The regions in which a replicator's newest primary was made a replica without a demotion. */
  readonly overwrittenPrimaries?: readonly string[];
  readonly readBacks?: readonly ReadBack[];
  readonly samples: readonly Sample[];
  readonly writes: readonly Write[];
  /** The last observed state of each DRExecution. */
  readonly executions: readonly Execution[];
  readonly checkpoints: readonly Checkpoint[];
  /** When a recovery point was damaged. Older points may then be used, so it voids the point that status named. */
  readonly damagedAt?: number | undefined;
}
