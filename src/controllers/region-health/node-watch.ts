/**
 * Watches the nodes of a region's cluster, because listing them for every observation would transfer megabytes in a
 * large cluster. Also reads the cluster's UID, by which its client then recognises it.
 */

import { arrayAt, definedFields, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { type Millis, seconds } from '../../domain/base/time.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { readClusterUid } from '../../system/kube/cluster-uid.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { NODES } from '../../system/kube/resource-types.ts';
import { linkAbort } from '../../system/runtime/deadline.ts';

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

/** Starts at once; ends with `stop()`, or when `lifetime` aborts. */
export function watchNodes(cluster: Cluster, lifetime: AbortSignal): NodeWatch {
  const stopped = new AbortController();
  const unlink = linkAbort(lifetime, stopped);
  const stop = (): void => {
    unlink();
    stopped.abort(new Error('the node watch for this region was stopped'));
  };
  const informer = cluster.informer(NODES, { transform: trimNode }, stopped.signal);
  return {
    cluster,
    stop,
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
