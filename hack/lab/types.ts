/**
 * The lab's interface for tests, the demo and the CLI. The demo needs only `Clusters`, which the kind
 * setup also implements.
 */

/** The two regions and the objective cluster, independent of their implementation. */
export interface Clusters {
  readonly source: Cluster;
  readonly recovery: Cluster;
  readonly objective: Cluster;
  readonly dns: {
    /** The zone that external-dns on the objective cluster serves, e.g. `dr.test`. */
    readonly zone: string;
    /** `ip:port` of the authoritative server. */
    readonly server: string;
  };
}

export interface Cluster {
  /** `eu-west`, `eu-north`, `objective`. */
  readonly name: string;
  /** Path of an administrator's kubeconfig that goes straight to the API server. */
  readonly kubeconfig: string;
  /** kubectl with the administrator's kubeconfig. @throws LabCommandError with its output when it exits non-zero */
  kubectl(args: readonly string[], options?: { readonly input?: string }): Promise<string>;
  /** Kills the control plane and all zones at once, as when a region is lost. Data stays on disk. */
  kill(): Promise<void>;
}

/** Clusters that run as local processes and support fault injection. */
export interface Lab extends Clusters {
  /** Contains the files of the lab and of its programs. It is removed with the lab. */
  readonly directory: string;
  readonly source: LabCluster;
  readonly recovery: LabCluster;
  readonly objective: LabCluster;
  readonly dns: Clusters['dns'] & LabDns;
  /**
   * Runs a program, such as an operator, alongside the clusters. It never outlives the lab.
   * @param name identifies the program; lower-case letters, digits and `-` only
   * @param command absolute path of the program and its arguments
   * @param environment the complete environment; HOME defaults to the lab's directory
   * @throws LabError 'AlreadyRunning' if a program with this name is running, 'UnknownName' if the name is
   *   invalid, 'ComponentDied' if the program exits before it is seen running
   */
  run(
    name: string,
    command: readonly string[],
    environment?: Readonly<Record<string, string>>,
  ): Promise<StartedProgram>;
  /** Returns a program that any process started with `run`. */
  program(name: string): LabProgram;
  /** Stops everything and removes its files. */
  stop(): Promise<void>;
}

export interface StartedProgram {
  /** The PID of the program itself, for measuring its memory and detecting its exit. */
  readonly pid: number;
  /** Receives the program's output, across restarts. */
  readonly logFile: string;
}

/** Each method throws LabError 'UnknownName' when no such program was ever run. */
export interface LabProgram {
  /** Restarts the program with the same command and environment. If it is running, only returns its details. */
  start(): Promise<StartedProgram>;
  /** SIGTERM, and SIGKILL some seconds later; resolves when it is gone. */
  stop(): Promise<void>;
  /** Sends SIGKILL to the program and its children. Resolves when it has exited. */
  kill(): Promise<void>;
}

export interface LabCluster extends Cluster {
  /** Value of the nodes' label topology.kubernetes.io/region. */
  readonly region: string;
  readonly zones: readonly LabZone[];
  /** Where data and logs are, for messages. */
  readonly directory: string;
  /** The network link between an operator and this cluster. */
  readonly link: LabLink;
  /**
   * A kubeconfig (YAML text) that goes through `link`: with the
   * administrator's certificate, or with a bearer token.
   */
  linkedKubeconfig(
    credentials?:
      | { readonly token: string }
      | { readonly clientCertificate: string; readonly clientKey: string },
  ): Promise<string>;
  /** A client certificate signed by this cluster's own CA. `validFor` in seconds; negative: already expired. */
  clientCertificate(
    user: string,
    groups: readonly string[],
    validFor: number,
  ): Promise<{ readonly certificate: string; readonly key: string }>;
  /** Gracefully stops the control plane only. The zones keep serving. */
  stopControlPlane(): Promise<void>;
  /** Compacts etcd, as an API server does every few minutes, which expires older resource versions. */
  forgetHistory(): Promise<void>;
  /**
   * Starts what was killed or stopped, on the same ports with the same data; resolves when ready.
   * Running programs that use its `--kubeconfig=` are restarted, as its Pods would be.
   */
  start(): Promise<void>;
  zone(name: string): LabZone;
}

/** One failure domain: its nodes and an HTTP endpoint that represents its workloads. */
export interface LabZone {
  readonly name: string;
  /** Answers 200 while the zone is up. */
  readonly probeUrl: string;
  /** Its nodes stop reporting and its endpoint stops answering. */
  fail(): Promise<void>;
  heal(): Promise<void>;
}

export interface LabLink {
  /** Existing and new connections hang: no reset, no answer (a black hole). */
  cut(): Promise<void>;
  heal(): Promise<void>;
  /** Adds latency in milliseconds to each direction; 0 removes it. */
  delay(milliseconds: number): Promise<void>;
  /** Limits throughput in KiB per second; 0 removes the limit. */
  throttle(kibibytesPerSecond: number): Promise<void>;
}

export interface LabDns {
  /** Publishes a record under another external-dns owner ID, so that our external-dns cannot take it over. */
  seedForeignRecord(hostname: string, address: string, owner: string): Promise<void>;
  /** Publishes a record directly in the DNS provider, as an administrator would. */
  addRecord(hostname: string, value: { readonly address: string } | { readonly text: string }): Promise<void>;
}
