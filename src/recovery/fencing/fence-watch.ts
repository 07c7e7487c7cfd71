/** Notices at once when a fence is changed or deleted, with two watches for each region in which one is followed. */

import type { ObjectRef } from '../../api/object.ts';
import { FENCE_LABEL } from '../../api/ownership.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { sharedClient } from '../../system/kube/confined-cluster.ts';
import { ADMISSION_POLICIES, ADMISSION_POLICY_BINDINGS } from '../../system/kube/resource-types.ts';

/** Replaces what a follower is told of. Without clusters, it stops following. @param onChange gets the fence's name */
export type FollowFences = (
  follower: string,
  clusters: readonly Cluster[],
  onChange?: (fence: string) => void,
) => void;

interface Watch {
  readonly stop: AbortController;
  readonly followers: Map<string, Parameters<FollowFences>[2]>;
}

export function createFenceWatch(): FollowFences {
  const watches = new Map<Cluster, Watch>();
  const start = (cluster: Cluster): Watch => {
    const watch: Watch = { stop: new AbortController(), followers: new Map() };
    const onChange = ({ name }: ObjectRef): void => watch.followers.forEach((tell) => tell?.(name));
    for (const type of [ADMISSION_POLICIES, ADMISSION_POLICY_BINDINGS])
      cluster.informer(type, { labelSelector: FENCE_LABEL, onChange }, watch.stop.signal);
    return watch;
  };
  return (follower, clusters, onChange) => {
    for (const { followers } of watches.values()) followers.delete(follower);
    for (const cluster of clusters.map(sharedClient))
      watches.getOrInsertComputed(cluster, () => start(cluster)).followers.set(follower, onChange);
    for (const [cluster, { stop, followers }] of watches) {
      if (followers.size > 0) continue;
      stop.abort(new Error('no fence is followed in this region'));
      watches.delete(cluster);
    }
  };
}
