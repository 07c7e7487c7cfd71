/** On which node a volume is read when there is no snapshot of it. Pure. */
import { arrayAt, at, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { compareText } from '../../base/sorting.ts';
import { isSchedulableNode } from '../../objects/nodes.ts';
import { claimNamesOf } from '../../objects/pod-template.ts';
import { isProvisioned } from '../volumes/folders.ts';
import { isTiedToNodes } from '../volumes/scheduling.ts';

/** Such a volume mounts on every node, but may have its files on only one. */
export const isUnpinnedHostPath = (volume: KubeObject): boolean =>
  at(volume, 'spec', 'hostPath') !== undefined && !isTiedToNodes(volume);

export const isReadWriteMany = (claim: KubeObject): boolean =>
  arrayAt(claim, 'spec', 'accessModes').includes('ReadWriteMany');

const oldestFirst = (pods: readonly KubeObject[]): readonly KubeObject[] =>
  pods.toSorted((a, b) =>
    compareText(a.metadata.creationTimestamp ?? '', b.metadata.creationTimestamp ?? ''),
  );

/**
 * The Pod beside which a volume is read: the oldest, because it is the most likely to outlast the copy.
 * It must stay if its hooks hold the data still, or if the mover would keep the volume from following it.
 */
export function podToFollow(
  claim: KubeObject,
  users: readonly KubeObject[],
  isQuiesced: boolean,
): { readonly user: KubeObject | undefined; readonly mustStay: boolean } {
  const sorted = oldestFirst(users);
  return {
    user: sorted.find(({ metadata }) => metadata.deletionTimestamp === undefined) ?? sorted[0],
    mustStay: isQuiesced || !isReadWriteMany(claim),
  };
}

export interface HostPathFacts {
  readonly claim: string;
  readonly volume: KubeObject;
  /** Where the previous copy of this volume was read. */
  readonly lastNode: string | undefined;
  /** Those of the PVC's namespace, including finished ones. */
  readonly pods: readonly KubeObject[];
  readonly nodes: readonly KubeObject[];
}

export type SourceNode =
  { readonly kind: 'node'; readonly name: string } | { readonly kind: 'any' } | { readonly kind: 'unknown' };

/** For an unpinned hostPath volume that no Pod is using. */
export function nodeWithFiles({ claim, volume, lastNode, pods, nodes }: HostPathFacts): SourceNode {
  const used = oldestFirst(pods)
    .filter((pod) => claimNamesOf(at(pod, 'spec')).includes(claim))
    .flatMap((pod) => textAt(pod, 'spec', 'nodeName') ?? []);
  const name = lastNode ?? used.at(-1) ?? (nodes.length === 1 ? nodes[0]?.metadata.name : undefined);
  const node = nodes.find(({ metadata }) => metadata.name === name);
  // A provisioner that sets no node affinity declares that every node reaches the folder.
  if (isProvisioned(volume) && (node === undefined || !isSchedulableNode(node))) return { kind: 'any' };
  return node === undefined ? { kind: 'unknown' } : { kind: 'node', name: node.metadata.name };
}
