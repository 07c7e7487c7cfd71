/**
 * The interface to one Kubernetes cluster. It exposes no client types, so nothing outside `src/system/kube` depends on the
 * client library. Every call takes an AbortSignal, has its own deadline and throws {@link KubeError} on failure.
 */
import type { KubeObject, ObjectRef } from '../../api/object.ts';
import type { Instant, Millis } from '../../domain/base/time.ts';
import type { Grant } from '../../domain/records/access/grant.ts';
import type { NamespacedName } from '../../domain/records/scenario/replicator-subjects.ts';
import type { CredentialsExpiry } from './client/certificates.ts';
import type { Key } from './controller/reconciler.ts';
import type { KubeError } from './errors.ts';

/** One kind of resource as a cluster serves it. */
export interface ResourceType {
  /** '' for the core group. */
  readonly group: string;
  readonly version: string;
  /** Plural name in paths, e.g. `deployments`. */
  readonly resource: string;
  readonly kind: string;
  readonly namespaced: boolean;
  readonly verbs: readonly string[];
  /** Other names that kubectl accepts: the singular and the short names. */
  readonly names?: readonly string[];
}

export interface Urgency {
  /**
   * For health checks and the operator's Lease: does not wait behind other calls, so that a busy client does not look
   * like a failed server.
   */
  readonly isUrgent?: boolean | undefined;
}

export interface RawOptions extends Urgency {
  /** Limits the tries while the server is unreachable. @default 3 */
  readonly attempts?: number | undefined;
  /** Also repeats the request after status 500, until its deadline. */
  readonly retriesServerError?: boolean;
}

export interface ListOptions extends Urgency {
  readonly namespace?: string;
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
  /** Objects for which it is false are dropped as they arrive, to save memory. By default all are kept. */
  readonly keep?: (object: KubeObject) => boolean;
  /**
   * Applied to each object as it arrives, and again if its page is repeated. If it throws, so does the list.
   * By default objects are unchanged.
   */
  readonly transform?: (object: KubeObject) => KubeObject;
  /** Called after a page with the server's estimate of the length of the whole list, if it gives one. */
  readonly onEstimate?: (count: number) => void;
}

/** An API whose discovery failed. The cluster may hold objects of its kinds that cannot be listed now. */
export interface FailedApi {
  readonly group: string;
  readonly version: string;
  /** A human-readable cause. */
  readonly message: string;
}

export interface DiscoverOptions {
  readonly refresh?: boolean;
  /** Called for each API that failed in the discovery that produced this result, even if it is cached. */
  readonly onFailed?: (api: FailedApi) => void;
}

/** A complete list, all pages, at one resourceVersion. */
export interface ObjectList {
  readonly items: readonly KubeObject[];
  /** Everything up to this version is in `items`. Opaque; only ever handed back to the same cluster. */
  readonly resourceVersion: string;
}

export interface ApplyOptions extends Urgency {
  readonly fieldManager: string;
  /** Take fields over from other managers. Default false: a conflict throws KubeError with code 'Conflict'. */
  readonly force?: boolean;
  readonly dryRun?: boolean;
  readonly subresource?: 'status';
}

/** Whether the dependents of a deleted object are deleted too, or orphaned. */
export type Propagation = 'Background' | 'Orphan';

export interface RemoveOptions {
  /** Deletes the object only if it has this UID, so a recreated object is kept. */
  readonly uid?: string;
  /** Deletes the object only if it is unchanged since this version. */
  readonly resourceVersion?: string;
  /** Default 'Background'. */
  readonly propagation?: Propagation;
  /** Replaces a Pod's own grace period. For a terminating Pod, it can only shorten it. */
  readonly gracePeriodSeconds?: number;
  /** Runs admission, but deletes nothing. */
  readonly dryRun?: boolean;
}

export interface Releasing {
  /** The request unlocks or unfreezes an application, so it is sent even after this replica has lost its Lease. */
  readonly isRelease?: boolean | undefined;
}

export interface SubresourceRequest extends Releasing {
  readonly subresource: string;
  readonly body: object;
  /** Default: the client's deadline for a call. */
  readonly timeout?: Millis;
}

export interface ExecRequest extends Releasing {
  readonly container: string;
  /** Program and arguments; no shell. */
  readonly command: readonly string[];
  readonly timeout: Millis;
  /** How much of the output is kept. Default: 1 KiB. */
  readonly maxOutputBytes?: number;
  /** Receives each line of stdout as it arrives. Long lines are truncated. */
  readonly onLine?: (line: string) => void;
  /** Keeps stdin open, and is written to it when it resolves. It must not reject. */
  readonly input?: Promise<string>;
}

export type ExecEnd =
  | { readonly kind: 'exited'; readonly code: number }
  /** The command could not be started, for example because it does not exist. `message` is the container runtime's. */
  | { readonly kind: 'not-started'; readonly message: string };

/** `output` is the end of stderr, or of stdout if stderr is empty. */
export type ExecResult = (ExecEnd | { readonly kind: 'timed-out' }) & { readonly output: string };

export interface AttachRequest {
  readonly container: string;
  /** Receives each line of stdout from now on. */
  readonly onLine: (line: string) => void;
}

export interface Attachment {
  /** Writes a line to stdin, unless the connection has closed. @throws NotLeadingError */
  send(line: string): void;
  /** Resolves when the connection has closed, for whatever reason. */
  readonly closed: Promise<unknown>;
}

/** An HTTP request that the API server proxies to a Service. */
export interface ServiceRequest {
  readonly namespace: string;
  readonly service: string;
  /** The port's name or number. May be undefined if the Service's only port has no name. */
  readonly port: string | undefined;
  readonly scheme: 'http' | 'https';
  readonly method: 'GET' | 'HEAD' | 'POST' | 'PUT' | 'DELETE';
  /** With its query, starting with a slash. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | undefined;
  readonly timeout: Millis;
}

/** `text` is the beginning of the body: at most 64 KiB. */
export interface ServiceResponse {
  readonly status: number;
  readonly text: string;
}

export interface Cluster {
  /** Name for logs, metrics and messages; for regions the RegionHealth's name, else 'objective'. */
  readonly name: string;
  /** The API server's host:port, for messages; never credentials. */
  readonly server: string;
  /** Known if the operator logs in to it with an EKS identity. */
  readonly arn?: string | undefined;
  /** Set on a scenario's client for a region with access rules. See confined-cluster.ts. */
  readonly confinement?: {
    readonly grant: Grant;
    readonly owners: readonly string[];
    readonly shared: Cluster;
  };

  /** All kinds the cluster serves, preferred version of each group, without subresources; cached until `refresh`. */
  discover(signal: AbortSignal, options?: DiscoverOptions): Promise<readonly ResourceType[]>;
  /** Finds the type of a group and kind, in any version or that of `apiVersion`. Undefined if it is not served. */
  typeFor(
    object: { readonly apiVersion?: string; readonly group?: string; readonly kind: string },
    signal: AbortSignal,
  ): Promise<ResourceType | undefined>;

  /** @returns undefined when the object does not exist. */
  get(type: ResourceType, key: Key, signal: AbortSignal, options?: Urgency): Promise<KubeObject | undefined>;
  list(type: ResourceType, options: ListOptions, signal: AbortSignal): Promise<ObjectList>;
  /** Server-side apply. Resolves the type from the object's apiVersion and kind. */
  apply(object: KubeObject, options: ApplyOptions, signal: AbortSignal): Promise<KubeObject>;
  /**
   * @param options with `dryRun` the object is validated but not stored; AlreadyExists then means that only its
   *   name prevents it from being created
   * @throws KubeError code 'AlreadyExists'.
   */
  create(
    object: KubeObject,
    signal: AbortSignal,
    options?: { readonly dryRun?: boolean },
  ): Promise<KubeObject>;
  /** PUT with the object's own resourceVersion. @throws KubeError code 'Conflict'. */
  replace(object: KubeObject, signal: AbortSignal, options?: Urgency): Promise<KubeObject>;
  /** JSON merge patch; null deletes a field. */
  mergePatch(type: ResourceType, key: Key, patch: object, signal: AbortSignal): Promise<KubeObject>;
  /** @returns false if the object does not exist or fails a precondition in `options`. */
  remove(type: ResourceType, key: Key, signal: AbortSignal, options?: RemoveOptions): Promise<boolean>;
  /** PUTs to a subresource that performs an idempotent action and returns no object. @throws KubeError */
  putSubresource(
    type: ResourceType,
    key: Key,
    request: SubresourceRequest,
    signal: AbortSignal,
  ): Promise<void>;
  /** Counts the 429 and 503 responses so far, including those to calls that succeeded on a retry. */
  throttledResponses(): number;
  /**
   * Runs a command in a container and waits for it to exit.
   * A command that times out keeps running, because the exec protocol cannot stop it.
   * @throws KubeError when the server refuses or cannot reach the Pod's node
   */
  exec(pod: NamespacedName, request: ExecRequest, signal: AbortSignal): Promise<ExecResult>;
  /** Connects to the program of a running container until `signal` aborts. @throws KubeError as `exec` does */
  attach(pod: NamespacedName, request: AttachRequest, signal: AbortSignal): Promise<Attachment>;
  /**
   * Sends one request to a Service through the API server's proxy, so no network route to the Service is needed.
   * @throws KubeError if the API server does not proxy it, for example without RBAC permission or a ready Pod
   */
  proxyToService(request: ServiceRequest, signal: AbortSignal): Promise<ServiceResponse>;
  /** Returns the API server's time to the second, or undefined if it sends no Date header. @throws KubeError */
  time(signal: AbortSignal): Promise<Instant | undefined>;
  /** GETs a path such as `/readyz` as text. */
  raw(path: string, signal: AbortSignal, options?: RawOptions): Promise<string>;
  /** Starts a cache of one kind that reconnects automatically until `signal` aborts. */
  informer(type: ResourceType, options: InformerOptions, signal: AbortSignal): Informer;
  /** Closes pooled connections; every call afterwards throws. */
  close(): Promise<void>;
}

export interface InformerOptions extends ListOptions {
  /** Called with the key of what changed (and, on a relist, of everything present or gone). Only enqueue here. */
  readonly onChange?: (ref: ObjectRef) => void;
  /** Called after each list. Objects that came and went before it were never seen. */
  readonly onList?: () => void;
  /** Applied before caching. Default: drops managedFields. */
  readonly transform?: (object: KubeObject) => KubeObject;
  /** How long each watch lasts. The server sends a bookmark just before it ends. Default: 5 to 10 minutes. */
  readonly watchTimeout?: Millis | undefined;
}

export interface Informer {
  get(key: Key): KubeObject | undefined;
  /** @param where is looked up in an index, so its cost does not grow with the other objects */
  list(where?: FieldValue): readonly KubeObject[];
  /** Resolves once the first complete list is in the cache; rejects only when the informer was stopped before. */
  synced(signal: AbortSignal): Promise<void>;
  /** Monotonic time since the last list, watch start, event or bookmark; undefined before the first. */
  staleness(): Millis | undefined;
  /**
   * The resourceVersion of the last list, event or bookmark, up to which the cache is complete.
   * Undefined before the first list and while a relist is pending.
   */
  position(): string | undefined;
  /** The server's error for the last list or watch; undefined if it succeeded or the server is unreachable. */
  lastError(): KubeError | undefined;
  /** Whether a watch is open now. Otherwise the cache misses changes until it reconnects. */
  isWatching(): boolean;
}

export interface FieldValue {
  readonly path: readonly string[];
  readonly value: string;
}

/**
 * A region's cluster as it can be reached right now. `unavailable` is an
 * expected outcome, not an exception: the reason is shown to users.
 */
export type ClusterAccess =
  | {
      readonly kind: 'available';
      readonly cluster: Cluster;
      /** When the kubeconfig's credentials expire, if known. */
      readonly credentialsEnd?: CredentialsExpiry | undefined;
      /** Set if the operator uses its own identity. `problem` says why its token is not being renewed. */
      readonly identity?: { readonly provider: string; readonly problem: string | undefined } | undefined;
      readonly kubeconfigDigest?: string | undefined;
      /** The region's `spec.managementCluster`. Set only for a scenario. */
      readonly management?: {
        readonly access: ClusterAccess;
        readonly destinations: readonly string[] | undefined;
      };
    }
  | { readonly kind: 'unavailable'; readonly reason: ClusterUnavailableReason; readonly message: string };

export type ClusterUnavailableReason =
  | 'RegionNotFound' // no RegionHealth of that name
  | 'NoCluster' // no clusterRef
  | 'KubeconfigSecretNotFound'
  | 'IdentityUnavailable'
  | 'KubeconfigInvalid'; // not YAML, no server, no credentials, insecure-skip-tls-verify, expired client certificate

/** The clusters of the regions, by RegionHealth name; follows rotation of the kubeconfig Secrets. */
export interface Clusters {
  readonly objective: Cluster;
  region(name: string): ClusterAccess;
}

/** The scenario on whose behalf a region or a store is used. */
export interface Principal {
  readonly namespace: string;
  readonly name: string;
  /** Set for an execution, which keeps every rule that it has had for as long as it passes this same object. */
  readonly execution?: { readonly drTestId: string | undefined };
}

/** The clusters as scenarios get them: each client is confined to the scenario's access rules. */
export interface ScenarioClusters {
  readonly objective: Cluster;
  region(name: string, principal: Principal): ClusterAccess;
}
