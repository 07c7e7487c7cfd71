/**
 * Checks a region's API server once, with a short timeout: reads /readyz and lists the nodes. Failures are returned as
 * results and not thrown, because detecting them is the purpose of the check.
 */

import { arrayAt, definedFields, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import type { RegionHealthReason } from '../../api/v1alpha1/reasons/region-health.ts';
import { type Clock, type Millis, seconds } from '../../domain/base/time.ts';
import { needsNode } from '../../domain/executions/health/nodes.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { readClusterUid } from '../../system/kube/cluster-uid.ts';
import { KubeError, type KubeErrorCode } from '../../system/kube/errors.ts';
import { unlessForbidden } from '../../system/kube/requests.ts';
import { NODES, PODS } from '../../system/kube/resource-types.ts';
import { DeadlineExceededError, scopedAbort, withDeadline } from '../../system/runtime/deadline.ts';

/**
 * A watch that has been idle for longer may be broken, so the nodes are listed instead. API servers send no bookmarks
 * for a kind without changes, so an idle watch alone does not indicate a fault.
 */
const MAX_STALENESS: Millis = seconds(90);

export interface NodeWatch {
  /** The client in use. A new client for the same region needs a new watch. */
  readonly cluster: Cluster;
  /** @throws KubeError when nodes cannot be listed */
  nodes(signal: AbortSignal): Promise<readonly KubeObject[]>;
  /** The cluster's UID. Undefined if reading it is forbidden or currently fails. */
  uid(known: string | undefined, signal: AbortSignal): Promise<string | undefined>;
  stop(): void;
}

/**
 * Watches the nodes of a region's cluster, because listing them for every observation would transfer megabytes in a
 * large cluster. Also reads the cluster's UID, by which its client then recognises it.
 * Starts at once; ends with `stop()`, or when `lifetime` aborts.
 */
export function watchNodes(cluster: Cluster, lifetime: AbortSignal): NodeWatch {
  const stopped = scopedAbort(lifetime);
  const informer = cluster.informer(NODES, { transform: trimNode }, stopped.signal);
  return {
    cluster,
    stop: () => stopped[Symbol.dispose](),
    uid: uidOnce(cluster),
    nodes: async (signal) => {
      const staleness = informer.staleness();
      const trusted = staleness !== undefined && staleness <= MAX_STALENESS;
      return trusted ? informer.list() : (await cluster.list(NODES, { isUrgent: true }, signal)).items;
    },
  };
}

/** Caches the UID, or the fact that reading it is forbidden. */
function uidOnce(cluster: Cluster): NodeWatch['uid'] {
  let cached: { readonly uid: string | undefined } | undefined;
  return async (known, signal) => {
    // A rebuilt cluster can have the address and the client of its predecessor.
    if (known !== undefined && known !== cached?.uid) cached = undefined;
    try {
      cached ??= { uid: await readClusterUid(cluster, signal) };
    } catch (error) {
      // A failure to read the UID must not fail the node check.
      if (!(error instanceof KubeError) && !signal.aborted) throw error;
      if (error instanceof KubeError && error.code === 'Forbidden') cached = { uid: undefined };
    }
    return cached?.uid;
  };
}

/** Keeps only the fields that are used. The rest, mostly image names, would waste memory. */
function trimNode(node: KubeObject): KubeObject {
  const { name, labels, resourceVersion, uid } = node.metadata;
  const conditions = arrayAt(node, 'status', 'conditions').filter(
    (condition) => textAt(condition, 'type') === 'Ready',
  );
  return {
    apiVersion: node.apiVersion,
    kind: node.kind,
    metadata: { name, ...definedFields({ labels, resourceVersion, uid }) },
    status: { conditions },
  };
}

/** Identifies a cluster across observations. */
export interface ClusterIdentity {
  /** Undefined if the cluster was observed by a previous process. */
  readonly client: Cluster | undefined;
  /** Undefined when it could not be read. */
  readonly uid: string | undefined;
}

export type ControlPlaneCheck =
  | {
      readonly kind: 'answers';
      readonly nodes: readonly KubeObject[];
      readonly cluster: ClusterIdentity;
      /** The cluster has no nodes, and no Pod needs one. */
      readonly isIdle?: boolean;
      /** The client refuses this cluster as not being the region's, so its nodes were not read. */
      readonly isRefused?: boolean;
    }
  | {
      readonly kind: 'silent';
      readonly reason: RegionHealthReason;
      /** Completes "the API server …". */
      readonly why: string;
      /** The underlying error, for the condition message. */
      readonly detail: string;
      /** True if any response arrived, which shows that this observer is not isolated. */
      readonly contact: boolean;
      /**
       * True if a region outage would look the same: there is no response, or a gateway or the API server reports
       * that it is unavailable. False if access was denied or no request was sent.
       */
      readonly indicatesOutage: boolean;
      /** The server and the operator do not trust each other, as if the address led to another cluster. */
      readonly isRejection?: boolean;
    };

/**
 * The second attempt covers an idle connection that was closed. More attempts would delay the probe results of the same
 * check, so an outage would be dated later than it was seen.
 */
const ATTEMPTS = 2;

/** @throws the abort reason of `signal`, or an unexpected error */
export async function checkControlPlane(
  watch: NodeWatch,
  knownUid: string | undefined,
  clock: Clock,
  timeout: Millis,
  signal: AbortSignal,
): Promise<ControlPlaneCheck> {
  try {
    return await withDeadline(clock, timeout, signal, async (bounded) => {
      await watch.cluster.raw('/readyz', bounded, { attempts: ATTEMPTS, isUrgent: true });
      const [nodes, uid] = await Promise.all([watch.nodes(bounded), watch.uid(knownUid, bounded)]);
      const isIdle = nodes.length === 0 && !(await mayNeedNodes(watch.cluster, bounded));
      return { kind: 'answers', nodes, cluster: { client: watch.cluster, uid }, ...(isIdle && { isIdle }) };
    });
  } catch (error) {
    signal.throwIfAborted();
    return explain(error);
  }
}

/** Also true if RBAC denies listing Pods. @throws KubeError */
async function mayNeedNodes(cluster: Cluster, signal: AbortSignal): Promise<boolean> {
  const list = cluster.list(PODS, { keep: needsNode, isUrgent: true }, signal);
  const pods = await unlessForbidden(list, undefined);
  return pods === undefined || pods.items.length > 0;
}

function explain(error: unknown): ControlPlaneCheck {
  if (error instanceof DeadlineExceededError)
    return { ...EXPLANATIONS.Unreachable, kind: 'silent', detail: error.message };
  if (!(error instanceof KubeError)) throw error;
  const { code, status, otherCluster: uid, message: detail } = error;
  if (uid !== undefined)
    return { kind: 'answers', nodes: [], cluster: { client: undefined, uid }, isRefused: true };
  // Unauthorized without an HTTP status means that no credentials could be obtained, so no request was sent.
  const explanation = code === 'Unauthorized' && status === undefined ? NOT_QUERIED : EXPLANATIONS[code];
  return { ...explanation, kind: 'silent', detail };
}

type Explanation = Omit<Extract<ControlPlaneCheck, { kind: 'silent' }>, 'kind' | 'detail'>;

const NOT_READY: Explanation = {
  reason: 'NotReady',
  why: 'is not ready',
  contact: true,
  indicatesOutage: true,
};
const UNEXPECTED_RESPONSE: Explanation = {
  reason: 'UnexpectedAnswer',
  why: 'returned an unexpected response',
  contact: true,
  indicatesOutage: false,
};

export const NOT_QUERIED: Explanation = {
  reason: 'NotQueried',
  why: 'cannot be queried',
  contact: false,
  indicatesOutage: false,
};

const REJECTION = { isRejection: true, contact: true, indicatesOutage: false };

const EXPLANATIONS: Readonly<Record<KubeErrorCode, Explanation>> = {
  Unreachable: { reason: 'NoAnswer', why: 'is unreachable', contact: false, indicatesOutage: true },
  UntrustedCertificate: {
    ...REJECTION,
    reason: 'UntrustedCertificate',
    why: 'presents a certificate that the kubeconfig does not trust',
  },
  Unauthorized: { ...REJECTION, reason: 'Unauthorized', why: "rejects the operator's credentials" },
  Forbidden: {
    ...REJECTION,
    reason: 'Forbidden',
    why: 'denies permission to list nodes or to get namespace kube-system',
  },
  Unavailable: NOT_READY,
  TooManyRequests: { ...NOT_READY, indicatesOutage: false },
  Malformed: UNEXPECTED_RESPONSE,
  NotFound: UNEXPECTED_RESPONSE,
  AlreadyExists: UNEXPECTED_RESPONSE,
  Conflict: UNEXPECTED_RESPONSE,
  Invalid: UNEXPECTED_RESPONSE,
  Gone: UNEXPECTED_RESPONSE,
};
