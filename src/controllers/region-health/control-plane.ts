/**
 * Checks a region's API server once, with a short timeout: reads /readyz and lists the nodes. Failures are returned as
 * results and not thrown, because detecting them is the purpose of the check.
 */

import type { KubeObject } from '../../api/object.ts';
import type { RegionHealthReason } from '../../api/v1alpha1/reasons/region-health.ts';
import type { Clock, Millis } from '../../domain/base/time.ts';
import { needsNode } from '../../domain/executions/health/nodes.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError, type KubeErrorCode } from '../../system/kube/errors.ts';
import { unlessForbidden } from '../../system/kube/requests.ts';
import { PODS } from '../../system/kube/resource-types.ts';
import { DeadlineExceededError, withDeadline } from '../../system/runtime/deadline.ts';
import type { NodeWatch } from './node-watch.ts';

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
  const pods = await unlessForbidden(
    cluster.list(PODS, { keep: needsNode, isUrgent: true }, signal),
    undefined,
  );
  return pods === undefined || pods.items.length > 0;
}

function explain(error: unknown): ControlPlaneCheck {
  if (error instanceof DeadlineExceededError)
    return { ...EXPLANATIONS.Unreachable, kind: 'silent', detail: error.message };
  if (error instanceof KubeError && error.otherCluster !== undefined)
    return {
      kind: 'answers',
      nodes: [],
      cluster: { client: undefined, uid: error.otherCluster },
      isRefused: true,
    };
  if (error instanceof KubeError) return { ...explanationOf(error), kind: 'silent', detail: error.message };
  throw error;
}

/** Unauthorized without an HTTP status means that no credentials could be obtained, so no request was sent. */
function explanationOf({ code, status }: KubeError): Explanation {
  return code === 'Unauthorized' && status === undefined ? NOT_QUERIED : EXPLANATIONS[code];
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
  reason: 'NotAsked',
  why: 'cannot be queried',
  contact: false,
  indicatesOutage: false,
};

const EXPLANATIONS: Readonly<Record<KubeErrorCode, Explanation>> = {
  Unreachable: { reason: 'NoAnswer', why: 'is unreachable', contact: false, indicatesOutage: true },
  UntrustedCertificate: {
    reason: 'UntrustedCertificate',
    isRejection: true,
    why: 'presents a certificate that the kubeconfig does not trust',
    contact: true,
    indicatesOutage: false,
  },
  Unauthorized: {
    reason: 'Unauthorized',
    isRejection: true,
    why: "rejects the operator's credentials",
    contact: true,
    indicatesOutage: false,
  },
  Forbidden: {
    reason: 'Forbidden',
    isRejection: true,
    why: 'denies permission to list nodes or to get namespace kube-system',
    contact: true,
    indicatesOutage: false,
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
